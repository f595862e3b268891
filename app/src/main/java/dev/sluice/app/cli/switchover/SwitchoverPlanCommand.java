package dev.sluice.app.cli.switchover;

import dev.sluice.app.cli.switchover.SwitchoverReport.RefusalJson;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.switchover.Preflight;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice switchover plan}. */
@Command(
    name = "plan",
    description = {
      "Check that the virtual cluster can move, and compare the logs record by record, as 'run' does. Changes nothing in Kafka.",
      "Exit status: 0 if it can move, 3 if the switchover is refused."
    },
    footer = {
      "",
      "Examples:",
      "  sluice switchover plan -c switchover.yaml",
      "  sluice switchover plan -c switchover.yaml --since 24h --allow-gaps"
    })
final class SwitchoverPlanCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();

  @Mixin private final ComparisonOptions comparison = new ComparisonOptions();

  private record PlanResultJson(
      List<RefusalJson> refusals, List<String> warnings, long comparedRecords, long copyBytes) {}

  SwitchoverPlanCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (var session = options.open(terminal)) {
      var verdict = new Preflight(session.parties(), comparison.with(session.file())).check();
      session.progress().clear();
      var json =
          new PlanResultJson(
              RefusalJson.of(verdict.refusals()),
              verdict.warnings(),
              verdict.comparedRecords(),
              verdict.copyBytes());
      boolean refused = verdict.plan().isEmpty();
      var lines =
          refused
              ? SwitchoverReport.list("refused: ", verdict.refusals())
              : SwitchoverReport.describe(session.file().virtualCluster(), verdict);
      options.output().print(terminal, Json.toTree(json), lines);
      return refused ? ExitStatus.HALTED_FOR_SAFETY : ExitStatus.SUCCESS;
    }
  }
}
