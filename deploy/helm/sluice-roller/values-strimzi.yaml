# Connects to a Strimzi cluster. Install the chart in the namespace of the Kafka resource, and add values-strimzi-roll.yaml
# to restart its pods. Alone, this file runs only the eviction webhook, for a cluster that cannot have Drain Cleaner.
# See docs/roller/strimzi.md.

# The name of the Kafka resource.
clusterName: my-cluster

roll:
  enabled: false

webhook:
  enabled: true

secretMounts:
  cluster-ca: "{{ .Values.clusterName }}-cluster-ca-cert"
  # The Secret of the KafkaUser in deploy/strimzi/kafka-user.yaml.
  user: sluice

config:
  platform:
    kubernetes:
      strimzi: "{{ .Values.clusterName }}"
  kafka:
    # An internal listener with TLS client authentication.
    bootstrapServers: "{{ .Values.clusterName }}-kafka-bootstrap:9093"
    tls:
      # The directory has several certificates while the CA is replaced. The user's own ca.crt is another CA.
      trust: { storeFile: /etc/sluice/secrets/cluster-ca }
      key:
        certificateFile: /etc/sluice/secrets/user/user.crt
        privateKeyFile: /etc/sluice/secrets/user/user.key
  # Configuration changes belong to Strimzi.
  configuration:
    compare: false
