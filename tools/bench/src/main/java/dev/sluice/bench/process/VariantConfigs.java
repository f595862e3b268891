package dev.sluice.bench.process;

import dev.sluice.bench.model.BenchSettings;
import dev.sluice.bench.model.Workload;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Writes the variants' configuration files, with one worker thread where configurable.
 *
 * @param upstream the backend address as {@code host:port}
 * @param workload determines the filter and whether the variant uses TLS on both sides
 */
record VariantConfigs(
    BenchCluster cluster, String upstream, Workload workload, int managementPort) {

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
                filtered ? "filterDefinitions: [ { name: measured, %s } ]".formatted(filter()) : "",
                MAX_CONNECTIONS,
                upstream,
                isTls()
                    ? ", tls: { trust: { storeFile: %s } }"
                        .formatted(certificates().caCertificate())
                    : "",
                gateway(port),
                isTls() ? gatewayTls() : "",
                filtered ? "    filters: [ measured ]" : "");
    return Files.writeString(file(filtered ? "filtered.yaml" : "sluice.yaml"), text);
  }

  private String filter() {
    return switch (workload) {
      case PREFIX ->
          "type: TopicPrefix, config: { prefix: %s }".formatted(BenchSettings.TOPIC_PREFIX);
      case VALIDATION ->
          "type: ProduceValidation, config: { keyRequired: true, requiredHeaders: [ %s ], maxRecordSize: 4KiB }"
              .formatted(BenchSettings.REQUIRED_HEADER);
      default -> throw new IllegalStateException("Workload " + workload.label() + " has no filter");
    };
  }

  Path writeHaproxyConfig(int port, boolean tuned) throws IOException {
    String text =
        """
        global
          nbthread 1
          maxconn %d
          %s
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
                tuned ? "tune.bufsize 262144" : "",
                port,
                isTls() ? " ssl prefer-client-ciphers crt " + certificates().combinedPem() : "",
                upstream,
                isTls() ? " ssl verify required ca-file " + certificates().caCertificate() : "");
    return Files.writeString(file(tuned ? "haproxy-tuned.cfg" : "haproxy.cfg"), text);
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
    return workload.backend().isTls();
  }

  private BenchCertificates certificates() {
    return cluster.certificates();
  }

  private Path file(String name) {
    return cluster.dir().resolve(workload.label() + "-" + name);
  }
}
