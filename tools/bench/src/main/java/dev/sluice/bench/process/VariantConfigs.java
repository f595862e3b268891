package dev.sluice.bench.process;

import dev.sluice.bench.model.BackendType;
import dev.sluice.localcluster.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Writes the variants' configuration files, with one worker thread where configurable.
 *
 * @param upstream the backend address as {@code host:port}
 * @param backend determines whether the variant uses TLS on both sides
 */
record VariantConfigs(
    BenchCluster cluster, String upstream, BackendType backend, int managementPort) {

  /** More than any workload opens. */
  private static final int MAX_CONNECTIONS = 20_000;

  Path writeSluiceConfig(int port, boolean filtered) throws IOException {
    String text =
        """
        management: { port: %d }
        network: { proxy: { workerThreadCount: 1 } }
        %s
        virtualClusters:
          - name: bench
            limits: { maxConnections: %d }
            targetCluster: { bootstrapServers: "%s"%s }
            %s%s%s
        """
            .formatted(
                managementPort,
                filtered
                    ? "filterDefinitions: [ { name: audit, type: AuditLog, config: { apis: [ Metadata ] } } ]"
                    : "",
                MAX_CONNECTIONS,
                upstream,
                isTls()
                    ? ", tls: { trust: { storeFile: %s } }"
                        .formatted(certificates().caCertificate())
                    : "",
                gateway(port),
                isTls() ? gatewayTls() : "",
                filtered ? "    filters: [ audit ]" : "");
    return Files.writeString(file(filtered ? "filtered.yaml" : "sluice.yaml"), text);
  }

  Path writeHaproxyConfig(int port) throws IOException {
    String text =
        """
        global
          nbthread 1
          maxconn %d
        defaults
          mode tcp
          timeout connect 10s
          timeout client 10m
          timeout server 10m
        listen kafka
          bind 127.0.0.1:%d%s
          server broker %s%s
        """
            .formatted(
                FileDescriptorLimit.capConnections(MAX_CONNECTIONS),
                port,
                isTls() ? " ssl crt " + certificates().combinedPem() : "",
                upstream,
                isTls() ? " ssl verify required ca-file " + certificates().caCertificate() : "");
    return Files.writeString(file("haproxy.cfg"), text);
  }

  /** Configures no filters and the default number of worker threads. */
  Path writeKroxyliciousConfig(int port) throws IOException {
    String text =
        """
        virtualClusters:
          - name: bench
            targetCluster:
              bootstrapServers: "%s"%s
            %s%s
        """
            .formatted(
                upstream,
                isTls()
                    ? "\n      tls: { trust: { storeFile: %s, storeType: PEM } }"
                        .formatted(certificates().caCertificate())
                    : "",
                gateway(port),
                isTls() ? gatewayTls() : "");
    return Files.writeString(file("kroxylicious.yaml"), text);
  }

  private String gateway(int port) {
    return """
        gateways:
              - name: local
                portIdentifiesNode:
                  bootstrapAddress: 127.0.0.1:%d
                  nodeStartPort: %d
                  nodeIdRanges: [ { name: brokers, start: %d, end: %d } ]
        """
        .formatted(port, FreePorts.allocate(), cluster.nodeId(), cluster.nodeId());
  }

  private String gatewayTls() {
    return "        tls: { key: { certificateFile: %s, privateKeyFile: %s } }\n"
        .formatted(certificates().certificateChain(), certificates().privateKey());
  }

  private boolean isTls() {
    return backend == BackendType.TLS_BROKER;
  }

  private BenchCertificates certificates() {
    return cluster.certificates();
  }

  private Path file(String name) {
    return cluster.dir().resolve(backend.name() + "-" + name);
  }
}
