package dev.sluice.app.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.app.cli.roller.RollCommand;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.console.Terminal;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.NodeChange;
import dev.sluice.planner.change.Steps;
import dev.sluice.planner.journal.JournalEntry;
import dev.sluice.planner.journal.NodeHistory;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.roller.RollOptions;
import dev.sluice.roller.cluster.client.NodeInventory;
import dev.sluice.roller.session.ClusterStarter;
import dev.sluice.roller.store.FileRollStore;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Uses an unresolvable bootstrap server, and nodes that fail as soon as they are started. */
class ClusterStarterTest {
  private static final String BOOTSTRAP = "kafka.invalid:9092";
  private final StringWriter output = new StringWriter();
  private final Terminal terminal =
      new Terminal(new PrintWriter(output), new PrintWriter(output), false);
  private final Path dir;
  private final Path file;
  private final FileRollStore store;
  private final String clusterId = UUID.randomUUID().toString();

  ClusterStarterTest(@TempDir Path dir) throws IOException {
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
            status: [sh, -c, "echo state=failed; test -e %2$s/started-{id} && echo since=1"]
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
  }

  @Test
  void shouldPlanColdStartWithoutStartingNodes() {
    assertThat(execute("plan")).isEqualTo(3);

    assertThat(output.toString())
        .contains("Stopped nodes to start: [1], then [2, 3]", "--controllers-intact");
    assertThat(dir).isDirectoryNotContaining("glob:**/started-*");
  }

  @Test
  void shouldStartNothingUnlessStorageOfControllersIsConfirmed() throws IOException {
    assertThat(execute("run", "--yes", "--reason=outage")).isNotZero();

    assertThat(dir).isDirectoryNotContaining("glob:**/started-*");
    assertThat(unfinishedReason()).isEmpty();
  }

  @Test
  void shouldStartControllersWhoseStorageIsConfirmed() {
    var _ = execute("run", "--yes", "--controllers-intact");

    assertThat(dir.resolve("started-1")).exists();
  }

  @Test
  void shouldStartBrokersWithoutConfirmation() {
    var _ = execute("run", "--yes", "--node=2");

    assertThat(dir.resolve("started-2")).exists();
    assertThat(dir.resolve("started-1")).doesNotExist();
  }

  @Test
  void shouldOmitNodeInMaintenanceFromDryRun() throws IOException {
    journalUnfinished(MaintenanceStep.WHILE_STOPPED);

    assertThat(execute("run", "--dry-run", "-o", "json")).isEqualTo(3);

    assertThat(new ObjectMapper().readTree(output.toString()).findValues("targets"))
        .hasToString("[{\"1\":\"start\"}, {\"3\":\"start\"}]");
    assertThat(dir).isDirectoryNotContaining("glob:**/started-*");
  }

  @Test
  void shouldNotStartNodeInMaintenanceWhenClusterIdIsUnknown() throws IOException {
    journalUnfinished(MaintenanceStep.WHILE_STOPPED);
    Files.delete(NodeInventory.file(dir, clusterId));

    assertThatThrownBy(starter(Optional.empty())::open)
        .hasMessageContaining("maintenance of node 2");

    assertThat(dir).isDirectoryNotContaining("glob:**/started-*");
  }

  @Test
  void shouldKeepRollWithUnfinishedHook() throws IOException {
    journalUnfinished(MaintenanceStep.WHILE_STOPPED);

    assertThatThrownBy(starter(Optional.of("outage"))::open).isInstanceOf(IOException.class);

    assertThat(dir.resolve("started-3")).exists();
    assertThat(dir.resolve("started-2")).doesNotExist();
    assertThat(unfinishedReason()).contains("patch");
  }

  /** With a later request time, the roll would restart the nodes that were just started. */
  @Test
  void shouldJournalRequestBeforeClusterResponds() throws IOException {
    journalUnfinished(MaintenanceStep.START);

    assertThatThrownBy(starter(Optional.of("outage"))::open).isInstanceOf(IOException.class);

    assertThat(unfinishedReason()).contains("outage");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldReportSkippedHooksOnlyWithoutReason(boolean hasReason) {
    var starter = starter(Optional.of("patch").filter(_ -> hasReason));
    assertThatThrownBy(starter::open).hasMessageContaining("failed after it was started");

    var omission = starter.findOmission();

    assertThat(omission.isEmpty()).isEqualTo(hasReason);
  }

  private int execute(String command, String... arguments) {
    return RollCommand.create(terminal)
        .execute(
            Stream.concat(Stream.of(command, "--config=" + file), Stream.of(arguments))
                .toArray(String[]::new));
  }

  private ClusterStarter starter(Optional<String> reason) {
    var result = new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.empty()).load(file);
    return new ClusterStarter(
        new ConfiguredRollEnvironment(((RollConfigLoader.Result.Accepted) result).config()),
        RollOptions.of(reason, Set.of()).withControllersIntact(true),
        _ -> {},
        _ -> {});
  }

  private void journalUnfinished(MaintenanceStep step) throws IOException {
    try (var journal = store.openJournal()) {
      journal.append(
          new JournalEntry.Request(
              Instant.EPOCH, Optional.of("patch"), Set.of(), Optional.empty()));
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
