name: Bug report
description: Leasehold doesn't do what the manual says
labels: [bug]
body:
  - type: markdown
    attributes:
      value: >-
        If you have found a way to get two leaders, or to lose an acknowledged commit, report it privately, as the security
        policy describes. Remove secrets and message contents from everything that you paste here.
  - type: textarea
    id: problem
    attributes:
      label: Problem
      description: What did you do, what did you expect, and what happened?
    validations:
      required: true
  - type: input
    id: startup-line
    attributes:
      label: Startup line
      description: The log line with Leasehold's version and commit. If there is none, name the commit that you built.
      placeholder: Leasehold VERSION, commit HASH
    validations:
      required: true
  - type: input
    id: store
    attributes:
      label: Store
      description: The value of lease.store, and the server's version or the file system. Add the state's store if it differs.
      placeholder: jdbc, PostgreSQL 16
    validations:
      required: true
  - type: input
    id: spring-boot
    attributes:
      label: Spring Boot and Java versions
      placeholder: Spring Boot 4.2.1 (or none), Java 25
    validations:
      required: true
  - type: textarea
    id: details
    attributes:
      label: Configuration and logs
      description: Your lease.* properties, and the logs of the leader and a standby from the time of the problem.
      render: text
