package dev.sluice.app.cli;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.StreamSupport;
import picocli.CommandLine;
import picocli.CommandLine.Model.OptionSpec;

/** Generates the completion script for the fish shell. */
final class FishCompletion {

  /**
   * Functions that identify the subcommand from the non-option words. Option values follow the
   * subcommand, so a prefix match is enough.
   */
  private static final String FUNCTIONS =
      """
      function __sluice_words
        for word in (commandline -opc)[2..-1]
          string match -q -- '-*' $word; or echo $word
        end
      end
      function __sluice_at
        set -l words (__sluice_words)
        test "$words" = "$argv"
      end
      function __sluice_in
        set -l words (__sluice_words)
        string match -q -- "$argv" "$words"; or string match -q -- "$argv *" "$words"
      end
      complete -c sluice -f
      """;

  private final List<String> lines = new ArrayList<>();

  private FishCompletion() {}

  static String generate(CommandLine root) {
    var script = new FishCompletion();
    script.addCommand(root, List.of());
    return FUNCTIONS + String.join("\n", script.lines) + "\n";
  }

  private void addCommand(CommandLine command, List<String> path) {
    var words = String.join(" ", path);
    command
        .getSubcommands()
        .forEach(
            (name, subcommand) -> {
              var description =
                  firstSentence(subcommand.getCommandSpec().usageMessage().description());
              addCompletion("__sluice_at " + words, "-a " + name, description);
              var subcommandPath = new ArrayList<>(path);
              subcommandPath.add(name);
              addCommand(subcommand, subcommandPath);
            });
    var condition = path.isEmpty() ? "__sluice_at" : "__sluice_in " + words;
    for (var option : command.getCommandSpec().options()) {
      if (!option.hidden()) {
        addCompletion(condition, optionFlags(option), firstSentence(option.description()));
      }
    }
  }

  private void addCompletion(String condition, String flags, String description) {
    lines.add(
        "complete -c sluice -n %s %s -d %s"
            .formatted(quote(condition.strip()), flags, quote(description)));
  }

  private static String optionFlags(OptionSpec option) {
    var names = new ArrayList<String>();
    for (var name : option.names()) {
      names.add(name.startsWith("--") ? "-l " + name.substring(2) : "-s " + name.substring(1));
    }
    if (option.arity().max() > 0) {
      names.add(argumentFlags(option));
    }
    return String.join(" ", names);
  }

  private static String argumentFlags(OptionSpec option) {
    var type = option.typeInfo().getType();
    if (type != null && Path.class.isAssignableFrom(type)) {
      return "-r -F";
    }
    var values = option.completionCandidates();
    return values == null
        ? "-x"
        : "-x -a "
            + quote(
                StreamSupport.stream(values.spliterator(), false).collect(Collectors.joining(" ")));
  }

  private static String firstSentence(String[] description) {
    return description.length == 0 ? "" : description[0].replaceFirst("\\.(\\s.*)?$", "");
  }

  private static String quote(String text) {
    return "'" + text.replace("\\", "\\\\").replace("'", "\\'") + "'";
  }
}
