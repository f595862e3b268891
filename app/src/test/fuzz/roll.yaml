platform:
  command: { status: [ssh, "{host}", status], restart: [ssh, "{host}", restart] }
kafka:
  bootstrapServers: "localhost:9092"
  bootstrapControllers: "localhost:9093"
  sasl: { mechanism: PLAIN, username: sluice, password: { password: "${env:SECRET}" } }
nodes:
  - { id: 1, roles: [broker], address: "kafka-1:9092", variables: { host: kafka-1, port: 22 } }
  - { id: 2, roles: [controller], skip: true, variables: { host: kafka-2 } }
configuration: { file: "server-{id}.properties", ignored: [ "a.", b ], compare: true }
policy:
  maxParallel: 4
  minReadyTime: 0s
  exemptions: [ { node: 3, rule: eligible-leader } ]
  maintenanceWindows: [ { days: [sunday], start: "01:30", duration: 4h, zone: Europe/Berlin } ]
stateDir: /var/lib/rolls
