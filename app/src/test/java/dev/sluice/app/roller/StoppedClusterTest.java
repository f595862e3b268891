// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.app.cli.roller.RollCommand;
import dev.sluice.app.console.Terminal;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.runtime.client.NodeInventory;
import dev.sluice.roller.runtime.journal.FileRollStore;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses an unresolvable bootstrap server, and nodes whose status is the content of a file. */
class StoppedClusterTest {
  private static final String BOOTSTRAP = "kafka.invalid:9092";
  private final StringWriter output = new StringWriter();
  private final Terminal terminal =
      new Terminal(new PrintWriter(output), new PrintWriter(output), false);
  private final Path dir;
  private final Path file;
  private final FileRollStore store;
  private final String clusterId = UUID.randomUUID().toString();

  StoppedClusterTest(@TempDir Path dir) throws IOException {
    this.dir = dir;
    this.store = new FileRollStore(dir, clusterId);
    this.file =
        Files.writeString(
            dir.resolve("roll.yaml"),
            """
        kafka: { bootstrapServers: "%1$s" }
        stateDir: .
        platform:
          command:
            status: [cat, "%2$s/status-{id}"]
            stop: ["true", "{id}"]
            start: [touch, "%2$s/started-{id}"]
            hooks: { whileStopped: { command: ["true"] } }
        nodes:
          - { id: 1, roles: [controller] }
          - { id: 2, roles: [broker] }
          - { id: 3, roles: [broker] }
        """
                .formatted(BOOTSTRAP, dir));
    NodeInventory.of(clusterId, BOOTSTRAP, List.of()).write(dir);
    setState("failed", 1, 2, 3);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "plan",
        "run --dry-run",
        "run --yes --reason=outage",
        "run --yes --node=2",
        "exec --node=2 -- true"
      })
  void shouldNameNodesToStartAndChangeNothing(String command) throws IOException {
    assertThat(failureOf(command))
        .containsSubsequence(
            "Nothing was changed", "controllers: node 1\n", "brokers: nodes 2, 3\n", "empty logs");

    assertThat(dir).isDirectoryNotContaining("glob:**/started-*");
    assertThat(FileRollStore.listClusterIds(dir)).isEmpty();
  }

  @Test
  void shouldOmitRunningNodesButNotThoseWithUnknownStatus() throws IOException {
    setState("running", 1);
    Files.delete(dir.resolve("status-3"));

    assertThat(failureOf("plan")).endsWith("brokers: nodes 2, 3").doesNotContain("controllers");
  }

  @Test
  void shouldReportOnlyConnectionErrorWhileQuorumAndBrokerRun() throws IOException {
    setState("running", 1, 2);

    assertThat(failureOf("plan"))
        .contains("No resolvable bootstrap")
        .doesNotContain("start its nodes");
  }

  @Test
  void shouldGiveOrderIfNoNodeIsKnown() throws IOException {
    Files.writeString(file, Files.readString(file).replaceFirst("(?s)nodes:.*", ""));
    Files.delete(NodeInventory.file(dir, clusterId));

    assertThat(failureOf("plan")).contains("all controllers, then all brokers", "empty logs");
  }

  @Test
  void shouldWarnAboutUnfinishedHookAndKeepItsRoll() throws IOException {
    journalUnfinished(MaintenanceStep.WHILE_STOPPED);

    assertThat(failureOf("run --reason=outage"))
        .contains("the whileStopped hook of node 2 is unfinished");

    assertThat(unfinishedReason()).contains("patch");
  }

  private void setState(String state, int... nodeIds) throws IOException {
    for (int id : nodeIds) {
      Files.writeString(dir.resolve("status-" + id), "state=" + state + "\nsince=1\n");
    }
  }

  private String failureOf(String command) {
    var arguments = new ArrayList<>(List.of(command.split(" ")));
    arguments.add(1, "--config=" + file);
    int status =
        RollCommand.create(terminal)
            .setExecutionExceptionHandler(
                (failure, _, _) -> {
                  output.append(failure.getMessage());
                  return 1;
                })
            .execute(arguments.toArray(String[]::new));
    assertThat(status).as(output.toString()).isEqualTo(1);
    return output.toString();
  }

  private void journalUnfinished(MaintenanceStep step) throws IOException {
    try (var journal = store.openJournal()) {
      journal.append(
          new JournalEntry.Request(
              Instant.EPOCH, Optional.of("patch"), Set.of(), Optional.empty(), Optional.empty()));
      var steps = new Steps(List.of(step), Steps.Status.FAILED, Instant.EPOCH, "a test");
      var node = NodeHistory.EMPTY.with(new NodeChange.Preparing(steps, Optional.empty()));
      journal.checkpoint(
          RollHistory.EMPTY.withNodes(Map.of(2, node), Optional.empty()), Instant.EPOCH);
    }
  }

  private Optional<String> unfinishedReason() throws IOException {
    try (var journal = store.openJournal()) {
      return journal.unfinishedRoll().flatMap(roll -> roll.request().reason());
    }
  }
}
