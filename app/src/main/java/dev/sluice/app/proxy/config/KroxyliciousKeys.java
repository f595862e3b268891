// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.config.ConfigNode;
import dev.sluice.app.config.ConfigSchema;
import java.io.UncheckedIOException;
import java.util.Optional;

/**
 * Explains the keys and filter types that only Kroxylicious has. They are listed in {@code
 * kroxylicious.json}, as regular expressions for paths without list indexes.
 */
final class KroxyliciousKeys {

  private static final JsonNode TABLE = readTable();

  private KroxyliciousKeys() {}

  /** Warns about an ignored key or rejects a refused one, and returns whether it is either. */
  static boolean report(ConfigNode node) {
    var path = node.path().replaceAll("\\[\\d+]", "");
    var ignored = find("ignored", path);
    var refused = find("refused", path);
    if (ignored.isPresent() && node.value().isNull()) {
      node.error("must not be empty");
    }
    ignored.ifPresent(reason -> node.warning("ignored; " + reason));
    // An empty list asks for nothing, as in "routerDefinitions: []".
    boolean emptyList = node.value().isArray() && node.value().isEmpty();
    boolean noRouters = path.equals("routerDefinitions") && node.value().isNull();
    if (!emptyList && !noRouters) {
      refused.ifPresent(reason -> node.error("not supported: " + reason));
    }
    return ignored.isPresent() || refused.isPresent();
  }

  /**
   * Names the missing feature and any replacement for a filter of Kroxylicious.
   *
   * @param type a simple or fully qualified class name
   */
  static Optional<String> describeFilter(String type) {
    return find(
        "filters", type.substring(type.lastIndexOf('.') + 1).replaceFirst("FilterFactory$", ""));
  }

  private static Optional<String> find(String section, String name) {
    var entries = TABLE.path(section).propertyStream();
    return entries
        .filter(entry -> name.matches(entry.getKey()))
        .map(entry -> entry.getValue().asText())
        .findFirst();
  }

  private static JsonNode readTable() {
    try {
      return new ObjectMapper().readTree(ConfigSchema.readResource("kroxylicious.json"));
    } catch (JsonProcessingException e) {
      throw new UncheckedIOException(e);
    }
  }
}
