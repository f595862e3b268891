# The proxy does not use the Kubernetes API, so this account has no permissions.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ include "sluice-proxy.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "sluice-proxy.labels" . | nindent 4 }}
automountServiceAccountToken: false
