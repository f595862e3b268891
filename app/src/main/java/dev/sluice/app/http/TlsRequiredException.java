// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import org.eclipse.jetty.http.HttpException;
import org.eclipse.jetty.http.HttpStatus;

/** Rejects a plain HTTP request on a TLS port before it reaches any route. */
public final class TlsRequiredException extends HttpException.RuntimeException {

  private static final long serialVersionUID = 1L;

  static final String DETAIL =
      "This port requires TLS; use https://. If the request included a token, it was sent unencrypted, so rotate the token in management.tokenFile.";

  public TlsRequiredException() {
    super(HttpStatus.BAD_REQUEST_400, DETAIL);
  }
}
