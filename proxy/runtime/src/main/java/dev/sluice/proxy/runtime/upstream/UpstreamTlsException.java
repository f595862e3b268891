// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

import dev.sluice.proxy.runtime.net.SocketChannels;
import java.net.ConnectException;

/** Indicates that no broker connection succeeded and at least one failed in TLS negotiation. */
final class UpstreamTlsException extends ConnectException {

  private static final long serialVersionUID = 1L;

  UpstreamTlsException(String message) {
    super(message);
  }

  /** With TLS 1.3, a broker rejects the client certificate only after the handshake. */
  static UpstreamTlsException rejectedAfterHandshake(Throwable cause) {
    return new UpstreamTlsException(
        "the broker rejected the connection: " + SocketChannels.errorMessage(cause));
  }
}
