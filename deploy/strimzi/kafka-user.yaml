# The read-only user of Sluice's eviction webhook. Before Strimzi 0.49, use apiVersion kafka.strimzi.io/v1beta2.
apiVersion: kafka.strimzi.io/v1
kind: KafkaUser
metadata:
  name: sluice
  labels:
    strimzi.io/cluster: my-cluster
spec:
  authentication:
    type: tls
  # Remove this section if the Kafka resource has no authorization.
  authorization:
    type: simple
    acls:
      - resource: { type: cluster }
        operations: [Describe, DescribeConfigs]
      - resource: { type: topic, name: "*" }
        operations: [Describe, DescribeConfigs]
      # The webhook runs no canary. If Sluice also rolls the cluster, give the user in verify.canaries these ACLs instead:
      # - resource: { type: topic, name: sluice-canary }
      #   operations: [Read, Write]
      # - resource: { type: group, name: sluice-canary-, patternType: prefix }
      #   operations: [Read]
