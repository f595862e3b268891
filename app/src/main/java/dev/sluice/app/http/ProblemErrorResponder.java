package dev.sluice.app.http;

import java.nio.ByteBuffer;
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

  private static final String PROBLEM_JSON = "application/problem+json";

  @Override
  protected void generateResponse(
      Request request,
      Response response,
      int code,
      @Nullable String message,
      @Nullable Throwable cause,
      Callback callback) {
    response.getHeaders().put(HttpHeader.CONTENT_TYPE, PROBLEM_JSON);
    if (cause instanceof TlsRequiredException) {
      response.getHeaders().put(HttpHeader.CONNECTION, "close");
      response.write(true, encode(code, TlsRequiredException.DETAIL), callback);
      return;
    }
    response.write(true, body(code, message), callback);
  }

  private static ByteBuffer body(int status, @Nullable String reason) {
    var description =
        reason == null || reason.isBlank() ? String.valueOf(HttpStatus.getMessage(status)) : reason;
    return encode(status, "Invalid HTTP request: " + description + ".");
  }

  private static ByteBuffer encode(int status, String detail) {
    var title = String.valueOf(HttpStatus.getMessage(status));
    return ByteBuffer.wrap(
        ProblemException.body(status, title, detail).getBytes(StandardCharsets.UTF_8));
  }
}
