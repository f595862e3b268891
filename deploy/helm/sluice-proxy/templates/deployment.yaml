{{- $config := include "sluice-proxy.config" . | fromYaml }}
{{- $scheme := ternary "HTTP" "HTTPS" (empty $config.management.tls) -}}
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
  template:
    metadata:
      labels:
        {{- include "sluice-proxy.selectorLabels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        # Covers only the settings that the proxy cannot reload. Other changes must not replace the pods.
        checksum/startup-config: {{ pick $config "management" "network" "proxy" "shutdown" | toJson | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ include "sluice-proxy.fullname" . }}
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: {{ include "sluice-proxy.gracePeriodSeconds" . }}
      enableServiceLinks: false
      securityContext: {{- toYaml .Values.podSecurityContext | nindent 8 }}
      {{- range $key := list "imagePullSecrets" "nodeSelector" "tolerations" "affinity" "priorityClassName" }}
      {{- with get $.Values $key }}
      {{ $key }}: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- end }}
      {{- with .Values.spreadAcross }}
      topologySpreadConstraints:
        {{- range . }}
        - topologyKey: {{ quote . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {{- include "sluice-proxy.selectorLabels" $ | nindent 14 }}
        {{- end }}
      {{- end }}
      containers:
        - name: sluice
          image: {{ include "sluice-proxy.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: {{ concat (list "proxy" "-c" "/etc/sluice/config/proxy.yaml") .Values.extraArgs | toJson }}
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
            {{- with .Values.env }}{{ toYaml . | nindent 12 }}{{ end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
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
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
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
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
