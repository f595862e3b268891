// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Optional;

/**
 * The configuration that a virtual cluster had before a change. It shows which settings are new.
 *
 * <p>A rejected broker login, an unreachable identity provider or an unverified {@code bypass}
 * fails a change only if that setting is new, so that an existing problem cannot block an unrelated
 * change. At process startup, in {@code sluice start} and in an automatic retry, no setting counts
 * as new.
 *
 * @param config the previous configuration, or empty for a new virtual cluster or a take-over
 * @param failingClients in a take-over, the clients that the old process cannot serve either
 */
public record PreviousConfig(Optional<VirtualClusterConfig> config, List<String> failingClients) {

  /**
   * Treats every setting as new, so every login, identity provider and bypass must be shown to
   * work.
   */
  public static final PreviousConfig NONE = new PreviousConfig(Optional.empty(), List.of());

  public static PreviousConfig of(VirtualClusterConfig config) {
    return new PreviousConfig(Optional.of(config), List.of());
  }

  /** Returns the previous configuration, if it connected to the same listener of the brokers. */
  Optional<VirtualClusterConfig> configIfSameTarget(VirtualClusterConfig next) {
    return config
        .filter(it -> it.bootstrapServers().equals(next.bootstrapServers()))
        .filter(it -> !next.isMappedToOtherClusterThan(it))
        .filter(it -> it.upstreamTlsSettings().equals(next.upstreamTlsSettings()));
  }

  /** Returns the clients whose broker login is new or changed, and must therefore be tried. */
  List<ClientPrincipal> findChangedClients(VirtualClusterConfig next) {
    var previousFiles = new HashMap<ClientPrincipal, List<FileReference>>();
    for (var login : configIfSameTarget(next).map(VirtualClusterConfig::logins).orElse(List.of())) {
      login.clients().forEach(client -> previousFiles.put(client, login.files()));
    }
    var changed = new ArrayList<ClientPrincipal>();
    for (var login : next.logins()) {
      for (var client : login.clients()) {
        boolean sameLogin = login.files().equals(previousFiles.get(client));
        if (!sameLogin && !isAlreadyFailing(client)) {
          changed.add(client);
        }
      }
    }
    return changed;
  }

  /** Returns whether any client depends on an OAuth identity provider whose settings are new. */
  boolean changesIssuer(VirtualClusterConfig next) {
    // A configuration without logins has never used its identity provider.
    boolean hadLogins = config.isPresent() && !config.get().logins().isEmpty();
    Optional<List<?>> previousIssuer = hadLogins ? issuerOf(config.get()) : Optional.empty();
    if (previousIssuer.equals(issuerOf(next))) {
      return false;
    }
    return next.mappedClients()
        .filter(client -> client.type() == ClientPrincipal.Type.TOKEN_SUBJECT)
        .anyMatch(client -> !isAlreadyFailing(client));
  }

  private boolean isAlreadyFailing(ClientPrincipal client) {
    return failingClients.contains(client.toString());
  }

  private static Optional<List<?>> issuerOf(VirtualClusterConfig config) {
    return config.authentication().map(it -> List.of(it.oauth(), it.jwksCaFile()));
  }

  /** Returns whether the gateway has sent its clients to the same addresses before. */
  boolean hasBypass(GatewayConfig gateway) {
    if (config.isEmpty()) {
      return false;
    }
    return config.get().gateways().stream()
        .filter(previous -> previous.name().equals(gateway.name()))
        .anyMatch(previous -> previous.bypassServers().equals(gateway.bypassServers()));
  }
}
