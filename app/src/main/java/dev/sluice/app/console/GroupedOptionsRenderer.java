// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.console;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import picocli.CommandLine.Help;
import picocli.CommandLine.IHelpSectionRenderer;
import picocli.CommandLine.Model.OptionSpec;

/**
 * Renders the option list of a command's help under headings. Options that are in no group come
 * last, under "Other options".
 *
 * <p>Picocli's argument groups are not used, because they follow the classes that declare the
 * options, and a group here takes its options from several mixins.
 */
public final class GroupedOptionsRenderer implements IHelpSectionRenderer {

  /** A heading and the names of its options, in the order in which they are shown. */
  public record Group(String heading, List<String> optionNames) {
    public static Group of(String heading, String... optionNames) {
      return new Group(heading, List.of(optionNames));
    }
  }

  private final List<Group> groups;

  public GroupedOptionsRenderer(List<Group> groups) {
    this.groups = List.copyOf(groups);
  }

  @Override
  public String render(Help help) {
    var ungrouped = new ArrayList<>(help.commandSpec().options());
    var text = new StringBuilder();
    for (var group : groups) {
      var options = group.optionNames().stream().map(name -> findOption(help, name)).toList();
      ungrouped.removeAll(options);
      text.append(renderGroup(help, group.heading(), options));
    }
    return text.append(renderGroup(help, "Other options", ungrouped)).toString();
  }

  private static OptionSpec findOption(Help help, String name) {
    return Objects.requireNonNull(
        help.commandSpec().findOption(name), () -> "A help group lists the unknown option " + name);
  }

  private static String renderGroup(Help help, String heading, List<OptionSpec> options) {
    return help.createHeading("%n%s:%n", heading)
        + help.optionListExcludingGroups(
            options, help.createDefaultLayout(), null, help.parameterLabelRenderer());
  }
}
