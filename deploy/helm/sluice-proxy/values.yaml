# See docs/proxy/kubernetes.md. Set either bootstrapServers or config.virtualClusters.

# The Kafka cluster, as comma-separated HOST:PORT addresses. The chart defines one virtual cluster for it, named kafka,
# which clients inside Kubernetes reach through the Service without TLS.
bootstrapServers: ""
# That virtual cluster's bootstrap port. The ports of the brokers follow it.
bootstrapPort: 9192
# The broker IDs that get a port in that virtual cluster. They must include every broker. Add ranges only at the end,
# because running clients remember which port leads to which broker.
nodeIdRanges:
  - { name: from-0, start: 0, end: 15 }
  - { name: from-100, start: 100, end: 115 }

# The proxy's configuration file; see docs/reference/configuration.md. It is stored in a ConfigMap, so refer to
# secretMounts or env for passwords. The running pods reload a change, unless it is in management, network, proxy or
# shutdown. Those need a new process, so the chart replaces the pods.
config:
  management:
    # The kubelet sends its probes to the pod's IP address.
    bindAddress: 0.0.0.0
    port: 9190
  shutdown:
    # How long a terminating pod keeps serving while Kubernetes removes it from the Service.
    delay: 10s
  network:
    proxy:
      # How long it may then take to drain its connections.
      shutdownTimeout: 15s

replicaCount: 2

# Defaults to the shutdown delay plus the shutdown timeout plus 10 seconds, which is also the minimum.
terminationGracePeriodSeconds: null

# The Service has one port for each port of each gateway. It does not expose the management API.
service:
  type: ClusterIP
  annotations: {}
  loadBalancerSourceRanges: []

# Restricts who can connect to the pods, if the network plugin enforces policies. Both lists contain NetworkPolicy peers,
# such as { namespaceSelector: { matchLabels: { kubernetes.io/metadata.name: monitoring } } }.
networkPolicy:
  enabled: true
  # Who can reach the gateways. If empty, anyone can.
  clientsFrom: []
  # Who can reach the management port, besides the kubelet's probes and the chart's upgrade hook.
  managementFrom: []

# A Secret whose key "token" is the bearer token for the management API. Without it, whoever can connect can read the
# metrics, and each pod creates its own token for the rest. Commands that run in the pod find that token by themselves.
tokenSecret: ""

# Secrets to mount, as DIRECTORY: SECRET. Each key becomes the file /etc/sluice/secrets/DIRECTORY/KEY.
secretMounts: {}

# Environment variables in Kubernetes' format. The configuration can refer to them as ${env:NAME}.
env: []

# Additional options for `sluice proxy`, such as --log-format=json.
extraArgs: []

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
  requests: { cpu: 500m, memory: 1Gi }
  limits: { memory: 1Gi }

# The heap gets 40% of the memory limit, and direct buffers can take as much again. In a container of this size, the JVM
# would choose the serial collector, whose pauses are longer.
javaOptions: -XX:MaxRAMPercentage=40 -XX:+UseG1GC -XX:MaxGCPauseMillis=20

podDisruptionBudget:
  enabled: true
  maxUnavailable: 1

# Requires the Prometheus Operator.
podMonitor:
  enabled: false
  interval: 15s
  # The labels by which your Prometheus selects PodMonitors.
  labels: {}
  # How Prometheus verifies the certificate, if config.management.tls is set.
  tlsConfig: {}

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
