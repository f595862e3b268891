apiVersion: v2
name: sluice-roller
description: Safe rolling restarts and node drains for Apache Kafka
type: application
# The release workflow replaces both versions with that of the tag.
version: 0.1.0-SNAPSHOT
appVersion: 0.1.0-SNAPSHOT
kubeVersion: ">=1.28.0-0"
