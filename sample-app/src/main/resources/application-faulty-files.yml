# For the demo only: a lease in files whose reads can be made to fail. There is no work to drain.
lease:
  store: file
  spread: false
  drain-timeout: 0s
  state:
    store: none

spring:
  autoconfigure:
    exclude:
      - org.springframework.boot.artemis.autoconfigure.ArtemisAutoConfiguration
      - org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration
      - org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration
