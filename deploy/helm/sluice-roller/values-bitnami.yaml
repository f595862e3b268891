# Rolls the StatefulSets of the Bitnami Kafka chart with its default SASL listeners. Install the chart in their namespace.
# See docs/roller/bitnami.md.

# The name of the Kafka release.
clusterName: kafka

secretMounts:
  passwords: '{{ include "sluice-roller.bitnamiName" . }}-user-passwords'

config:
  platform:
    kubernetes:
      pods:
        # With controller.controllerOnly, the roles are [controller]. The offset is controller.minId.
        - labels:
            app.kubernetes.io/instance: "{{ .Values.clusterName }}"
            app.kubernetes.io/part-of: kafka
            app.kubernetes.io/component: controller-eligible
          roles: [broker, controller]
          nodeIdOffset: 0
        # The offset is broker.minId.
        - labels:
            app.kubernetes.io/instance: "{{ .Values.clusterName }}"
            app.kubernetes.io/part-of: kafka
            app.kubernetes.io/component: broker
          roles: [broker]
          nodeIdOffset: 100
  kafka:
    bootstrapServers: '{{ include "sluice-roller.bitnamiName" . }}:9092'
    bootstrapControllers: '{{ include "sluice-roller.bitnamiName" . }}-controller-headless:9093'
    # With PLAIN, the controller listener accepts the client users too.
    sasl:
      mechanism: PLAIN
      username: user1
      # The first user's password. The key client-passwords joins those of all users with commas.
      password: { passwordFile: /etc/sluice/secrets/passwords/system-user-password }
