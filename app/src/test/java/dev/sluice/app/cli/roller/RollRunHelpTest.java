// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.cli.CommandLineFactory;
import dev.sluice.app.console.Terminal;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

class RollRunHelpTest {

  private static final Pattern OPTION = Pattern.compile("(?m)^  (?:-\\w,|   ) (--[a-z-]+)");

  private final CommandLine command = rollRun();
  private final String help = command.getUsageMessage();

  @Test
  void shouldStartWithOptionsOfFirstRoll() {
    assertThat(help.lines().takeWhile(line -> !line.startsWith("Restart"))).hasSizeLessThan(4);
    assertThat(optionsBelow("A first roll"))
        .containsExactly("--bootstrap-server", "--ssh", "--systemd-unit", "--reason");
  }

  @Test
  void shouldListEveryOptionOnce() {
    assertThat(options(help))
        .containsExactlyInAnyOrderElementsOf(
            command.getCommandSpec().options().stream().map(OptionSpec::longestName).toList());
  }

  @Test
  void shouldLeaveOnlyOptionsOfEveryCommandUngrouped() {
    assertThat(optionsBelow("Other options"))
        .as("options without a group; add a new option to a group in RollRunHelp")
        .containsExactlyInAnyOrder("--debug", "--log-format", "--help", "--version");
  }

  private List<String> optionsBelow(String heading) {
    assertThat(help).contains(heading + ":");
    return options(help.substring(help.indexOf(heading + ":")).split("\\R\\R", -1)[0]);
  }

  private static List<String> options(String text) {
    return OPTION.matcher(text).results().map(match -> match.group(1)).toList();
  }

  private static CommandLine rollRun() {
    var silent = new PrintWriter(new StringWriter());
    var root = CommandLineFactory.create(new Terminal(silent, silent, false));
    var roll = Objects.requireNonNull(root.getSubcommands().get("roll"));
    return Objects.requireNonNull(roll.getSubcommands().get("run"));
  }
}
