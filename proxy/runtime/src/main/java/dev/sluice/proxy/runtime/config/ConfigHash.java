// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import dev.sluice.proxy.runtime.config.GatewayConfig.NodeRouting;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Comparator;
import java.util.List;

/**
 * Computes a number that is equal on instances that treat a virtual cluster's clients alike.
 *
 * <p>The hash is published, so no secret and no digest of a secret may be part of its input. It
 * also omits what may differ between instances: local addresses, address mappings, threads, paths,
 * file contents and the order of the bootstrap servers.
 */
public final class ConfigHash {

  /** A Prometheus sample is a double, which represents this many bits exactly. */
  private static final int BITS = 48;

  private ConfigHash() {}

  /**
   * Returns the hash, from 0 to 2^48 - 1.
   *
   * @param proxy supplies the proxy-wide settings; its virtual clusters are ignored
   */
  public static long of(VirtualClusterConfig cluster, ProxyConfig proxy) {
    var network = proxy.network();
    var settings =
        List.of(
            cluster.name(),
            cluster.drain(),
            cluster.limits(),
            upstreamSettings(cluster),
            cluster.filters().stream().map(ConfigHash::settings).toList(),
            cluster.gateways().stream()
                .sorted(Comparator.comparing(GatewayConfig::name))
                .map(ConfigHash::settings)
                .toList(),
            proxy.onFailure(),
            proxy.shutdown(),
            network.shutdownTimeout(),
            network.idleTimeout(),
            network.authenticationTimeout(),
            network.partialFrameTimeout(),
            network.connectTimeout(),
            network.tlsHandshakeTimeout());
    try {
      var digest =
          MessageDigest.getInstance("SHA-256")
              .digest(settings.toString().getBytes(StandardCharsets.UTF_8));
      return ByteBuffer.wrap(digest).getLong() >>> (Long.SIZE - BITS);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }

  private static String upstreamSettings(VirtualClusterConfig cluster) {
    return "%s, %s%s, %s, %s"
        .formatted(
            cluster.bootstrapServers().stream().map(Object::toString).sorted().toList(),
            cluster.upstreamTlsSettings(),
            cluster.upstreamTls().map(ConfigHash::crlSetting).orElse(""),
            cluster.discoveryProperties().isPresent(),
            cluster.clusterId() + loginSettings(cluster));
  }

  private static String loginSettings(VirtualClusterConfig cluster) {
    if (cluster.logins().isEmpty()) {
      return "";
    }
    return "%s %s"
        .formatted(
            cluster.logins().stream().map(LoginConfig::clients).toList(),
            cluster
                .authentication()
                .map(
                    it ->
                        List.of(
                            it.usersFile().isPresent(),
                            it.oauth().map(oauth -> List.of(oauth.issuer(), oauth.audience())))));
  }

  private static String crlSetting(TlsConfig tls) {
    return tls.crlFile().isPresent() ? " crlFile" : "";
  }

  private static List<?> settings(FilterConfig filter) {
    return List.of(
        filter.name(), filter.factory().type(), filter.timeout(), filter.settings().publicDigest());
  }

  private static List<?> settings(GatewayConfig gateway) {
    return List.of(
        gateway.name(),
        gateway.isBypassed()
            ? List.of(
                gateway.advertisedBrokerAddressPattern(),
                gateway.bypassServers().stream().map(Object::toString).sorted().toList())
            : gateway.advertisedBrokerAddressPattern(),
        gateway.trustedSenders().isEmpty()
            ? gateway.proxyProtocol()
            : List.of(gateway.proxyProtocol(), gateway.trustedSenders()),
        gateway
            .tls()
            .map(tls -> List.of(tls.clientAuth(), tls.protocolFingerprint() + crlSetting(tls))),
        switch (gateway.nodeRouting()) {
          case NodeRouting.BySniHost(int port) -> List.of(gateway.bootstrapAddress().host(), port);
          case NodeRouting.ByPort ports ->
              List.of(
                  gateway.advertisedBootstrapAddress(),
                  ports.advertisedStartPort(),
                  ports.automaticPorts(),
                  ports.ranges().stream().map(range -> range.start() + "-" + range.end()).toList());
        });
  }
}
