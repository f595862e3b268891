// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.networknt.schema.Error;
import com.networknt.schema.InputFormat;
import com.networknt.schema.Schema;
import com.networknt.schema.SchemaRegistry;
import com.networknt.schema.dialect.Dialects;
import com.networknt.schema.path.NodePath;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/**
 * The published JSON Schema that defines the keys of a configuration, and their defaults.
 *
 * <p>Error messages use a subschema's {@code title} to describe the expected value, and its {@code
 * $comment} to explain a {@code oneOf} or an entry of {@code dependentSchemas}.
 */
public final class ConfigSchema {

  private final String json;
  private final Schema schema;
  private final JsonNode inlined;

  private ConfigSchema(String resource) {
    this.json = readResource(resource);

    this.schema =
        SchemaRegistry.withDefaultDialect(Dialects.getDraft202012())
            .getSchema(json, InputFormat.JSON);
    this.inlined = inlineReferences(schema.getSchemaNode());
  }

  /** Loads the bundled schema of the proxy configuration. */
  public static ConfigSchema loadProxy() {
    return new ConfigSchema("sluice.schema.json");
  }

  /** Loads the bundled schema of the roll configuration. */
  public static ConfigSchema loadRoll() {
    return new ConfigSchema("roll.schema.json");
  }

  /** Reads a file that is bundled next to the schemas. */
  public static String readResource(String name) {
    try (var in = ConfigSchema.class.getResourceAsStream(name)) {
      return new String(Objects.requireNonNull(in, name).readAllBytes(), StandardCharsets.UTF_8);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns the schema's source text. */
  public String json() {
    return json;
  }

  /** Replaces each {@code $ref} with its target, whose keywords yield to those next to it. */
  private JsonNode inlineReferences(JsonNode node) {
    if (!(node instanceof ObjectNode object)) {
      return node;
    }
    var copy = object.objectNode();
    if (node.has("$ref")) {
      var target = schema.getSchemaNode().at(node.get("$ref").asText().substring(1));
      inlineReferences(target).forEachEntry(copy::set);
    }
    node.forEachEntry((keyword, value) -> copy.set(keyword, inlineReferences(value)));
    return copy;
  }

  /**
   * Adds all schema violations to the document's issues, and returns its root.
   *
   * @param directory the base for relative paths
   * @param foreignKeys is offered each unknown key, and returns whether it has dealt with it
   */
  public ConfigNode validate(
      YamlDocument document, Path directory, Predicate<ConfigNode> foreignKeys) {
    var root = new ConfigNode(document, directory, "", document.root(), inlined);
    var errors = schema.validate(document.root());
    if (errors.stream().filter(error -> maybeUnquote(error, root)).count() > 0) {
      errors = schema.validate(document.root());
    }
    errors.forEach(error -> report(error, nodeAt(root, error.getInstanceLocation()), foreignKeys));
    return root;
  }

  /**
   * Converts a quoted environment variable with a type error to a number or boolean, and returns
   * whether the document changed.
   */
  private static boolean maybeUnquote(Error error, ConfigNode root) {
    var location = error.getInstanceLocation();
    var value = root.document().unquotedValue(nodeAt(root, location).path());
    if (error.getKeyword().equals("type")
        && value.isPresent()
        && location.getNameCount() > 0
        && nodeAt(root, location.getParent()).value() instanceof ObjectNode parent) {
      parent.set(location.getName(-1), value.get());
      return true;
    }
    return false;
  }

  private static void report(Error error, ConfigNode node, Predicate<ConfigNode> foreignKeys) {
    var keywords = error.getSchemaLocation().getFragment();
    for (int i = 0; i < keywords.getNameCount(); i++) {
      if (keywords.getName(i).equals("dependentSchemas")) {
        var key = keywords.getName(i + 1);
        node.error(key, node.schema().at("/dependentSchemas/" + key + "/$comment").asText());
        return;
      }
      if (keywords.getName(i).equals("oneOf")) {
        node.error(node.schema().path("$comment").asText() + "; " + presentAlternatives(node));
        return;
      }
    }
    switch (error.getKeyword()) {
      case "additionalProperties" -> {
        if (!foreignKeys.test(node.child(error.getProperty()))) {
          reportUnknownKey(node, error.getProperty());
        }
      }
      case "required" -> node.error("missing required key '" + error.getProperty() + "'");
      default -> {
        // A quoted number looks valid unless the message names its type.
        var type =
            error.getKeyword().equals("type") && node.value().isTextual() ? "the string " : "";
        var expected = node.schema().path("title").asText(error.getMessage());
        var hint = emptyValueHint(node) + quotingHint(node);
        node.error("must be " + expected + ", but is " + type + node.displayValue() + hint);
      }
    }
  }

  /**
   * A key without a value does not count as an empty list or mapping, because a truncated file can
   * end in such a key. The hint says what to write instead, if the schema accepts an empty value.
   */
  private static String emptyValueHint(ConfigNode node) {
    if (!node.value().isNull()) {
      return "";
    }
    var schema = node.schema();
    String type = schema.path("type").asText();
    if (type.equals("array") && schema.path("minItems").asInt() == 0) {
      return "; write [] if you want none";
    }
    boolean needsKeys =
        schema.has("required") || schema.has("oneOf") || schema.has("minProperties");
    if (type.equals("object") && !needsKeys) {
      return "; write {} if you want the defaults";
    }
    return "";
  }

  /** YAML reads unquoted digits as a number, also if they come from an environment variable. */
  private static String quotingHint(ConfigNode node) {
    var pattern = Pattern.compile(node.schema().path("pattern").asText());
    boolean takesText = node.schema().path("type").toString().contains("string");
    boolean looksTyped = node.value().isNumber() || node.value().isBoolean();
    boolean fits = takesText && looksTyped && pattern.matcher(node.value().asText()).find();
    return fits ? "; quote it" : "";
  }

  private static String presentAlternatives(ConfigNode node) {
    var keys =
        node.schema().path("oneOf").findValues("required").stream()
            .map(required -> required.path(0).asText())
            .filter(node::has)
            .toList();
    return keys.isEmpty() ? "none is set" : String.join(" and ", keys) + " are set";
  }

  private static void reportUnknownKey(ConfigNode parent, String key) {
    var keys = parent.schema().path("properties").propertyStream().map(Map.Entry::getKey).toList();
    var path = parent.child(key).path();
    var message = "unknown key '" + key + "'" + SpellingSuggester.hint(key, keys, "valid keys");
    parent.document().issues().error(path, parent.document().keyPosition(path), message);
  }

  private static ConfigNode nodeAt(ConfigNode root, NodePath location) {
    var node = root;
    for (int i = 0; i < location.getNameCount(); i++) {
      node =
          location.getElement(i) instanceof Integer index
              ? node.item(index)
              : node.child(location.getName(i));
    }
    return node;
  }
}
