name: CI
on:
  push:
    branches: [main]
  pull_request:

permissions:
  contents: read

jobs:
  build:
    runs-on: ubuntu-latest
    timeout-minutes: 90
    # .ci/run installs packages, hides tools by mounts, and mounts a file system that fails: it has to be root and privileged.
    container:
      image: debian:12
      options: --privileged
    steps:
      # The earlier releases are built from the history, which the checkout fetches only if git is installed.
      - run: |
          apt-get update -qq
          apt-get install -y -qq --no-install-recommends ca-certificates git
          git config --global --add safe.directory "$GITHUB_WORKSPACE"
      - uses: actions/checkout@v5
        with:
          fetch-depth: 0
      # Debian 12 has no Java 25 and no micromamba; .ci/run installs everything else.
      - uses: actions/setup-java@v5
        with:
          distribution: temurin
          java-version: 25
          cache: maven
      - uses: mamba-org/setup-micromamba@v2
        with:
          init-shell: none
      - run: .ci/run
