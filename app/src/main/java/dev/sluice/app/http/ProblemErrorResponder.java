// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import java.nio.charset.StandardCharsets;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/** Renders errors that Jetty raises before routing as problem documents instead of HTML. */
public final class ProblemErrorResponder extends ErrorHandler {

  @Override
  protected void generateResponse(
      Request request,
      Response response,
      int code,
      @Nullable String message,
      @Nullable Throwable cause,
      Callback callback) {
    var reason = message == null || message.isBlank() ? HttpStatus.getMessage(code) : message;
    var detail = "Invalid HTTP request: " + reason + ".";
    if (cause instanceof TlsRequiredException) {
      response.getHeaders().put(HttpHeader.CONNECTION, "close");
      detail = TlsRequiredException.DETAIL;
    }
    response.getHeaders().put(HttpHeader.CONTENT_TYPE, ProblemException.MEDIA_TYPE);
    var body = new ProblemException(code, detail).body();
    response.write(true, StandardCharsets.UTF_8.encode(body), callback);
  }
}
