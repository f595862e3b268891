// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.proxy;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;

/** Builds the paths of the proxy's management API. */
final class ApiPaths {
  static final String CLUSTERS = "/api/v1/virtual-clusters";

  private ApiPaths() {}

  static String cluster(String name) {
    return CLUSTERS + "/" + encode(name);
  }

  /** Percent-encodes a path segment or the value of a query parameter. */
  static String encode(String text) {
    return URLEncoder.encode(text, StandardCharsets.UTF_8).replace("+", "%20");
  }
}
