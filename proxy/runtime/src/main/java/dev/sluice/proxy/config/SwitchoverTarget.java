package dev.sluice.proxy.config;

import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.TlsConfig;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * The {@code switchover} of a virtual cluster: the Kafka cluster that it moves to, and what the
 * runtime needs of the map.
 *
 * @param deltas for each mapped topic and partition, an offset on the source minus that on the
 *     target
 * @param filter applies the map
 */
public record SwitchoverTarget(
    List<Endpoint> bootstrapServers,
    Optional<TlsConfig> tls,
    Optional<FileReference> discoveryProperties,
    FileReference mapFile,
    Markers markers,
    String sourceClusterId,
    String targetClusterId,
    Map<String, List<Long>> deltas,
    FilterConfig filter) {

  public SwitchoverTarget {
    bootstrapServers = List.copyOf(bootstrapServers);
    deltas = Map.copyOf(deltas);
  }

  /** The map is left as it is, because its content is part of the configuration. */
  SwitchoverTarget withFiles(UnaryOperator<FileReference> replacement) {
    return new SwitchoverTarget(
        bootstrapServers,
        tls.map(config -> config.withFiles(replacement)),
        discoveryProperties.map(replacement),
        mapFile,
        markers,
        sourceClusterId,
        targetClusterId,
        deltas,
        filter);
  }

  public String mapHash() {
    return markers.mapHash();
  }

  /** Adapts a message that names keys of {@code targetCluster} to the cluster that is moved to. */
  public static String withOwnKeys(String message) {
    return message.replace("targetCluster", "switchover.to");
  }
}
