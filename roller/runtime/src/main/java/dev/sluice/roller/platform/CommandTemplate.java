package dev.sluice.roller.platform;

import dev.sluice.roller.RollNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * A command with placeholders, such as {@code [ssh, "{host}", systemctl, restart, kafka]}.
 *
 * <p>Placeholders are {@code {id}}, {@code {host}} and the node's variables. No shell is involved,
 * so values are never split into several arguments.
 *
 * @param arguments the program and its arguments
 */
public record CommandTemplate(List<String> arguments) {

  private static final Pattern PLACEHOLDER = Pattern.compile("\\{([A-Za-z][A-Za-z0-9_]*)}");

  public CommandTemplate {
    arguments = List.copyOf(arguments);
    if (arguments.isEmpty() || arguments.getFirst().isBlank()) {
      throw new IllegalArgumentException(
          "A command must be a list that starts with the program name: " + arguments);
    }
  }

  /**
   * Expands the placeholders for a node.
   *
   * @throws IllegalArgumentException if a placeholder has no value
   */
  List<String> expand(RollNode node, Map<String, String> variables) {
    Map<String, String> allVariables = node.variables(variables);
    List<String> expanded = new ArrayList<>();
    for (String argument : arguments) {
      expanded.add(
          PLACEHOLDER
              .matcher(argument)
              .replaceAll(match -> resolve(match.group(1), allVariables, node)));
    }
    return expanded;
  }

  Stream<String> placeholders() {
    return arguments.stream()
        .flatMap(argument -> PLACEHOLDER.matcher(argument).results())
        .map(match -> match.group(1));
  }

  private static String resolve(String name, Map<String, String> variables, RollNode node) {
    String value = variables.get(name);
    if (value == null) {
      throw new IllegalArgumentException(
          "Undefined placeholder {%s} for node %d; available placeholders: %s"
              .formatted(name, node.id(), variables.keySet()));
    }
    return Matcher.quoteReplacement(value);
  }
}
