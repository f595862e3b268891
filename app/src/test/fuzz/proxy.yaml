management:
  bindAddress: 0.0.0.0
  port: 9200
  readiness: any
  endpoints: { prometheus: {} }
proxy:
  onVirtualClusterFailure:
    serve: remaining
    retry: { maxRetries: -1, backoff: 500ms, maxBackoff: 1m30s }
    escalate:
      url: http://localhost:9000/hook
      messageFormat: "%s: %s, 100%% down"
      args: [VIRTUAL_CLUSTER, EXCEPTION_MESSAGE]
shutdown: { closePortsFirst: true }
reload: { watch: true }
network:
  proxy:
    workerThreadCount: 4
    shutdownTimeout: 20s
    authenticatedIdleTimeout: 1h
    unauthenticatedIdleTimeout: 5s
    partialFrameTimeout: 1m30s
    connectTimeout: 3s
    tlsHandshakeTimeout: 4s
clusterDefinitions:
  - name: east
    bootstrapServers: " kafka-0:9092 , [::1]:9093 "
    tls: { trust: { storeFile: ca.p12, storePassword: { password: "${env:SECRET}" } } }
filterDefinitions:
  - { name: prefix, type: TopicPrefix, config: { prefix: "team-a." } }
  - { name: audit, type: AuditLog, timeout: 2s }
proxyProtocol: { mode: allowed, trustedSenders: [ 192.0.2.0/24 ] }
useIoUring: false
defaultFilters: [ audit ]
virtualClusters:
  - name: orders
    drainTimeout: 0s
    target: { cluster: east }
    limits: { maxFrameSize: 64KiB, maxConnections: 7, maxInFlightRequests: 3 }
    filters: [ prefix ]
    gateways:
      - name: local
        portIdentifiesNode:
          bootstrapAddress: kafka.example:9192
          bindAddress: 127.0.0.1
          nodeStartPort: 9300
          nodeIdRanges: [ { name: a, start: 0, end: 1 }, { name: b, start: 5, end: 5 } ]
          advertisedBrokerAddressPattern: broker-$(nodeId).kafka.example
  - name: payments
    targetCluster: { bootstrapServers: "${env:SERVERS:-kafka-1:9092}" }
    gateways:
      - name: tls
        sniHostIdentifiesNode:
          bootstrapAddress: payments.kafka.example:9443
          advertisedBrokerAddressPattern: broker-$(nodeId).payments.kafka.example
        tls: { key: { certificateFile: tls.crt, privateKeyFile: tls.key } }
