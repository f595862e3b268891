// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import io.javalin.http.HttpStatus;
import java.util.Map;

/** Fails a request with an {@code application/problem+json} response (RFC 9457). */
public final class ProblemException extends RuntimeException {

  static final String MEDIA_TYPE = "application/problem+json";

  private static final long serialVersionUID = 1L;

  private final int status;
  private final String title;
  private final transient Object extensions;

  /** Creates a problem whose title is the name of the status. */
  public ProblemException(int status, String detail) {
    this(status, HttpStatus.forStatus(status).getMessage(), detail);
  }

  public ProblemException(int status, String title, String detail) {
    this(status, title, detail, Map.of());
  }

  /**
   * Creates a problem with extension members.
   *
   * @param extensions a record or map whose members are added to the response body
   */
  public ProblemException(int status, String title, String detail, Object extensions) {
    super(detail);
    this.status = status;
    this.title = title;
    this.extensions = extensions;
  }

  public int status() {
    return status;
  }

  public String body() {
    var body = Json.toTree(new Body("about:blank", title, status, String.valueOf(getMessage())));
    return Json.serialize(body.setAll(Json.toTree(extensions)));
  }

  private record Body(String type, String title, int status, String detail) {}
}
