apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "sluice-proxy.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "sluice-proxy.labels" . | nindent 4 }}
data:
  proxy.yaml: |
    {{- $config := include "sluice-proxy.config" . }}
    # sha256: {{ printf "%s\n" $config | sha256sum }}
    {{- $config | nindent 4 }}
