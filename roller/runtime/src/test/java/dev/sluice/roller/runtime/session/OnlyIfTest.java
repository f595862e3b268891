// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.RollLoopConfig;
import dev.sluice.roller.runtime.client.TestAdminClients;
import dev.sluice.roller.runtime.journal.FileRollStore;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.ClusterObserver;
import dev.sluice.roller.runtime.observe.DesiredConfigSource;
import dev.sluice.roller.runtime.observe.check.VerifySettings;
import dev.sluice.roller.runtime.observe.partition.SyntheticClusterServer;
import dev.sluice.roller.runtime.observe.recovery.LogRecoveryProbe;
import dev.sluice.roller.runtime.platform.CommandPlatform;
import dev.sluice.roller.runtime.platform.CommandTemplate;
import dev.sluice.roller.runtime.platform.StepCommand;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Nodes 1 and 101 share the host a, and node 2 has the host b. */
class OnlyIfTest {
  @TempDir private Path dir;

  @Test
  void shouldAskEachHostOnceAndSelectAllOfItsNodes() throws Exception {
    var request = begin("echo {host} >> %s/asked; [ {host} = a ] || exit 99".formatted(dir));

    assertThat(request.selection()).contains(Set.of(1, 101));
    assertThat(Files.readAllLines(dir.resolve("asked"))).containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void shouldRefuseAnyOtherStatus() {
    assertThatThrownBy(() -> begin("[ {host} = a ] || { echo a password is required; exit 1; }"))
        .hasMessageContaining("node 2: 'sh' exited with status 1: a password is required");
  }

  @Test
  void shouldSelectUncheckedNodeOfEarlierRollAndNoOther() throws Exception {
    assertThat(begin("exit 99").selection()).contains(Set.of());

    journal(
        Optional.empty(),
        RollHistory.EMPTY.after(2, new NodeEvent.UpdateBegan(Instant.now(), Baseline.NONE)));
    assertThat(begin("exit 99").selection()).contains(Set.of(2));
  }

  @Test
  void shouldNotAskAgainOnResumeAndNotResumeWithoutOption() throws Exception {
    journal(Optional.of(Set.of(2)), RollHistory.EMPTY);

    assertThat(begin("exit 1").selection()).contains(Set.of(2));
    assertThat(begin(Optional.empty()).includesAll()).isTrue();
  }

  private void journal(Optional<Set<Integer>> selection, RollHistory history) throws IOException {
    var request = new RollRequest(Instant.now(), Optional.of("patch"), Set.of(), selection);
    try (var journal = new FileRollStore(dir, "cluster").openJournal()) {
      journal.append(JournalEntry.Request.of(request, history));
    }
  }

  private RollRequest begin(String script) throws Exception {
    return begin(Optional.of(new StepCommand(shell(script), Duration.ofMinutes(1))));
  }

  /** Returns the request with which a run would begin. */
  private RollRequest begin(Optional<StepCommand> onlyIf) throws Exception {
    var commands =
        new CommandPlatform.Commands(
            Optional.empty(),
            shell("exit 1"),
            shell("echo state=stopped"),
            Optional.empty(),
            Optional.empty(),
            Duration.ofMinutes(1),
            Duration.ofMinutes(1),
            Map.of());
    var hosts = Map.of(1, Map.of("host", "a"), 101, Map.of("host", "a"), 2, Map.of("host", "b"));
    var nodes =
        hosts.keySet().stream()
            .map(id -> new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty()))
            .toList();

    try (var server = new SyntheticClusterServer(1, 1);
        var clients = TestAdminClients.plaintext(server.address(), Optional.empty())) {
      var context =
          new ClusterObserver.Context(
              "generated",
              clients,
              new CommandPlatform(commands, new TreeMap<>(hosts), dir),
              LogRecoveryProbe.NONE,
              DesiredConfigSource.NONE,
              nodes,
              Optional.empty(),
              Duration.ofMinutes(1),
              Map.of(),
              new VerifySettings(List.of(), Optional.empty(), Optional.empty()));
      var runner =
          new RollRunner(
              new ManagedCluster(
                  () -> context, new FileRollStore(dir, "cluster"), RollPolicy.DEFAULT),
              List.of(),
              RollLoopConfig.DEFAULT);
      var options =
          RollOptions.of(Optional.of("patch"), Set.of()).withNoLock(true).withOnlyIf(onlyIf);
      var requests = new ArrayList<RollRequest>();
      try {
        runner.run(
            options,
            new RollListener() {},
            _ -> {},
            (request, _, _) -> {
              requests.add(request);
              throw new CancellationException();
            });
      } catch (CancellationException _) {
        // The request is all that the test needs.
      }
      return requests.getFirst();
    }
  }

  private static CommandTemplate shell(String script) {
    return new CommandTemplate(List.of("sh", "-c", script));
  }
}
