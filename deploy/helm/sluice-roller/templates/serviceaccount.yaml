apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "sluice-roller.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "sluice-roller.labels" . | nindent 4 }}
