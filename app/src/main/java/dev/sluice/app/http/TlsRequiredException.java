package dev.sluice.app.http;

import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpStatus;

/** Rejects a plain HTTP request on a TLS port before it reaches any route. */
public final class TlsRequiredException extends HttpException.RuntimeException {

  private static final long serialVersionUID = 1L;

  static final String DETAIL =
      "Expected TLS, found plain HTTP; call https:// instead. A token that was sent like this could"
          + " be read on the way: put another into management.tokenFile.";

  public TlsRequiredException() {
    super(HttpStatus.BAD_REQUEST_400, DETAIL);
  }
}
