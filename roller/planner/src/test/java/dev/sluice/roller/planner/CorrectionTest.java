// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.policy.MaintenanceWindow;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that correcting the desired state is enough to repair the node that a change broke. */
class CorrectionTest {

  private final MockCluster cluster =
      MockCluster.create().brokers(1, 2, 3).topic("a", 2, replicas(1, 2, 3), 1, 2, 3).allOutdated();
  private final RollTestDriver roll =
      new RollTestDriver(
          cluster,
          RollPolicy.DEFAULT,
          RollHistory.EMPTY.withSteps(List.of(MaintenanceStep.REPLACE_POD)));

  @ParameterizedTest(name = "after the halt: {0}")
  @ValueSource(booleans = {false, true})
  void shouldReplaceCrashingPodAtFirstObservationOfCorrection(boolean halted) {
    crashFirstNode();
    if (halted) {
      assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
    }

    cluster.desiredRevision("1");

    assertRepairsFirstNodeAtOnce();
  }

  @Test
  void shouldReplacePodAfterAnyNumberOfWrongCorrections() {
    crashFirstNode();

    for (int revision = 3; revision < 3 + 2 * RollPolicy.MAX_ATTEMPTS; revision++) {
      cluster.desiredRevision("" + revision);
      assertRepairsFirstNodeAtOnce();
      roll.runFor(Duration.ofMinutes(1));
    }
  }

  @Test
  void shouldReplacePodOnlyOnceForOneCorrection() {
    crashFirstNode();
    cluster.desiredRevision("3");

    assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
    assertThat(roll.finish().restartOrder()).containsExactly(1, 1);
  }

  @Test
  void shouldReplaceCrashingPodOnRestartRequest() {
    crashFirstNode();

    cluster.requestRestart("the Secret is fixed", 1);

    assertRepairsFirstNodeAtOnce();
  }

  @Test
  void shouldRestartNodeThatFailedCheckAtFirstObservationOfCorrection() {
    roll.step();
    cluster.brokenListeners(1, "CLIENT");
    assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);

    cluster.desiredRevision("1");

    assertRepairsFirstNodeAtOnce();
  }

  /** The operator may have fixed the cause elsewhere, for example in a firewall. */
  @ParameterizedTest(name = "the listener recovers: {0}")
  @ValueSource(booleans = {false, true})
  void shouldGiveFailedCheckTimeToRecoverAfterRetryWithoutCorrection(boolean recovers) {
    roll.step();
    cluster.brokenListeners(1, "CLIENT");
    var retry = roll.finish().resume();

    assertThat(retry.step()).isInstanceOf(RollDecision.Wait.class);
    if (recovers) {
      cluster.brokenListeners(1);
      assertThat(retry.finish().restartOrder()).containsExactlyInAnyOrder(2, 3);
    } else {
      assertThat(retry.finish().restartOrder()).containsExactly(1);
    }
  }

  /** Kafka unfences a broker only after log recovery, so no probe is needed to rule that out. */
  @Test
  void shouldReplacePodWhoseReadinessProbeIsWrong() {
    cluster.neverReadyAgain(1).agentUnavailable(1);
    roll.runFor(Duration.ofMinutes(1));

    cluster.desiredRevision("1");

    assertRepairsFirstNodeAtOnce();
  }

  @Test
  void shouldSayHowToRepairNodeThatMayBeInLogRecovery() {
    roll.step();
    cluster.agentUnavailable(1).unresponsive(1).fenced(true, 1).shrinkIsr("a", 1);
    roll.runFor(Duration.ofMinutes(1));

    cluster.desiredRevision("1");

    assertThat(roll.step().message()).contains("restart this node yourself");
    assertThat(roll.finish().restartOrder()).containsExactly(1);
  }

  @Test
  void shouldLeaveNodeInLogRecoveryAlone() {
    roll.step();
    cluster.recovering(1, 3, 9).unresponsive(1).fenced(true, 1).shrinkIsr("a", 1);
    roll.runFor(Duration.ofMinutes(1));

    cluster.desiredRevision("1");

    assertThat(roll.finish().restartOrder()).containsExactly(1);
  }

  @Test
  void shouldRetryFailedNodeOnceForEachCorrection() {
    haltOnUnconfirmedUpdate();

    for (String digest : List.of("edited", "edited again")) {
      cluster.desiredFile(digest);

      assertThat(roll.step()).isInstanceOf(RollDecision.Wait.class);
      assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
      assertThat(roll.step()).isInstanceOf(RollDecision.Halt.class);
    }
  }

  @ParameterizedTest(name = "digest {0} at the halt, then {1}")
  @CsvSource({"edited, ''", "'', edited"})
  void shouldNotTakeUnreadableConfigurationForCorrection(String atHalt, String later) {
    haltOnUnconfirmedUpdate();
    cluster.desiredFile("edited");
    roll.step();
    cluster.desiredFile(atHalt);
    assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);

    cluster.desiredFile(later);

    assertThat(roll.step()).isInstanceOf(RollDecision.Halt.class);
    cluster.desiredFile("edited again");
    assertThat(roll.step()).isInstanceOf(RollDecision.Wait.class);
  }

  @ParameterizedTest(name = "after the halt: {0}")
  @ValueSource(booleans = {false, true})
  void shouldReplaceServingPodWhoseCheckGetsNoAnswer(boolean halted) {
    roll.step();
    cluster.storageUnavailable(1);
    roll.runFor(Duration.ofMinutes(1));
    if (halted) {
      assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
    }

    cluster.desiredRevision("1");

    assertThat(roll.runFor(Duration.ofMinutes(1)).restartOrder()).containsExactly(1, 1);
    assertThat(roll.finish().restartOrder()).containsExactly(1, 1);
  }

  @Test
  void shouldNotRestartNodeThatLostItsStorage() {
    roll.step();
    cluster.storage(1, MockCluster.storageReport("new"));
    roll.finish();

    cluster.desiredRevision("1");

    assertThat(roll.finish().lastMessage()).contains("node 1 lost its storage");
    assertThat(roll.restartOrder()).containsExactly(1);
  }

  @Test
  void shouldNotStartStoppedNodeThatLostItsStorage() {
    roll.step();
    cluster.storage(1, MockCluster.storageReport("new"));
    roll.finish();

    cluster.notRunning("stopped", 1).shrinkIsr("a", 1).desiredRevision("1");

    assertThat(roll.step()).isInstanceOf(RollDecision.Halt.class);
    assertThat(roll.restartOrder()).containsExactly(1);
  }

  @Test
  void shouldContinueWithoutRetryOnceSlowNodeMakesProgress() {
    roll.step();
    cluster.shrinkIsr("a", 1);
    assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);

    cluster.expandIsr("a", 1);

    assertThat(roll.finish().isDone()).isTrue();
    assertThat(roll.restartOrder()).containsExactly(1, 2, 3);
  }

  @Test
  void shouldRepairCrashedNodeButChangeNoOtherAfterWindowHasClosed() {
    var windowed = rollInWindow();
    cluster.staysDown(1);
    windowed.step();
    cluster.unresponsive(1).shrinkIsr("a", 1);
    assertThat(windowed.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);

    cluster.advanceTime(Duration.ofMinutes(90)).desiredRevision("3");

    assertThat(windowed.step()).isInstanceOf(RollDecision.Execute.class);
    cluster.started(1).expandIsr("a", 1);
    assertThat(windowed.runFor(Duration.ofMinutes(5)).waitReason())
        .isInstanceOf(WaitReason.OutOfWindow.class);
    assertThat(windowed.restartOrder()).containsExactly(1, 1);
  }

  @Test
  void shouldUndoFailedUpdateAfterWindowHasClosed() {
    var windowed = rollInWindow();
    cluster
        .upToDate(1, 2, 3)
        .desiredFile("bad")
        .pendingUpdates(1, new ConfigOperation.Set("a", ConfigUpdateMode.PER_BROKER, "1", false));
    windowed.step();
    cluster.brokenListeners(1, "CLIENT");
    assertThat(windowed.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);

    cluster
        .advanceTime(Duration.ofMinutes(90))
        .desiredFile("good")
        .pendingUpdates(1, new ConfigOperation.Delete("a", ConfigUpdateMode.PER_BROKER));
    windowed.step();

    assertThat(windowed.reconfigurations).containsExactly(List.of(1), List.of(1));
  }

  @Test
  void shouldRepairNodeThatCrashesAfterPassingItsChecksAndAfterWindowHasClosed() {
    var windowed = rollInWindow();
    cluster.advanceTime(Duration.ofHours(1).minusSeconds(1));
    assertThat(windowed.runFor(Duration.ofMinutes(30)).waitReason())
        .isInstanceOf(WaitReason.OutOfWindow.class);

    cluster.notRunning("crashed", 1).shrinkIsr("a", 1).desiredRevision("1");
    windowed.step();

    assertThat(windowed.restartOrder()).containsExactly(1, 1);
  }

  @Test
  void shouldWaitForWindowToStartNodeThatRollNeverChanged() {
    cluster.advanceTime(Duration.ofMinutes(90)).notRunning("stopped", 1).shrinkIsr("a", 1);

    assertThat(rollInWindow().runFor(Duration.ofMinutes(1)).actions).isEmpty();
  }

  /** The window opens when the mock's clock starts, and lasts one hour. */
  private RollTestDriver rollInWindow() {
    var window =
        new MaintenanceWindow(
            Set.of(DayOfWeek.SUNDAY), LocalTime.MIDNIGHT, Duration.ofHours(1), ZoneOffset.UTC);
    return new RollTestDriver(
        cluster,
        TestPolicies.withMaintenanceWindows(RollPolicy.DEFAULT, List.of(window)),
        roll.history);
  }

  /** No restart follows an update that cannot be checked, so each retry ends in another halt. */
  private void haltOnUnconfirmedUpdate() {
    var update = new ConfigOperation.Set("a", ConfigUpdateMode.PER_BROKER, "1", false);
    cluster.upToDate(1, 2, 3).desiredFile("original").pendingUpdates(1, update);
    roll.step();
    cluster.storageUnavailable(1);
    assertThat(roll.finish().haltReason()).isInstanceOf(HaltReason.RestartFailed.class);
  }

  private void crashFirstNode() {
    cluster.staysDown(1);
    roll.step();
    cluster.unresponsive(1).shrinkIsr("a", 1);
    roll.runFor(Duration.ofMinutes(1));
  }

  private void assertRepairsFirstNodeAtOnce() {
    assertThat(roll.step())
        .isInstanceOfSatisfying(
            RollDecision.Execute.class, batch -> assertThat(batch.targets()).containsOnlyKeys(1));
  }
}
