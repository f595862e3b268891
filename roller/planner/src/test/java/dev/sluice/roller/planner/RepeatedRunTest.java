// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.Resolution;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ShutdownReport;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Tests that running again accepts nothing, and that a waiver accepts only the failure it names.
 */
class RepeatedRunTest {

  private final MockCluster cluster =
      MockCluster.create().brokers(1, 2, 3).topic("a", 2, replicas(1, 2, 3), 1, 2, 3).allOutdated();
  private final JournalReplay journal = new JournalReplay();
  private final Set<Integer> skipped = new TreeSet<>();

  @ParameterizedTest(name = "resumes: {0}")
  @ValueSource(booleans = {true, false})
  void shouldHaltForLostStorageHoweverOftenItRuns(boolean resumes) {
    Set<String> waiver = waiverOf(loseStorage(1, Set.of()));

    for (int run = 0; run < 3; run++) {
      var again = run(resumes, Set.of(), (_, _) -> {});
      assertThat(again.restartOrder()).isEmpty();
      assertThat(waiverOf(again)).isEqualTo(waiver);
    }

    assertThat(run(resumes, waiver, (_, _) -> {}).lastMessage())
        .startsWith("done; accepted by a waiver: node 1 lost its storage");
  }

  @Test
  void shouldNotAcceptNextLossWithEarlierWaiver() {
    Set<String> waiver = waiverOf(loseStorage(1, Set.of()));

    loseStorage(2, waiver);

    assertThat(run(true, waiver, (_, _) -> {}).lastMessage()).contains("node 2 lost its storage");
  }

  @Test
  void shouldNotAcceptLossOfNodeThatConfigurationNowSkips() {
    loseStorage(1, Set.of());
    skipped.add(1);

    assertThat(run(false, Set.of(), (_, _) -> {}).lastMessage())
        .contains("node 1 lost its storage");
  }

  @ParameterizedTest(name = "resumes: {0}")
  @ValueSource(booleans = {true, false})
  void shouldNotKillNextNodeUntilKillIsWaived(boolean resumes) {
    cluster.shutdown(1, Optional.of(ShutdownReport.uncontrolled("it was killed")));
    Set<String> waiver = waiverOf(run(false, Set.of(), (_, _) -> {}));

    assertThat(run(resumes, Set.of(), (_, _) -> {}).restartOrder()).isEmpty();
    assertThat(run(resumes, waiver, (_, _) -> {}).lastMessage())
        .startsWith("done; accepted by a waiver: node 1 was not shut down");
  }

  @Test
  void shouldRepairBrokenNodeAlthoughHarmIsNotWaived() {
    cluster.shutdown(1, Optional.of(ShutdownReport.uncontrolled("it was killed")));
    run(false, Set.of(), (_, _) -> {});
    cluster.notRunning("crashed", 3).unresponsive(3);

    var again = run(true, Set.of(), (_, _) -> {});

    assertThat(again.restartOrder()).containsExactly(3);
    assertThat(again.haltReason()).isInstanceOf(HaltReason.Incidents.class);
  }

  @Test
  void shouldRememberRevertedNodeUntilRollOfAllNodesHasFinished() {
    var restart = new Restart(MockCluster.START, Optional.empty(), List.of(), true);
    for (int id : List.of(1, 2)) {
      RollHistory history =
          begin(false, Set.of())
              .after(id, new NodeEvent.RestartBegan(restart, Baseline.NONE))
              .after(
                  id,
                  new NodeEvent.RollbackBegan(
                      MockCluster.START, List.of(), "it failed", Baseline.NONE));
      end(history, JournalEntry.Outcome.ROLLED_BACK);
    }
    end(begin(false, Set.of()), JournalEntry.Outcome.FINISHED); // It restarts no node.

    var next = run(false, Set.of(), (_, _) -> {});

    assertThat(List.of(1, 2, 3)).filteredOn(next.history::hasProvenRestart).containsExactly(3);
    assertThat(begin(false, Set.of()).nodes()).isEmpty();
  }

  private RollTestDriver loseStorage(int nodeId, Set<String> waivers) {
    return run(
        false,
        waivers,
        (mock, decision) -> {
          if (decision instanceof RollDecision.Execute batch
              && batch.targets().containsKey(nodeId)) {
            mock.storage(nodeId, MockCluster.storageReport("new"));
          }
        });
  }

  private static Set<String> waiverOf(RollTestDriver halted) {
    return Set.copyOf(((Remedy.Waive) halted.remedies().getLast()).ids());
  }

  private RollTestDriver run(
      boolean resumes, Set<String> waivers, BiConsumer<MockCluster, RollDecision> onDecision) {
    var roll =
        RollTestDriver.run(
            cluster,
            RollPolicy.DEFAULT.withSkippedNodes(skipped),
            begin(resumes, waivers),
            onDecision);
    end(roll.history, roll.isDone() ? JournalEntry.Outcome.FINISHED : JournalEntry.Outcome.HALTED);
    return roll;
  }

  private RollHistory begin(boolean resumes, Set<String> waivers) {
    RollHistory history = journal.historyFor(resumes, new Resolution(true, waivers), skipped);
    if (!resumes) {
      journal.accept(
          JournalEntry.Request.of(
              new RollRequest(cluster.now, Optional.empty(), Set.of()), history));
    }
    return history;
  }

  private void end(RollHistory history, String result) {
    JournalEntry.Checkpoint.between(
            journal.unfinishedRoll().orElseThrow().history(), history, cluster.now)
        .ifPresent(journal);
    journal.accept(new JournalEntry.Outcome(cluster.now, result, ""));
  }
}
