package dev.sluice.app.cli.switchover;

import dev.sluice.app.cli.switchover.SwitchoverReport.RefusalJson;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.switchover.command.Switchover;
import dev.sluice.switchover.command.check.Verdict;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice switchover plan}. */
@Command(
    name = "plan",
    description = {
      "List everything that would prevent the move, also before there is a copy. Compares what has been copied record by record, as 'run' does. Changes nothing in Kafka.",
      "Exit status: 0 if nothing was found, 3 if the switchover would be refused."
    },
    footer = {
      "",
      "Examples:",
      "  sluice switchover plan -c switchover.yaml",
      "  sluice switchover plan -c switchover.yaml --since 24h "
    })
final class SwitchoverPlanCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();

  @Mixin private final ComparisonOptions comparison = new ComparisonOptions();

  private record PlanResultJson(
      List<RefusalJson> refusals,
      List<String> warnings,
      List<String> logins,
      Verdict.@Nullable Summary summary) {}

  SwitchoverPlanCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (var session = options.open(terminal)) {
      var verdict = Switchover.plan(session.endpoints(), comparison.with(session.file()));
      session.progress().clear();
      var json =
          new PlanResultJson(
              RefusalJson.of(verdict.refusals()),
              verdict.warnings(),
              verdict.logins(),
              verdict.summary().orElse(null));
      options
          .output()
          .print(
              terminal,
              Json.toTree(json),
              SwitchoverReport.describe(session.file().virtualCluster(), verdict));
      return verdict.refusals().isEmpty() ? ExitStatus.SUCCESS : ExitStatus.HALTED_FOR_SAFETY;
    }
  }
}
