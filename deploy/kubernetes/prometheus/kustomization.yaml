# Configures Prometheus to scrape the rollers. Requires the Prometheus Operator, which defines PodMonitor.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - podmonitor.yaml
