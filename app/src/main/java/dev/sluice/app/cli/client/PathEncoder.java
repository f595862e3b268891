package dev.sluice.app.cli.client;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/** Percent-encodes URL path segments. */
public final class PathEncoder {

  private PathEncoder() {}

  public static String encode(String segment) {
    return URLEncoder.encode(segment, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
