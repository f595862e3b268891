apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ include "sluice-roller.fullname" . }}
  namespace: {{ .Release.Namespace }}
  labels: {{- include "sluice-roller.labels" . | nindent 4 }}
spec:
  replicas: {{ .Values.replicaCount }}
  strategy:
    rollingUpdate: { maxUnavailable: 0, maxSurge: 1 }
  selector:
    matchLabels: {{- include "sluice-roller.selectorLabels" . | nindent 6 }}
  template:
    metadata:
      labels:
        {{- include "sluice-roller.selectorLabels" . | nindent 8 }}
        {{- with .Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        # The roller reads these only at startup.
        checksum/config: {{ include "sluice-roller.config" . | sha256sum }}
        {{- if .Values.webhook.enabled }}
        checksum/webhook-path: {{ include "sluice-roller.pathSecret" . | sha256sum }}
        {{- end }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      serviceAccountName: {{ include "sluice-roller.fullname" . }}
      terminationGracePeriodSeconds: {{ .Values.terminationGracePeriodSeconds }}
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
            matchLabels: {{- include "sluice-roller.selectorLabels" $ | nindent 14 }}
        {{- end }}
      {{- end }}
      containers:
        - name: sluice
          image: {{ include "sluice-roller.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - roll
            - serve
            - --config=/etc/sluice/config/roll.yaml
            - --bind-address={{ .Values.management.bindAddress }}
            - --port={{ .Values.management.port }}
            {{- if .Values.tokenSecret }}
            - --token-file=/etc/sluice/token/token
            {{- end }}
            {{- if .Values.webhook.enabled }}
            - --webhook-port={{ .Values.webhook.port }}
            - --webhook-cert-file=/etc/sluice/webhook/tls.crt
            - --webhook-key-file=/etc/sluice/webhook/tls.key
            - --webhook-secret-file=/etc/sluice/webhook-path/secret
            {{- end }}
            {{- if not .Values.roll.enabled }}
            - --no-roll
            {{- end }}
            {{- with .Values.extraArgs }}{{ toYaml . | nindent 12 }}{{ end }}
          ports:
            - { name: management, containerPort: {{ .Values.management.port }} }
            {{- if .Values.webhook.enabled }}
            - { name: webhook, containerPort: {{ .Values.webhook.port }} }
            {{- end }}
          startupProbe:
            httpGet: { path: /livez, port: management }
            periodSeconds: 1
            timeoutSeconds: 5
            failureThreshold: 120
          livenessProbe:
            httpGet: { path: /livez, port: management }
            periodSeconds: 20
            timeoutSeconds: 5
          {{- if .Values.webhook.enabled }}
          # `kubectl drain` retries after a denial, but gives up if the webhook is unreachable. The pod therefore stays
          # ready while Kafka is down, and keeps answering until Kubernetes has removed it from the Service.
          readinessProbe:
            httpGet: { path: /livez, port: webhook, scheme: HTTPS }
            periodSeconds: 5
            timeoutSeconds: 5
          lifecycle:
            preStop:
              exec: { command: [sleep, "5"] }
          {{- else }}
          readinessProbe:
            httpGet: { path: /readyz, port: management }
            periodSeconds: 5
            timeoutSeconds: 5
          {{- end }}
          env:
            - name: JAVA_OPTS
              value: {{ quote .Values.javaOptions }}
            {{- with .Values.env }}{{ tpl (toYaml .) $ | nindent 12 }}{{ end }}
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext: {{- toYaml .Values.securityContext | nindent 12 }}
          # No subPath: the kubelet does not update files that are mounted that way.
          volumeMounts:
            - { name: config, mountPath: /etc/sluice/config, readOnly: true }
            - { name: tmp, mountPath: /tmp }
            {{- if .Values.tokenSecret }}
            - { name: token, mountPath: /etc/sluice/token, readOnly: true }
            {{- end }}
            {{- if .Values.webhook.enabled }}
            - { name: webhook, mountPath: /etc/sluice/webhook, readOnly: true }
            - { name: webhook-path, mountPath: /etc/sluice/webhook-path, readOnly: true }
            {{- end }}
            {{- range $directory, $secret := .Values.secretMounts }}
            {{- if $secret }}
            - { name: secret-{{ $directory }}, mountPath: /etc/sluice/secrets/{{ $directory }}, readOnly: true }
            {{- end }}
            {{- end }}
            {{- with .Values.extraVolumeMounts }}{{ toYaml . | nindent 12 }}{{ end }}
      volumes:
        - name: config
          configMap: { name: {{ include "sluice-roller.fullname" . }} }
        # The JVM unpacks native libraries here.
        - name: tmp
          emptyDir: {}
        {{- with .Values.tokenSecret }}
        - name: token
          secret: { secretName: {{ quote . }} }
        {{- end }}
        {{- if .Values.webhook.enabled }}
        - name: webhook
          secret: { secretName: {{ include "sluice-roller.webhookSecret" . | quote }} }
        - name: webhook-path
          secret: { secretName: {{ include "sluice-roller.fullname" . }}-webhook-path }
        {{- end }}
        {{- range $directory, $secret := .Values.secretMounts }}
        {{- if $secret }}
        - name: secret-{{ $directory }}
          secret: { secretName: {{ tpl $secret $ | quote }} }
        {{- end }}
        {{- end }}
        {{- with .Values.extraVolumes }}{{ toYaml . | nindent 8 }}{{ end }}
