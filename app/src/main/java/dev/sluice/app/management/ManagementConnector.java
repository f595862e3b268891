package dev.sluice.app.management;

import dev.sluice.app.configuration.ManagementConfig;
import dev.sluice.app.reload.ManagementTlsReloader;
import dev.sluice.proxy.tls.AllowDenyList;
import dev.sluice.proxy.tls.ServerTlsContext;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TlsMaterialException;
import io.javalin.config.JavalinConfig;
import java.time.Instant;
import java.util.Optional;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.DetectorConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures the management API's Jetty connector for HTTP or HTTPS.
 *
 * <p>TLS keys can be replaced at run time. Existing connections keep their sessions.
 */
public final class ManagementConnector implements ManagementTlsReloader {

  private static final Logger LOG = LoggerFactory.getLogger(ManagementConnector.class);

  private final ManagementConfig spec;
  private static final String[] NO_SUITES = {};

  private final SslContextFactory.Server factory = new SslContextFactory.Server();

  /** Jetty's default exclusions, applied unless cipher suites are configured. */
  private final String[] weakSuites = factory.getExcludeCipherSuites();

  private Optional<TlsConfig> inForce;
  private volatile Optional<Instant> notAfter;

  private ManagementConnector(ManagementConfig spec, Optional<ServerTlsContext> tls) {
    this.spec = spec;
    this.inForce = spec.tls();
    this.notAfter = tls.map(made -> made.shown().notAfter());
    tls.ifPresent(made -> speak(made, spec.tls().orElseThrow()));
  }

  /**
   * Loads the TLS keys without binding the port. Blocks on file I/O.
   *
   * @throws ManagementTlsException if the keys are unusable
   */
  public static ManagementConnector of(ManagementConfig spec) {
    try {
      return new ManagementConnector(
          spec,
          spec.tls().isPresent()
              ? Optional.of(SslContextLoader.towardsClients(spec.tls().get()))
              : Optional.empty());
    } catch (TlsMaterialException e) {
      throw new ManagementTlsException(e);
    }
  }

  ManagementConfig spec() {
    return spec;
  }

  /** Returns the expiry time of the server certificate, or empty without TLS. */
  public Optional<Instant> notAfter() {
    return notAfter;
  }

  /** Adds the TLS connector, if configured. Plain HTTP uses Javalin's default connector. */
  void addTo(JavalinConfig config) {
    if (spec.tls().isPresent()) {
      config.jetty.addConnector(this::connector);
    }
  }

  private ServerConnector connector(Server server, HttpConfiguration plain) {
    var secure = new HttpConfiguration(plain);
    // Disable the SNI host check: clients verify the name, and probes connect by IP address.
    secure.addCustomizer(new SecureRequestCustomizer(false));
    secure.addCustomizer(ManagementConnector::refuseClearText);
    var http = new HttpConnectionFactory(secure);
    var tls = new SslConnectionFactory(factory, http.getProtocol());
    // Non-TLS connections fall through to HTTP, so that they receive a readable error.
    var connector = new ServerConnector(server, new DetectorConnectionFactory(tls), http);
    connector.setHost(spec.bindAddress());
    connector.setPort(spec.port());
    return connector;
  }

  /** Checks the connection rather than the request's scheme, which the client controls. */
  private static Request refuseClearText(Request request, HttpFields.Mutable response) {
    if (!request.getConnectionMetaData().isSecure()) {
      throw new ClearTextException();
    }
    return request;
  }

  private void speak(ServerTlsContext tls, TlsConfig asked) {
    factory.setSslContext(tls.forOthers());
    factory.setExcludeProtocols();
    factory.setIncludeProtocols(tls.protocols().toArray(String[]::new));
    boolean usual = asked.cipherSuites().equals(AllowDenyList.USUAL);
    factory.setExcludeCipherSuites(usual ? weakSuites : NO_SUITES);
    factory.setIncludeCipherSuites(usual ? NO_SUITES : tls.cipherSuites().toArray(String[]::new));
    factory.setUseCipherSuitesOrder(true);
    switch (tls.clientAuth()) {
      case NONE -> {
        factory.setNeedClientAuth(false);
        factory.setWantClientAuth(false);
      }
      case REQUESTED -> {
        factory.setNeedClientAuth(false);
        factory.setWantClientAuth(true);
      }
      case REQUIRED -> factory.setNeedClientAuth(true);
    }
  }

  @Override
  public Optional<String> objection(ManagementConfig next) {
    try {
      if (next.tls().isPresent()) {
        SslContextLoader.checkTowardsClients(next.tls().get());
      }
      return Optional.empty();
    } catch (TlsMaterialException e) {
      return Optional.of(e.sentence());
    }
  }

  @Override
  public synchronized void take(ManagementConfig next) {
    if (next.tls().isEmpty() || isInForce(next.tls().get())) {
      return;
    }
    try {
      var tls = SslContextLoader.towardsClients(next.tls().get());
      factory.reload(_ -> speak(tls, next.tls().get()));
      inForce = next.tls();
      notAfter = Optional.of(tls.shown().notAfter());
      LOG.atInfo()
          .addKeyValue("subject", tls.shown().subject())
          .addKeyValue("notAfter", tls.shown().notAfter())
          .log("The management API shows another certificate from now on");
    } catch (TlsMaterialException e) {
      // The files changed after validation. The file watcher will detect that change too.
      LOG.atWarn().log("management: {}; the management API goes on as it is", e.sentence());
    } catch (Exception e) {
      LOG.atError().setCause(e).log("The management API goes on with its former certificate");
    }
  }

  private boolean isInForce(TlsConfig next) {
    return inForce
        .filter(now -> now.material().equals(next.material()))
        .filter(now -> now.manners().equals(next.manners()))
        .isPresent();
  }
}
