package dev.sluice.app.proxy.api;

import dev.sluice.app.http.TlsRequiredException;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.app.proxy.reload.ManagementTlsReloader;
import dev.sluice.proxy.tls.AllowDenyList;
import dev.sluice.proxy.tls.ServerTlsContext;
import dev.sluice.proxy.tls.SslContextLoader;
import dev.sluice.proxy.tls.TlsConfig;
import dev.sluice.proxy.tls.TlsMaterialException;
import io.javalin.config.JavalinConfig;
import java.nio.channels.ServerSocketChannel;
import java.time.Instant;
import java.util.Optional;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.server.DetectorConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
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

  private final ManagementConfig config;
  private static final String[] NO_SUITES = {};

  private final SslContextFactory.Server sslContextFactory = new SslContextFactory.Server();

  /** Jetty's default exclusions, applied unless cipher suites are configured. */
  private final String[] weakSuites = sslContextFactory.getExcludeCipherSuites();

  private Optional<ServerSocketChannel> inheritedSocket = Optional.empty();
  private Optional<TlsConfig> currentTls;
  private volatile Optional<Instant> notAfter;

  private ManagementConnector(ManagementConfig config, Optional<ServerTlsContext> tls) {
    this.config = config;
    this.currentTls = config.tls();
    this.notAfter = tls.map(context -> context.certificate().notAfter());
    tls.ifPresent(context -> configureTls(context, config.tls().orElseThrow()));
  }

  /**
   * Loads the TLS keys without binding the port. Blocks on file I/O.
   *
   * @throws ManagementTlsException if the keys are unusable
   */
  public static ManagementConnector create(ManagementConfig config) {
    try {
      return new ManagementConnector(
          config,
          config.tls().isPresent()
              ? Optional.of(SslContextLoader.forServer(config.tls().get()))
              : Optional.empty());
    } catch (TlsMaterialException e) {
      throw new ManagementTlsException(e);
    }
  }

  ManagementConfig config() {
    return config;
  }

  /** Returns the expiry time of the server certificate, or empty without TLS. */
  public Optional<Instant> notAfter() {
    return notAfter;
  }

  /**
   * Makes the server use another process's listening socket instead of binding, and wait for {@link
   * ManagementServer#startAccepting}. Call before the server starts.
   */
  public void inherit(ServerSocketChannel socket) {
    inheritedSocket = Optional.of(socket);
  }

  void register(JavalinConfig javalinConfig) {
    javalinConfig.jetty.addConnector(
        (server, httpConfig) -> {
          var connector =
              config.tls().isPresent()
                  ? createTlsConnector(server, httpConfig)
                  : new SharedSocketConnector(server, new HttpConnectionFactory(httpConfig));
          connector.setHost(config.bindAddress());
          connector.setPort(config.port());
          inheritedSocket.ifPresent(connector::inherit);
          return connector;
        });
  }

  private SharedSocketConnector createTlsConnector(Server server, HttpConfiguration baseConfig) {
    var httpsConfig = new HttpConfiguration(baseConfig);
    // Disable the SNI host check: clients verify the name, and probes connect by IP address.
    httpsConfig.addCustomizer(new SecureRequestCustomizer(false));
    httpsConfig.addCustomizer(ManagementConnector::requireTls);
    var http = new HttpConnectionFactory(httpsConfig);
    var tls = new SslConnectionFactory(sslContextFactory, http.getProtocol());
    // Non-TLS connections fall through to HTTP, so that they receive a readable error.
    return new SharedSocketConnector(server, new DetectorConnectionFactory(tls), http);
  }

  /** Checks the connection rather than the request's scheme, which the client controls. */
  private static Request requireTls(Request request, HttpFields.Mutable response) {
    if (!request.getConnectionMetaData().isSecure()) {
      throw new TlsRequiredException();
    }
    return request;
  }

  private void configureTls(ServerTlsContext tls, TlsConfig tlsConfig) {
    sslContextFactory.setSslContext(tls.jdkContext());
    sslContextFactory.setExcludeProtocols();
    sslContextFactory.setIncludeProtocols(tls.protocols().toArray(String[]::new));
    boolean defaultSuites = tlsConfig.cipherSuites().equals(AllowDenyList.DEFAULT);
    sslContextFactory.setExcludeCipherSuites(defaultSuites ? weakSuites : NO_SUITES);
    sslContextFactory.setIncludeCipherSuites(
        defaultSuites ? NO_SUITES : tls.cipherSuites().toArray(String[]::new));
    sslContextFactory.setUseCipherSuitesOrder(true);
    switch (tls.clientAuth()) {
      case NONE -> {
        sslContextFactory.setNeedClientAuth(false);
        sslContextFactory.setWantClientAuth(false);
      }
      case REQUESTED -> {
        sslContextFactory.setNeedClientAuth(false);
        sslContextFactory.setWantClientAuth(true);
      }
      case REQUIRED -> sslContextFactory.setNeedClientAuth(true);
    }
  }

  @Override
  public Optional<String> validate(ManagementConfig next) {
    try {
      if (next.tls().isPresent()) {
        SslContextLoader.validateServer(next.tls().get());
      }
      return Optional.empty();
    } catch (TlsMaterialException e) {
      return Optional.of(e.message());
    }
  }

  @Override
  public synchronized void reconfigure(ManagementConfig next) {
    if (next.tls().isEmpty() || isCurrent(next.tls().get())) {
      return;
    }
    try {
      var tls = SslContextLoader.forServer(next.tls().get());
      sslContextFactory.reload(_ -> configureTls(tls, next.tls().get()));
      currentTls = next.tls();
      notAfter = Optional.of(tls.certificate().notAfter());
      LOG.atInfo()
          .addKeyValue("subject", tls.certificate().subject())
          .addKeyValue("notAfter", tls.certificate().notAfter())
          .log("Reloaded the management API certificate");
    } catch (TlsMaterialException e) {
      // The files changed after validation. The file watcher will detect that change too.
      LOG.atWarn()
          .log(
              "Failed to reload management.tls; keeping the previous certificate: {}", e.message());
    } catch (Exception e) {
      LOG.atError()
          .setCause(e)
          .log("Failed to reload management.tls; keeping the previous certificate");
    }
  }

  private boolean isCurrent(TlsConfig next) {
    return currentTls
        .filter(current -> current.materialFingerprint().equals(next.materialFingerprint()))
        .filter(current -> current.protocolFingerprint().equals(next.protocolFingerprint()))
        .isPresent();
  }
}
