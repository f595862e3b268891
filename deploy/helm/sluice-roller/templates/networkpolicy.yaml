{{- if .Values.networkPolicy.enabled }}
{{- $cluster := (include "sluice-roller.platform" . | fromYaml).strimzi | required "networkPolicy.enabled is only for Strimzi. Set config.platform.kubernetes.strimzi." -}}
# Policies are additive, so this one extends the policy that Strimzi generates for the Kafka pods.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "sluice-roller.fullname" . }}
  namespace: {{ include "sluice-roller.kafkaNamespace" . }}
  labels: {{- include "sluice-roller.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels:
      strimzi.io/cluster: {{ quote $cluster }}
      strimzi.io/kind: Kafka
      strimzi.io/name: {{ $cluster }}-kafka
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              kubernetes.io/metadata.name: {{ quote .Release.Namespace }}
          podSelector:
            matchLabels: {{- include "sluice-roller.selectorLabels" . | nindent 14 }}
      ports:
        - { protocol: TCP, port: 9090 }
        - { protocol: TCP, port: 9091 }
        - { protocol: TCP, port: 8443 }
{{- end }}
