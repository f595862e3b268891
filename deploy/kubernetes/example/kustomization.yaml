# An overlay to begin with: copy this folder to another one beside it, and say what is yours.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: kafka # that of the Kafka pods
resources:
  - ../base
  # - ../prometheus # where Prometheus' operator is installed
configMapGenerator:
  - name: sluice-roll
    behavior: replace
    files:
      - roll.yaml
images:
  - name: sluice
    newName: registry.example.com/sluice # your image
    newTag: "0.1.0"
