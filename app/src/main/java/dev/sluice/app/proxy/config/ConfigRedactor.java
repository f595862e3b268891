// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.sluice.app.config.ConfigNode;
import dev.sluice.app.proxy.config.ProxyFile.Shared;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.RedactedSource;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * Extracts a virtual cluster and the definitions that it uses from a configuration, without
 * secrets.
 *
 * <p>A value is shown only if the schema has its key and does not mark it {@code writeOnly}.
 * Environment variables are not expanded.
 */
final class ConfigRedactor {

  private static final String HIDDEN = "[hidden]";
  private static final String BUILT_IN_FILTERS_PACKAGE = "dev.sluice.proxy.filter.builtin.";

  /** Matches names, addresses and paths, but not PEM, JAAS or a URL with credentials. */
  private static final Pattern PLAIN_TEXT =
      Pattern.compile("(?!.*://)[\\p{L}\\p{N}_ .,:/\\\\$%(){}\\[\\]-]*");

  /** Matches a file name with an extension, which a password could also have. */
  private static final Pattern FILE_NAME = Pattern.compile(".*\\.[a-z0-9]{2,10}\\}?");

  private static final Pattern ENDS_WITH_VARIABLE = Pattern.compile(".*\\$\\{env:\\w+\\}");

  private ConfigRedactor() {}

  /**
   * Returns the source of a virtual cluster. Blocks on file I/O.
   *
   * @param filters the filters that the virtual cluster uses
   */
  static RedactedSource redact(
      VirtualClusterSection cluster, List<FilterConfig> filters, Shared shared) {
    var sections = new LinkedHashMap<String, Object>();
    sections.put("virtualClusters", List.of(redact(cluster.node())));
    shared
        .targets()
        .nodeOf(cluster.targetName().value().asText())
        .ifPresent(definition -> sections.put("clusterDefinitions", List.of(redact(definition))));
    if (!filters.isEmpty()) {
      if (cluster.filters().isEmpty()) {
        sections.put("defaultFilters", redact(shared.defaultFilters()));
      }
      var definitions = new ArrayList<Object>();
      for (var filter : filters) {
        definitions.add(
            redactFilter(shared.filters().nodeOf(filter.name()).orElseThrow(), filter.factory()));
      }
      sections.put("filterDefinitions", definitions);
    }
    shared
        .proxyProtocol()
        .ifPresent(section -> sections.put("proxyProtocol", redact(section.node())));
    return new RedactedSource(sections);
  }

  /** Any setting of a third-party filter may be a secret, whatever its name. */
  static Object redactFilter(ConfigNode definition, FilterFactory factory) {
    var redacted = redactMapping(definition, ConfigRedactor::isVisibleKey);
    if (factory.getClass().getName().startsWith(BUILT_IN_FILTERS_PACKAGE)) {
      redacted.replace("config", redactMapping(definition.child("config"), _ -> true));
    }
    return redacted;
  }

  static Object redact(ConfigNode node) {
    var value = node.unexpandedText().<JsonNode>map(TextNode::valueOf).orElse(node.value());
    return switch (value.getNodeType()) {
      case OBJECT -> redactMapping(node, ConfigRedactor::isVisibleKey);
      case ARRAY -> node.items().stream().map(ConfigRedactor::redact).toList();
      case BOOLEAN -> value.booleanValue();
      case NUMBER -> value.numberValue();
      case STRING -> isHarmless(node, value.asText()) ? value.asText() : HIDDEN;
      default -> HIDDEN;
    };
  }

  private static Map<String, Object> redactMapping(ConfigNode node, Predicate<ConfigNode> visible) {
    var redacted = new LinkedHashMap<String, Object>();
    for (var key : node.keys()) {
      redacted.put(key, visible.test(node.child(key)) ? redact(node.child(key)) : HIDDEN);
    }
    return redacted;
  }

  private static boolean isVisibleKey(ConfigNode node) {
    return !node.schema().isMissingNode() && !node.schema().has("writeOnly");
  }

  /** Guards against a secret in the wrong place, such as a key instead of the path of its file. */
  private static boolean isHarmless(ConfigNode node, String text) {
    return PLAIN_TEXT.matcher(text).matches()
        && (!node.path().endsWith("File")
            || (!node.path().endsWith("passwordFile") && FILE_NAME.matcher(text).matches())
            || ENDS_WITH_VARIABLE.matcher(text).matches()
            || exists(node.directory(), text));
  }

  private static boolean exists(Path directory, String path) {
    try {
      return Files.exists(directory.resolve(path));
    } catch (InvalidPathException _) {
      return false;
    }
  }
}
