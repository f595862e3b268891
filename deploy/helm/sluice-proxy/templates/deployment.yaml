{{- $pod := include "sluice-proxy.pod" . | fromYaml }}
{{- $_ := set $pod.metadata.labels "sluice.dev/pod-revision" (include "sluice-proxy.podRevision" .) -}}
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "sluice-proxy.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "sluice-proxy.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicaCount }}
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  # Lets one pod finish its drain before the next is stopped.
  minReadySeconds: {{ include "sluice-proxy.shutdownSeconds" . }}
  progressDeadlineSeconds: {{ add (include "sluice-proxy.shutdownSeconds" .) 600 }}
  selector:
    matchLabels: {{- include "sluice-proxy.selectorLabels" . | nindent 6 }}
  template: {{- toYaml $pod | nindent 4 }}
