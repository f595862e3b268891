package dev.sluice.app.cli.switchover;

import static dev.sluice.app.console.Plurals.count;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.http.Json;
import dev.sluice.switchover.TargetPreparation;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** Implements {@code sluice switchover prepare}. */
@Command(
    name = "prepare",
    description = {
      "Create the missing topics on the target, switch off their retention until the move, use up its low producer IDs, and print the configuration for MirrorMaker 2.",
      "With mirror.connectUrl, that is the body for PUT /connectors/NAME/config, and otherwise an mm2.properties. Secrets are references to the properties files."
    },
    footer = {"", "Examples:", "  sluice switchover prepare -c switchover.yaml > mm2.properties"})
final class SwitchoverPrepareCommand implements Callable<Integer> {

  private final Terminal terminal;

  @Mixin private final SwitchoverOptions options = new SwitchoverOptions();

  SwitchoverPrepareCommand(Terminal terminal) {
    this.terminal = terminal;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    try (var session = options.open(terminal)) {
      var prepared = TargetPreparation.prepare(session.parties());
      session.progress().clear();
      terminal
          .err()
          .println(
              "Created %s on the target, whose producer IDs now start at %d. The copies delete nothing until the move, so watch its disks. Start MirrorMaker 2 with this configuration unless it is running, and then run 'sluice switchover plan'."
                  .formatted(
                      count(prepared.createdTopics().size(), "topic"), prepared.nextProducerId()));
      boolean connect = session.file().mirror().connectUrl().isPresent();
      var settings =
          connect
              ? MirrorSettings.forConnector(session.file(), prepared.prefix(), prepared.mirrorId())
              : MirrorSettings.forDedicatedProcess(session.file(), prepared.prefix());
      var json = Json.toTree(settings);
      options
          .output()
          .print(
              terminal,
              json,
              connect
                  ? List.of(json.toPrettyString())
                  : settings.entrySet().stream()
                      .map(entry -> entry.getKey() + "=" + entry.getValue())
                      .toList());
      return ExitStatus.SUCCESS;
    }
  }
}
