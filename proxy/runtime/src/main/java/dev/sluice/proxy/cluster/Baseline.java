package dev.sluice.proxy.cluster;

import dev.sluice.proxy.config.ClientPrincipal;
import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.FileReference;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/**
 * The configuration with which a new generation is compared while it is prepared.
 *
 * <p>A rejected broker login, an unreachable identity provider or an unverified {@code bypass}
 * fails the new generation only if that setting differs from the baseline. In a process start,
 * {@code sluice start} and an automatic retry, the baseline is the configuration itself, so none of
 * these problems fails them.
 *
 * @param config the previous configuration, or empty for a new virtual cluster or a take-over
 * @param failingClients in a take-over, the clients that the old process cannot serve either
 */
public record Baseline(Optional<VirtualClusterConfig> config, List<String> failingClients) {

  /** Tolerates nothing. */
  public static final Baseline NONE = new Baseline(Optional.empty(), List.of());

  public static Baseline of(VirtualClusterConfig config) {
    return new Baseline(Optional.of(config), List.of());
  }

  /** Returns the previous configuration, if it connected to the same listener of the brokers. */
  Optional<VirtualClusterConfig> findTarget(VirtualClusterConfig next) {
    return config
        .filter(it -> it.bootstrapServers().equals(next.bootstrapServers()))
        .filter(it -> it.upstreamTlsSettings().equals(next.upstreamTlsSettings()));
  }

  /** Returns the clients whose logins the brokers must accept. */
  List<ClientPrincipal> findChangedClients(VirtualClusterConfig next) {
    var previous = new HashMap<ClientPrincipal, List<FileReference>>();
    for (var login : findTarget(next).map(VirtualClusterConfig::logins).orElse(List.of())) {
      login.clients().forEach(client -> previous.put(client, login.files()));
    }
    return next.logins().stream()
        .flatMap(
            login ->
                login.clients().stream()
                    .filter(client -> !login.files().equals(previous.get(client))))
        .filter(client -> !failingClients.contains(client.toString()))
        .toList();
  }

  /** Returns whether the signing keys of the identity provider must be available. */
  boolean changesIssuer(VirtualClusterConfig next) {
    var previous = config.filter(it -> !it.logins().isEmpty());
    return !previous.flatMap(Baseline::issuerOf).equals(issuerOf(next))
        && next.mappedClients()
            .anyMatch(
                client ->
                    client.type() == ClientPrincipal.Type.TOKEN_SUBJECT
                        && !failingClients.contains(client.toString()));
  }

  private static Optional<List<?>> issuerOf(VirtualClusterConfig config) {
    return config.authentication().map(it -> List.of(it.oauth(), it.jwksCaFile()));
  }

  /** Returns whether the gateway has sent its clients to the same addresses before. */
  boolean hasBypass(GatewayConfig gateway) {
    return config.stream()
        .flatMap(it -> it.gateways().stream())
        .anyMatch(
            it ->
                it.name().equals(gateway.name())
                    && it.bypassServers().equals(gateway.bypassServers()));
  }
}
