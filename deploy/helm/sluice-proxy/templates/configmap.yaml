apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "sluice-proxy.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "sluice-proxy.labels" . | nindent 4 }}
data:
  proxy.yaml: | {{- include "sluice-proxy.configFile" . | nindent 4 }}
