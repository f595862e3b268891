apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: sluice-roll
  labels:
    app.kubernetes.io/name: sluice-roll
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: sluice-roll
subjects:
  - kind: ServiceAccount
    name: sluice-roll
