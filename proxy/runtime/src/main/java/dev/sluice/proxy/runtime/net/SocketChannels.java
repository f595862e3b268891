// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.net;

import io.netty.channel.socket.ChannelInputShutdownEvent;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.codec.DecoderException;
import io.netty.handler.ssl.NotSslRecordException;
import io.netty.handler.ssl.SslCloseCompletionEvent;
import io.netty.handler.ssl.SslClosedEngineException;
import io.netty.handler.ssl.SslHandler;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.security.cert.CertPathValidatorException;
import java.security.cert.X509Certificate;
import java.util.Locale;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.crypto.BadPaddingException;
import javax.crypto.ShortBufferException;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** Static helpers that close plaintext or TLS channels and classify their events and errors. */
public final class SocketChannels {

  /** Matches {@code error:10000418:SSL routines:OPENSSL_internal:TLSV1_ALERT_UNKNOWN_CA}. */
  private static final Pattern BORINGSSL_ERROR =
      Pattern.compile("error:\\p{XDigit}+:[^:]*:[^:]*:(\\w+?_ALERT_)?(\\w+)");

  /** The message with which Netty wraps the exception of a trust manager. */
  private static final String BORINGSSL_WRAPPER = "General OpenSslEngine problem";

  private SocketChannels() {}

  /** Returns whether the event is a TCP half-close or a TLS close_notify. */
  public static boolean isEndOfInput(Object event) {
    return event instanceof ChannelInputShutdownEvent
        || (event instanceof SslCloseCompletionEvent closeEvent && closeEvent.isSuccess());
  }

  /** Returns the channel's SSL handler, or null for plaintext. */
  public static @Nullable SslHandler sslHandler(SocketChannel channel) {
    return channel.pipeline().get(SslHandler.class);
  }

  public static boolean isHandshaking(SocketChannel channel) {
    var tls = sslHandler(channel);
    return tls != null && !tls.handshakeFuture().isDone();
  }

  /** Closes the channel immediately, without flushing or sending close_notify. */
  public static void forceClose(SocketChannel channel) {
    var tls = channel.pipeline().context(SslHandler.class);
    if (tls == null) {
      channel.close();
    } else {
      tls.close();
    }
  }

  /** Closes the channel immediately with a TCP reset. */
  public static void reset(SocketChannel channel) {
    if (channel.isOpen()) {
      channel.config().setSoLinger(0);
    }
    forceClose(channel);
  }

  /** Unwraps an I/O exception that a decoder has wrapped. */
  public static Throwable unwrap(Throwable failure) {
    return failure instanceof DecoderException && failure.getCause() instanceof IOException inner
        ? inner
        : failure;
  }

  /** Returns whether a handshake failed only because the peer disconnected. */
  public static boolean isDisconnect(Throwable failure) {
    return failure instanceof ClosedChannelException
        || !(failure instanceof SSLException || failure.getCause() instanceof SSLException);
  }

  /**
   * Returns whether TLS failed because of certificates or settings, not a timeout or disconnect.
   */
  public static boolean isNegotiationFailure(Throwable failure) {
    // Netty wraps a failed socket write during the handshake in an SSLException.
    boolean writeFailed =
        failure.getCause() instanceof IOException cause && !(cause instanceof SSLException);
    return failure instanceof SSLException
        && !(failure instanceof SslHandshakeTimeoutException)
        && !(failure instanceof SslClosedEngineException)
        && !writeFailed;
  }

  /**
   * Describes a handshake failure. Omits the received bytes, which may contain a plaintext
   * password.
   */
  public static String describe(Throwable failure) {
    return switch (failure) {
      case NotSslRecordException _ ->
          "received non-TLS data instead of a TLS handshake; the peer may be using plaintext";
      case ClosedChannelException _ ->
          "the connection closed during the TLS handshake; the peer may be using plaintext";
      case SslHandshakeTimeoutException _ ->
          "the TLS "
              + failure.getMessage()
              + "; if the peer or the proxy is overloaded, increase network.proxy.tlsHandshakeTimeout and restart the process";
      default -> "the TLS handshake failed: " + handshakeFailureReason(failure);
    };
  }

  /**
   * Returns whether a handshake failed as it does if the peer has no key that this side supports.
   */
  public static boolean mayLackCommonKeyType(Throwable failure) {
    var message = errorMessage(failure);
    return isDisconnect(failure)
        || message.contains("handshake_failure")
        || message.contains("internal_error");
  }

  /** Returns the message of a TLS error, in similar words for both engines. */
  public static String errorMessage(Throwable failure) {
    var message = String.valueOf(failure.getMessage());
    var error = BORINGSSL_ERROR.matcher(message);
    if (!error.matches()) {
      return message;
    }
    var reason = error.group(2).toLowerCase(Locale.ROOT);
    return error.group(1) == null ? reason.replace('_', ' ') : "Received fatal alert: " + reason;
  }

  /** The JDK's message for an expired certificate says only that a validity check has failed. */
  private static Optional<String> describeExpiredCertificate(Throwable failure) {
    for (var cause = failure; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertPathValidatorException invalid
          && invalid.getReason() == CertPathValidatorException.BasicReason.EXPIRED
          && invalid.getIndex() >= 0) {
        var certificate =
            (X509Certificate) invalid.getCertPath().getCertificates().get(invalid.getIndex());
        return Optional.of(
            "the peer's certificate %s expired at %s; renew it"
                .formatted(
                    certificate.getSubjectX500Principal(), certificate.getNotAfter().toInstant()));
      }
    }
    return Optional.empty();
  }

  private static String handshakeFailureReason(Throwable failure) {
    var expired = describeExpiredCertificate(failure);
    if (expired.isPresent()) {
      return expired.get();
    }

    var message = errorMessage(failure);
    var cause = failure.getCause();
    if (cause != null && message.equals(BORINGSSL_WRAPPER)) {
      return errorMessage(cause);
    }
    if (cause instanceof ShortBufferException
        || cause instanceof BadPaddingException
        || message.equals("bad decrypt")
        || message.equals("bad packet length")) {
      // With TLS 1.3, OpenSSL rejects a certificate with an unencrypted alert, which the engine
      // tries to decrypt.
      return "cannot decrypt the peer's reply, which usually means that it rejected the proxy's certificate; check the peer's trusted CAs and the certificate's hostnames and expiry";
    }
    return cause == null || cause.getMessage() == null || message.contains(cause.getMessage())
        ? message
        : message + ": " + cause.getMessage();
  }
}
