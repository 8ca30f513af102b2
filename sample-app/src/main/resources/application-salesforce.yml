# Subscribes to one topic of Salesforce's Pub/Sub API. The properties below "salesforce" have to come from outside.
lease:
  # A replica has no subscriber, so it must not contend for this lease.
  name: salesforce
  # Longer than the 270 s that Salesforce may take between two keep-alives.
  silence-timeout: 5m

spring:
  sql:
    init:
      schema-locations: classpath:salesforce.sql
  autoconfigure:
    exclude:
      - org.springframework.boot.artemis.autoconfigure.ArtemisAutoConfiguration
      - org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration

logging:
  level:
    # At debug, gRPC logs the headers of each call, which include the access token.
    io.grpc.netty: info
