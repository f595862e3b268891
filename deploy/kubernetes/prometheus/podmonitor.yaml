apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: sluice-roll
  labels:
    app.kubernetes.io/name: sluice-roll
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: sluice-roll
  podMetricsEndpoints:
    - port: management
      path: /metrics
      interval: 15s
