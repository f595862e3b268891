// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A command with placeholders, such as {@code [ssh, "{host}", systemctl, restart, kafka]}.
 *
 * <p>{@link Placeholders} are {@code {id}}, {@code {host}} and the node's variables. No shell is
 * involved, so values are never split into several arguments.
 *
 * @param arguments the program and its arguments
 * @param remoteCommands if Sluice has built an {@code ssh} command, the words that ssh runs on the
 *     host, for each {@link RollNode#requestRole}; otherwise empty. A shell on the host parses
 *     these words, so they are quoted after their placeholders have been expanded.
 */
public record CommandTemplate(List<String> arguments, Map<NodeRole, List<String>> remoteCommands) {
  public CommandTemplate {
    arguments = List.copyOf(arguments);
    remoteCommands = Map.copyOf(remoteCommands);
    if (arguments.isEmpty() || arguments.getFirst().isBlank()) {
      throw new IllegalArgumentException(
          "A command must be a list that starts with the program name: " + arguments);
    }
  }

  /** Creates a command that runs as it is written. */
  public CommandTemplate(List<String> arguments) {
    this(arguments, Map.of());
  }

  /** Returns whether Sluice has built this command for {@code --ssh}. */
  public boolean isRemote() {
    return !remoteCommands.isEmpty();
  }

  /**
   * Expands the placeholders for a node.
   *
   * @throws IllegalArgumentException if a placeholder has no value
   */
  public List<String> expand(RollNode node, Map<String, String> variables) {
    List<String> expanded = expandAll(arguments, node, variables);
    if (isRemote()) {
      expanded.add(toShellCommand(expandAll(remoteCommand(node), node, variables)));
    }
    return expanded;
  }

  /**
   * Like {@link #expand}, but leaves out how Sluice reaches the host. Nodes of one host for which
   * this is equal have the same command.
   */
  List<String> expandScript(RollNode node, Map<String, String> variables) {
    return expandAll(script(node), node, variables);
  }

  /**
   * Returns a text that changes if the operator edits the command, or a variable that it uses. The
   * text leaves out what Sluice discovers, such as the host, which is unknown at times.
   */
  String identifyScript(RollNode node, Map<String, String> variables) {
    List<String> words = new ArrayList<>(script(node));
    script(node).stream()
        .flatMap(Placeholders::names)
        .forEach(name -> words.add(variables.getOrDefault(name, "")));
    return String.join("\0", words);
  }

  private List<String> script(RollNode node) {
    // The operator's script is the last word of a remote hook (SystemdUnit.hook).
    return isRemote() ? List.of(remoteCommand(node).getLast()) : arguments;
  }

  private static List<String> expandAll(
      List<String> words, RollNode node, Map<String, String> variables) {
    Map<String, String> allVariables = node.variables(variables);
    List<String> expanded = new ArrayList<>();
    for (String word : words) {
      try {
        expanded.add(Placeholders.expand(word, node.id(), allVariables));
      } catch (IOException e) {
        throw new IllegalArgumentException(e.getMessage(), e);
      }
    }
    return expanded;
  }

  private List<String> remoteCommand(RollNode node) {
    return remoteCommands.getOrDefault(node.requestRole(), List.of());
  }

  /**
   * Returns a copy whose remote commands get one more argument. Any other command stays as it is.
   */
  CommandTemplate withRemoteArgument(String argument) {
    Map<NodeRole, List<String>> longer = new HashMap<>(remoteCommands);
    longer.replaceAll((_, words) -> Stream.concat(words.stream(), Stream.of(argument)).toList());
    return new CommandTemplate(arguments, longer);
  }

  Stream<String> placeholders(RollNode node) {
    return Stream.concat(arguments.stream(), remoteCommand(node).stream())
        .flatMap(Placeholders::names);
  }

  /** Joins words so that a shell splits them again exactly as they are. */
  static String toShellCommand(List<String> words) {
    return words.stream().map(CommandTemplate::quote).collect(Collectors.joining(" "));
  }

  private static String quote(String word) {
    return word.matches("[\\w:.@-]+") ? word : "'" + word.replace("'", "'\\''") + "'";
  }
}
