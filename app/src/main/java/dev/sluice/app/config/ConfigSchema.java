package dev.sluice.app.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.Error;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.SpecificationVersion;
import com.networknt.schema.path.NodePath;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/**
 * The published JSON Schema that defines what a configuration may contain.
 *
 * <p>Error messages use a subschema's {@code title} to describe the expected value. A key that is
 * {@code deprecated} is ignored with a warning, and one titled {@value #NOT_SUPPORTED} is an error.
 * In both cases, the description is the message.
 */
public final class ConfigSchema {

  private static final String PROXY_RESOURCE = "sluice.schema.json";
  private static final String ROLL_RESOURCE = "roll.schema.json";

  private static final String NOT_SUPPORTED = "not supported";

  private final String json;
  private final Schema schema;

  private ConfigSchema(String json) {
    this.json = json;
    this.schema =
        SchemaRegistry.withDefaultDialect(SpecificationVersion.DRAFT_2020_12)
            .getSchema(json, InputFormat.JSON);
  }

  /** Loads the bundled schema of the proxy configuration. */
  public static ConfigSchema loadProxy() {
    return load(PROXY_RESOURCE);
  }

  /** Loads the bundled schema of the roll configuration. */
  public static ConfigSchema loadRoll() {
    return load(ROLL_RESOURCE);
  }

  private static ConfigSchema load(String resource) {
    try (var in = ConfigSchema.class.getResourceAsStream(resource)) {
      var bytes = Objects.requireNonNull(in, resource).readAllBytes();
      return new ConfigSchema(new String(bytes, StandardCharsets.UTF_8));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the schema's source text. */
  public String json() {
    return json;
  }

  /** Adds all schema violations to the document's issues. */
  public void validate(YamlDocument document) {
    var errors = schema.validate(document.root());
    if (errors.stream().filter(error -> maybeUnquote(error, document)).count() > 0) {
      errors = schema.validate(document.root());
    }
    errors.forEach(error -> report(error, document));
  }

  /** Warns about ignored keys. */
  public void warnAboutIgnoredKeys(YamlDocument document) {
    warnAboutIgnoredKeys("", document.root(), schema.getSchemaNode(), document.issues());
  }

  private void warnAboutIgnoredKeys(
      String path, JsonNode value, JsonNode subschema, ConfigIssues issues) {
    if (subschema.path("deprecated").asBoolean()) {
      issues.warning(path, asMessage(subschema));
    }
    if (value instanceof ArrayNode array) {
      var items = resolve(subschema.path("items"));
      for (int i = 0; i < array.size(); i++) {
        warnAboutIgnoredKeys(ConfigKeyPaths.child(path, i), array.get(i), items, issues);
      }
    }
    for (var property : subschema.path("properties").properties()) {
      var key = property.getKey();
      if (value.has(key)) {
        warnAboutIgnoredKeys(
            ConfigKeyPaths.child(path, key), value.get(key), resolve(property.getValue()), issues);
      }
    }
  }

  private JsonNode resolve(JsonNode subschema) {
    return subschema.has("$ref")
        ? schema.getSchemaNode().at(subschema.get("$ref").asText().substring(1))
        : subschema;
  }

  private static boolean isUnsupported(JsonNode subschema) {
    return subschema.path("title").asText().equals(NOT_SUPPORTED);
  }

  /** Returns the description in the style of other messages, without the final period. */
  private static String asMessage(JsonNode subschema) {
    var sentence = subschema.path("description").asText();
    var text = sentence.substring(0, sentence.length() - 1);
    return text.startsWith("Sluice")
        ? text
        : Character.toLowerCase(text.charAt(0)) + text.substring(1);
  }

  /**
   * Converts a quoted environment variable with a type error to a number or boolean, and returns
   * whether the document changed.
   */
  private static boolean maybeUnquote(Error error, YamlDocument document) {
    var elements = elements(error.getInstanceLocation());
    if (!error.getKeyword().equals("type") || elements.isEmpty()) {
      return false;
    }
    var value = document.unquotedValue(path(error.getInstanceLocation()));
    var parent = nodeAt(document.root(), elements.subList(0, elements.size() - 1));
    value.ifPresent(unquoted -> put(parent, elements.getLast(), unquoted));
    return value.isPresent();
  }

  private static void put(JsonNode parent, Object key, JsonNode value) {
    switch (parent) {
      case ObjectNode object -> object.set(key.toString(), value);
      case ArrayNode array -> array.set(Integer.parseInt(key.toString()), value);
      default -> {}
    }
  }

  private void report(Error error, YamlDocument document) {
    var issues = document.issues();
    var path = path(error.getInstanceLocation());
    var keywordPath = elements(error.getSchemaLocation().getFragment());
    var oneOfIndex = keywordPath.indexOf("oneOf");
    if (oneOfIndex >= 0) {
      var subschema = nodeAt(keywordPath.subList(0, oneOfIndex));
      issues.error(
          path,
          subschema.path("$comment").asText()
              + "; "
              + presentAlternatives(subschema, error, document));
      return;
    }
    var subschema = nodeAt(keywordPath.subList(0, keywordPath.size() - 1));
    if (isUnsupported(subschema)) {
      issues.error(path, NOT_SUPPORTED + ": " + asMessage(subschema));
      return;
    }
    switch (error.getKeyword()) {
      case "additionalProperties" ->
          reportUnknownKey(path, error.getProperty(), subschema, document);
      case "required" -> issues.error(path, "missing required key '" + error.getProperty() + "'");
      default ->
          issues.error(
              path,
              "must be "
                  + subschema.path("title").asText(error.getMessage())
                  + ", but is "
                  + (isUnexpectedString(error) ? "the string " : "")
                  + document.displayValue(path, error.getInstanceNode()));
    }
  }

  /** A quoted number looks valid unless the message names its type. */
  private static boolean isUnexpectedString(Error error) {
    return error.getKeyword().equals("type") && error.getInstanceNode().isTextual();
  }

  private static String presentAlternatives(
      JsonNode subschema, Error error, YamlDocument document) {
    var instance = nodeAt(document.root(), elements(error.getInstanceLocation()));
    var presentKeys = new ArrayList<String>();
    for (var alternative : subschema.path("oneOf")) {
      var key = alternative.path("required").path(0).asText();
      if (instance.has(key)) {
        presentKeys.add(key);
      }
    }
    return presentKeys.isEmpty() ? "none is set" : String.join(" and ", presentKeys) + " are set";
  }

  private void reportUnknownKey(
      String path, String key, JsonNode subschema, YamlDocument document) {
    var knownKeys = new ArrayList<String>();
    var validKeys = new ArrayList<String>();
    for (var property : subschema.path("properties").properties()) {
      var propertySchema = resolve(property.getValue());
      knownKeys.add(property.getKey());
      if (!isUnsupported(propertySchema) && !propertySchema.has("deprecated")) {
        validKeys.add(property.getKey());
      }
    }
    var child = ConfigKeyPaths.child(path, key);
    var hint =
        SpellingSuggester.suggest(key, knownKeys)
            .map(suggestion -> "; did you mean '" + suggestion + "'?")
            .orElse(validKeys.isEmpty() ? "" : "; valid keys: " + String.join(", ", validKeys));
    document.issues().error(child, document.keyPosition(child), "unknown key '" + key + "'" + hint);
  }

  private JsonNode nodeAt(List<Object> elements) {
    return nodeAt(schema.getSchemaNode(), elements);
  }

  private static JsonNode nodeAt(JsonNode root, List<Object> elements) {
    var node = root;
    for (var element : elements) {
      node =
          node.isArray()
              ? node.path(Integer.parseInt(element.toString()))
              : node.path(element.toString());
    }
    return node;
  }

  private static List<Object> elements(NodePath path) {
    var elements = new ArrayList<Object>();
    for (int i = 0; i < path.getNameCount(); i++) {
      elements.add(path.getElement(i));
    }
    return elements;
  }

  private static String path(NodePath location) {
    var path = "";
    for (var element : elements(location)) {
      path =
          element instanceof Integer index
              ? ConfigKeyPaths.child(path, index)
              : ConfigKeyPaths.child(path, element.toString());
    }
    return path;
  }
}
