package dev.sluice.app.cli.switchover;

import static dev.sluice.app.console.Plurals.count;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import java.io.IOException;
import java.util.ArrayList;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements {@code sluice switchover cancel}. */
@Command(
    name = "cancel",
    description =
        "Give up a move that is not committed: delete its connector and the copies that it created on the target. The clients stay on the source. It can be repeated.",
    footer = {"", "Examples:", "  sluice switchover cancel -c switchover.yaml"})
final class SwitchoverCancelCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();

  @Option(
      names = {"-y", "--yes"},
      description =
          "Delete the copies without asking. Required if standard input is not a terminal.")
  private boolean yes;

  SwitchoverCancelCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (var session = options.open(terminal)) {
      var outcome =
          new CutoverConsole(terminal, session, yes, false).open(new ComparisonOptions()).cancel();
      var lines =
          new ArrayList<>(
              SwitchoverReport.list(
                  "warning: ",
                  outcome.keptTopics().stream()
                      .map(
                          topic ->
                              "Topic "
                                  + topic
                                  + " stays on the target, because it existed before the move, its settings have changed, or the source no longer has the original. Delete it there if nothing needs its records.")
                      .toList()));
      lines.add(
          "Deleted %s on the target. Virtual cluster %s stays on the source, and has no move in progress. You can remove switchover from its configuration, and reload."
              .formatted(
                  count(outcome.deletedTopics().size(), "topic"), session.file().virtualCluster()));
      options.output().print(terminal, Json.toTree(outcome), lines);
      return ExitStatus.SUCCESS;
    }
  }
}
