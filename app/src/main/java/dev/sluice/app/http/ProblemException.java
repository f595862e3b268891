package dev.sluice.app.http;

import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.app.proxy.api.VirtualClusterJson;
import java.util.function.Consumer;

/** Fails a request with an {@code application/problem+json} response (RFC 9457). */
public final class ProblemException extends RuntimeException {

  private static final long serialVersionUID = 1L;

  private final int status;
  private final String title;
  private final transient Consumer<ObjectNode> extensions;

  public ProblemException(int status, String title, String detail) {
    this(status, title, detail, _ -> {});
  }

  /**
   * Creates a problem with extension members.
   *
   * @param extensions adds the members to the response body
   */
  public ProblemException(
      int status, String title, String detail, Consumer<ObjectNode> extensions) {
    super(detail);
    this.status = status;
    this.title = title;
    this.extensions = extensions;
  }

  public int status() {
    return status;
  }

  public String body() {
    var node = toJson(status, title, String.valueOf(getMessage()));
    extensions.accept(node);
    return VirtualClusterJson.serialize(node);
  }

  public static String body(int status, String title, String detail) {
    return VirtualClusterJson.serialize(toJson(status, title, detail));
  }

  private static ObjectNode toJson(int status, String title, String detail) {
    var node = VirtualClusterJson.object().put("type", "about:blank").put("title", title);
    return node.put("status", status).put("detail", detail);
  }
}
