package dev.sluice.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.act.MaintenancePlanner;
import dev.sluice.planner.change.MaintenanceStep;
import dev.sluice.planner.change.StepResult;
import dev.sluice.planner.journal.NodeMaintenance;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.policy.RollPolicy;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Covers commands that report success without effect, and rolls that would abandon a node. */
class MaintenancePlannerTest {
  private static final List<MaintenanceStep> STEPS =
      List.of(
          MaintenanceStep.STOP,
          MaintenanceStep.WHILE_STOPPED,
          MaintenanceStep.START,
          MaintenanceStep.AWAIT_READY);

  private final MockCluster cluster = MockCluster.create().brokers(0, 1).outdated(0);
  private RollHistory history = RollHistory.EMPTY.withMaintenanceSteps(STEPS);

  @BeforeEach
  void runStopCommand() {
    var batch = (RollDecision.Execute) decide();
    history = history.after(batch).afterStep(MaintenancePlanner.begin(batch, history).getFirst());
    endCommand(new StepResult.Succeeded());
  }

  @Test
  void shouldNotRunHookIfStopCommandHadNoEffect() {
    assertThat(decide()).isInstanceOf(RollDecision.Wait.class);
    assertThat(node().isRunning()).isFalse();
    cluster.advanceTime(Duration.ofMinutes(10));

    assertThat(decide().message()).startsWith("halted").contains("not seen stopped");
    assertThat(node().awaitsBatch()).isTrue();
  }

  @Test
  void shouldNotRunHookIfNodeWasStartedByHand() {
    cluster.startedNow(0);

    assertThat(decide().message()).startsWith("halted").contains("started outside this roll");
    assertThat(node().remaining()).isEqualTo(STEPS);
  }

  @Test
  void shouldNotRunHookWhileStatusIsUnknown() {
    cluster.notRunning("stopped", 0).unresponsive(0).platformUnavailable(0);

    assertThat(decide()).isInstanceOf(RollDecision.Wait.class);
    assertThat(node().isRunning()).isFalse();
  }

  @Test
  void shouldNotRunHookWhileNodeStillResponds() {
    cluster.notRunning("stopped", 0);

    assertThat(decide()).isInstanceOf(RollDecision.Wait.class);
    assertThat(node().isRunning()).isFalse();
  }

  @Test
  void shouldStartNodeAgainWithoutHookAfterFailedStartup() {
    cluster.notRunning("invalid config", 0).unresponsive(0);
    for (var step : List.of(MaintenanceStep.WHILE_STOPPED, MaintenanceStep.START)) {
      decide();
      assertThat(node().message()).endsWith(step.description() + " of node 0 started");
      endCommand(new StepResult.Succeeded());
    }
    cluster.advanceTime(Duration.ofMinutes(11));
    RollDecision halt = decide();
    assertThat(halt).isInstanceOf(RollDecision.Halt.class);

    history = history.after(halt).afterHalt();
    history =
        history.afterStep(MaintenancePlanner.resume(history, cluster.snapshot().now()).getFirst());
    decide();

    assertThat(node().message()).isEqualTo("the start command of node 0 started");
  }

  /** A later time would make a properties file that was edited meanwhile look loaded. */
  @Test
  void shouldKeepRestartTimeOnResume() {
    var later = cluster.advanceTime(Duration.ofHours(1)).snapshot().now();
    var resumed = history.afterStep(MaintenancePlanner.resume(history, later).getFirst());

    assertThat(resumed.restartedAt(0, later)).isEqualTo(history.lastActionAt());
  }

  @Test
  void shouldRefuseRollThatAbandonsHook() {
    var state = history.afterHalt().maintenance();
    var withoutHook =
        history
            .withMaintenanceSteps(STEPS.stream().filter(step -> !step.isHook()).toList())
            .maintenance();

    assertThat(state.canBeAbandoned()).isFalse();
    assertThat(state.findConflict(true, Set.of(0, 1))).isEmpty();
    assertThat(state.findConflict(false, Set.of(0, 1)).orElseThrow()).contains("new roll");
    assertThat(state.findConflict(true, Set.of(1)).orElseThrow()).contains("skipped");
    assertThat(withoutHook.findConflict(true, Set.of(0, 1)).orElseThrow())
        .contains("whileStopped hook is no longer configured");
  }

  private NodeMaintenance node() {
    return history.maintenance().forNode(0).orElseThrow();
  }

  private void endCommand(StepResult result) {
    history =
        history.afterStep(MaintenancePlanner.onResult(node(), result, cluster.snapshot().now()));
  }

  private RollDecision decide() {
    var snapshot = cluster.advanceTime(Duration.ofSeconds(1)).snapshot();
    history = Planner.track(snapshot, history, RollPolicy.DEFAULT);
    history =
        MaintenancePlanner.next(snapshot, history, RollPolicy.DEFAULT)
            .map(history::afterStep)
            .orElse(history);
    return Planner.decide(snapshot, history, RollPolicy.DEFAULT);
  }
}
