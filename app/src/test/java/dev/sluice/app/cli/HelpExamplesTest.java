// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;

import dev.sluice.app.ShellTokenizer;
import dev.sluice.app.console.Terminal;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import picocli.CommandLine;

/** Checks that every command's help contains valid examples. */
@Tag("integration")
class HelpExamplesTest {

  record CommandHelp(String command, List<String> examples) {
    @Override
    public String toString() {
      return command;
    }
  }

  static Stream<CommandHelp> commands() {
    return withSubcommands(commandLine())
        .filter(command -> !command.getCommandSpec().usageMessage().hidden())
        .map(command -> new CommandHelp(name(command), examples(command)));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void shouldIncludeExampleForEveryCommand(CommandHelp command) {
    assertThat(command.examples()).anyMatch(example -> example.contains(command.command()));
  }

  @ParameterizedTest
  @MethodSource("commands")
  void shouldParseEveryExample(CommandHelp command) {
    for (var example : command.examples()) {
      var invocation = example.replaceFirst("^source <\\((.*)\\)$", "$1").replaceFirst(" > .*", "");
      var words = ShellTokenizer.tokenize(invocation).getFirst();
      assertThat(words.getFirst()).isEqualTo("sluice");
      assertThatCode(() -> commandLine().parseArgs(words.stream().skip(1).toArray(String[]::new)))
          .as(example)
          .doesNotThrowAnyException();
    }
  }

  private static Stream<CommandLine> withSubcommands(CommandLine commandLine) {
    return Stream.concat(
        Stream.of(commandLine),
        commandLine.getSubcommands().values().stream().flatMap(HelpExamplesTest::withSubcommands));
  }

  private static String name(CommandLine commandLine) {
    return commandLine.getCommandSpec().qualifiedName();
  }

  /** Returns the indented footer lines without their trailing explanations. */
  private static List<String> examples(CommandLine commandLine) {
    return Stream.of(commandLine.getCommandSpec().usageMessage().footer())
        .filter(text -> text.startsWith("  "))
        .map(text -> text.strip().replaceFirst("\\s{2,}.*", ""))
        .toList();
  }

  private static CommandLine commandLine() {
    var silent = new PrintWriter(new StringWriter());
    return CommandLineFactory.create(new Terminal(silent, silent, false));
  }
}
