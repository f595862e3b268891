# Pass this after values-strimzi.yaml to roll the cluster while the Strimzi operator is paused. Sluice then uses the
# operator's certificate, which belongs to a super user, instead of a KafkaUser. See docs/roller/strimzi.md.

roll:
  enabled: true

# Drain Cleaner protects node drains.
webhook:
  enabled: false

# Set this to false if Strimzi generates no NetworkPolicies (STRIMZI_NETWORK_POLICY_GENERATION=false). As the only policy
# for the Kafka pods, it would block all their other traffic.
networkPolicy:
  enabled: true

secretMounts:
  user: "{{ .Values.clusterName }}-cluster-operator-certs"

config:
  platform:
    kubernetes:
      # Like the operator, Sluice deletes pods. Drain Cleaner denies every eviction, and Strimzi's PodDisruptionBudget
      # would allow no parallel batch.
      action: delete
  kafka:
    bootstrapServers: "{{ .Values.clusterName }}-kafka-bootstrap:9091"
    bootstrapControllers: "{pod}.{{ .Values.clusterName }}-kafka-brokers.{namespace}.svc:9090"
    tls: &operator
      trust: { storeFile: /etc/sluice/secrets/cluster-ca }
      key:
        certificateFile: /etc/sluice/secrets/user/cluster-operator.crt
        privateKeyFile: /etc/sluice/secrets/user/cluster-operator.key
  recovery:
    agent: "https://{pod}.{{ .Values.clusterName }}-kafka-brokers.{namespace}.svc:8443"
    tls: *operator
