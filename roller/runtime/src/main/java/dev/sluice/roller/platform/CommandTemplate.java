package dev.sluice.roller.platform;

import dev.sluice.roller.Placeholders;
import dev.sluice.roller.RollNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A command with placeholders, such as {@code [ssh, "{host}", systemctl, restart, kafka]}.
 *
 * <p>{@link Placeholders} are {@code {id}}, {@code {host}} and the node's variables. No shell is
 * involved, so values are never split into several arguments.
 *
 * @param arguments the program and its arguments
 */
public record CommandTemplate(List<String> arguments) {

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
      try {
        expanded.add(Placeholders.expand(argument, node.id(), allVariables));
      } catch (IOException e) {
        throw new IllegalArgumentException(e.getMessage(), e);
      }
    }
    return expanded;
  }

  Stream<String> placeholders() {
    return arguments.stream().flatMap(Placeholders::names);
  }
}
