# The resources for `sluice roll serve`. Deploy them in the namespace of the Kafka pods. The overlay in ../example sets
# the namespace, the image and roll.yaml.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - service-account.yaml
  - role.yaml
  - role-binding.yaml
  - deployment.yaml
configMapGenerator:
  - name: sluice-roll
    files:
      - roll.yaml
images:
  - name: sluice
    newTag: "0.1.0"
