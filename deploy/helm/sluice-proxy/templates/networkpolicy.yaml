{{- if .Values.networkPolicy.enabled }}
{{- $config := include "sluice-proxy.config" . | fromYaml }}
{{- if and .Values.podMonitor.enabled (not .Values.networkPolicy.managementFrom) }}
{{- fail "The NetworkPolicy would block the PodMonitor's scrapes. Add Prometheus to networkPolicy.managementFrom." }}
{{- end }}
{{- $ports := list }}
{{- range include "sluice-proxy.servicePorts" . | fromYamlArray }}{{ $ports = append $ports (int .targetPort) }}{{ end -}}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: {{ include "sluice-proxy.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "sluice-proxy.labels" . | nindent 4 }}
spec:
  podSelector:
    matchLabels: {{- include "sluice-proxy.selectorLabels" . | nindent 6 }}
  policyTypes: [Ingress]
  # Kubernetes always admits a pod's own node, so the kubelet's probes need no rule.
  ingress:
    - ports:
        {{- range uniq $ports }}
        - { protocol: TCP, port: {{ . }} }
        {{- end }}
      {{- with .Values.networkPolicy.clientsFrom }}
      from: {{- toYaml . | nindent 8 }}
      {{- end }}
    - ports:
        - { protocol: TCP, port: {{ $config.management.port }} }
      from:
        - podSelector:
            matchLabels: {{- include "sluice-proxy.hookLabels" . | nindent 14 }}
        {{- with .Values.networkPolicy.managementFrom }}{{ toYaml . | nindent 8 }}{{ end }}
{{- end }}
