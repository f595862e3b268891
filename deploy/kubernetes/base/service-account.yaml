apiVersion: v1
kind: ServiceAccount
metadata:
  name: sluice-roll
  labels:
    app.kubernetes.io/name: sluice-roll
