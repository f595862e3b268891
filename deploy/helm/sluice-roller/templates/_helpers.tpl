{{/* The name of the resources. It is short enough that Kubernetes does not truncate it in pod names. */}}
{{- define "sluice-roller.fullname" -}}
{{- $name := ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) (contains .Chart.Name .Release.Name) -}}
{{- .Values.fullnameOverride | default $name | trunc 46 | trimSuffix "-" -}}
{{- end }}

{{- define "sluice-roller.selectorLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "sluice-roller.labels" -}}
{{ include "sluice-roller.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "sluice-roller.image" -}}
{{- with .Values.image -}}
{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}{{ with .digest }}@{{ . }}{{ end }}
{{- end -}}
{{- end }}

{{/* The contents of roll.yaml. */}}
{{- define "sluice-roller.config" -}}
{{- if not (or .Values.roll.enabled .Values.webhook.enabled) -}}
  {{- fail "Set roll.enabled, webhook.enabled or both." -}}
{{- end -}}
{{- $kubernetes := dig "platform" "kubernetes" dict .Values.config -}}
{{- if eq (empty $kubernetes.pods) (empty $kubernetes.strimzi) -}}
  {{- fail "Select the Kafka pods with exactly one of config.platform.kubernetes.pods and config.platform.kubernetes.strimzi, or use a preset such as values-strimzi.yaml." -}}
{{- end -}}
{{- if $kubernetes.context -}}
  {{- fail "Remove config.platform.kubernetes.context. In a pod, the roller uses its service account." -}}
{{- end -}}
{{- if and (not .Values.clusterName) (contains ".Values.clusterName" (toJson (list .Values.config .Values.secretMounts .Values.env .Values.webhook))) -}}
  {{- fail "Set clusterName, to which your values refer." -}}
{{- end -}}
{{- if regexMatch "^(localhost|127[.].*|::1)$" .Values.management.bindAddress -}}
  {{- fail "The kubelet cannot probe a loopback address. Set management.bindAddress to 0.0.0.0." -}}
{{- end -}}
{{- if not (dig "kafka" "bootstrapServers" "" .Values.config) -}}
  {{- fail "Set config.kafka.bootstrapServers." -}}
{{- end -}}
{{- /* Helm keeps a null that overrides a key of a preset, because the key is not among the chart's defaults. */ -}}
{{- regexReplaceAll "(?m)\\n *[^ \\n]+: null$" (tpl (toYaml .Values.config) .) "" -}}
{{- end }}

{{/* The section platform.kubernetes of roll.yaml. */}}
{{- define "sluice-roller.platform" -}}
{{- include "sluice-roller.config" . | fromYaml | dig "platform" "kubernetes" dict | toYaml -}}
{{- end }}

{{- define "sluice-roller.kafkaNamespace" -}}
{{- (include "sluice-roller.platform" . | fromYaml).namespace | default .Release.Namespace -}}
{{- end }}

{{/* The name of the Secret with the webhook's certificate. */}}
{{- define "sluice-roller.webhookSecret" -}}
{{- $tls := .Values.webhook.tls -}}
{{- if .Values.webhook.certManager.enabled -}}
  {{- if or $tls.secretName $tls.caBundle }}{{ fail "Set only one of webhook.tls and webhook.certManager.enabled." }}{{ end -}}
  {{- include "sluice-roller.fullname" . }}-webhook
{{- else if not $tls.secretName -}}
  {{- fail "The webhook needs a certificate. Set webhook.tls.secretName and webhook.tls.caBundle, or webhook.certManager.enabled." -}}
{{- else if or (not (contains "-----BEGIN CERTIFICATE-----" $tls.caBundle)) (contains "PRIVATE KEY" $tls.caBundle) -}}
  {{- fail "webhook.tls.caBundle must be the PEM certificate of the CA, without its key. Use --set-file webhook.tls.caBundle=ca.crt." -}}
{{- else -}}
  {{- $tls.secretName -}}
{{- end -}}
{{- end }}

{{/* The secret that ends the webhook's path. It is kept in the values, so that all templates get the same random one. */}}
{{- define "sluice-roller.pathSecret" -}}
{{- if not .Values.webhook.pathSecret -}}
  {{- $stored := lookup "v1" "Secret" .Release.Namespace (printf "%s-webhook-path" (include "sluice-roller.fullname" .)) -}}
  {{- $_ := dig "data" "secret" "" $stored | b64dec | default (randAlphaNum 32 | lower) | set .Values.webhook "pathSecret" -}}
{{- end -}}
{{- if not (regexMatch "^[a-z0-9]{16,63}$" .Values.webhook.pathSecret) -}}
  {{- fail "webhook.pathSecret must be 16 to 63 lowercase letters and digits, as from 'openssl rand -hex 16'." -}}
{{- end -}}
{{- .Values.webhook.pathSecret -}}
{{- end }}

{{/* The prefix that the Bitnami Kafka chart gives the resources of the release clusterName. */}}
{{- define "sluice-roller.bitnamiName" -}}
{{ .Values.clusterName }}{{ if not (contains "kafka" .Values.clusterName) }}-kafka{{ end }}
{{- end }}
