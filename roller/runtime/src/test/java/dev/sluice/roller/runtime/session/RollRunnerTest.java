// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.RollHistory;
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
import dev.sluice.roller.runtime.platform.ReadOnlyPlatform;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RollRunnerTest {
  @TempDir private Path dir;

  @ParameterizedTest
  @CsvSource({
    "23, patch, IF_RECENT, resumed",
    "25, patch, IF_RECENT, A roll with the same options has been unfinished since",
    "25, patch, ALWAYS, resumed",
    "23, patch, REPLACE, new roll",
    "25, patch, NEVER, new roll",
    "25, upgrade, IF_RECENT, new roll"
  })
  void shouldResumeOldRollOnlyOnRequest(
      int hoursSinceLastEntry, String reason, RollOptions.Resume resume, String expected)
      throws Exception {
    var store = new FileRollStore(dir, "cluster");
    var lastEntryAt = Instant.now().minus(Duration.ofHours(hoursSinceLastEntry));
    try (var journal = store.openJournal()) {
      journal.append(
          new JournalEntry.Request(
              Instant.EPOCH, Optional.of("patch"), Set.of(), Optional.empty(), Optional.empty()));
      journal.append(new JournalEntry.Outcome(lastEntryAt, "halted", "a test"));
    }
    assertStart(store, reason, resume, expected);
  }

  @ParameterizedTest
  @CsvSource({
    "patch, IF_RECENT, resumed",
    "upgrade, IF_RECENT, The rollback of node 1 is unfinished",
    "patch, REPLACE, The rollback of node 1 is unfinished",
    "upgrade, NEVER, new roll"
  })
  void shouldAbandonUnfinishedRollbackOnlyOnRequest(
      String reason, RollOptions.Resume resume, String expected) throws Exception {
    var store = new FileRollStore(dir, "cluster");
    var now = Instant.now();
    try (var journal = store.openJournal()) {
      journal.append(
          new JournalEntry.Request(
              now, Optional.of("patch"), Set.of(), Optional.empty(), Optional.empty()));
      journal.checkpoint(
          RollHistory.EMPTY
              .after(1, new NodeEvent.UpdateBegan(now, Baseline.NONE))
              .after(1, new NodeEvent.RollbackBegan(now, List.of(), "a test", Baseline.NONE)),
          now);
    }
    assertStart(store, reason, resume, expected);
  }

  @ParameterizedTest
  @CsvSource({"patch, resumed", "upgrade, Node 1 is in --node"})
  void shouldSkipSelectedNodeOnlyInResumedRoll(String reason, String expected) throws Exception {
    var store = new FileRollStore(dir, "cluster");
    try (var journal = store.openJournal()) {
      journal.append(
          new JournalEntry.Request(
              Instant.now(), Optional.of("patch"), Set.of(1), Optional.empty(), Optional.empty()));
    }
    assertStart(
        store,
        RollOptions.of(Optional.of(reason), Set.of(1)).withNoLock(true),
        RollPolicy.DEFAULT.withSkippedNodes(Set.of(1)),
        expected);
  }

  private static void assertStart(
      FileRollStore store, String reason, RollOptions.Resume resume, String expected)
      throws Exception {
    var options =
        new RollOptions(
            Optional.of(reason), Set.of(), Optional.empty(), Optional.empty(), resume, true);
    assertStart(store, options, RollPolicy.DEFAULT, expected);
  }

  private static void assertStart(
      FileRollStore store, RollOptions options, RollPolicy policy, String expected)
      throws Exception {
    try (var server = new SyntheticClusterServer(1, 1);
        var clients = TestAdminClients.plaintext(server.address(), Optional.empty())) {
      var context =
          new ClusterObserver.Context(
              "generated",
              clients,
              new ReadOnlyPlatform(),
              LogRecoveryProbe.NONE,
              DesiredConfigSource.NONE,
              List.of(new RollNode(1, Set.of(NodeRole.BROKER), Optional.empty())),
              Optional.empty(),
              Duration.ofMinutes(1),
              Map.of(),
              new VerifySettings(List.of(), Optional.empty(), Optional.empty()));
      var runner =
          new RollRunner(
              new ManagedCluster(() -> context, store, policy), List.of(), RollLoopConfig.DEFAULT);

      assertThatThrownBy(
              () ->
                  runner.run(
                      options,
                      new RollListener() {},
                      _ -> {},
                      (_, resumed, _) -> {
                        throw new CancellationException(resumed ? "resumed" : "new roll");
                      }))
          .hasMessageStartingWith(expected);
    }
  }
}
