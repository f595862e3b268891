{{/* The name of the resources. It is short enough that Kubernetes does not truncate it in pod names. */}}
{{- define "sluice-proxy.fullname" -}}
{{- $name := ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) (contains .Chart.Name .Release.Name) -}}
{{- .Values.fullnameOverride | default $name | trunc 46 | trimSuffix "-" -}}
{{- end }}

{{- define "sluice-proxy.selectorLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "sluice-proxy.labels" -}}
{{ include "sluice-proxy.selectorLabels" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{- define "sluice-proxy.image" -}}
{{- with .Values.image -}}
{{ .repository }}:{{ .tag | default $.Chart.AppVersion }}{{ with .digest }}@{{ . }}{{ end }}
{{- end -}}
{{- end }}

{{/* The proxy's configuration. */}}
{{- define "sluice-proxy.config" -}}
{{- $config := deepCopy .Values.config -}}
{{- if and .Values.bootstrapServers $config.virtualClusters -}}
  {{- fail "Set only one of bootstrapServers and config.virtualClusters." -}}
{{- else if .Values.bootstrapServers -}}
  {{- $address := printf "%s.%s.svc:%d" (include "sluice-proxy.fullname" .) .Release.Namespace (int .Values.bootstrapPort) -}}
  {{- $gateway := dict "name" "service" "portIdentifiesNode" (dict "bootstrapAddress" $address "bindAddress" "0.0.0.0" "nodeIdRanges" .Values.nodeIdRanges) -}}
  {{- $target := dict "bootstrapServers" .Values.bootstrapServers -}}
  {{- $_ := set $config "virtualClusters" (list (dict "name" "kafka" "targetCluster" $target "gateways" (list $gateway))) -}}
{{- else if not $config.virtualClusters -}}
  {{- fail "Name the Kafka cluster with --set bootstrapServers=HOST:PORT, or define config.virtualClusters." -}}
{{- end -}}
{{- if not (dig "reload" "watch" true $config) -}}
  {{- fail "With config.reload.watch=false, the pods would ignore every upgrade. Remove that setting." -}}
{{- end -}}
{{- $management := $config.management | default dict -}}
{{- if include "sluice-proxy.isLoopback" ($management.bindAddress | default "localhost") -}}
  {{- fail "The kubelet cannot probe a loopback address. Set config.management.bindAddress to 0.0.0.0." -}}
{{- end -}}
{{- if not (int $management.port) -}}
  {{- fail "Set config.management.port to a fixed port for the probes." -}}
{{- end -}}
{{- if and (dig "tls" "trust" "" $management) (eq (dig "tls" "trust" "trustOptions" "clientAuth" "REQUIRED" $management) "REQUIRED") -}}
  {{- fail "The kubelet's probes have no client certificate. Set config.management.tls.trust.trustOptions.clientAuth to REQUESTED, and use tokenSecret." -}}
{{- end -}}
{{- if .Values.tokenSecret -}}
  {{- if $management.tokenFile }}{{ fail "Set only one of tokenSecret and config.management.tokenFile." }}{{ end -}}
  {{- $_ := set $management "tokenFile" "/etc/sluice/token/token" -}}
{{- else if and $management.tokenFile .Values.podMonitor.enabled -}}
  {{- fail "The PodMonitor needs the token. Set tokenSecret instead of config.management.tokenFile." -}}
{{- end -}}
{{- toYaml $config -}}
{{- end }}

{{/*
The configuration file. The proxy reloads a changed file by itself only if the first line is the checksum of the rest.
The second line makes the file differ in every upgrade. Otherwise, after a retry with the same values, the pods would not
reload, and the post-upgrade Job would report the failure of the earlier attempt.
*/}}
{{- define "sluice-proxy.configFile" -}}
{{- $content := printf "# Helm revision %d\n%s" .Release.Revision (include "sluice-proxy.config" .) -}}
# sha256: {{ printf "%s\n" $content | sha256sum }}
{{ $content }}
{{- end }}

{{/* The labels of the hooks' pods, which the proxy's Service, Deployment and disruption budget must not select. */}}
{{- define "sluice-proxy.hookLabels" -}}
app.kubernetes.io/name: {{ .Chart.Name }}-hook
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{/* Not empty if the host, with or without a port, is a loopback name or address. */}}
{{- define "sluice-proxy.isLoopback" -}}
{{- if regexMatch `^((.+\.)?localhost|127\.[0-9.]+|\[?::1\]?)(:[0-9]+)?$` (toString .) }}true{{ end -}}
{{- end }}

{{/* Converts (KEY DURATION) to whole seconds, rounding up. */}}
{{- define "sluice-proxy.seconds" -}}
{{- $duration := toString (last .) -}}
{{- if not (regexMatch "^([0-9]+(d|h|ms|m|s))+$" $duration) -}}
  {{- fail (printf "%s must be a duration such as 10s or 1m30s, but is %q." (first .) $duration) -}}
{{- end -}}
{{- $unitMs := dict "d" 86400000 "h" 3600000 "m" 60000 "s" 1000 "ms" 1 -}}
{{- $ms := 999 -}}
{{- range regexFindAll "[0-9]+[a-z]+" $duration -1 -}}
  {{- $ms = add $ms (mul (atoi (regexFind "[0-9]+" .)) (get $unitMs (regexFind "[a-z]+" .))) -}}
{{- end -}}
{{- div $ms 1000 -}}
{{- end }}

{{/* The longest time from SIGTERM to the end of the drain, in seconds. */}}
{{- define "sluice-proxy.shutdownSeconds" -}}
{{- $delay := list "config.shutdown.delay" (dig "shutdown" "delay" "0s" .Values.config) -}}
{{- $timeout := list "config.network.proxy.shutdownTimeout" (dig "network" "proxy" "shutdownTimeout" "15s" .Values.config) -}}
{{- add (include "sluice-proxy.seconds" $delay) (include "sluice-proxy.seconds" $timeout) -}}
{{- end }}

{{- define "sluice-proxy.gracePeriodSeconds" -}}
{{- $minimum := add (include "sluice-proxy.shutdownSeconds" .) 10 -}}
{{- $seconds := .Values.terminationGracePeriodSeconds -}}
{{- if kindIs "invalid" $seconds -}}
  {{- $seconds = $minimum -}}
{{- else if lt (int64 $seconds) $minimum -}}
  {{- fail (printf "terminationGracePeriodSeconds must be at least %d: the shutdown delay plus the shutdown timeout plus 10 seconds." $minimum) -}}
{{- end -}}
{{- int64 $seconds -}}
{{- end }}

{{/* Returns the port of (GATEWAY ADDRESS). */}}
{{- define "sluice-proxy.portOf" -}}
{{- regexFind ":[0-9]+$" (toString (last .)) | trimPrefix ":" | required (printf "%s needs a bootstrap address that ends in a port number." (first .)) -}}
{{- end }}

{{/* The ports of the Service. Each port of a gateway is published at the number that the gateway advertises. */}}
{{- define "sluice-proxy.servicePorts" -}}
{{- $config := include "sluice-proxy.config" . | fromYaml -}}
{{- $targets := dict -}}
{{- range $cluster := $config.virtualClusters -}}
{{- range $gateway := required (printf "Virtual cluster %v needs gateways." $cluster.name) $cluster.gateways -}}
  {{- $name := printf "Gateway %v of virtual cluster %v" $gateway.name $cluster.name -}}
  {{- $settings := $gateway.portIdentifiesNode | default $gateway.sniHostIdentifiesNode | required (printf "%s needs portIdentifiesNode or sniHostIdentifiesNode." $name) -}}
  {{- if include "sluice-proxy.isLoopback" ($settings.bindAddress | default $settings.bootstrapAddress) -}}
    {{- fail (printf "%s listens on a loopback address. Use the Service's name in bootstrapAddress, or set bindAddress to 0.0.0.0." $name) -}}
  {{- end -}}
  {{- $port := include "sluice-proxy.portOf" (list $name $settings.bootstrapAddress) | atoi -}}
  {{- $advertised := include "sluice-proxy.portOf" (list $name ($settings.advertisedBootstrapAddress | default $settings.bootstrapAddress)) | atoi -}}
  {{- $pairs := list (list $port $advertised) -}}
  {{- if $gateway.portIdentifiesNode -}}
    {{- $count := 0 -}}
    {{- range $settings.nodeIdRanges -}}
      {{- if lt (int .end) (int .start) }}{{ fail (printf "%s has a node ID range that ends before it starts." $name) }}{{ end -}}
      {{- $count = add $count 1 (sub .end .start) -}}
    {{- end -}}
    {{- $count = $count | default $settings.nodePortCount | int -}}
    {{- if or (lt $count 1) (gt $count 1000) -}}
      {{- fail (printf "%s needs nodeIdRanges or nodePortCount, for 1 to 1000 brokers, so that the Service can list its ports." $name) -}}
    {{- end -}}
    {{- $start := $settings.nodeStartPort | default (add1 $port) -}}
    {{- $advertisedStart := $settings.advertisedNodeStartPort | default (add $start (sub $advertised $port)) -}}
    {{- range until $count }}{{ $pairs = append $pairs (list (add $start .) (add $advertisedStart .)) }}{{ end -}}
  {{- else -}}
    {{- with regexFind ":[0-9]+$" (toString $settings.advertisedBrokerAddressPattern) -}}
      {{- $pairs = append $pairs (list $port (trimPrefix ":" . | atoi)) -}}
    {{- end -}}
  {{- end -}}
  {{- range $pairs -}}
    {{- $target := first . | int -}}
    {{- $published := last . | int -}}
    {{- if eq $target (int $config.management.port) -}}
      {{- fail (printf "%s uses port %d, which is the management port." $name $target) -}}
    {{- end -}}
    {{- /* SNI gateways can share a port. */ -}}
    {{- $key := toString $published -}}
    {{- $owner := printf "%d %s" $target (ternary $name "SNI" (hasKey $gateway "portIdentifiesNode")) -}}
    {{- if not (hasKey $targets $key) }}
      {{- $_ := set $targets $key $owner }}
- name: kafka-{{ $published }}
  port: {{ $published }}
  targetPort: {{ $target }}
      {{- if and (eq $.Values.service.type "NodePort") (ge $published 30000) (le $published 32767) }}
  nodePort: {{ $published }}
      {{- end }}
    {{- else if ne (get $targets $key) $owner -}}
      {{- fail (printf "%s advertises port %d, which another gateway also advertises." $name $published) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
{{- end -}}
{{- end }}
