// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.config;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.sluice.app.config.ConfigIssues.Position;
import java.io.StringReader;
import java.math.BigDecimal;
import java.math.BigInteger;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.regex.MatchResult;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.constructor.SafeConstructor;
import org.yaml.snakeyaml.error.Mark;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * A YAML document as a JSON tree, with the source position of each value.
 *
 * <p>Scalars are typed as in YAML 1.2, so {@code yes} is a string. So is a number with a leading
 * zero.
 */
public final class YamlDocument {

  /** Maximum nesting depth, far above what the schemas need. */
  static final int MAX_DEPTH = 50;

  /** Maximum number of values after alias expansion. */
  static final int MAX_VALUES = 100_000;

  // These mistakes put a value, which may be a secret, into text that would otherwise be reported.
  private static final Pattern KEY_WITH_VALUE = Pattern.compile("[:=\\s]");
  private static final Pattern PROBLEM_WITH_VALUE =
      Pattern.compile("undefined alias|undefined tag|Global tag");

  private static final Pattern VARIABLE =
      Pattern.compile("\\$\\{env:([A-Za-z_][A-Za-z0-9_]*)(?::-([^}]*))?}");

  private static final int MAX_DISPLAY_LENGTH = 60;

  private static final JsonNodeFactory NODES = JsonNodeFactory.instance;
  private static final Pattern INTEGER = Pattern.compile("[-+]?(0|[1-9][0-9]{0,30})");
  private static final Pattern DECIMAL =
      Pattern.compile("[-+]?(0|[1-9][0-9]{0,30})?\\.[0-9]{1,30}([eE][-+]?[0-9]{1,2})?");
  private static final Set<Tag> SCALAR_TAGS =
      Set.of(Tag.STR, Tag.INT, Tag.FLOAT, Tag.BOOL, Tag.NULL, Tag.TIMESTAMP);

  private final Function<String, Optional<String>> environment;
  private final boolean variablesAllowed;
  private final Map<String, Position> positions = new HashMap<>();
  private final Map<String, Position> keyPositions = new HashMap<>();
  private final Map<String, String> unexpandedValues = new HashMap<>();

  /** The typed values of quoted scalars that consist of a single placeholder, by path. */
  private final Map<String, JsonNode> unquotedValues = new HashMap<>();

  private final ConfigIssues issues = new ConfigIssues(positions);
  private final JsonNode root;
  private int valueCount;

  private YamlDocument(
      String text, Function<String, Optional<String>> environment, boolean variablesAllowed) {
    this.environment = environment;
    this.variablesAllowed = variablesAllowed;
    // SnakeYAML merges without a limit, and forever if a mapping is merged into itself
    // (MergeUtils.flatten). So a document must pass the limits before it is merged.
    var tree = parse(text, /* merge= */ false);
    if (text.contains("<<")) {
      valueCount = 0;
      tree = issues.hasErrors() ? NODES.missingNode() : parse(text, /* merge= */ true);
    }
    this.root = tree;
  }

  /** Parses a document. Errors are collected in {@link #issues()} instead of thrown. */
  public static YamlDocument parse(String text, Function<String, Optional<String>> environment) {
    return new YamlDocument(text, environment, true);
  }

  /** Reads a document in which any reference to an environment variable is an error. */
  public static YamlDocument parseWithoutEnvironment(String text) {
    return new YamlDocument(text, _ -> Optional.empty(), false);
  }

  public JsonNode root() {
    return root;
  }

  public ConfigIssues issues() {
    return issues;
  }

  Position keyPosition(String path) {
    return keyPositions.getOrDefault(path, Position.START);
  }

  /** Formats a value for a message, hiding passwords and leaving placeholders unexpanded. */
  String displayValue(String path, JsonNode value) {
    // An @ may follow the credentials in an address.
    if (ConfigKeyPaths.isSecret(path) || value.asText().contains("@")) {
      return "[hidden]";
    }
    if (unexpandedValues.containsKey(path)) {
      return "'" + unexpandedValues.get(path) + "'";
    }
    var line = value.asText().replaceAll("\\s+", " ");
    var text =
        line.length() <= MAX_DISPLAY_LENGTH ? line : line.substring(0, MAX_DISPLAY_LENGTH) + "...";
    return switch (value.getNodeType()) {
      case OBJECT -> "a mapping";
      case ARRAY -> value.isEmpty() ? "an empty list" : "a list";
      case NULL, MISSING -> "empty";
      case STRING -> "'" + text + "'";
      default -> text;
    };
  }

  /** Returns a scalar as it was written, if it refers to an environment variable. */
  Optional<String> unexpandedText(String path) {
    return Optional.ofNullable(unexpandedValues.get(path));
  }

  private JsonNode parse(String text, boolean merge) {
    var options = new LoaderOptions();
    options.setNestingDepthLimit(MAX_DEPTH);
    options.setMaxAliasesForCollections(MAX_VALUES);
    options.setMergeOnCompose(merge);
    try {
      var node = new Yaml(new SafeConstructor(options)).compose(new StringReader(text));
      return node == null ? NODES.nullNode() : convert("", node, 0);
    } catch (MarkedYAMLException e) {
      var mark = e.getProblemMark() == null ? e.getContextMark() : e.getProblemMark();
      issues.error("", position(mark), "invalid YAML: " + describe(e));
    } catch (YAMLException e) {
      issues.error("", "invalid YAML: " + e.getMessage());
    }
    return NODES.missingNode();
  }

  private static String describe(MarkedYAMLException e) {
    if (PROBLEM_WITH_VALUE.matcher(String.valueOf(e.getProblem())).find()) {
      return "undefined alias or tag; quote a value that starts with * or !";
    }
    return e.getContext() == null ? e.getProblem() : e.getProblem() + " " + e.getContext();
  }

  private JsonNode convert(String path, Node node, int depth) {
    positions.put(path, position(node.getStartMark()));
    if (++valueCount > MAX_VALUES || depth > MAX_DEPTH) {
      throw new YAMLException(
          "more than "
              + MAX_VALUES
              + " values or "
              + MAX_DEPTH
              + " nesting levels; check for a recursive alias");
    }
    return switch (node) {
      case MappingNode mapping -> convertMapping(path, mapping, depth);
      case SequenceNode sequence -> convertSequence(path, sequence, depth);
      case ScalarNode scalar -> convertScalar(path, scalar);
      default -> throw new YAMLException("unsupported node type " + node.getNodeId());
    };
  }

  private JsonNode convertMapping(String path, MappingNode mapping, int depth) {
    var object = NODES.objectNode();
    var seenKeys = new HashSet<String>();
    for (var tuple : mapping.getValue()) {
      var keyPosition = position(tuple.getKeyNode().getStartMark());
      if (!(tuple.getKeyNode() instanceof ScalarNode keyNode)) {
        issues.error(path, keyPosition, "a key must be a string, not a list or mapping");
        continue;
      }
      var key = keyNode.getValue();
      if (tuple.getValueNode().getTag().equals(Tag.NULL) && KEY_WITH_VALUE.matcher(key).find()) {
        issues.error(path, keyPosition, "separate the key from its value with a colon and a space");
        continue;
      }
      var child = ConfigKeyPaths.child(path, key);
      if (!seenKeys.add(key)) {
        var first = keyPositions.getOrDefault(child, Position.START);
        issues.error(child, keyPosition, "duplicate key; first defined on line " + first.line());
        continue;
      }
      keyPositions.put(child, keyPosition);
      object.set(key, convert(child, tuple.getValueNode(), depth + 1));
    }
    return object;
  }

  private JsonNode convertSequence(String path, SequenceNode sequence, int depth) {
    var array = NODES.arrayNode();
    for (var item : sequence.getValue()) {
      array.add(convert(ConfigKeyPaths.child(path, array.size()), item, depth + 1));
    }
    return array;
  }

  private JsonNode convertScalar(String path, ScalarNode scalar) {
    if (!SCALAR_TAGS.contains(scalar.getTag())) {
      issues.error(path, "unsupported YAML tag; quote a value that starts with !");
    }
    var text = scalar.getValue();
    var variables = VARIABLE.matcher(text);
    if (text.contains("${") && variables.find()) {
      if (!variablesAllowed) {
        issues.error(
            path,
            "a posted configuration cannot refer to environment variables; use a literal value or reload the proxy's own file");
        return NODES.textNode(text);
      }
      unexpandedValues.put(path, text);
      text = variables.replaceAll(variable -> Matcher.quoteReplacement(expand(path, variable)));
      if (!scalar.isPlain() && variables.reset().matches()) {
        unquotedValues.put(path, parsePlainScalar(text));
      }
    }
    return scalar.isPlain() ? parsePlainScalar(text) : NODES.textNode(text);
  }

  /** Returns the value of {@code ${env:NAME}} or {@code ${env:NAME:-DEFAULT}}. */
  private String expand(String path, MatchResult variable) {
    var value = environment.apply(variable.group(1)).filter(text -> !text.isEmpty());
    value.ifPresent(text -> issues.redact(text, variable.group()));
    if (value.isEmpty() && variable.group(2) == null) {
      issues.error(path, "environment variable " + variable.group(1) + " is not set or is empty");
    }
    return value.orElse(Objects.requireNonNullElse(variable.group(2), ""));
  }

  /**
   * Returns the non-string value that a quoted placeholder would have without quotes. YAML requires
   * the quotes inside a flow mapping, even where a number is expected.
   */
  Optional<JsonNode> unquotedValue(String path) {
    return Optional.ofNullable(unquotedValues.get(path)).filter(value -> !value.isTextual());
  }

  private static JsonNode parsePlainScalar(String text) {
    return switch (text) {
      case "", "~", "null", "Null", "NULL" -> NODES.nullNode();
      case "true", "True", "TRUE" -> NODES.booleanNode(true);
      case "false", "False", "FALSE" -> NODES.booleanNode(false);
      case String number when INTEGER.matcher(number).matches() ->
          NODES.numberNode(new BigInteger(number));
      case String number when DECIMAL.matcher(number).matches() ->
          NODES.numberNode(new BigDecimal(number));
      default -> NODES.textNode(text);
    };
  }

  private static Position position(Mark mark) {
    return new Position(mark.getLine() + 1, mark.getColumn() + 1);
  }
}
