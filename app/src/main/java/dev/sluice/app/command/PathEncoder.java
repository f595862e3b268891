package dev.sluice.app.command;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/** Percent-encodes URL path segments. */
final class PathEncoder {

  private PathEncoder() {}

  static String encoded(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
