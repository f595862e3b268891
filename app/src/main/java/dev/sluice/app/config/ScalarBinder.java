// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.TextNode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.tls.FileReference;
import java.net.URI;
import java.nio.file.Path;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** Converts the scalars of a validated document, and reports those that cannot be converted. */
final class ScalarBinder {

  private static final Map<Class<?>, Function<ConfigNode, Optional<?>>> PARSERS =
      Map.ofEntries(
          Map.entry(String.class, node -> Optional.of(text(node))),
          Map.entry(int.class, node -> parseNumber(node).map(Math::toIntExact)),
          Map.entry(Integer.class, node -> parseNumber(node).map(Math::toIntExact)),
          Map.entry(Long.class, ScalarBinder::parseNumber),
          Map.entry(Duration.class, node -> ConfigValueParser.parseDuration(text(node))),
          Map.entry(Endpoint.class, node -> ConfigValueParser.parseEndpoint(text(node))),
          Map.entry(LocalTime.class, node -> Optional.of(LocalTime.parse(text(node)))),
          Map.entry(ZoneId.class, node -> Optional.of(ZoneId.of(text(node)))),
          Map.entry(URI.class, ScalarBinder::parseUrl),
          Map.entry(Path.class, ScalarBinder::parsePath),
          Map.entry(FileReference.class, node -> parsePath(node).map(path -> read(node, path))));

  private ScalarBinder() {}

  static boolean supports(Class<?> type) {
    return type.isEnum() || PARSERS.containsKey(type);
  }

  /** Returns the value or, if it is invalid, the schema's default. */
  static Optional<?> bind(ConfigNode node, Class<?> type) {
    var issues = node.document().issues();
    if (node.value().isValueNode() && !issues.hasErrorAt(node.path())) {
      var value = parse(node, type);
      if (value.isPresent()) {
        return value;
      }
      if (!issues.hasErrorAt(node.path())) {
        node.reject(node.schema().path("title").asText());
      }
    }
    JsonNode fallback = node.schema().path("default");
    return fallback.isMissingNode() ? Optional.empty() : parse(withValue(node, fallback), type);
  }

  /** Splits a list of bootstrap addresses. Like Kafka's clients, it ignores listener names. */
  static List<Endpoint> bindBootstrapServers(ConfigNode node) {
    var servers = new ArrayList<Endpoint>();
    for (var part :
        node.bind(String.class).map(text -> text.split(",", -1)).orElse(new String[0])) {
      var server = ConfigValueParser.parseEndpoint(part.strip().replaceFirst("^[\\w.-]+://", ""));
      server.ifPresent(servers::add);
      if (server.isEmpty()) {
        node.error(
            "invalid address %s; use a comma-separated list of HOST:PORT with ports from 1 to 65535"
                .formatted(withValue(node, TextNode.valueOf(part.strip())).displayValue()));
      }
    }
    return servers;
  }

  private static Optional<?> parse(ConfigNode node, Class<?> type) {
    var parser = PARSERS.get(type);
    if (parser == null) {
      var name = text(node).replace('-', '_');
      return Arrays.stream(type.getEnumConstants())
          .filter(constant -> ((Enum<?>) constant).name().equalsIgnoreCase(name))
          .findFirst();
    }
    try {
      return parser.apply(node);
    } catch (IllegalArgumentException | DateTimeException _) {
      return Optional.empty(); // The exception's message may contain a secret.
    }
  }

  /** The schema's range also applies to a size with a unit, which its validator cannot check. */
  private static Optional<Long> parseNumber(ConfigNode node) {
    if (node.value().isIntegralNumber()) {
      return Optional.of(node.value().longValue());
    }
    return ConfigValueParser.parseSize(text(node))
        .filter(size -> size >= node.schema().path("minimum").asLong())
        .filter(size -> size <= node.schema().path("maximum").asLong());
  }

  private static Optional<URI> parseUrl(ConfigNode node) {
    var url = URI.create(text(node));
    return url.getHost() == null ? Optional.empty() : Optional.of(url);
  }

  private static Optional<Path> parsePath(ConfigNode node) {
    // Later messages repeat the path, so a key that was pasted here must not become one.
    if (text(node).contains("-----BEGIN")) {
      node.error("must be the path of a file, not its content");
      return Optional.empty();
    }
    return Optional.of(node.directory().resolve(text(node)));
  }

  /** An unreadable file is only a warning, so that it does not affect other virtual clusters. */
  private static FileReference read(ConfigNode node, Path path) {
    var file = FileReference.read(path);
    if (!file.isReadable()) {
      var user =
          switch (node.path().replaceFirst("[.\\[].*", "")) {
            case "management" -> "the management API";
            case "virtualClusters", "clusterDefinitions" -> "the virtual cluster";
            default -> "the roll";
          };
      var name =
          node.path().endsWith("passwordFile") ? FileReference.describeSecretFile(path) : path;
      node.warning("cannot read file " + name + "; " + user + " cannot start without it");
    }
    return file;
  }

  private static String text(ConfigNode node) {
    return node.value().asText();
  }

  private static ConfigNode withValue(ConfigNode node, JsonNode value) {
    return new ConfigNode(node.document(), node.directory(), node.path(), value, node.schema());
  }
}
