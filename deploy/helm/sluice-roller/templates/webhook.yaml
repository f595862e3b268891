{{- if .Values.webhook.enabled }}
{{- $name := include "sluice-roller.fullname" . }}
{{- $pattern := tpl .Values.webhook.ignoredPods . }}
{{- if contains "-*" $pattern }}{{ fail "webhook.ignoredPods is a regular expression, not a wildcard pattern. Use app-.+ instead of app-*." }}{{ end }}
{{- if eq (int .Values.webhook.port) (int .Values.management.port) }}{{ fail "webhook.port must differ from management.port." }}{{ end }}
{{- if not (int .Values.replicaCount) }}{{ fail "Without a replica, no Kafka pod could be evicted. Raise replicaCount, or set webhook.enabled=false." }}{{ end }}
{{- /* Fails if the expression is invalid. The API server would notice only at the first eviction. */}}
{{- $_ := mustRegexMatch $pattern "" -}}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-webhook-path
  namespace: {{ .Release.Namespace }}
  labels: {{- include "sluice-roller.labels" . | nindent 4 }}
data:
  secret: {{ include "sluice-roller.pathSecret" . | b64enc }}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "sluice-roller.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "sluice-roller.labels" . | nindent 4 }}
spec:
  selector: {{- include "sluice-roller.selectorLabels" . | nindent 4 }}
  ports:
    - { name: webhook, port: 443, targetPort: webhook }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: {{ $name }}.{{ .Release.Namespace }}
  labels: {{- include "sluice-roller.labels" . | nindent 4 }}
  {{- if .Values.webhook.certManager.enabled }}
  annotations:
    cert-manager.io/inject-ca-from: {{ .Release.Namespace }}/{{ $name }}-webhook
  {{- end }}
webhooks:
  - name: evictions.sluice.dev
    admissionReviewVersions: [v1]
    clientConfig:
      service:
        name: {{ $name }}
        namespace: {{ quote .Release.Namespace }}
        port: 443
        path: /validate-eviction/{{ include "sluice-roller.pathSecret" . }}
      {{- with .Values.webhook.tls.caBundle }}
      caBundle: {{ b64enc . }}
      {{- end }}
    rules:
      - { apiGroups: [""], apiVersions: [v1], resources: [pods/eviction], operations: [CREATE], scope: Namespaced }
    failurePolicy: Fail
    sideEffects: NoneOnDryRun
    timeoutSeconds: 15
    namespaceSelector:
      matchLabels:
        kubernetes.io/metadata.name: {{ include "sluice-roller.kafkaNamespace" . | quote }}
    # An Eviction does not carry the labels of its pod, so only the webhook can tell which pods run Kafka.
    matchConditions:
      {{- with $pattern }}
      - name: not-ignored
        expression: {{ printf "!request.name.matches(%q)" (printf "^(%s)$" .) | quote }}
      {{- end }}
      - name: not-own-pod
        expression: {{ printf "!request.name.matches(%q)" (printf "^%s-[a-z0-9]{1,10}-[a-z0-9]{5}$" $name) | quote }}
{{- end }}
