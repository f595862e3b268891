package dev.sluice.app.proxy.reload;

import dev.sluice.app.config.ConfigIssue;
import dev.sluice.app.config.ConfigIssue.Severity;
import dev.sluice.app.proxy.config.ProxyServerConfig;
import dev.sluice.proxy.config.AuthenticationConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TrustConfig;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Restricts a posted configuration to the credentials of the proxy's own configuration. A
 * properties file can name classes and other files, and its password is sent to the bootstrap
 * servers, so an API caller may choose neither the file nor the servers. A dry run also parses the
 * users file and fetches the signing keys.
 */
final class PostedCredentialsValidator {

  private PostedCredentialsValidator() {}

  /** Returns an error for each virtual cluster that uses credentials as {@code own} does not. */
  static List<ConfigIssue> validate(ProxyServerConfig posted, ProxyServerConfig own) {
    var errors = new ArrayList<ConfigIssue>();
    var clusters = posted.proxy().virtualClusters();
    var permitted =
        own.proxy().virtualClusters().stream()
            .flatMap(PostedCredentialsValidator::usesOf)
            .collect(Collectors.toSet());
    for (int i = 0; i < clusters.size(); i++) {
      var path = "virtualClusters[" + i + "]";
      usesOf(clusters.get(i))
          .filter(use -> !permitted.contains(use))
          .map(
              use ->
                  "a posted configuration may use %s of the proxy's own configuration; edit that file and run 'sluice reload --dry-run' without -c"
                      .formatted(use.rule()))
          .distinct()
          .forEach(message -> errors.add(new ConfigIssue(Severity.ERROR, path, 1, 1, message)));
    }
    return errors;
  }

  /** Something that a dry run reads or contacts, with the settings that must match. */
  private record Use(String rule, Object settings) {}

  private static Stream<Use> usesOf(VirtualClusterConfig cluster) {
    var usersFile =
        cluster
            .authentication()
            .flatMap(AuthenticationConfig::usersFile)
            .map(file -> new Use("only an authentication.usersFile", file.path().toAbsolutePath()));
    var jwksUrl =
        cluster
            .authentication()
            .flatMap(
                it ->
                    it.oauth()
                        .map(
                            oauth ->
                                List.of(
                                    oauth.jwksUrl(),
                                    it.jwksCaFile().map(file -> file.path().toAbsolutePath()))))
            .map(
                settings ->
                    new Use("only an authentication.oauth.jwksUrl and jwksCaFile", settings));
    return Stream.concat(
        Stream.concat(usersFile.stream(), jwksUrl.stream()), usesOfTarget(cluster));
  }

  private static Stream<Use> usesOfTarget(VirtualClusterConfig target) {
    return Stream.concat(
        target.discoveryProperties().stream()
            .flatMap(file -> usesOfFile("discovery.propertiesFile", file, target)),
        target.logins().stream()
            .flatMap(login -> usesOfFile("logins", login.propertiesFile(), target)));
  }

  private static Stream<Use> usesOfFile(
      String key, FileReference file, VirtualClusterConfig target) {
    var rule = key + " only with the file, bootstrap servers and tls.trust";
    var trust = target.upstreamTls().map(PostedCredentialsValidator::trust);
    var bypassServers =
        target.gateways().stream().flatMap(gateway -> gateway.bypassServers().stream());
    return Stream.concat(target.bootstrapServers().stream(), bypassServers)
        .map(server -> new Use(rule, List.of(file.path().toAbsolutePath(), server, trust)));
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
