package dev.sluice.app.proxy.config;

import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.ProxyConfig;
import dev.sluice.proxy.config.SwitchoverTarget;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.tls.TlsConfig;
import java.nio.file.Path;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The validated configuration of a proxy process.
 *
 * @param escalation the webhook to call when a virtual cluster fails
 */
public record ProxyServerConfig(
    ManagementConfig management,
    ProxyConfig proxy,
    Optional<FailureWebhookConfig> escalation,
    ReloadConfig reload) {

  /** Returns the referenced files, each with the digest of its content at load time. */
  public SortedMap<Path, String> referencedFiles() {
    var files = new TreeMap<Path, String>();
    management.tls().ifPresent(tls -> files.putAll(tls.digests()));
    proxy.virtualClusters().stream()
        .flatMap(VirtualClusterConfig::upstreams)
        .flatMap(ProxyServerConfig::tlsConfigs)
        .forEach(tls -> files.putAll(tls.digests()));
    proxy.virtualClusters().stream()
        .flatMap(VirtualClusterConfig::upstreams)
        .flatMap(
            cluster ->
                Stream.concat(
                    cluster.discoveryProperties().stream(),
                    cluster.switchover().map(SwitchoverTarget::mapFile).stream()))
        .forEach(file -> files.put(file.path(), file.digest()));
    return Collections.unmodifiableSortedMap(files);
  }

  private static Stream<TlsConfig> tlsConfigs(VirtualClusterConfig cluster) {
    return Stream.concat(
        cluster.upstreamTls().stream(),
        cluster.gateways().stream().map(GatewayConfig::tls).flatMap(Optional::stream));
  }
}
