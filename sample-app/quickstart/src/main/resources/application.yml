# Lets Leasehold warn if another application uses the same lease.
spring.application.name: orders

lease:
  name: orders
  file:
    # All instances must see this directory. On several hosts, use a shared volume.
    path: ${java.io.tmpdir}/orders

management:
  endpoints.web.exposure.include: health, lease, prometheus

spring.cloud.gcp:
  project-id: demo
  # For the real Pub/Sub, name your project above, and remove this block.
  pubsub:
    emulator-host: 127.0.0.1:8085
    subscriber.max-duration-per-ack-extension: 10
