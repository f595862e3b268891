# The permissions that the roller needs in its namespace. You can remove:
#   - evictions if you use `action: delete`, or pod deletion if you use `action: evict`
#   - the Strimzi resources if you do not use Strimzi
#   - updates of pod owners, unless you request restarts by annotating them
# If the desired configuration is stored in Secrets, also grant `get` on secrets.
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: sluice-roll
  labels:
    app.kubernetes.io/name: sluice-roll
rules:
  - apiGroups: [""]
    resources: [pods]
    verbs: [list, watch, delete]
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  - apiGroups: [""]
    resources: [pods/log]
    verbs: [get]
  - apiGroups: [""]
    resources: [events]
    verbs: [create]
  - apiGroups: [""]
    resources: [configmaps]
    verbs: [get, create, update]
  - apiGroups: [apps]
    resources: [statefulsets]
    verbs: [get, list, update]
  - apiGroups: [core.strimzi.io]
    resources: [strimzipodsets]
    verbs: [get, list, update]
  - apiGroups: [kafka.strimzi.io]
    resources: [kafkas]
    verbs: [get]
  - apiGroups: [policy]
    resources: [poddisruptionbudgets]
    verbs: [list]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [get, create, update]
