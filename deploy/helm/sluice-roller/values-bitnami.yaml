# For the StatefulSets of the Bitnami Kafka chart with its default SASL listeners. Install the chart in their namespace.

# The prefix of the StatefulSets' names, which must also be the name of the Kafka release.
clusterName: kafka

config:
  platform:
    kubernetes:
      pods:
        - labels: { app.kubernetes.io/instance: "{{ .Values.clusterName }}", app.kubernetes.io/component: controller-eligible }
          roles: [broker, controller]
        - labels: { app.kubernetes.io/instance: "{{ .Values.clusterName }}", app.kubernetes.io/component: broker }
          roles: [broker]
          nodeIdOffset: 100
  kafka:
    bootstrapServers: "{{ .Values.clusterName }}:9092"
    properties:
      security.protocol: SASL_PLAINTEXT
      sasl.mechanism: PLAIN
      sasl.jaas.config: org.apache.kafka.common.security.plain.PlainLoginModule required username="user1" password="${env:KAFKA_PASSWORD}";

env:
  # With several client users, this key holds a list. Use a Secret of your own in that case.
  - name: KAFKA_PASSWORD
    valueFrom:
      secretKeyRef: { name: "{{ .Values.clusterName }}-user-passwords", key: client-passwords }

webhook:
  podNamePattern: "{{ .Values.clusterName }}-(controller|broker)-[0-9]+"
