# All that a roll asks for, in its own namespace. What is not needed may be taken away:
# evictions for `action: delete`, deletion of pods for `action: evict`,
# Strimzi's kinds without Strimzi, update of owners unless requests to restart are annotations of owners.
# Desired configuration in Secrets needs the verb get of secrets besides.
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
