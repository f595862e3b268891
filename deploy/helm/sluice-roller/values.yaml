# See docs/roller/kubernetes.md. Start from values-strimzi.yaml or values-bitnami.yaml if one fits your cluster.

# The contents of roll.yaml; see docs/reference/configuration.md. A change replaces the pods. It is stored in a
# ConfigMap, so refer to secretMounts or env for passwords. For example:
#
#   config:
#     platform:
#       kubernetes:
#         pods: [ { labels: { app: kafka }, roles: [broker, controller] } ]
#     kafka:
#       bootstrapServers: kafka:9092
#       propertiesFile: /etc/sluice/secrets/kafka/client.properties
#     verify:
#       # With secretMounts: { canary: SECRET }. The roller's pods must be able to reach the canary's listener.
#       canaries: [ /etc/sluice/secrets/canary/client.properties ]
#       soak: 10m
#       # Runs in the roller's pod. The default image has sh but no curl; to add tools, build it on another BASE_IMAGE.
#       hook: { command: [ sh, /etc/sluice/secrets/canary/verify.sh, "{pod}" ] }
config: {}

# The name of the Kafka cluster, for the presets. Strings in config, secretMounts, env and webhook.ignoredPods are
# templates, and can refer to it as {{ .Values.clusterName }}.
clusterName: ""

# Restarts Kafka pods that have an outdated revision or a restart annotation.
roll:
  enabled: true

# Denies evictions that are unsafe for Kafka, so that node drains wait; see docs/roller/node-drains.md.
webhook:
  enabled: false
  # No pod in Kafka's namespace can be evicted while the webhook is down, unless its whole name matches this regular
  # expression, such as kafka-ui-.+. Evictions of these pods are never checked, so it must not match a Kafka pod.
  ignoredPods: ""
  port: 8443
  # Ends the webhook's path, so that only the API server can call it: 16 to 63 lowercase letters and digits. By default, the chart
  # creates one and keeps it across upgrades. `helm template` and Argo CD cannot look it up, so set it there, or every
  # rendering replaces the pods and interrupts drains.
  pathSecret: ""
  # Either supply a certificate for the name SERVICE.NAMESPACE.svc ...
  tls:
    # A Secret with the keys tls.crt and tls.key.
    secretName: ""
    # The PEM certificate of its CA. Use --set-file webhook.tls.caBundle=ca.crt.
    caBundle: ""
  # ... or let cert-manager issue one.
  certManager:
    enabled: false
    # An issuer that provides ca.crt, such as { kind: ClusterIssuer, name: internal }. By default, the chart creates a CA.
    issuerRef: {}

# One replica rolls while the others stand by. All replicas serve the webhook.
replicaCount: 2

# Allows the current batch to finish. If the pod is killed earlier, another replica resumes the roll.
terminationGracePeriodSeconds: 600

# The address of the probes, the metrics and the dashboard. The webhook listens on the same host.
management:
  bindAddress: 0.0.0.0
  port: 9191

# A Secret whose key "token" is the bearer token for the status API and the metrics. Without it, any pod can read the
# metrics, but the status only through kubectl exec or kubectl port-forward.
tokenSecret: ""

# Secrets to mount, as DIRECTORY: SECRET. Each key becomes the file /etc/sluice/secrets/DIRECTORY/KEY.
secretMounts: {}

# Environment variables in Kubernetes' format. The configuration can refer to them as ${env:NAME}.
env: []

# Additional options for `sluice roll serve`, such as --log-format=json.
extraArgs: []

rbac:
  # Creates a Role in the Kafka pods' namespace with only the permissions that the functions and config above need.
  create: true
  # Also creates a ClusterRole to read nodes and PersistentVolumes. Without it, Sluice sees no cordon and no dead node.
  readNodes: true
  # More rules for the Role, for example to get a Secret that a sluice.dev/configuration annotation names.
  extraRules: []

# Lets the roller through Strimzi's NetworkPolicy to the controller listener (9090), the replication listener (9091) and
# the Kafka agent (8443). Do not enable this if Strimzi generates no policies: as the only policy for the Kafka pods, it
# would block all their other traffic. If a client listener has networkPolicyPeers, add the roller's pods to them, or it
# cannot be verified. The chart does not restrict egress.
networkPolicy:
  enabled: false

image:
  # No image is published. Build one with tools/build/image, and push it to your registry.
  repository: sluice
  # Defaults to the chart's appVersion.
  tag: ""
  # Pins the image, as in sha256:0123...
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Replaces the name of the resources, which is derived from the release name.
fullnameOverride: ""

resources:
  requests: { cpu: 100m, memory: 512Mi }
  limits: { memory: 512Mi }

# The heap gets half of the memory limit.
javaOptions: -XX:MaxRAMPercentage=50 -XX:+ExitOnOutOfMemoryError

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# Requires the Prometheus Operator.
podMonitor:
  enabled: false
  interval: 15s
  # The labels by which your Prometheus selects PodMonitors.
  labels: {}

# These settings meet the "restricted" Pod Security Standard. On OpenShift, set runAsUser and runAsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  seccompProfile: { type: RuntimeDefault }
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: { drop: [ALL] }

# The node labels across whose values the scheduler tries to spread the pods.
spreadAcross: [kubernetes.io/hostname]

# These are copied to the pods.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
priorityClassName: ""
extraVolumes: []
extraVolumeMounts: []
