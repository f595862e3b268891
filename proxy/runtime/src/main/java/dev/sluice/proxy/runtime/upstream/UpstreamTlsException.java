// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.runtime.net.SocketChannels;
import java.net.ConnectException;
import java.util.regex.Pattern;

/** Indicates that no broker connection succeeded and at least one failed in TLS negotiation. */
final class UpstreamTlsException extends ConnectException {

  private static final long serialVersionUID = 1L;

  /** The alerts with which a broker rejects a certificate whose issuer it does not know. */
  private static final Pattern UNKNOWN_ISSUER_ALERT =
      Pattern.compile(
          "Received fatal alert: (unknown_ca|certificate_unknown|bad_certificate|certificate_required)");

  UpstreamTlsException(String message) {
    super(message);
  }

  /** With TLS 1.3, a broker rejects the client certificate only after the handshake. */
  static UpstreamTlsException rejectedAfterHandshake(Throwable cause) {
    return new UpstreamTlsException(
        withChainHint("the broker rejected the connection: " + SocketChannels.errorMessage(cause)));
  }

  /**
   * Adds the usual causes to the message of a failure in which the broker has sent such an alert.
   */
  static String withChainHint(String message) {
    if (!UNKNOWN_ISSUER_ALERT.matcher(message).find()) {
      return message;
    }
    return message
        + "; check that the proxy has a client certificate whose CA the broker trusts, and that its file holds the whole chain, with any intermediates";
  }
}
