package dev.sluice.app.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.io.IOException;
import java.util.Map;

/** Generates the configuration reference from the JSON Schemas. */
final class ConfigReferencePage {

  private static final ObjectMapper MAPPER = new ObjectMapper();
  private static final String DEFINITIONS = "#/$defs/";
  private static final String TABLE_HEADER =
      "| key | expected | unless set | what it means |\n| --- | --- | --- | --- |\n";

  private final JsonNode schema;
  private final StringBuilder text = new StringBuilder();

  private ConfigReferencePage(JsonNode schema) {
    this.schema = schema;
  }

  static String render() throws IOException {
    return """
    # Configuration

    Written by `ConfigReferencePageTest` from the JSON Schemas that `sluice schema` and `sluice schema roll` print: do not
    edit. A key that is not here is an error, and so is one that is there twice. `[]` stands for each of a list, `*` for a
    name of your own. `${env:NAME}` in a value is replaced by an environment variable.

    # Of a proxy

    `sluice proxy -c FILE`, checked by `sluice validate -c FILE`.

    """
        + renderSchema(ConfigSchema.loadProxy())
        + """

    # Of a roll

    `sluice roll plan -c FILE`, which checks it, too.

    """
        + renderSchema(ConfigSchema.loadRoll());
  }

  private static String renderSchema(ConfigSchema schema) throws IOException {
    var page = new ConfigReferencePage(MAPPER.readTree(schema.json()));
    page.appendSections();
    return page.text.toString().stripTrailing() + "\n";
  }

  /** Appends one section per top-level key. */
  private void appendSections() {
    for (var property : schema.get("properties").properties()) {
      var resolved = resolve(property.getValue());
      text.append("## `").append(property.getKey()).append("`\n\n");
      text.append(TABLE_HEADER);
      appendRow(property.getKey(), resolved, isRequired(schema, property.getKey()));
      appendChildren(property.getKey(), resolved);
      text.append('\n');
    }
  }

  private void appendRows(String path, JsonNode parent) {
    for (Map.Entry<String, JsonNode> property : parent.path("properties").properties()) {
      var child = path + "." + property.getKey();
      var resolved = resolve(property.getValue());
      appendRow(child, resolved, isRequired(parent, property.getKey()));
      appendChildren(child, resolved);
    }
  }

  private void appendChildren(String path, JsonNode node) {
    appendRows(path, node);
    if (node.path("additionalProperties").isObject()) {
      appendRow(path + ".*", resolve(node.get("additionalProperties")), false);
    }
    if (node.has("items")) {
      var items = resolve(node.get("items"));
      if (items.has("properties")) {
        appendRows(path + "[]", items);
      }
    }
  }

  private void appendRow(String path, JsonNode node, boolean required) {
    text.append(
        "| `%s` | %s | %s | %s |%n"
            .formatted(path, expected(node), defaultValue(node, required), description(node)));
  }

  private static String expected(JsonNode node) {
    return escapeCell(node.path("title").asText());
  }

  private static String defaultValue(JsonNode node, boolean required) {
    if (required) {
      return "**required**";
    }
    var value = node.get("default");
    return value == null ? "" : "`" + (value.isTextual() ? value.asText() : value) + "`";
  }

  private String description(JsonNode node) {
    var items = node.has("items") ? resolve(node.get("items")) : MAPPER.createObjectNode();
    var description = node.path("description").asText(items.path("description").asText());
    var comment = node.path("$comment").asText(items.path("$comment").asText());
    return escapeCell(
        comment.isEmpty() ? description : (description + " " + toSentence(comment)).strip());
  }

  private static String toSentence(String comment) {
    return Character.toUpperCase(comment.charAt(0)) + comment.substring(1) + ".";
  }

  private static String escapeCell(String text) {
    return text.replace("|", "\\|");
  }

  private static boolean isRequired(JsonNode parent, String key) {
    for (var requiredKey : parent.path("required")) {
      if (requiredKey.asText().equals(key)) {
        return true;
      }
    }
    return false;
  }

  /** Resolves {@code $ref}, letting the node's own keywords override those of the target. */
  private JsonNode resolve(JsonNode node) {
    var reference = node.path("$ref").asText();
    if (reference.isEmpty()) {
      return node;
    }
    var target = schema.get("$defs").get(reference.substring(DEFINITIONS.length()));
    var merged = (ObjectNode) resolve(target).deepCopy();
    merged.setAll((ObjectNode) node);
    merged.remove("$ref");
    return merged;
  }
}
