{{- /*
A reload does not change the Deployment, so Helm would report success even if the pods rejected the configuration. One
Job therefore tries the configuration before an upgrade, and another waits for the pods' reload after it. If a Job fails,
the upgrade fails and Helm prints the Job's output. Both Jobs have the proxy's image, variables and Secrets.
There is no rollback hook, because a failed one leaves the release pending, and Helm then refuses every upgrade.
*/}}
{{- $name := include "sluice-proxy.fullname" . }}
{{- $revision := include "sluice-proxy.podRevision" . }}
{{- $file := "/etc/sluice/config/proxy.yaml" }}
{{- $jobs := list (dict "name" "validate" "hook" "pre-upgrade" "args" (list "validate" "--start" "-c" $file)) }}
{{- if .Values.replicaCount }}
  {{- $pods := printf "%s-%s.%s.svc" $name $revision .Release.Namespace }}
  {{- $jobs = append $jobs (dict "name" "await-reload" "hook" "post-upgrade" "args" (list "await-reload" "-c" $file $pods)) }}
{{- end -}}
# Resolves to the pods that must reload. Pods with an older pod template are being replaced, so their answer does not matter.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-{{ $revision }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "sluice-proxy.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector:
    {{- include "sluice-proxy.selectorLabels" . | nindent 4 }}
    sluice.dev/pod-revision: {{ quote $revision }}
  ports:
    - { name: management, port: {{ .Values.config.management.port }} }
{{- range $job := $jobs }}
{{- $pod := include "sluice-proxy.pod" $ | fromYaml }}
{{- $_ := mergeOverwrite $pod.metadata.labels (include "sluice-proxy.hookLabels" $ | fromYaml) }}
{{- $container := omit (first $pod.spec.containers) "ports" "startupProbe" "livenessProbe" "readinessProbe" }}
{{- $_ := set $container "args" $job.args }}
{{- $_ := set $container "env" (append $container.env (dict "name" "SLUICE_LOG_LEVEL" "value" "OFF")) }}
{{- range $pod.spec.volumes }}
  {{- if eq .name "config" }}{{ $_ := set .configMap "name" (printf "%s-%s" $name $job.name) }}{{ end }}
  {{- /* If a required Secret were missing, the pod would hang. With an optional one, Sluice names the missing file. */}}
  {{- with .secret }}{{ $_ := set . "optional" true }}{{ end }}
{{- end }}
{{- /* Before an upgrade, the new service account may not exist yet. */}}
{{- $spec := omit $pod.spec "serviceAccountName" "topologySpreadConstraints" }}
{{- with $spec.affinity }}{{ $_ := set $spec "affinity" (pick . "nodeAffinity") }}{{ end }}
{{- $_ := set $spec "containers" (list $container) }}
{{- $_ := set $spec "restartPolicy" "Never" }}
{{- $_ := set $pod "spec" $spec }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ $name }}-{{ $job.name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "sluice-proxy.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $job.hook }}
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
data:
  proxy.yaml: | {{- include "sluice-proxy.configFile" $ | nindent 4 }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $job.name }}
  namespace: {{ $.Release.Namespace }}
  labels: {{- include "sluice-proxy.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $job.hook }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  # Helm's --timeout leaves the Job running. These two settings eventually stop and delete it.
  activeDeadlineSeconds: 3600
  ttlSecondsAfterFinished: 3600
  template: {{- toYaml $pod | nindent 4 }}
{{- end }}
