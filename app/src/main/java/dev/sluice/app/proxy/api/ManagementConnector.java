// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.http.HttpServers;
import dev.sluice.app.http.TlsRequiredException;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.app.proxy.reload.ManagementTlsReloader;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.AppliedCrls;
import dev.sluice.proxy.runtime.tls.PeerVerifier;
import dev.sluice.proxy.runtime.tls.ServerTlsContext;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import dev.sluice.proxy.runtime.tls.TrustConfig.ClientAuth;
import java.nio.channels.ServerSocketChannel;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import javax.net.ssl.SSLSession;
import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.ssl.SslConnection;
import org.eclipse.jetty.server.DetectorConnectionFactory;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Configures the management API's Jetty connector for HTTP or HTTPS.
 *
 * <p>TLS settings can be replaced at run time. Existing connections stay open only if the new
 * settings accept their sessions.
 */
public final class ManagementConnector implements ManagementTlsReloader {

  private static final Logger LOG = LoggerFactory.getLogger(ManagementConnector.class);

  private final ManagementConfig config;
  private static final String[] NO_SUITES = {};

  /** The protocol of an engine's session until the first handshake has completed. */
  private static final String NO_PROTOCOL = "NONE";

  private final SslContextFactory.Server sslContextFactory = new SslContextFactory.Server();

  /** Jetty's default exclusions, applied unless cipher suites are configured. */
  private final String[] weakSuites = sslContextFactory.getExcludeCipherSuites();

  private Optional<ServerSocketChannel> inheritedSocket = Optional.empty();
  private Optional<TlsConfig> currentTls;
  private volatile Optional<Instant> notAfter;
  private volatile @Nullable PeerVerifier verifier;
  private volatile AppliedCrls appliedCrls = AppliedCrls.NONE;
  private volatile @Nullable SharedSocketConnector tlsConnector;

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
   *
   * @param previousCrls the CRLs that the other process has applied
   * @throws ManagementTlsException if this connector's CRLs would undo a revocation
   */
  public void inherit(ServerSocketChannel socket, AppliedCrls previousCrls) {
    try {
      if (verifier != null) {
        verifier.checkSucceeds(previousCrls);
      }
    } catch (TlsMaterialException e) {
      throw new ManagementTlsException(e);
    }
    appliedCrls = previousCrls.followedBy(appliedCrls);
    inheritedSocket = Optional.of(socket);
  }

  AppliedCrls appliedCrls() {
    return appliedCrls;
  }

  @Override
  public synchronized void reloadCrls() {
    var current = verifier;
    if (current != null && current.reloadCrls()) {
      appliedCrls = appliedCrls.followedBy(current.appliedCrls());
      closeUntrustedConnections();
    }
  }

  SharedSocketConnector createConnector(Server server, HttpConfiguration httpConfig) {
    var connector =
        config.tls().isPresent()
            ? createTlsConnector(server, httpConfig)
            : new SharedSocketConnector(server, new HttpConnectionFactory(httpConfig));
    inheritedSocket.ifPresent(socket -> connector.inherit(socket, config.port()));
    return connector;
  }

  private SharedSocketConnector createTlsConnector(Server server, HttpConfiguration baseConfig) {
    var http = HttpServers.https(baseConfig);
    http.getHttpConfiguration().addCustomizer(ManagementConnector::requireTls);
    http.getHttpConfiguration().addCustomizer(this::requireTrust);
    var tls = new SslConnectionFactory(sslContextFactory, http.getProtocol());
    // Non-TLS connections fall through to HTTP, so that they receive a readable error.
    var connector = new SharedSocketConnector(server, new DetectorConnectionFactory(tls), http);
    tlsConnector = connector;
    return connector;
  }

  /** Checks the connection rather than the request's scheme, which the client controls. */
  private static Request requireTls(Request request, HttpFields.Mutable response) {
    if (!request.getConnectionMetaData().isSecure()) {
      throw new TlsRequiredException();
    }
    return request;
  }

  /** Covers handshakes that were in progress during a reload, and CRLs that have expired since. */
  private Request requireTrust(Request request, HttpFields.Mutable response) {
    var endPoint = request.getConnectionMetaData().getConnection().getEndPoint();
    if (closeIfUntrusted(endPoint, endPoint.getSslSessionData().sslSession())) {
      throw new HttpException.RuntimeException(HttpStatus.FORBIDDEN_403);
    }
    return request;
  }

  /** Ends the connections that are idle or wait for a response, and so send no further request. */
  private void closeUntrustedConnections() {
    var connector = tlsConnector;
    if (connector != null) {
      for (var endPoint : connector.getConnectedEndPoints()) {
        if (endPoint.getConnection() instanceof SslConnection connection) {
          var session = connection.getSSLEngine().getSession();
          if (!session.getProtocol().equals(NO_PROTOCOL)) {
            closeIfUntrusted(endPoint, session);
          }
        }
      }
    }
  }

  /** Synchronized, because Jetty has no selection while it reloads. */
  private synchronized boolean closeIfUntrusted(EndPoint endPoint, SSLSession session) {
    // Jetty selects the protocols and cipher suites, and has other defaults than a gateway.
    boolean allowed =
        List.of(sslContextFactory.getSelectedProtocols()).contains(session.getProtocol())
            && List.of(sslContextFactory.getSelectedCipherSuites())
                .contains(session.getCipherSuite());
    var problem =
        allowed
            ? Objects.requireNonNull(verifier).findCertificateProblem(session, null)
            : Optional.of(
                session.getProtocol() + " with " + session.getCipherSuite() + " is not allowed");
    if (problem.isPresent()) {
      LOG.atWarn()
          .addKeyValue("client", endPoint.getRemoteSocketAddress())
          .addKeyValue("reason", problem.get())
          .log("Closed a management connection that management.tls does not trust");
      endPoint.close();
    }
    return problem.isPresent();
  }

  private void configureTls(ServerTlsContext tls, TlsConfig tlsConfig) {
    verifier = PeerVerifier.of(tls.context());
    appliedCrls = appliedCrls.followedBy(verifier.appliedCrls());
    sslContextFactory.setSslContext(tls.jdkContext());
    sslContextFactory.setExcludeProtocols();
    sslContextFactory.setIncludeProtocols(tls.protocols().toArray(String[]::new));
    boolean defaultSuites = tlsConfig.cipherSuites().equals(AllowDenyList.DEFAULT);
    sslContextFactory.setExcludeCipherSuites(defaultSuites ? weakSuites : NO_SUITES);
    sslContextFactory.setIncludeCipherSuites(
        defaultSuites ? NO_SUITES : tls.cipherSuites().toArray(String[]::new));
    sslContextFactory.setUseCipherSuitesOrder(true);
    sslContextFactory.setNeedClientAuth(tls.clientAuth() == ClientAuth.REQUIRED);
    sslContextFactory.setWantClientAuth(tls.clientAuth() == ClientAuth.REQUESTED);
  }

  @Override
  public synchronized Optional<String> findProblem(ManagementConfig next) {
    try {
      if (next.tls().isPresent()) {
        var _ = loadReplacement(next.tls().get());
      }
      return Optional.empty();
    } catch (TlsMaterialException e) {
      return Optional.of(e.message());
    }
  }

  private ServerTlsContext loadReplacement(TlsConfig next) throws TlsMaterialException {
    var tls = SslContextLoader.forServer(next);
    PeerVerifier.of(tls.context()).checkSucceeds(appliedCrls);
    return tls;
  }

  @Override
  public synchronized void reconfigure(ManagementConfig next) {
    if (next.tls().isEmpty() || next.tls().equals(currentTls)) {
      return;
    }
    try {
      var tls = loadReplacement(next.tls().get());
      sslContextFactory.reload(_ -> configureTls(tls, next.tls().get()));
      currentTls = next.tls();
      closeUntrustedConnections();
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
}
