platform:
  kubernetes:
    namespace: kafka
    action: delete
    pods:
      - { labels: { app: kafka }, roles: [broker], nodeIdOffset: 100 }
      - { labels: { app: kraft }, roles: [controller], nodeIdLabel: id }
    configuration: { secret: "{pod}", key: server.properties }
kafka:
  bootstrapServers: "kafka:9092"
  tls: { trust: { storeFile: ca.crt } }
  sasl: { mechanism: PLAIN, username: roller, password: { password: "${env:SECRET}" } }
recovery: { agent: "https://{host}:8443", token: { passwordFile: token }, tls: {}, timeout: 5s }
