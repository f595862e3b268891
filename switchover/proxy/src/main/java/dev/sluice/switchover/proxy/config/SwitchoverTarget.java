package dev.sluice.switchover.proxy.config;

import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.config.LoginConfig;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.TlsConfig;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * The {@code switchover} of a virtual cluster: the Kafka cluster that it moves to.
 *
 * @param clusterId the ID that the target must have, if it is configured
 * @param move present only in the configuration of a generation that serves the target
 */
public record SwitchoverTarget(
    List<Endpoint> bootstrapServers,
    Optional<TlsConfig> tls,
    Optional<FileReference> discoveryProperties,
    List<LoginConfig> logins,
    Optional<String> clusterId,
    SwitchoverFilters filters,
    Optional<SwitchoverFilters.Move> move) {

  public SwitchoverTarget {
    bootstrapServers = List.copyOf(bootstrapServers);
    logins = List.copyOf(logins);
  }

  SwitchoverTarget withFiles(Function<String, UnaryOperator<FileReference>> byPart) {
    return new SwitchoverTarget(
        bootstrapServers,
        tls.map(config -> config.withFiles(byPart.apply("tls"))),
        discoveryProperties.map(byPart.apply("discovery")),
        logins.stream().map(login -> login.withKeyStore(byPart)).toList(),
        clusterId,
        filters,
        move);
  }

  SwitchoverTarget with(Optional<SwitchoverFilters.Move> served) {
    return new SwitchoverTarget(
        bootstrapServers, tls, discoveryProperties, logins, clusterId, filters, served);
  }

  /**
   * Rewrites a message that names keys of {@code targetCluster}, so that it names the same keys of
   * {@code switchover.to}.
   */
  public static String withOwnKeys(String message) {
    return message.replace("targetCluster", "switchover.to");
  }
}
