# Describe your cluster here; see docs/roller/kubernetes.md. The namespace defaults to that of the roller's pod.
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
