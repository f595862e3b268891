// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import dev.sluice.proxy.runtime.tls.PeerVerifier;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Optional;
import javax.net.ssl.ExtendedSSLSession;
import javax.net.ssl.SNIHostName;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * The session of a channel's first TLS handshake, and the trust settings that last accepted it. A
 * peer therefore cannot hide a revoked certificate by renegotiating with another one. Thread-safe.
 */
public final class VerifiedSession {

  private static final AttributeKey<VerifiedSession> KEY =
      AttributeKey.valueOf(VerifiedSession.class, "session");

  private final SSLSession session;
  private final Optional<String> sniHostName;

  /** Null if the certificate must be validated again. */
  private volatile @Nullable String trustDigest;

  private VerifiedSession(SSLSession session, @Nullable String trustDigest) {
    this.session = session;
    this.sniHostName = readSniHostName(session); // BoringSSL forgets it on close_notify.
    this.trustDigest = trustDigest;
  }

  /** Records the session when the handshake succeeds, before later listeners are notified. */
  static void track(Channel channel, SslHandler handler, SslContext context) {
    var trustDigest = PeerVerifier.of(context).initialTrustDigest();
    handler
        .handshakeFuture()
        .addListener(
            handshake -> {
              if (handshake.isSuccess()) {
                var session = handler.engine().getSession();
                channel
                    .attr(KEY)
                    .set(new VerifiedSession(session, hasExpired(session) ? null : trustDigest));
              }
            });
  }

  /** Neither engine validates the certificate of a resumed session, which may be days old. */
  private static boolean hasExpired(SSLSession session) {
    try {
      return session.getPeerCertificates()[0] instanceof X509Certificate certificate
          && certificate.getNotAfter().toInstant().isBefore(Instant.now());
    } catch (SSLPeerUnverifiedException _) {
      return false;
    }
  }

  private static Optional<String> readSniHostName(SSLSession session) {
    try {
      for (var name : ((ExtendedSSLSession) session).getRequestedServerNames()) {
        if (name instanceof SNIHostName host) {
          return Optional.of(host.getAsciiName());
        }
      }
      return Optional.empty();
    } catch (IllegalArgumentException _) {
      return Optional.empty(); // Only the JDK rejects a malformed name during the handshake.
    }
  }

  /** Returns a channel's session, or empty for plaintext and during the handshake. */
  public static Optional<VerifiedSession> of(Channel channel) {
    return channel.hasAttr(KEY) ? Optional.ofNullable(channel.attr(KEY).get()) : Optional.empty();
  }

  public SSLSession session() {
    return session;
  }

  /** Returns the host name that the client requested, if it sent a valid one. */
  public Optional<String> sniHostName() {
    return sniHostName;
  }

  /** Returns why a context does not allow the protocol or cipher suite, if it does not. */
  public Optional<String> findProtocolProblem(SslContext context) {
    return PeerVerifier.of(context).findProtocolProblem(session);
  }

  /**
   * Returns why a context does not trust the peer, if it does not. After a success, repeating the
   * check with the same certificates and CRLs is cheap.
   */
  public Optional<String> findCertificateProblem(SslContext context) {
    var verifier = PeerVerifier.of(context);
    var checkedDigest = verifier.trustDigest(); // The CRLs can change during the check.
    var problem = verifier.findCertificateProblem(session, trustDigest);
    if (problem.isEmpty()) {
      trustDigest = checkedDigest;
    }
    return problem;
  }
}
