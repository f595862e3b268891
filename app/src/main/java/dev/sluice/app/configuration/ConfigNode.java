package dev.sluice.app.configuration;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.protocol.Endpoint;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.Function;

/**
 * Provides typed access to a node of a configuration document.
 *
 * <p>A value of the wrong type reads as absent, because schema validation has already reported it.
 */
final class ConfigNode {

  private final YamlDocument document;
  private final String path;
  private final JsonNode value;

  ConfigNode(YamlDocument document, String path, JsonNode value) {
    this.document = document;
    this.path = path;
    this.value = value;
  }

  static ConfigNode root(YamlDocument document) {
    return new ConfigNode(document, "", document.root());
  }

  String path() {
    return path;
  }

  String path(String key) {
    return ValuePath.child(path, key);
  }

  boolean has(String key) {
    return value.has(key);
  }

  /** Returns the node under the key, or an empty node if the key is missing. */
  ConfigNode entry(String key) {
    return new ConfigNode(document, path(key), value.path(key));
  }

  /** Returns the elements of the list under the key. */
  List<ConfigNode> entries(String key) {
    var entries = new ArrayList<ConfigNode>();
    for (var item : value.path(key)) {
      entries.add(new ConfigNode(document, ValuePath.child(path(key), entries.size()), item));
    }
    return entries;
  }

  /** Returns the keys in document order. */
  List<String> keys() {
    var keys = new ArrayList<String>();
    value.fieldNames().forEachRemaining(keys::add);
    return keys;
  }

  /** Returns this node's value if it is a string. */
  Optional<String> asText() {
    return value.isTextual() ? Optional.of(value.asText()) : Optional.empty();
  }

  Optional<List<String>> texts(String key) {
    if (!value.path(key).isArray()) {
      return Optional.empty();
    }
    var texts = new ArrayList<String>();
    value.path(key).forEach(item -> texts.add(item.asText()));
    return Optional.of(texts);
  }

  Map<String, String> pairs(String key) {
    var pairs = new TreeMap<String, String>();
    value
        .path(key)
        .properties()
        .forEach(pair -> pairs.put(pair.getKey(), pair.getValue().asText()));
    return pairs;
  }

  Optional<Boolean> bool(String key) {
    return valid(key).filter(JsonNode::isBoolean).map(JsonNode::asBoolean);
  }

  Optional<String> text(String key) {
    return valid(key).filter(JsonNode::isTextual).map(JsonNode::asText);
  }

  Optional<Integer> integer(String key) {
    return valid(key)
        .filter(JsonNode::canConvertToInt)
        .filter(JsonNode::isIntegralNumber)
        .map(JsonNode::asInt);
  }

  Optional<Long> number(String key) {
    return valid(key)
        .filter(JsonNode::canConvertToLong)
        .filter(JsonNode::isIntegralNumber)
        .map(JsonNode::asLong);
  }

  Optional<Boolean> flag(String key) {
    return valid(key).filter(JsonNode::isBoolean).map(JsonNode::asBoolean);
  }

  Optional<Duration> duration(String key) {
    return converted(key, ConfigValues::duration, "a duration such as 10s, 1m30s or 500ms");
  }

  Optional<Endpoint> endpoint(String key) {
    return converted(key, ConfigValues::endpoint, "HOST:PORT with a port of 1 to 65535");
  }

  /** Returns the path under the key, resolved against the directory. */
  Optional<Path> path(String key, Path directory) {
    return converted(key, text -> resolved(directory, text), "a path that may be on this system");
  }

  private static Optional<Path> resolved(Path directory, String text) {
    try {
      return Optional.of(directory.resolve(text));
    } catch (InvalidPathException _) {
      return Optional.empty(); // Illegal character, such as NUL.
    }
  }

  /** Returns the size under the key, in bytes. */
  Optional<Long> size(String key) {
    return valid(key)
        .filter(JsonNode::isValueNode)
        .map(JsonNode::asText)
        .flatMap(ConfigValues::size);
  }

  void error(String key, String message) {
    document.findings().error(path(key), message);
  }

  /** Reports an error for this node as a whole. */
  void error(String message) {
    document.findings().error(path, message);
  }

  void warning(String key, String message) {
    document.findings().warning(path(key), message);
  }

  /** Formats the value under the key for a message, without revealing secrets. */
  String shown(String key) {
    return document.shown(path(key), value.path(key));
  }

  private <T> Optional<T> converted(
      String key, Function<String, Optional<T>> conversion, String expected) {
    var text = text(key);
    var converted = text.flatMap(conversion);
    if (text.isPresent() && converted.isEmpty()) {
      error(key, "expected " + expected + ", found " + shown(key));
    }
    return converted;
  }

  private Optional<JsonNode> valid(String key) {
    var child = value.path(key);
    return child.isMissingNode() || document.findings().anyErrorAt(path(key))
        ? Optional.empty()
        : Optional.of(child);
  }
}
