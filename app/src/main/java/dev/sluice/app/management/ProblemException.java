package dev.sluice.app.management;

import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.function.Consumer;

/** Fails a request with an {@code application/problem+json} response (RFC 9457). */
final class ProblemException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int status;
  private final String title;
  private final transient Consumer<ObjectNode> further;

  ProblemException(int status, String title, String detail) {
    this(status, title, detail, _ -> {});
  }

  /**
   * Creates a problem with extension members.
   *
   * @param further adds the members to the response body
   */
  ProblemException(int status, String title, String detail, Consumer<ObjectNode> further) {
    super(detail);
    this.status = status;
    this.title = title;
    this.further = further;
  }

  int status() {
    return status;
  }

  String body() {
    var node = node(status, title, String.valueOf(getMessage()));
    further.accept(node);
    return VirtualClusterJson.text(node);
  }

  static String body(int status, String title, String detail) {
    return VirtualClusterJson.text(node(status, title, detail));
  }

  private static ObjectNode node(int status, String title, String detail) {
    var node = VirtualClusterJson.object().put("type", "about:blank").put("title", title);
    return node.put("status", status).put("detail", detail);
  }
}
