package dev.sluice.proxy.net;

import dev.sluice.proxy.tls.PeerVerifier;
import io.netty.channel.Channel;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AttributeKey;
import java.util.Optional;
import javax.net.ssl.SSLSession;

/**
 * The session of a channel's first TLS handshake, and the trust settings that last accepted it. A
 * peer therefore cannot hide a revoked certificate by renegotiating with another one. Thread-safe.
 */
public final class VerifiedSession {

  private static final AttributeKey<VerifiedSession> KEY =
      AttributeKey.valueOf(VerifiedSession.class, "session");

  private final SSLSession session;
  private volatile String trustDigest;

  private VerifiedSession(SSLSession session, String trustDigest) {
    this.session = session;
    this.trustDigest = trustDigest;
  }

  /** Records the session when the handshake succeeds, before later listeners are notified. */
  static void track(Channel channel, SslHandler handler, SslContext context) {
    var trustDigest = PeerVerifier.of(context).trustDigest();
    handler
        .handshakeFuture()
        .addListener(
            handshake -> {
              if (handshake.isSuccess()) {
                channel
                    .attr(KEY)
                    .set(new VerifiedSession(handler.engine().getSession(), trustDigest));
              }
            });
  }

  /** Returns a channel's session, or empty for plaintext and during the handshake. */
  public static Optional<VerifiedSession> of(Channel channel) {
    return channel.hasAttr(KEY) ? Optional.ofNullable(channel.attr(KEY).get()) : Optional.empty();
  }

  public SSLSession session() {
    return session;
  }

  /** Returns why a context does not allow the protocol or cipher suite, if it does not. */
  public Optional<String> checkProtocol(SslContext context) {
    return PeerVerifier.of(context).checkProtocol(session);
  }

  /**
   * Returns why a context does not trust the peer, if it does not. After a success, repeating the
   * check with the same certificates and CRLs is cheap.
   */
  public Optional<String> checkCertificate(SslContext context) {
    var verifier = PeerVerifier.of(context);
    var problem = verifier.checkCertificate(session, trustDigest);
    if (problem.isEmpty()) {
      trustDigest = verifier.trustDigest();
    }
    return problem;
  }
}
