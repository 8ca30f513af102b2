# The whole configuration of the role "pubsub". It doesn't read the other roles' application.yml.
lease:
  name: orders
  file:
    # All instances must see this directory. Use a shared volume if they run on several hosts.
    path: ${java.io.tmpdir}/leasehold-orders

server:
  address: 127.0.0.1

management:
  endpoints:
    web:
      exposure:
        include: health, lease, prometheus
