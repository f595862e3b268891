// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.GatewayHostnameChecker;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.net.TlsContexts;
import dev.sluice.proxy.runtime.tls.CertificateInfo;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.ServerTlsContext;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import io.netty.handler.ssl.SslContext;
import java.time.Instant;
import java.util.HashMap;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads a generation's keys and certificates. */
final class TlsContextsFactory {

  private static final Logger LOG = LoggerFactory.getLogger(TlsContextsFactory.class);

  /** A stable identifier for alerts. */
  static final String ERROR_CODE = "tls_unusable";

  private TlsContextsFactory() {}

  /**
   * Loads the TLS contexts for the brokers and the gateways. Blocking.
   *
   * <p>A context whose settings and files are unchanged is taken from the serving generation, so
   * that one damaged file cannot block the renewal of another. A restart loads everything again.
   *
   * @param serving the generation that is serving, if any
   */
  static TlsContexts load(
      VirtualClusterConfig config, Optional<Generation> serving, CrlRegistry crls)
      throws InitializationException {
    @Nullable SslContext upstreamContext = null;
    if (config.upstreamTls().isPresent()) {
      upstreamContext = loadTarget(config, serving, crls);
    }
    var gatewayContexts = new HashMap<String, ServerTlsContext>();
    for (var gateway : config.gateways()) {
      if (gateway.tls().isPresent()) {
        gatewayContexts.put(gateway.name(), loadGateway(config, gateway, serving, crls));
      }
    }
    return new TlsContexts(gatewayContexts, upstreamContext);
  }

  private static SslContext loadTarget(
      VirtualClusterConfig config, Optional<Generation> serving, CrlRegistry crls)
      throws InitializationException {
    if (serving.isPresent() && config.keepsUpstreamTlsOf(serving.get().config())) {
      return Objects.requireNonNull(serving.get().tlsContexts().upstreamContext());
    }
    var location = "targetCluster";
    try {
      var tls = config.upstreamTls().orElseThrow();
      var context = SslContextLoader.forBrokers(tls, jdkEngineLogger(config, location));
      crls.checkTarget(config, context);
      return context;
    } catch (TlsMaterialException e) {
      throw unusable(location, e.message());
    }
  }

  private static ServerTlsContext loadGateway(
      VirtualClusterConfig config,
      GatewayConfig gateway,
      Optional<Generation> serving,
      CrlRegistry crls)
      throws InitializationException {
    var unchanged = serving.flatMap(current -> findReusableContext(current, config, gateway));
    if (unchanged.isPresent()) {
      return unchanged.get();
    }
    var location = "gateway " + gateway.name();
    try {
      var tls = gateway.tls().orElseThrow();
      var context = SslContextLoader.forGateway(tls, jdkEngineLogger(config, location));
      if (serving.isPresent()) {
        var problem = findReplacementProblem(gateway, context, serving.get().tlsContexts());
        if (problem.isPresent()) {
          throw unusable(location, problem.get());
        }
      }
      crls.checkGateway(config, gateway, context.context());
      return context;
    } catch (TlsMaterialException e) {
      throw unusable(location, e.message());
    }
  }

  private static Optional<ServerTlsContext> findReusableContext(
      Generation serving, VirtualClusterConfig config, GatewayConfig gateway) {
    boolean restart = serving.config().equals(config);
    if (restart) {
      return Optional.empty();
    }
    for (var current : serving.config().gateways()) {
      if (current.name().equals(gateway.name()) && current.tls().equals(gateway.tls())) {
        return Optional.ofNullable(serving.tlsContexts().gatewayContexts().get(gateway.name()));
      }
    }
    return Optional.empty();
  }

  private static InitializationException unusable(String location, String problem) {
    return new InitializationException(ERROR_CODE, location + ": " + problem);
  }

  /** Records the current CRLs of a virtual cluster that has no generation. Blocking. */
  static void rememberCrls(VirtualClusterConfig config, CrlRegistry crls) {
    try {
      crls.remember(config, load(config.withFiles(FileReference::reread), Optional.empty(), crls));
    } catch (InitializationException _) {
      // The next start of the virtual cluster reports the error, if the files still have it.
    }
  }

  /**
   * Returns why a reload must not apply a certificate, if clients would reject it. A problem that
   * the gateway already has does not block a reload.
   */
  private static Optional<String> findReplacementProblem(
      GatewayConfig gateway, ServerTlsContext next, TlsContexts serving) {
    var expiry = next.certificate().notAfter();
    if (expiry.isBefore(Instant.now()) && !isInUse(next.certificate(), gateway.name(), serving)) {
      return Optional.of("the certificate expired at " + expiry);
    }
    var current = serving.gatewayContexts().get(gateway.name());
    if (current == null
        || GatewayHostnameChecker.findMismatch(gateway, current.subjectAltNames()).isPresent()) {
      return Optional.empty();
    }
    return GatewayHostnameChecker.findMismatch(gateway, next.subjectAltNames())
        .map(mismatch -> mismatch + "; use a certificate for the gateway's advertised hosts");
  }

  private static Consumer<String> jdkEngineLogger(VirtualClusterConfig config, String location) {
    return reason ->
        LOG.atInfo()
            .addKeyValue("virtualCluster", config.name())
            .log("{}: Using the JDK's TLS engine, because {}", location, reason);
  }

  /**
   * Returns whether the gateway presents the certificate or, if it is new, another gateway does.
   */
  private static boolean isInUse(CertificateInfo certificate, String gateway, TlsContexts serving) {
    var current = serving.gatewayContexts().get(gateway);
    if (current != null) {
      return current.certificate().equals(certificate);
    }
    return serving.gatewayContexts().values().stream()
        .anyMatch(other -> other.certificate().equals(certificate));
  }
}
