# The replica that holds the lease is active. The standby takes over within 30 seconds.
apiVersion: apps/v1
kind: Deployment
metadata:
  name: sluice-roll
  labels:
    app.kubernetes.io/name: sluice-roll
spec:
  replicas: 2
  selector:
    matchLabels:
      app.kubernetes.io/name: sluice-roll
  template:
    metadata:
      labels:
        app.kubernetes.io/name: sluice-roll
    spec:
      serviceAccountName: sluice-roll
      # Allows the current batch to finish. If the pod is killed earlier, the other replica resumes the roll.
      terminationGracePeriodSeconds: 600
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile:
          type: RuntimeDefault
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels:
                    app.kubernetes.io/name: sluice-roll
      containers:
        - name: sluice
          image: sluice
          args: [roll, serve, -c, /etc/sluice/roll.yaml, --bind-address, 0.0.0.0, --port, "9191"]
          ports:
            - name: management
              containerPort: 9191
          livenessProbe:
            httpGet:
              path: /livez
              port: management
            periodSeconds: 20
            failureThreshold: 3
          readinessProbe:
            httpGet:
              path: /readyz
              port: management
            periodSeconds: 10
          resources:
            requests:
              cpu: 100m
              memory: 192Mi
            limits:
              memory: 384Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
          volumeMounts:
            - name: configuration
              mountPath: /etc/sluice
              readOnly: true
            - name: temporary
              mountPath: /tmp
      volumes:
        - name: configuration
          configMap:
            name: sluice-roll
        - name: temporary
          emptyDir: {}
