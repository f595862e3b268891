package dev.sluice.app.proxy.config;

import dev.sluice.proxy.config.LoginConfig;
import dev.sluice.proxy.config.ProxyConfig;
import dev.sluice.proxy.config.VirtualClusterConfig;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The validated configuration of a proxy process.
 *
 * @param escalation the webhook to call when a virtual cluster fails
 */
public record ProxyServerConfig(
    ManagementConfig management,
    ProxyConfig proxy,
    Optional<FailureWebhookConfig> escalation,
    ReloadConfig reload,
    ProtectedKeys keys) {

  /** Returns the digest of each login's properties file by its absolute path. */
  public Map<String, String> loginDigests() {
    var digests = new TreeMap<String, String>();
    proxy.virtualClusters().stream()
        .flatMap(VirtualClusterConfig::upstreams)
        .flatMap(target -> target.logins().stream())
        .map(LoginConfig::propertiesFile)
        .forEach(
            file ->
                digests.put(file.path().toAbsolutePath().normalize().toString(), file.digest()));
    return digests;
  }

  /** Returns the referenced files, each with the digest of its content at load time. */
  public SortedMap<Path, String> referencedFiles() {
    var files = new TreeMap<Path, String>();
    management.tls().ifPresent(tls -> files.putAll(tls.digests()));
    proxy.virtualClusters().stream()
        .flatMap(cluster -> cluster.files().stream())
        .forEach(file -> files.put(file.path(), file.digest()));
    return Collections.unmodifiableSortedMap(files);
  }
}
