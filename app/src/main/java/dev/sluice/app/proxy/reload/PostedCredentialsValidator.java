package dev.sluice.app.proxy.reload;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TrustConfig;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Restricts a posted configuration to the discovery credentials of the proxy's own configuration. A
 * properties file can name classes and other files, and its password is sent to the bootstrap
 * servers, so an API caller may choose neither the file nor the servers.
 */
final class PostedCredentialsValidator {

  private PostedCredentialsValidator() {}

  /** Returns an error for each virtual cluster that uses credentials as {@code own} does not. */
  static List<ConfigIssue> validate(ProxyServerConfig posted, ProxyServerConfig own) {
    var errors = new ArrayList<ConfigIssue>();
    var clusters = posted.proxy().virtualClusters();
    for (int i = 0; i < clusters.size(); i++) {
      if (!clusters.get(i).upstreams().allMatch(cluster -> permits(own, cluster))) {
        errors.add(
            new ConfigIssue(
                Severity.ERROR,
                "virtualClusters[" + i + "]",
                1,
                1,
                "a posted configuration may use discovery.propertiesFile only with the file, bootstrap servers and tls.trust of the proxy's own configuration; edit that file and run 'sluice reload --dry-run' without -c"));
      }
    }
    return errors;
  }

  private static boolean permits(ProxyServerConfig own, VirtualClusterConfig posted) {
    return posted.discoveryProperties().isEmpty()
        || own.proxy().virtualClusters().stream()
            .flatMap(VirtualClusterConfig::upstreams)
            .anyMatch(other -> permits(other, posted));
  }

  private static boolean permits(VirtualClusterConfig own, VirtualClusterConfig posted) {
    return propertiesFile(own).equals(propertiesFile(posted))
        && own.bootstrapServers().containsAll(posted.bootstrapServers())
        && own.upstreamTls()
            .map(PostedCredentialsValidator::trust)
            .equals(posted.upstreamTls().map(PostedCredentialsValidator::trust));
  }

  private static Optional<Path> propertiesFile(VirtualClusterConfig config) {
    return config.discoveryProperties().map(file -> file.path().toAbsolutePath());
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
