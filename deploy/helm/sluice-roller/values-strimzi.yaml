# For a Strimzi cluster. Install the chart in the namespace of the Kafka resource, and read "Roll a Strimzi cluster" in
# docs/roller/kubernetes.md first.

# The name of the Kafka resource.
clusterName: my-cluster

config:
  platform:
    kubernetes:
      strimzi: "{{ .Values.clusterName }}"
  kafka:
    bootstrapServers: "{{ .Values.clusterName }}-kafka-bootstrap:9092"

webhook:
  # Strimzi names a pod after its cluster, its node pool and its node ID.
  podNamePattern: "{{ .Values.clusterName }}-.+-[0-9]+"
