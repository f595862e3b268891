{{- if .Values.rbac.create }}
{{- $platform := include "sluice-roller.platform" . | fromYaml }}
{{- $evicts := and .Values.roll.enabled (ne (toString $platform.action) "delete") -}}
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: {{ include "sluice-roller.fullname" . }}
  namespace: {{ include "sluice-roller.kafkaNamespace" . }}
  labels: {{- include "sluice-roller.labels" . | nindent 4 }}
rules:
  # The Kafka pods and their owners. Label selectors can match Strimzi's pods too, so both kinds are always read.
  - { apiGroups: [""], resources: [pods], verbs: [list] }
  - { apiGroups: [apps], resources: [statefulsets], verbs: [list] }
  - { apiGroups: [core.strimzi.io], resources: [strimzipodsets], verbs: [list] }
  - { apiGroups: [kafka.strimzi.io], resources: [kafkas], verbs: [get] }
  - { apiGroups: [""], resources: [persistentvolumeclaims], verbs: [get] }
  # Why a pod does not come back.
  - { apiGroups: [""], resources: [events], verbs: [list] }
  # The desired configuration, the approved evictions and the journal. Kubernetes cannot restrict create to a name.
  - { apiGroups: [""], resources: [configmaps], verbs: [get, create] }
  {{- if .Values.roll.enabled }}
  # The journal is named after the Kafka cluster's ID, which is not known at installation.
  - { apiGroups: [""], resources: [configmaps], verbs: [update] }
  {{- else }}
  - { apiGroups: [""], resources: [configmaps], resourceNames: [sluice-evictions], verbs: [update] }
  {{- end }}
  {{- if or $evicts .Values.webhook.enabled }}
  - { apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [list] }
  {{- end }}
  {{- if .Values.webhook.enabled }}
  - { apiGroups: [""], resources: [pods], verbs: [get] }
  {{- end }}
  {{- if .Values.roll.enabled }}
  - { apiGroups: [""], resources: [pods], verbs: [watch] }
  - { apiGroups: [""], resources: [pods/log], verbs: [get] }
  - { apiGroups: [""], resources: [events], verbs: [create] }
  - { apiGroups: [coordination.k8s.io], resources: [leases], verbs: [get, create, update] }
  {{- if $evicts }}
  - { apiGroups: [""], resources: [pods/eviction], verbs: [create] }
  {{- else }}
  - { apiGroups: [""], resources: [pods], verbs: [delete] }
  {{- end }}
  # Removes a restart annotation from the pods' owner when they have all restarted.
  {{- if or $platform.strimzi (contains "strimzi.io/" (toJson $platform.pods)) }}
  - { apiGroups: [core.strimzi.io], resources: [strimzipodsets], verbs: [get, update] }
  {{- else }}
  - { apiGroups: [apps], resources: [statefulsets], verbs: [get, update] }
  {{- end }}
  {{- end }}
  {{- with dig "configuration" "secret" "" $platform }}
  {{- if not (contains "{" .) }}
  - { apiGroups: [""], resources: [secrets], resourceNames: [{{ quote . }}], verbs: [get] }
  {{- else if not $.Values.rbac.extraRules }}
  {{- fail "config.platform.kubernetes.configuration.secret has placeholders. Grant get on those Secrets in rbac.extraRules." }}
  {{- end }}
  {{- end }}
  {{- with .Values.rbac.extraRules }}{{ toYaml . | nindent 2 }}{{ end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: {{ include "sluice-roller.fullname" . }}
  namespace: {{ include "sluice-roller.kafkaNamespace" . }}
  labels: {{- include "sluice-roller.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: {{ include "sluice-roller.fullname" . }}
subjects:
  - kind: ServiceAccount
    name: {{ include "sluice-roller.fullname" . }}
    namespace: {{ .Release.Namespace }}
{{- /* `helm upgrade --reuse-values` leaves the value unset if the release is older than the value. */}}
{{- if ne (toString .Values.rbac.readNodes) "false" }}
{{- $clusterName := printf "%s.%s" (include "sluice-roller.fullname" .) .Release.Namespace }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: {{ $clusterName }}
  labels: {{- include "sluice-roller.labels" . | nindent 4 }}
rules:
  # Whether a pod could come back: the cordons, the dead nodes, and the nodes that its volumes fit.
  - { apiGroups: [""], resources: [nodes], verbs: [get, list] }
  - { apiGroups: [""], resources: [persistentvolumes], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: {{ $clusterName }}
  labels: {{- include "sluice-roller.labels" . | nindent 4 }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: {{ $clusterName }}
subjects:
  - kind: ServiceAccount
    name: {{ include "sluice-roller.fullname" . }}
    namespace: {{ .Release.Namespace }}
{{- end }}
{{- end }}
