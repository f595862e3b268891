{{/* The template of the proxy's pods, from which the hooks derive theirs. */}}
{{- define "sluice-proxy.pod" -}}
{{- $config := include "sluice-proxy.config" . | fromYaml }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty $config.management.tls) -}}
metadata:
  labels:
    {{- include "sluice-proxy.selectorLabels" . | nindent 4 }}
    {{- with .Values.podLabels }}{{ toYaml . | nindent 4 }}{{ end }}
  annotations:
    # Covers only the settings that the proxy cannot reload. Other changes must not replace the pods.
    checksum/startup-config: {{ pick $config "management" "network" "proxy" "shutdown" | toJson | sha256sum }}
    {{- with .Values.podAnnotations }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  serviceAccountName: {{ include "sluice-proxy.fullname" . }}
  automountServiceAccountToken: false
  terminationGracePeriodSeconds: {{ include "sluice-proxy.gracePeriodSeconds" . }}
  enableServiceLinks: false
  securityContext: {{- toYaml .Values.podSecurityContext | nindent 4 }}
  {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
  {{- with get $.Values $key }}
  {{ $key }}: {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- end }}
  {{- with .Values.spreadAcross }}
  topologySpreadConstraints:
    {{- range . }}
    - topologyKey: {{ quote . }}
      maxSkew: 1
      whenUnsatisfiable: ScheduleAnyway
      labelSelector:
        matchLabels: {{- include "sluice-proxy.selectorLabels" $ | nindent 10 }}
    {{- end }}
  {{- end }}
  containers:
    - name: sluice
      image: {{ include "sluice-proxy.image" . | quote }}
      imagePullPolicy: {{ .Values.image.pullPolicy }}
      args: {{ concat (list "proxy" "-c" "/etc/sluice/config/proxy.yaml") .Values.extraArgs | toJson }}
      terminationMessagePolicy: FallbackToLogsOnError
      # The gateways' ports are not listed, because changing them would then replace the pods.
      ports:
        - { name: management, containerPort: {{ $config.management.port }} }
      startupProbe:
        httpGet: { path: /livez, port: management, scheme: {{ $scheme }} }
        periodSeconds: 1
        timeoutSeconds: 5
        failureThreshold: 120
      livenessProbe:
        httpGet: { path: /livez, port: management, scheme: {{ $scheme }} }
        periodSeconds: 10
        timeoutSeconds: 5
      readinessProbe:
        httpGet: { path: /readyz, port: management, scheme: {{ $scheme }} }
        periodSeconds: 2
        timeoutSeconds: 2
      env:
        - name: JAVA_OPTS
          value: {{ quote .Values.javaOptions }}
        {{- with .Values.env }}{{ toYaml . | nindent 8 }}{{ end }}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      securityContext: {{- toYaml .Values.securityContext | nindent 8 }}
      # No subPath: the kubelet does not update files that are mounted that way.
      volumeMounts:
        - { name: config, mountPath: /etc/sluice/config, readOnly: true }
        - { name: tmp, mountPath: /tmp }
        {{- if .Values.tokenSecret }}
        - { name: token, mountPath: /etc/sluice/token, readOnly: true }
        {{- end }}
        {{- range $directory, $secret := .Values.secretMounts }}
        {{- if $secret }}
        - { name: secret-{{ $directory }}, mountPath: /etc/sluice/secrets/{{ $directory }}, readOnly: true }
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 8 }}{{ end }}
  volumes:
    - name: config
      configMap: { name: {{ include "sluice-proxy.fullname" . }} }
    # The JVM unpacks native libraries here.
    - name: tmp
      emptyDir: {}
    {{- with .Values.tokenSecret }}
    - name: token
      secret: { secretName: {{ quote . }} }
    {{- end }}
    {{- range $directory, $secret := .Values.secretMounts }}
    {{- if $secret }}
    - name: secret-{{ $directory }}
      secret: { secretName: {{ $secret | quote }} }
    {{- end }}
    {{- end }}
    {{- with .Values.extraVolumes }}{{ toYaml . | nindent 4 }}{{ end }}
{{- end }}

{{/* Changes whenever an upgrade replaces the pods. */}}
{{- define "sluice-proxy.podRevision" -}}
{{- include "sluice-proxy.pod" . | fromYaml | toJson | sha256sum | trunc 10 -}}
{{- end }}
