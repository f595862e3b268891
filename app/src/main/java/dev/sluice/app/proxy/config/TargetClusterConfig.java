package dev.sluice.app.proxy.config;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.TlsConfig;
import java.util.List;
import java.util.Optional;

/**
 * The connection settings of a target Kafka cluster.
 *
 * @param bootstrapServers the valid bootstrap servers; may be empty if an error was reported
 * @param tls the TLS settings, or empty for plaintext
 * @param discoveryProperties the file with the discovery credentials
 * @param clusterId the ID that the cluster must have
 */
record TargetClusterConfig(
    List<Endpoint> bootstrapServers,
    Optional<TlsConfig> tls,
    Optional<FileReference> discoveryProperties,
    Optional<String> clusterId) {

  static final TargetClusterConfig NONE =
      new TargetClusterConfig(List.of(), Optional.empty(), Optional.empty(), Optional.empty());

  TargetClusterConfig {
    bootstrapServers = List.copyOf(bootstrapServers);
  }
}
