# Example configuration for a proxy in front of one Kafka cluster.
# Check it with `bin/sluice validate -c conf/proxy.yaml` and run it with `bin/sluice proxy -c conf/proxy.yaml`.
# `bin/sluice schema` prints every key with its description and default value.
management:
  bindAddress: 127.0.0.1
  port: 9190

clusterDefinitions:
  - name: east
    bootstrapServers: kafka-0.example:9092, kafka-1.example:9092

virtualClusters:
  - name: orders
    target: { cluster: east }
    gateways:
      - name: local
        portIdentifiesNode:
          bootstrapAddress: localhost:9192
          # With localhost, only this host can connect. In a container with published ports, add:
          # bindAddress: 0.0.0.0
          # Brokers get ports from 9193 automatically. For fixed ports, list every broker ID:
          # nodeIdRanges: [ { name: brokers, start: 0, end: 3 } ]
