apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
authentication: { anonymous: { enabled: true }, webhook: { enabled: false } }
authorization: { mode: AlwaysAllow }
cgroupRoot: /@CGROUP@
clusterDNS: [ "@DNS@" ]
clusterDomain: cluster.local
resolvConf: ""
# Updates mounted ConfigMaps and Secrets sooner than the default of one minute.
syncFrequency: 5s
# The machine is not dedicated to the node, and no registry could replace a deleted image.
failSwapOn: false
oomScoreAdj: 0
evictionHard: { memory.available: 100Mi }
imageGCHighThresholdPercent: 100
