package dev.sluice.proxy.cluster;

import dev.sluice.proxy.config.GatewayConfig;
import dev.sluice.proxy.config.GatewayHostnameChecker;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.net.TlsContexts;
import dev.sluice.proxy.tls.CertificateInfo;
import dev.sluice.proxy.tls.FileReference;
import dev.sluice.proxy.tls.ServerTlsContext;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.TlsMaterialException;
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
   * Loads the files, but keeps each context of the serving generation whose settings and files are
   * the same in both configurations. A file that is unusable now then fails only its own renewal. A
   * restart keeps no context. Blocking.
   *
   * @param serving the generation that is serving, if any
   */
  static TlsContexts load(
      VirtualClusterConfig config, Optional<Generation> serving, CrlRegistry crls)
      throws InitializationException {
    var location = "targetCluster";
    try {
      @Nullable SslContext upstreamContext = null;
      if (config.upstreamTls().isPresent()) {
        upstreamContext = loadTarget(config, serving, crls);
      }
      var gatewayContexts = new HashMap<String, ServerTlsContext>();
      for (var gateway : config.gateways()) {
        location = "gateway " + gateway.name();
        var unchanged =
            serving
                .filter(current -> !current.config().equals(config))
                .flatMap(current -> findContext(current, gateway));
        if (unchanged.isPresent()) {
          gatewayContexts.put(gateway.name(), unchanged.get());
        } else if (gateway.tls().isPresent()) {
          var context =
              SslContextLoader.forGateway(gateway.tls().get(), jdkEngineLogger(config, location));
          var rejection =
              serving.flatMap(
                  current -> findReplacementProblem(gateway, context, current.tlsContexts()));
          if (rejection.isPresent()) {
            throw new InitializationException(ERROR_CODE, location + ": " + rejection.get());
          }
          crls.checkGateway(config, gateway, context.context());
          gatewayContexts.put(gateway.name(), context);
        }
      }
      return new TlsContexts(gatewayContexts, upstreamContext);
    } catch (TlsMaterialException e) {
      throw new InitializationException(ERROR_CODE, location + ": " + e.message());
    }
  }

  private static SslContext loadTarget(
      VirtualClusterConfig config, Optional<Generation> serving, CrlRegistry crls)
      throws TlsMaterialException {
    if (serving.isPresent() && config.keepsUpstreamTlsOf(serving.get().config())) {
      return Objects.requireNonNull(serving.get().tlsContexts().upstreamContext());
    }
    var context =
        SslContextLoader.forBrokers(
            config.upstreamTls().orElseThrow(), jdkEngineLogger(config, "targetCluster"));
    crls.checkTarget(config, context);
    return context;
  }

  private static Optional<ServerTlsContext> findContext(Generation serving, GatewayConfig gateway) {
    return serving.config().gateways().stream()
        .filter(it -> it.name().equals(gateway.name()) && it.tls().equals(gateway.tls()))
        .findFirst()
        .map(it -> serving.tlsContexts().gatewayContexts().get(it.name()));
  }

  /** Records the current CRLs of a virtual cluster that has no generation. Blocking. */
  static void rememberCrls(VirtualClusterConfig config, CrlRegistry crls) {
    try {
      crls.remember(config, load(config.withFiles(FileReference::reread), Optional.empty(), crls));
    } catch (InitializationException _) {
      // Its start reports that, unless the files have been corrected by then.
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
    return current != null
        ? current.certificate().equals(certificate)
        : serving.gatewayContexts().values().stream()
            .anyMatch(other -> other.certificate().equals(certificate));
  }
}
