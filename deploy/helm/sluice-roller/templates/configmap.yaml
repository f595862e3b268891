apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "sluice-roller.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "sluice-roller.labels" . | nindent 4 }}
data:
  roll.yaml: |
    {{- include "sluice-roller.config" . | nindent 4 }}
