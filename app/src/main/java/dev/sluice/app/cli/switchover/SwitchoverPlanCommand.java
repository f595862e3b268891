package dev.sluice.app.cli.switchover;

import dev.sluice.app.cli.switchover.SwitchoverReport.RefusalJson;
import dev.sluice.app.config.ConfigValueParser;
import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.switchover.Preflight;
import dev.sluice.switchover.SwitchoverPlan;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** Implements {@code sluice switchover plan}. */
@Command(
    name = "plan",
    description = {
      "Check that the virtual cluster can move, compare the logs record by record, and write the map file. Changes nothing in Kafka.",
      "Exit status: 0 if the map was written, 3 if the switchover is refused."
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

  @Spec private CommandSpec commandSpec = CommandSpec.create();

  @Option(
      names = "--since",
      paramLabel = "TIME",
      description =
          "Compare only the records since this time, such as 24h or 2026-01-31T12:00:00Z, and those that a group has yet to read. Older ones may get other offsets. Default: compare everything.")
  private @Nullable String since;

  @Option(
      names = "--allow-gaps",
      description =
          "Accept gaps in the source, from compaction or transactions. Records before a gap get other offsets, and consumers there read some again.")
  private boolean allowGaps;

  private record PlanResultJson(
      List<RefusalJson> refusals,
      List<String> warnings,
      @Nullable String mapHash,
      long comparedRecords) {}

  SwitchoverPlanCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    var from = Optional.ofNullable(since).map(this::parseTime);
    try (var session = options.open(terminal)) {
      var file = session.file();
      var earlier = Optional.of(file.map()).filter(Files::exists).map(_ -> session.readMap().map());
      var verdict = new Preflight(session.parties()).plan(earlier, from, allowGaps);
      session.progress().clear();
      var lines = new ArrayList<>(SwitchoverReport.list("refused: ", verdict.refusals()));
      var map = verdict.plan().map(SwitchoverPlan::map);
      if (map.isPresent()) {
        session.write(verdict.plan().orElseThrow());
        lines.addAll(SwitchoverReport.describe(file.virtualCluster(), verdict));
        lines.add(
            map.equals(earlier)
                ? "Updated " + file.map() + ". The map is unchanged."
                : "Wrote "
                    + file.map()
                    + ". Give it to every instance in 'switchover.map' and reload them, and then run 'sluice switchover run'.");
      }
      var json =
          new PlanResultJson(
              RefusalJson.of(verdict.refusals()),
              verdict.warnings(),
              map.map(SwitchoverMap::hash).orElse(null),
              verdict.comparedRecords());
      options.output().print(terminal, Json.toTree(json), lines);
      return map.isPresent() ? ExitStatus.SUCCESS : ExitStatus.HALTED_FOR_SAFETY;
    }
  }

  private Instant parseTime(String text) {
    try {
      return ConfigValueParser.parseDuration(text)
          .map(Instant.now()::minus)
          .orElseGet(() -> Instant.parse(text));
    } catch (DateTimeParseException e) {
      throw new ParameterException(
          commandSpec.commandLine(),
          "Invalid value '"
              + text
              + "' for --since: use a duration such as 24h, or a time such as 2026-01-31T12:00:00Z.",
          e);
    }
  }
}
