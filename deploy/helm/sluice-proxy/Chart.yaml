apiVersion: v2
name: sluice-proxy
description: The Sluice proxy for Apache Kafka
type: application
# The release workflow replaces both versions with that of the tag.
version: 0.1.0-SNAPSHOT
appVersion: 0.1.0-SNAPSHOT
kubeVersion: ">=1.28.0-0"
