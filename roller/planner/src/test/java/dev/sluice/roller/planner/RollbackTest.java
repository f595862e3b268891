// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigFileChanges;
import dev.sluice.roller.planner.config.ConfigKeyCatalog;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.config.CurrentConfig;
import dev.sluice.roller.planner.config.CurrentConfigEntry;
import dev.sluice.roller.planner.config.DynamicConfigSupport;
import dev.sluice.roller.planner.config.ManagedConfig;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.UpdateInForce;
import dev.sluice.roller.planner.policy.MaintenanceWindow;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.VerifyPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Pause;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a roll with a rollback hook, whose commands take effect before the next observation. */
class RollbackTest {

  private static final String SIZE = "message.max.bytes";
  private static final String MIN_ISR = "min.insync.replicas";
  private static final ConfigKeyCatalog KEYS =
      ConfigKeyCatalog.parse(List.of(SIZE + "\tLONG\t1000", MIN_ISR + "\tLONG\t1"));
  private static final List<String> FAILED_RESTART =
      List.of("BEFORE_STOP 1", "STOP 1", "WHILE_STOPPED 1", "START 1");
  private static final int MAX_DECISIONS = 2_000;

  private final MockCluster cluster =
      MockCluster.create()
          .brokers(1, 2, 3)
          .topic("a", 2, replicas(1, 2, 3), 1, 2, 3)
          .allOutdated()
          .withCanary()
          .withVerifyHook();
  private final List<String> commands = new ArrayList<>();
  private final Set<String> failingCommands = new HashSet<>();
  private final Map<String, Runnable> effects = new HashMap<>();
  private final Map<String, String> desired = new TreeMap<>();
  private final Map<String, String> clusterDefaults = new TreeMap<>();
  private final Map<Integer, Map<String, String>> overrides = new TreeMap<>();
  private RollPolicy policy =
      RollPolicy.DEFAULT.withConfigApprovals(new ConfigApprovals(Set.of(SIZE, MIN_ISR), Set.of()));
  private RollHistory history =
      RollHistory.EMPTY.withSteps(
          List.copyOf(
              EnumSet.complementOf(
                  EnumSet.of(
                      MaintenanceStep.RESTART,
                      MaintenanceStep.REPLACE_POD,
                      MaintenanceStep.REBOOT))));

  static Stream<Arguments> defects() {
    return Stream.of(
        defect("its listener CLIENT", cluster -> cluster.brokenListeners(1, "CLIENT")),
        defect("does not serve the canary", cluster -> cluster.canaryFails(true, 1)),
        defect("its verify hook fails", cluster -> cluster.hookFails(true, 1)),
        defect("/data/b is offline", cluster -> cluster.offlineLogDirs(1, "/data/b")),
        defect("have left the ISR", cluster -> cluster.isr("a", 1)),
        defect("not yet in the ISR", cluster -> cluster.shrinkIsr("a", 1)),
        defect("does not serve Sluice", cluster -> cluster.unresponsive(1).shrinkIsr("a", 1)),
        defect(
            "invalid config",
            cluster -> cluster.notRunning("invalid config", 1).unresponsive(1).shrinkIsr("a", 1)));
  }

  private static Arguments defect(String cause, UnaryOperator<MockCluster> defect) {
    return Arguments.of(cause, defect);
  }

  @ParameterizedTest(name = "{0}")
  @MethodSource("defects")
  void shouldRollBackOnlyFailedNodeWithoutHooksThatApplyChange(
      String cause, UnaryOperator<MockCluster> defect) {
    breakUntilRollback(defect);

    var rolledBack = rolledBack();

    assertThat(rolledBack.message()).contains("node 1", cause, "No other node was restarted");
    assertThat(commands.subList(0, 4)).isEqualTo(FAILED_RESTART);
    assertThat(commands.subList(4, commands.size()))
        .containsExactly("ROLLBACK 1", "STOP 1", "START 1", "AFTER_READY 1");
  }

  @ParameterizedTest
  @CsvSource({"PT1M, 1", "P7D, 2"})
  void shouldRepeatBeforeStopHookOnlyAfterLongPause(Duration pause, int expectedRuns) {
    effects.put("BEFORE_STOP 1", () -> cluster.shrinkIsr("a", 2));
    halt();
    effects.clear();
    cluster.expandIsr("a", 2).advanceTime(pause);

    assertThat(run()).isInstanceOf(RollDecision.Done.class);

    assertThat(commands.subList(0, commands.indexOf("STOP 1")))
        .filteredOn("BEFORE_STOP 1"::equals)
        .hasSize(expectedRuns);
  }

  @Test
  void shouldRollBackNodeWhoseStartCommandFails() {
    failingCommands.add("START 1");
    effects.put("ROLLBACK 1", failingCommands::clear);

    assertThat(rolledBack().message()).contains("the start command of node 1 exited with status 1");
  }

  @Test
  void shouldNotRollBackNodeThatLostItsStorageWhateverElseFails() {
    breakUntilRollback(
        cluster ->
            cluster.storage(1, MockCluster.storageReport("new")).brokenListeners(1, "CLIENT"));

    assertThat(halt().message()).contains("node 1 lost its storage");
    assertThat(commands).isEqualTo(FAILED_RESTART);
  }

  @Test
  void shouldKeepBaselineIfRestartCommandFailsAfterItTookEffect() {
    history = RollHistory.EMPTY.withSteps(List.of(MaintenanceStep.RESTART));
    failingCommands.add("RESTART 1");
    assertThat(halt()).isInstanceOf(HaltReason.StepsFailed.class);
    cluster.restart(1).storage(1, MockCluster.storageReport("new"));
    RollHistory halted = history;

    assertThat(halt().message()).contains("node 1 lost its storage");
    history = halted.forNextRoll();
    assertThat(halt().message()).contains("node 1 lost its storage");
  }

  @ParameterizedTest(name = "the operator had set a value: {0}")
  @ValueSource(booleans = {true, false})
  void shouldNameUpdateThatStaysInForceWithoutRollbackHook(boolean hadValue) {
    history = RollHistory.EMPTY.withSteps(List.of(MaintenanceStep.RESTART));
    cluster.upToDate(1, 2, 3);
    if (hadValue) {
      overridesOf(1).put(SIZE, "2000");
    }
    desired.put(SIZE, "10");
    effects.put("UPDATE 1", () -> cluster.canaryFails("10".equals(overridesOf(1).get(SIZE)), 1));

    var update = new UpdateInForce.Stored(1, List.of(SIZE + (hadValue ? "=10 (was 2000)" : "=10")));
    assertThat(((RollDecision.Halt) run()).remedies())
        .containsOnlyOnce(new Remedy.Correct(Optional.of(update)))
        .doesNotContain(new Remedy.Correct());

    desired.remove(SIZE);
    history = history.afterRetry();
    assertThat(run()).isInstanceOf(RollDecision.Done.class);
    assertThat(overridesOf(1)).isEmpty();
    assertThat(commands).containsExactly("UPDATE 1", "UPDATE 1");
  }

  @Test
  void shouldNotRollBackIfAnotherStepFails() {
    failingCommands.add("WHILE_STOPPED 1");

    assertThat(halt()).isInstanceOf(HaltReason.StepsFailed.class);
    assertThat(commands).endsWith("WHILE_STOPPED 1");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldNotRollBackNodeThatIsOrMayBeInLogRecovery(boolean probeWorks) {
    breakUntilRollback(
        cluster ->
            (probeWorks ? cluster.recovering(1, 3, 9) : cluster.agentUnavailable(1))
                .unresponsive(1)
                .fenced(true, 1)
                .shrinkIsr("a", 1));

    assertThat(halt()).isInstanceOf(HaltReason.RestartFailed.class);
    assertThat(commands).isEqualTo(FAILED_RESTART);
  }

  @Test
  void shouldNotExpectNewVersionAfterRollback() {
    policy = policy.withExpectedVersion(Optional.of("4.5"));

    assertThat(rolledBack().message()).contains("it runs Kafka 4.4 instead of 4.5");
  }

  @Test
  void shouldNotStopNodeForRollbackUntilThatIsSafe() {
    breakUntilRollback(cluster -> cluster.brokenListeners(1, "CLIENT").shrinkIsr("a", 3));

    assertThat(incomplete()).isInstanceOf(HaltReason.BlockedTimeout.class);
    assertThat(commands).endsWith("START 1", "ROLLBACK 1");

    cluster.expandIsr("a", 3);
    rolledBack();
    assertThat(commands).containsOnlyOnce("ROLLBACK 1");
  }

  @Test
  void shouldRetryFailedHookBeforeRestarting() {
    breakUntilRollback(cluster -> cluster.brokenListeners(1, "CLIENT"));
    failingCommands.add("ROLLBACK 1");

    assertThat(incomplete()).isInstanceOf(HaltReason.StepsFailed.class);
    failingCommands.clear();
    rolledBack();

    assertThat(commands).containsSequence("START 1", "ROLLBACK 1", "ROLLBACK 1", "STOP 1");
  }

  @Test
  void shouldNeverRollBackTwice() {
    effects.put("START 1", () -> cluster.brokenListeners(1, "CLIENT"));

    assertThat(incomplete()).isInstanceOf(HaltReason.RestartFailed.class);
    assertThat(incomplete()).isInstanceOf(HaltReason.RestartFailed.class);

    assertThat(commands)
        .containsOnlyOnce("ROLLBACK 1", "BEFORE_STOP 1", "WHILE_STOPPED 1")
        .allMatch(command -> command.endsWith(" 1"));
  }

  @Test
  void shouldNameEarlierNodesAndLeaveThemAlone() {
    effects.put("START 2", () -> cluster.brokenListeners(2, "CLIENT"));
    effects.put("ROLLBACK 2", () -> effects.put("START 2", () -> cluster.brokenListeners(2)));

    var rolledBack = rolledBack();

    assertThat(rolledBack.causes()).containsOnlyKeys(2);
    assertThat(rolledBack.changedNodeIds()).containsExactly(1);
    assertThat(commands).containsOnlyOnce("STOP 1").doesNotContain("BEFORE_STOP 3");
  }

  @Test
  void shouldRollBackInsteadOfRepairingOtherNodeOfBatch() {
    cluster.brokers(4).allOutdated();
    policy = policy.withMaxParallel(2).withSkippedNodes(Set.of(2, 3));
    history = cluster.passFirstBroker().withSteps(history.steps());
    breakUntilRollback(cluster -> cluster.brokenListeners(1, "CLIENT"));
    effects.put("START 4", () -> cluster.platformUnavailable(4));
    assertThat(incomplete().nodeIds()).containsExactly(4);

    cluster.readyAgain(4).offlineLogDirs(4, "/data/b");
    effects.put("START 4", () -> cluster.offlineLogDirs(4));

    assertThat(rolledBack().causes()).containsOnlyKeys(1, 4);
    assertThat(commands).containsOnlyOnce("WHILE_STOPPED 4", "ROLLBACK 4");
  }

  @Test
  void shouldIgnoreMaintenanceWindowAndSoakDuringRollback() {
    var window =
        new MaintenanceWindow(
            EnumSet.allOf(DayOfWeek.class),
            LocalTime.MIDNIGHT,
            Duration.ofSeconds(20),
            ZoneOffset.UTC);
    policy = TestPolicies.withMaintenanceWindows(policy, List.of(window));
    policy = TestPolicies.withVerify(policy, new VerifyPolicy(Duration.ofDays(1), Set.of(), false));
    breakUntilRollback(cluster -> cluster.brokenListeners(1, "CLIENT"));

    rolledBack();

    assertThat(cluster.now).isBefore(MockCluster.START.plus(Duration.ofHours(1)));
  }

  @Test
  void shouldNotPaceRollback() {
    Duration minReadyTime = Duration.ofMinutes(15);
    policy =
        TestPolicies.withTimeouts(policy, TestPolicies.timeouts(minReadyTime, Duration.ofHours(1)));
    breakUntilRollback(cluster -> cluster.brokenListeners(1, "CLIENT"));

    rolledBack();

    assertThat(cluster.now).isBefore(MockCluster.START.plus(minReadyTime));
  }

  @Test
  void shouldIgnorePauseDuringRollback() {
    breakUntilRollback(
        cluster -> cluster.brokenListeners(1, "CLIENT").pause(new Pause.Requested("")));

    assertThat(rolledBack().causes()).containsOnlyKeys(1);
  }

  @Test
  void shouldFinishSoakWhenAfterReadyHookIsRetried() {
    policy =
        TestPolicies.withVerify(policy, new VerifyPolicy(Duration.ofMinutes(1), Set.of(), false));
    failingCommands.add("AFTER_READY 1");
    assertThat(halt()).isInstanceOf(HaltReason.StepsFailed.class);
    failingCommands.clear();

    assertThat(run()).isInstanceOf(RollDecision.Done.class);
    assertThat(commands).containsOnlyOnce("STOP 1");
  }

  @Test
  void shouldRestoreBadUpdateBeforeRestartAndEveryValueWithItsOwner() {
    overridesOf(1).put(SIZE, "2000");
    overridesOf(2).put(SIZE, "3000");
    var managed = new ManagedConfigs(Map.of(2, Set.of(new ManagedConfig(SIZE, "3000"))), Map.of());
    history = history.withManagedConfigs(managed);
    clusterDefaults.put(MIN_ISR, "1");
    desired.putAll(Map.of(SIZE, "100", MIN_ISR, "2"));
    effects.put("UPDATE 3", () -> cluster.hookFails(overridesOf(3).containsKey(SIZE), 3));

    assertThat(rolledBack().restoredConfigs()).isTrue();

    assertThat(commands)
        .containsExactly(
            "UPDATE 1",
            "UPDATE 2",
            "UPDATE 3",
            "ROLLBACK 3",
            "UPDATE 3",
            "STOP 3",
            "START 3",
            "UPDATE 1",
            "UPDATE 2");
    assertThat(overrides)
        .isEqualTo(Map.of(1, Map.of(SIZE, "2000"), 2, Map.of(SIZE, "3000"), 3, Map.of()));
    assertThat(clusterDefaults).isEqualTo(Map.of(MIN_ISR, "1"));
    assertThat(history.managedConfigs()).isEqualTo(managed);
  }

  @Test
  void shouldRestoreUpdateThatBreaksOnlyRestartedNode() {
    desired.put(SIZE, "100");
    effects.put("START 1", () -> cluster.hookFails(overridesOf(1).containsKey(SIZE), 1));

    rolledBack();

    assertThat(overrides.values()).allMatch(Map::isEmpty);
  }

  @Test
  void shouldStartNodeThatCrashedAfterUpdateAndThenRestoreIt() {
    desired.put(SIZE, "100");
    effects.put(
        "UPDATE 1",
        () -> {
          effects.remove("UPDATE 1");
          cluster
              .notRunning("crashed", 1)
              .unresponsive(1)
              .configUnreadable(true, 1)
              .shrinkIsr("a", 1);
        });
    effects.put("START 1", () -> cluster.configUnreadable(false, 1));

    rolledBack();

    assertThat(commands).containsExactly("UPDATE 1", "ROLLBACK 1", "STOP 1", "START 1", "UPDATE 1");
  }

  @Test
  void shouldNotRestartOtherNodeThatFailsAfterItsConfigIsRestored() {
    desired.put(SIZE, "100");
    effects.put("UPDATE 1", () -> cluster.hookFails(!overridesOf(1).containsKey(SIZE), 1));
    effects.put("UPDATE 2", () -> cluster.hookFails(overridesOf(2).containsKey(SIZE), 2));

    assertThat(incomplete().nodeIds()).containsExactly(1);
    assertThat(incomplete().nodeIds()).containsExactly(1);

    assertThat(commands).doesNotContain("ROLLBACK 1", "BEFORE_STOP 1", "STOP 1");
  }

  @Test
  void shouldRestoreClusterDefaultThatTwoNodesChanged() {
    clusterDefaults.put(MIN_ISR, "1");
    desired.put(MIN_ISR, "2");
    failingCommands.add("BEFORE_STOP 1");
    assertThat(halt()).isInstanceOf(HaltReason.StepsFailed.class);
    failingCommands.clear();
    desired.put(MIN_ISR, "3");
    cluster.listenersUnavailable(true, 1);
    effects.put("UPDATE 2", () -> cluster.listenersUnavailable(false, 1));
    breakUntilRollback(cluster -> cluster.brokenListeners(1, "CLIENT"));

    rolledBack();

    assertThat(commands).contains("UPDATE 2");
    assertThat(clusterDefaults).isEqualTo(Map.of(MIN_ISR, "1"));
  }

  private void breakUntilRollback(UnaryOperator<MockCluster> defect) {
    effects.put(
        "START 1",
        () -> {
          var _ = defect.apply(cluster);
        });
    effects.put(
        "ROLLBACK 1",
        () ->
            effects.put(
                "START 1",
                () ->
                    cluster
                        .brokenListeners(1)
                        .canaryFails(false, 1)
                        .hookFails(false, 1)
                        .offlineLogDirs(1)
                        .isr("a", 1, 2, 3)));
  }

  private HaltReason.RolledBack rolledBack() {
    HaltReason reason = halt();
    assertThat(reason)
        .as("%s after %s", reason.message(), commands)
        .isInstanceOf(HaltReason.RolledBack.class);
    return (HaltReason.RolledBack) reason;
  }

  /** Returns what keeps the rollback from completing. */
  private HaltReason incomplete() {
    HaltReason reason = halt();
    assertThat(reason)
        .as("%s after %s", reason.message(), commands)
        .isInstanceOf(HaltReason.RollbackIncomplete.class);
    return reason.condition();
  }

  private HaltReason halt() {
    RollDecision decision = run();
    assertThat(decision).isInstanceOf(RollDecision.Halt.class);
    history = history.afterRetry();
    return ((RollDecision.Halt) decision).reason();
  }

  /** Starts or resumes the roll, and returns its last decision. */
  private RollDecision run() {

    for (int i = 0; i < MAX_DECISIONS; i++) {
      history.inMaintenance().forEach((id, state) -> runCommand(id, state.steps()));
      ClusterSnapshot snapshot = observe();
      history = Planner.track(snapshot, history, policy);
      history = RollTestDriver.takeSteps(snapshot, history, policy);
      RollDecision decision = Planner.decide(snapshot, history, policy);
      if (decision instanceof RollDecision.Execute batch) {
        execute(batch, snapshot);
      } else {
        history = history.after(decision);
        if (!(decision instanceof RollDecision.Wait)) {
          return decision;
        }
      }
    }
    throw new AssertionError("The roll did not end after " + commands);
  }

  private void execute(RollDecision.Execute batch, ClusterSnapshot snapshot) {
    assertThat(Planner.recheck(batch, snapshot, history, policy)).isEmpty();
    history = history.afterObservation(batch.nodes(), batch.time());
    var hooks = history.hooksBefore(batch);
    hooks.forEach((id, hook) -> history = history.after(id, hook));
    history = hooks.isEmpty() ? history.after(batch) : history;
    int id = batch.targets().firstKey();
    if (batch.actionFor(id) instanceof RequiredAction.Reconfigure(var operations)) {
      for (ConfigOperation operation : operations) {
        var level =
            operation.scope() == ConfigUpdateMode.CLUSTER_WIDE ? clusterDefaults : overridesOf(id);
        switch (operation) {
          case ConfigOperation.Set set -> level.put(set.key(), set.value());
          case ConfigOperation.Delete delete -> level.remove(delete.key());
        }
      }
      commands.add("UPDATE " + id);
      effects.getOrDefault("UPDATE " + id, () -> {}).run();
    }
  }

  private void runCommand(int id, Steps steps) {
    if (!steps.isRunning()) {
      return;
    }
    String command = steps.current() + " " + id;
    commands.add(command);
    if (failingCommands.contains(command)) {
      endCommand(id, new StepResult.Failed("exited with status 1"));
      return;
    }
    if (steps.current() == MaintenanceStep.STOP) {
      cluster.exited(id).shrinkIsr("a", id);
    } else if (steps.current() == MaintenanceStep.START) {
      cluster.restart(id);
      if (id <= 3) {
        cluster.expandIsr("a", id);
      }
    }
    effects.getOrDefault(command, () -> {}).run();
    endCommand(id, new StepResult.Succeeded());
  }

  private void endCommand(int id, StepResult result) {
    history = history.after(id, new NodeEvent.StepEnded(cluster.now, result));
  }

  private Map<String, String> overridesOf(int id) {
    return overrides.computeIfAbsent(id, _ -> new TreeMap<>());
  }

  private ClusterSnapshot observe() {
    for (int id = 1; id <= 3; id++) {
      Map<String, CurrentConfigEntry> entries = new TreeMap<>();
      clusterDefaults.forEach(
          (key, value) ->
              entries.put(
                  key, TestConfigs.entry(value, CurrentConfigEntry.Source.DYNAMIC_CLUSTER)));
      overridesOf(id)
          .forEach(
              (key, value) ->
                  entries.put(
                      key, TestConfigs.entry(value, CurrentConfigEntry.Source.DYNAMIC_BROKER)));
      cluster.configDiff(
          id,
          ConfigDiff.between(
              TestConfigs.desired(desired),
              CurrentConfig.of(entries, true, false, DynamicConfigSupport.WITH_LOG_DEFAULTS),
              KEYS,
              history.managedConfigs().forNode(id),
              policy.configApprovals(),
              ConfigFileChanges.between(Map.of(), desired)));
    }
    return cluster.advanceTime(RollTestDriver.POLL_INTERVAL).snapshot();
  }
}
