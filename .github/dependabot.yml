version: 2
updates:
  - package-ecosystem: maven
    # The last two are projects of their own, which the root POM doesn't list as modules.
    directories: [/, /sample-app/quickstart, /lease-core/src/example]
    schedule:
      interval: monthly
    groups:
      # These also need changes by hand. CONTRIBUTING lists them.
      spring:
        patterns: ["org.springframework*", "com.google.cloud:spring-*", "io.awspring.cloud:*"]
      others:
        patterns: ["*"]
        update-types: [minor, patch]
    ignore:
      - dependency-name: "io.leasehold:*"
      # Google's Pub/Sub emulator needs exactly this version.
      - dependency-name: io.grpc:grpc-api
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
