// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import com.fasterxml.jackson.databind.JsonNode;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * A position in a configuration document, at which values are bound and issues are reported.
 *
 * @param directory the base for relative paths
 * @param path the path, such as {@code virtualClusters[0].name}
 * @param value the value, which may be missing or invalid
 * @param schema the subschema, which is missing for an unknown key
 */
public record ConfigNode(
    YamlDocument document, Path directory, String path, JsonNode value, JsonNode schema) {

  /** Returns whether the document sets the key. */
  public boolean has(String key) {
    return value.has(key);
  }

  /** Returns the node under the key. If the key is not set, its value is the schema's default. */
  public ConfigNode child(String key) {
    var otherKeys = schema.path("additionalProperties");
    var childSchema = otherKeys.isObject() ? otherKeys : schema.path("properties").path(key);
    var childValue = has(key) ? value.get(key) : childSchema.path("default");
    return new ConfigNode(
        document, directory, ConfigKeyPaths.child(path, key), childValue, childSchema);
  }

  ConfigNode item(int index) {
    var itemPath = ConfigKeyPaths.child(path, index);
    return new ConfigNode(document, directory, itemPath, value.path(index), schema.path("items"));
  }

  /** Returns the elements, or none if this is not a list. */
  public List<ConfigNode> items() {
    return IntStream.range(0, value.isArray() ? value.size() : 0).mapToObj(this::item).toList();
  }

  /** Returns the keys in document order. */
  public List<String> keys() {
    return value.propertyStream().map(Map.Entry::getKey).toList();
  }

  /** Returns the entries of a mapping whose keys the user chooses. */
  public Map<String, String> asStringMap() {
    var map = new TreeMap<String, String>();
    value.forEachEntry((key, entry) -> map.put(key, entry.asText()));
    return map;
  }

  /** Binds the value with {@link ConfigBinder}. Returns empty if it is not set or is invalid. */
  public <T> Optional<T> bind(Class<T> type) {
    return value.isMissingNode() ? Optional.empty() : ConfigBinder.bind(this, type).map(type::cast);
  }

  /** Returns a scalar as it was written, if it refers to an environment variable. */
  public Optional<String> unexpandedText() {
    return document.unexpandedText(path);
  }

  /** Returns whether the key's name suggests that its value is a secret. */
  public boolean isSecret() {
    return ConfigKeyPaths.isSecret(path);
  }

  /** Formats the value for a message, without revealing secrets. */
  public String displayValue() {
    return document.displayValue(path, value);
  }

  public int line() {
    return document.issues().lineOf(path);
  }

  public void error(String message) {
    document.issues().error(path, message);
  }

  public void error(String key, String message) {
    child(key).error(message);
  }

  /** Reports an error whose message ends by naming another value, and adds that value's line. */
  public void conflict(String message, ConfigNode other) {
    document.issues().conflict(path, message, other.line());
  }

  /** Reports that the value is not the expected one, such as {@code at most 24h}. */
  public void reject(String expected) {
    error("must be " + expected + ", but is " + displayValue());
  }

  public void warning(String message) {
    document.issues().warning(path, message);
  }

  public void warning(String key, String message) {
    child(key).warning(message);
  }

  /** Reports the elements of this list that have the {@code name} of an earlier one. */
  public void rejectDuplicateNames(String kind, boolean ignoreCase) {
    var names = new HashMap<String, String>();
    for (var item : items()) {
      var name = item.child("name").bind(String.class).orElse(item.path());
      var first = names.putIfAbsent(ignoreCase ? name.toLowerCase(Locale.ROOT) : name, name);
      if (first != null) {
        var hint = name.equals(first) ? "" : "; it differs from '" + first + "' only in case";
        item.error("name", "duplicate " + kind + " name '" + name + "'" + hint);
      }
    }
  }

  /** Omits the value, which may be a secret. */
  @Override
  public String toString() {
    return path;
  }
}
