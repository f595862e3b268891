# Has Prometheus scrape the rollers, where its operator is installed. Without it an API server does not know PodMonitors.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - podmonitor.yaml
