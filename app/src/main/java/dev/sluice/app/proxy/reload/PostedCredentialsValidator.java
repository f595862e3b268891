// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.proxy.runtime.config.AuthenticationConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;

/**
 * Restricts a posted configuration to the credentials of the proxy's own configuration. A
 * properties file can name classes and other files, and its password is sent to the bootstrap
 * servers, so an API caller may choose neither the file nor the servers. A dry run also parses the
 * users file and fetches the signing keys.
 */
final class PostedCredentialsValidator {

  private PostedCredentialsValidator() {}

  /**
   * Returns an error for each posted virtual cluster that names a credentials file, or sends
   * credentials to a server, that the proxy's own configuration does not.
   */
  static List<ConfigIssue> validate(ProxyServerConfig posted, ProxyServerConfig own) {
    var permitted = new HashSet<Use>();
    own.proxy().virtualClusters().forEach(cluster -> permitted.addAll(usesOf(cluster)));

    var errors = new LinkedHashSet<ConfigIssue>();
    var clusters = posted.proxy().virtualClusters();
    for (int i = 0; i < clusters.size(); i++) {
      for (var use : usesOf(clusters.get(i))) {
        if (!permitted.contains(use)) {
          var message =
              "a posted configuration may use %s of the proxy's own configuration; edit that file and run 'sluice reload --dry-run' without -c"
                  .formatted(use.rule());
          errors.add(new ConfigIssue(Severity.ERROR, "virtualClusters[" + i + "]", 1, 1, message));
        }
      }
    }
    return List.copyOf(errors);
  }

  /** Something that a dry run reads or contacts, with the settings that must match. */
  private record Use(String rule, Object settings) {}

  private static List<Use> usesOf(VirtualClusterConfig cluster) {
    var uses = new ArrayList<Use>();
    if (cluster.authentication().isPresent()) {
      uses.addAll(usesOfAuthentication(cluster.authentication().get()));
    }
    var discoveryFile = cluster.discoveryProperties();
    if (discoveryFile.isPresent()) {
      uses.addAll(usesOfFile("discovery.propertiesFile", discoveryFile.get(), cluster));
    }
    for (var login : cluster.logins()) {
      uses.addAll(usesOfFile("logins", login.propertiesFile(), cluster));
    }
    return uses;
  }

  private static List<Use> usesOfAuthentication(AuthenticationConfig authentication) {
    var uses = new ArrayList<Use>();
    if (authentication.usersFile().isPresent()) {
      var usersFile = authentication.usersFile().get().path().toAbsolutePath();
      uses.add(new Use("only an authentication.usersFile", usersFile));
    }
    if (authentication.oauth().isPresent()) {
      var caFile = authentication.jwksCaFile().map(file -> file.path().toAbsolutePath());
      var settings = List.of(authentication.oauth().get().jwksUrl(), caFile);
      uses.add(new Use("only an authentication.oauth.jwksUrl and jwksCaFile", settings));
    }
    return uses;
  }

  /** Returns one use for each server that could receive the password in a properties file. */
  private static List<Use> usesOfFile(String key, FileReference file, VirtualClusterConfig target) {
    var rule = key + " only with the file, bootstrap servers, addressMappings and tls.trust";
    var path = file.path().toAbsolutePath();
    var trust = target.upstreamTls().map(PostedCredentialsValidator::trust);
    var servers = new ArrayList<>(target.bootstrapServers());
    target.gateways().forEach(gateway -> servers.addAll(gateway.bypassServers()));
    return servers.stream()
        .map(server -> new Use(rule, List.of(path, server, target.addressMappings(), trust)))
        .toList();
  }

  /**
   * Identifies a truststore and its CRLs by their paths, because their content may have been
   * rotated.
   */
  private static Object trust(TlsConfig tls) {
    return tls.trust() instanceof TrustConfig.Store(var store, _, var crlFile)
        ? List.of(
            store.file().path().toAbsolutePath(), crlFile.map(file -> file.path().toAbsolutePath()))
        : tls.trust();
  }
}
