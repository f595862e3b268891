# An example overlay. Copy it to a sibling directory and adapt it to your cluster.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: kafka # the namespace of the Kafka pods
resources:
  - ../base
  # - ../prometheus # requires the Prometheus Operator
configMapGenerator:
  - name: sluice-roll
    behavior: replace
    files:
      - roll.yaml
images:
  - name: sluice
    newName: registry.example.com/sluice # your image
    newTag: "0.1.0"
