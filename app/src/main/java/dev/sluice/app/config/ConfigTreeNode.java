package dev.sluice.app.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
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
public final class ConfigTreeNode {

  private final YamlDocument document;
  private final String path;
  private final JsonNode value;

  ConfigTreeNode(YamlDocument document, String path, JsonNode value) {
    this.document = document;
    this.path = path;
    this.value = value;
  }

  public static ConfigTreeNode root(YamlDocument document) {
    return new ConfigTreeNode(document, "", document.root());
  }

  /** Returns the root of this node's document. */
  public ConfigTreeNode documentRoot() {
    return root(document);
  }

  public String path() {
    return path;
  }

  public String path(String key) {
    return ConfigKeyPaths.child(path, key);
  }

  public boolean has(String key) {
    return value.has(key);
  }

  /** Returns whichever of a key's two names is used, and reports an error if both are. */
  public String keyOrAlias(String key, String alias) {
    if (has(key) && has(alias)) {
      error(alias, "is another name for " + key + "; set only one of them");
    }
    return has(alias) ? alias : key;
  }

  /** Returns the node under the key, or an empty node if the key is missing. */
  public ConfigTreeNode child(String key) {
    return new ConfigTreeNode(document, path(key), value.path(key));
  }

  /** Returns the elements of the list under the key. */
  public List<ConfigTreeNode> children(String key) {
    var children = new ArrayList<ConfigTreeNode>();
    for (var item : value.path(key)) {
      children.add(
          new ConfigTreeNode(document, ConfigKeyPaths.child(path(key), children.size()), item));
    }
    return children;
  }

  /** Returns the keys in document order. */
  public List<String> keys() {
    var keys = new ArrayList<String>();
    value.fieldNames().forEachRemaining(keys::add);
    return keys;
  }

  /** Returns this node's value if it is a string. */
  public Optional<String> asText() {
    return value.isTextual() ? Optional.of(value.asText()) : Optional.empty();
  }

  public Optional<List<String>> getStringList(String key) {
    if (!value.path(key).isArray()) {
      return Optional.empty();
    }
    var strings = new ArrayList<String>();
    value.path(key).forEach(item -> strings.add(item.asText()));
    return Optional.of(strings);
  }

  public Map<String, String> getStringMap(String key) {
    var map = new TreeMap<String, String>();
    value
        .path(key)
        .properties()
        .forEach(entry -> map.put(entry.getKey(), entry.getValue().asText()));
    return map;
  }

  public Optional<String> getString(String key) {
    return validValue(key).filter(JsonNode::isTextual).map(JsonNode::asText);
  }

  public Optional<Integer> getInt(String key) {
    return validValue(key)
        .filter(JsonNode::canConvertToInt)
        .filter(JsonNode::isIntegralNumber)
        .map(JsonNode::asInt);
  }

  public Optional<Long> getLong(String key) {
    return validValue(key)
        .filter(JsonNode::canConvertToLong)
        .filter(JsonNode::isIntegralNumber)
        .map(JsonNode::asLong);
  }

  public Optional<Boolean> getBoolean(String key) {
    return validValue(key).filter(JsonNode::isBoolean).map(JsonNode::asBoolean);
  }

  public Optional<Duration> getDuration(String key) {
    return convert(key, ConfigValueParser::parseDuration, "a duration such as 10s, 1m30s or 500ms");
  }

  public Optional<Endpoint> getEndpoint(String key) {
    return convert(key, ConfigValueParser::parseEndpoint, "HOST:PORT with a port from 1 to 65535");
  }

  /** Returns a list of bootstrap addresses. Like Kafka's clients, it ignores listener names. */
  public List<Endpoint> getBootstrapServers(String key) {
    var servers = new ArrayList<Endpoint>();
    for (var part : getString(key).map(text -> text.split(",", -1)).orElse(new String[0])) {
      var address = part.strip();
      ConfigValueParser.parseEndpoint(address.replaceFirst("^[\\w.-]+://", ""))
          .ifPresentOrElse(
              servers::add,
              () ->
                  error(
                      key,
                      "invalid address "
                          + document.displayValue(
                              path(key), JsonNodeFactory.instance.textNode(address))
                          + "; use a comma-separated list of HOST:PORT with ports from 1 to 65535"));
    }
    return servers;
  }

  /** Returns the path under the key, resolved against the directory. */
  public Optional<Path> getPath(String key, Path directory) {
    // Later messages repeat the path, so a key that was pasted here must not become one.
    if (getString(key).filter(text -> text.contains("-----BEGIN")).isPresent()) {
      error(key, "must be the path of a file, not its content");
      return Optional.empty();
    }
    return convert(key, text -> resolve(directory, text), "a valid path");
  }

  private static Optional<Path> resolve(Path directory, String text) {
    try {
      return Optional.of(directory.resolve(text));
    } catch (InvalidPathException _) {
      return Optional.empty(); // Illegal character, such as NUL.
    }
  }

  /** Returns the size under the key, in bytes. */
  public Optional<Long> getSize(String key) {
    return validValue(key)
        .filter(JsonNode::isValueNode)
        .map(JsonNode::asText)
        .flatMap(ConfigValueParser::parseSize);
  }

  public void error(String key, String message) {
    document.issues().error(path(key), message);
  }

  /** Reports an error for this node as a whole. */
  public void error(String message) {
    document.issues().error(path, message);
  }

  public void warning(String key, String message) {
    document.issues().warning(path(key), message);
  }

  /** Returns a copy of this node with placeholders instead of values from the environment. */
  public JsonNode unexpanded() {
    if (value.isObject()) {
      var copy = JsonNodeFactory.instance.objectNode();
      keys().forEach(key -> copy.set(key, child(key).unexpanded()));
      return copy;
    }
    if (value.isArray()) {
      var copy = JsonNodeFactory.instance.arrayNode();
      for (var item : value) {
        copy.add(
            new ConfigTreeNode(document, ConfigKeyPaths.child(path, copy.size()), item)
                .unexpanded());
      }
      return copy;
    }
    return document
        .unexpandedText(path)
        .<JsonNode>map(JsonNodeFactory.instance::textNode)
        .orElse(value);
  }

  /** Formats the value under the key for a message, without revealing secrets. */
  public String displayValue(String key) {
    return document.displayValue(path(key), value.path(key));
  }

  private <T> Optional<T> convert(
      String key, Function<String, Optional<T>> converter, String expected) {
    var text = getString(key);
    var converted = text.flatMap(converter);
    if (text.isPresent() && converted.isEmpty()) {
      error(key, "must be " + expected + ", but is " + displayValue(key));
    }
    return converted;
  }

  private Optional<JsonNode> validValue(String key) {
    var child = value.path(key);
    return child.isMissingNode() || document.issues().hasErrorAt(path(key))
        ? Optional.empty()
        : Optional.of(child);
  }
}
