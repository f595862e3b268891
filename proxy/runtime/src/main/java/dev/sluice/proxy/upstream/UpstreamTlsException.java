package dev.sluice.proxy.upstream;

import java.net.ConnectException;

/** Indicates that no broker connection succeeded and at least one failed in TLS negotiation. */
final class UpstreamTlsException extends ConnectException {

  private static final long serialVersionUID = 1L;

  UpstreamTlsException(String message) {
    super(message);
  }
}
