lease:
  name: sample
  store: jdbc
  # The live page shows who could take over.
  spread: true
  jdbc:
    initialize-schema: always

sample:
  broker-port: 61616
  database-port: 9092

spring:
  datasource:
    url: jdbc:h2:tcp://127.0.0.1:${sample.database-port}/mem:sample;DB_CLOSE_DELAY=-1;MODE=PostgreSQL
    hikari:
      exception-override-class-name: io.leasehold.sample.app.ClosedSessions
      connection-timeout: 2000
  sql:
    init:
      mode: always
  autoconfigure:
    exclude: org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration
  # Only the role "pubsub" uses Google's client, which would otherwise search for credentials.
  cloud:
    gcp:
      core.enabled: false
      pubsub.enabled: false
  artemis:
    mode: native
    # At the default of 60 s the broker would keep dealing messages to a replica that is frozen.
    broker-url: tcp://127.0.0.1:${sample.broker-port}?connectionTTL=5000&clientFailureCheckPeriod=2000
    embedded:
      enabled: false
  jms:
    pub-sub-domain: true
    listener:
      # How long a container that waits for a message may take to stop.
      receive-timeout: 100ms
    template:
      delivery-mode: non_persistent

server:
  address: 127.0.0.1

management:
  endpoints:
    web:
      exposure:
        include: health, lease, prometheus
  endpoint:
    health:
      show-details: always
