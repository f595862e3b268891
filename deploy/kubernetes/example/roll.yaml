# What is rolled; see docs/guide/roll-kubernetes.md. Describe your cluster; the namespace is that of our own pod.
platform:
  kubernetes:
    pods:
      - labels: { app: kafka, role: controller }
        roles: [controller]
        nodeIdOffset: 100
      - labels: { app: kafka, role: broker }
        roles: [broker]
    action: evict
kafka:
  bootstrapServers: "kafka:9092"
  bootstrapControllers: "kafka-controller:9093"
