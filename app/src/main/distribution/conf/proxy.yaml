# A proxy in front of one Kafka cluster. Set bootstrapServers, and run `sluice proxy -c conf/proxy.yaml`.
# Run `sluice reload` after you edit this file. `sluice schema` prints every key with its description and default value.
management:
  port: 9190 # The dashboard, API and metrics.
virtualClusters:
  - name: kafka
    targetCluster:
      bootstrapServers: kafka-1:9092
    gateways:
      - name: local
        portIdentifiesNode:
          # Clients connect to this address, and each broker gets one of the following ports.
          # With localhost, only this host can connect. For other hosts, use a name that they can resolve.
          bootstrapAddress: localhost:9192
          # In a container with published ports, add:
          # bindAddress: 0.0.0.0
