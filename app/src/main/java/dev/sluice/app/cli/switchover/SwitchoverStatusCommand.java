package dev.sluice.app.cli.switchover;

import static dev.sluice.app.console.Plurals.count;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.TableFormatter;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.switchover.command.SwitchoverSummary;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice switchover status}. */
@Command(
    name = "status",
    description =
        "Show the phase of the switchover, the mirror's lag, and which cluster each instance serves.",
    footer = {"", "Examples:", "  sluice switchover status -c switchover.yaml"})
final class SwitchoverStatusCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();

  SwitchoverStatusCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (var session = options.open(terminal)) {
      var progress = SwitchoverSummary.read(session.endpoints());
      var json = Json.toTree(progress);
      var lines = new ArrayList<String>();
      lines.add(
          "Switchover of %s: %s"
              .formatted(session.file().virtualCluster(), progress.phase().replace('_', ' ')));
      if (progress.mirrorLag() != null) {
        lines.add("Mirror lag: about " + count(progress.mirrorLag(), "record"));
      }
      if (progress.fencedTopics() != null) {
        lines.add("Fenced on the source: " + count(progress.fencedTopics(), "topic"));
      }
      if (progress.error() != null) {
        lines.add(progress.error());
      }
      var rows = new ArrayList<>(List.of(List.of("INSTANCE", "PHASE", "SERVING", "ERROR")));
      for (var instance : session.instances()) {
        var view = json.withArrayProperty("instances").addObject().put("url", instance.name());
        try {
          instance.status().path("switchover").forEachEntry(view::set);
        } catch (IOException e) {
          view.put("error", e.getMessage());
        }
        rows.add(
            Stream.of("url", "phase", "serving", "error")
                .map(field -> view.path(field).asText("-"))
                .toList());
      }
      lines.addAll(TableFormatter.format(rows));
      options.output().print(terminal, json, lines);
      return ExitStatus.SUCCESS;
    }
  }
}
