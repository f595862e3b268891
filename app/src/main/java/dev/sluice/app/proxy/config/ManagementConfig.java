// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigValueParser;
import dev.sluice.proxy.lifecycle.Readiness;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.config.ConfigKey;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.UnaryOperator;

/**
 * Configures the management API.
 *
 * @param port the port, or 0 for an ephemeral port
 * @param tls the TLS settings, or empty for plain HTTP
 * @param tokenFile a file whose first line is the required bearer token; if empty, the proxy
 *     generates one
 * @param readiness determines when the proxy is ready
 * @param readinessRequiresUpstream whether a virtual cluster is ready only if a broker is reachable
 * @param prometheus whether {@code GET /metrics} is enabled
 */
public record ManagementConfig(
    String bindAddress,
    int port,
    Optional<TlsConfig> tls,
    Optional<Path> tokenFile,
    Readiness.Policy readiness,
    boolean readinessRequiresUpstream,
    @ConfigKey("endpoints.prometheus") boolean prometheus) {

  public static final String DEFAULT_BIND_ADDRESS = "127.0.0.1";
  public static final int DEFAULT_PORT = 9190;

  public static final ManagementConfig DEFAULT =
      new ManagementConfig(
          DEFAULT_BIND_ADDRESS,
          DEFAULT_PORT,
          Optional.empty(),
          Optional.empty(),
          Readiness.Policy.ALL,
          true);

  /** Creates a configuration in which upstream health does not affect readiness. */
  public ManagementConfig(
      String bindAddress,
      int port,
      Optional<TlsConfig> tls,
      Optional<Path> tokenFile,
      Readiness.Policy readiness,
      boolean prometheus) {
    this(bindAddress, port, tls, tokenFile, readiness, false, prometheus);
  }

  /** Returns a copy in which the TLS files are replaced. */
  public ManagementConfig withFiles(UnaryOperator<FileReference> replacement) {
    return new ManagementConfig(
        bindAddress,
        port,
        tls.map(config -> config.withFiles(replacement)),
        tokenFile,
        readiness,
        readinessRequiresUpstream,
        prometheus);
  }

  /** Returns the URL scheme of the API. */
  public String scheme() {
    return tls.isPresent() ? "https" : "http";
  }

  /** Returns the URL at which a browser on this host reaches the API and the dashboard. */
  public String localUrl(int boundPort) {
    boolean wildcard = ConfigValueParser.isWildcard(bindAddress);
    return scheme() + "://" + new Endpoint(wildcard ? "localhost" : bindAddress, boundPort);
  }

  /**
   * Returns whether the API serves plain HTTP on a non-loopback address. Does not resolve names.
   */
  public boolean isExposedWithoutTls() {
    return tls.isEmpty() && !isLoopback();
  }

  private boolean isLoopback() {
    if (bindAddress.equals("localhost")) {
      return true;
    }
    var address = ConfigValueParser.parseIpAddress(bindAddress);
    return address.isPresent() && address.get().isLoopbackAddress();
  }
}
