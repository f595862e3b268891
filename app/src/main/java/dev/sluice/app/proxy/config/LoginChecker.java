// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigNode;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.IdentitySource;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import java.util.stream.Collectors;

/** Checks that a virtual cluster's gateways, {@code authentication} and logins fit together. */
final class LoginChecker {

  private LoginChecker() {}

  /**
   * Reports the problems of one virtual cluster.
   *
   * @param target its {@code targetCluster} or cluster definition
   */
  static void check(ConfigNode cluster, ConfigNode target, VirtualClusterConfig config) {
    if (cluster.has("authentication") && !target.has("logins")) {
      cluster.error(
          "authentication",
          "requires logins in the target cluster; without them, the proxy checks no credentials");
    }
    var logins = target.child("logins");
    var types = config.mappedClients().map(ClientPrincipal::type).collect(Collectors.toSet());
    if (types.isEmpty()) {
      return;
    }
    boolean users = types.contains(ClientPrincipal.Type.USER);
    boolean tokens = types.contains(ClientPrincipal.Type.TOKEN_SUBJECT);
    boolean anonymous = types.contains(ClientPrincipal.Type.ANONYMOUS);
    var sources = config.gateways().stream().map(config::identitySource).toList();
    // Several virtual clusters can share a cluster definition.
    var where = " in virtual cluster " + config.name();
    if (users && !cluster.child("authentication").has("usersFile")) {
      logins.error("users requires authentication.usersFile" + where);
    }
    if (tokens && !cluster.child("authentication").has("oauth")) {
      logins.error("tokenSubjects requires authentication.oauth" + where);
    }
    if (types.contains(ClientPrincipal.Type.CERTIFICATE)
        && !sources.contains(IdentitySource.CERTIFICATE)) {
      logins.error(
          "certificates requires a gateway with tls.trust and clientAuth REQUIRED" + where);
    }
    if (anonymous && cluster.has("authentication")) {
      logins.error("anonymous cannot be combined with authentication" + where);
    }
    if (cluster.has("authentication")
        && sources.contains(IdentitySource.CERTIFICATE)
        && !sources.contains(IdentitySource.SASL)) {
      logins.warning(
          "authentication is not used"
              + where
              + ", because every gateway identifies clients by their certificates");
    }
    var trustStores =
        config.gateways().stream()
            .filter(gateway -> config.identitySource(gateway) == IdentitySource.CERTIFICATE)
            .map(
                gateway ->
                    ((TrustConfig.Store) gateway.tls().orElseThrow().trust())
                        .store()
                        .file()
                        .path()
                        .normalize())
            .distinct();
    if (trustStores.count() > 1) {
      logins.error(
          "certificates does not say which CA must have issued a subject, because the gateways trust different stores"
              + where
              + "; give each CA its own virtual cluster, or use one tls.trust.storeFile if all its CAs may issue every subject");
    }
    for (var gateway : config.gateways()) {
      var name = "gateway " + gateway.name() + where;
      var source = config.identitySource(gateway);
      if (source == IdentitySource.SASL && !users && !tokens) {
        // An error would keep the removal of the last user from being applied.
        logins.warning(
            name + " refuses every client, because no users or tokenSubjects are listed");
      } else if (source == IdentitySource.NONE && !anonymous) {
        logins.error(
            name
                + " cannot identify its clients; set authentication, or require and list client certificates");
      } else if (source == IdentitySource.NONE && isOpen(gateway)) {
        logins.warning(
            name
                + " gives the anonymous login to everyone who can reach it; listen on loopback, or require client certificates");
      }
    }
  }

  private static boolean isOpen(GatewayConfig gateway) {
    var tls = gateway.tls();
    boolean requiresCertificate =
        tls.isPresent() && tls.get().clientAuth() == TrustConfig.ClientAuth.REQUIRED;
    return !gateway.isLoopbackOnly() && !requiresCertificate;
  }
}
