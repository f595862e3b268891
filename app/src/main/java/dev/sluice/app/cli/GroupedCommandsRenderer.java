// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli;

import java.util.ArrayList;
import java.util.List;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;

/**
 * Renders the commands of {@code sluice --help} under headings, each with the first line of its
 * description. Commands that are in no group come last, under "Other commands".
 */
final class GroupedCommandsRenderer implements IHelpSectionRenderer {

  private record Group(String heading, List<String> commandNames) {}

  private static final List<Group> GROUPS =
      List.of(
          new Group("Main commands", List.of("proxy", "roll")),
          new Group("Try and test Sluice", List.of("demo", "up", "audit")),
          new Group("Configure a proxy", List.of("validate", "reload", "await-reload", "users")),
          new Group("Inspect a running proxy", List.of("status", "connections", "log-level")),
          new Group("Control a running proxy", List.of("drain", "start", "restart", "stop")));

  @Override
  public String render(Help help) {
    var ungrouped = new ArrayList<>(help.subcommands().keySet());
    var text = new StringBuilder();
    for (var group : GROUPS) {
      ungrouped.removeAll(group.commandNames());
      text.append(renderGroup(help, group));
    }
    return text.append(renderGroup(help, new Group("Other commands", ungrouped))).toString();
  }

  private static String renderGroup(Help help, Group group) {
    var rows = new StringBuilder();
    for (String name : group.commandNames()) {
      // Only the tools archive has demo, up and audit.
      Help command = help.subcommands().get(name);
      if (command != null) {
        String summary = command.commandSpec().usageMessage().description()[0];
        rows.append("  %-12s  %s%n".formatted(name, summary));
      }
    }
    if (rows.isEmpty()) {
      return "";
    }
    return help.createHeading("%n%s:%n", group.heading()) + rows;
  }
}
