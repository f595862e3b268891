// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.JournalReplay;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.Resolution;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollProgress;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.policy.MaintenanceWindow;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.policy.RollTimeouts;
import dev.sluice.roller.runtime.journal.FileJournal;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.status.ForecastRecorder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.DayOfWeek;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CancellationException;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class RollLoopTest {

  private static final RollLoopConfig FAST_POLLING =
      new RollLoopConfig(Duration.ZERO, Optional.empty());

  private static final String REJECTION = "the eviction is forbidden";

  private final FakeRollCluster cluster = new FakeRollCluster();
  private final List<RollDecision> decisions = new ArrayList<>();
  private final RollListener listener =
      new RollListener() {
        @Override
        public void onDecision(Observation observation, RollDecision decision) {
          decisions.add(decision);
        }
      };

  @TempDir private Path dir;

  private Path file() {
    return dir.resolve("journal.jsonl");
  }

  private RollLoop loop(RollJournal journal) {
    return new RollLoop(cluster, cluster, journal, listener, FAST_POLLING);
  }

  private RollOutcome roll() throws IOException, InterruptedException {
    try (var journal = FileJournal.open(file())) {
      var unfinished = journal.unfinishedRoll();
      if (unfinished.isEmpty()) {
        journal.append(JournalEntry.Request.of(cluster.request, RollHistory.EMPTY));
      }
      return loop(journal)
          .run(journal.replay().historyFor(true, Resolution.RETRY, Set.of()), RollPolicy.DEFAULT);
    }
  }

  @Test
  void shouldRestartEveryNodeOnceWithActiveControllerLast() throws Exception {
    assertThat(roll()).isInstanceOf(RollOutcome.Finished.class);
    assertThat(cluster.actions.stream().filter(action -> action.startsWith("restart")))
        .containsExactly("restart 2", "restart 3", "restart 1");
  }

  @Test
  @Timeout(60)
  void shouldEndPauseWhenStepEnds() throws Exception {
    cluster.stepExecutor =
        new StepExecutor() {
          private int polls;

          @Override
          public List<MaintenanceStep> steps() {
            return List.of(MaintenanceStep.REPLACE_POD);
          }

          @Override
          public void start(int nodeId, NodeChange state) {}

          // Reports its result only once, like a command that is killed for its timeout.
          @Override
          public Optional<StepResult> poll(int nodeId, Steps steps) {
            polls++;
            return polls == 3 ? Optional.of(new StepResult.Failed("timed out")) : Optional.empty();
          }
        };
    var endOnFailure =
        new RollListener() {
          @Override
          public void onActionFailed(int nodeId, String reason) {
            throw new CancellationException(reason);
          }
        };
    var endlessPause =
        new RollLoopConfig(Duration.ofDays(1), Optional.empty(), RemedyFormat.COMMAND_LINE);
    try (var journal = FileJournal.open(file())) {
      journal.append(JournalEntry.Request.of(cluster.request, RollHistory.EMPTY));
      var loop = new RollLoop(cluster, cluster, journal, endOnFailure, endlessPause);

      assertThatThrownBy(() -> loop.run(RollHistory.EMPTY, RollPolicy.DEFAULT))
          .hasMessage("timed out");
    }
  }

  @Test
  void shouldLogDecisionAndDroppedBatchAtDebugLevel() throws Exception {
    var logger = (Logger) LoggerFactory.getLogger(RollLoop.class);
    var appender = new ListAppender<ILoggingEvent>();
    appender.start();
    logger.addAppender(appender);
    logger.setLevel(Level.DEBUG);
    try (var journal = FileJournal.open(file())) {
      var loop = loop(journal);
      loop.stopAfterBatch("a test");
      loop.run(RollHistory.EMPTY, RollPolicy.DEFAULT);
    } finally {
      logger.setLevel(null);
      logger.detachAppender(appender);
    }

    assertThat(appender.list)
        .extracting(ILoggingEvent::getFormattedMessage)
        .containsSubsequence(
            "Decision: " + decisions.getFirst().message(),
            "Node 1 waits, because the roll must first restart a combined node",
            "Dropped the batch of node 2: a test");
  }

  @Test
  void shouldHaltAfterDeniedAction() throws Exception {
    cluster.beforeExecute = () -> cluster.missingAcls = List.of("AlterConfigs on Cluster");

    assertThat(roll().message()).contains("halted", "AlterConfigs on Cluster");
    assertThat(cluster.actions).filteredOn(action -> action.startsWith("restart")).hasSize(1);
  }

  @Test
  void shouldElectPreferredLeaderAfterNodeReturns() throws Exception {
    roll();
    assertThat(cluster.actions).endsWith("restart 1", "elect t-0");
  }

  @Test
  void shouldElectOnlyReplicaOfPartitionThatStaysOffline() throws Exception {
    cluster.hasUnreplicatedPartition = true;

    assertThat(roll()).isInstanceOf(RollOutcome.Finished.class);
    assertThat(cluster.actions).startsWith("restart 2", "elect unreplicated-0", "restart 3");
  }

  @Test
  void shouldJournalStepBeforeStartingIt() throws Exception {
    List<Integer> journaled = new ArrayList<>();
    cluster.beforeExecute =
        () -> {
          var replay = new JournalReplay();
          try {
            FileJournal.readEntries(file(), replay);
          } catch (IOException e) {
            throw new UncheckedIOException(e);
          }
          var states = replay.unfinishedRoll().orElseThrow().history().inMaintenance();
          assertThat(states.values()).allMatch(state -> state.steps().isRunning());
          journaled.addAll(states.keySet());
        };

    roll();

    assertThat(journaled).containsExactly(2, 3, 1);
    assertThat(Files.readString(file())).contains("\"2\":\"restart: on request");
  }

  @Test
  @Tag("integration")
  void shouldResumeWithoutDuplicateRestartsAfterCrashAtAnyStep() throws Exception {
    for (int step = 1; step < 40; step++) {
      assertResumesAfterCrashAt(step);
    }
  }

  private void assertResumesAfterCrashAt(int step) throws Exception {
    Files.deleteIfExists(file());
    var fixture = new RollLoopTest();
    fixture.dir = dir;
    int[] calls = {0};
    fixture.cluster.afterObserve =
        () -> {
          if (++calls[0] == step) {
            throw new IllegalStateException("Simulated roller crash");
          }
        };
    fixture.cluster.beforeExecute =
        () -> {
          if (++calls[0] == step) {
            throw new IllegalStateException("Simulated roller crash");
          }
        };
    try {
      fixture.roll();
    } catch (IllegalStateException _) {
      assertThat(fixture.roll()).isInstanceOf(RollOutcome.Finished.class);
    }
    assertThat(fixture.cluster.actions.stream().filter(action -> action.startsWith("restart")))
        .as("crash at step " + step)
        .containsExactlyInAnyOrder("restart 1", "restart 2", "restart 3");
  }

  @Test
  void shouldHaltWithLogTailWhenNodeDoesNotReturn() throws Exception {
    cluster.beforeExecute = () -> cluster.failingNode = Optional.of(2);

    var halted = (RollOutcome.Halted) roll();

    assertThat(halted.logTails()).containsOnlyKeys(2);
    assertThat(cluster.actions).containsExactly("restart 2");
  }

  @Test
  void shouldHaltWithoutLogTailForWeakerSecurity() throws Exception {
    cluster.losesAuthorizer = true;

    var halted = (RollOutcome.Halted) roll();

    assertThat(halted.message()).contains("may protect less than before");
    assertThat(halted.logTails()).isEmpty();
  }

  @Test
  void shouldHaltWithCauseWhenRestartKeepsFailing() throws Exception {
    cluster.restartFailure = Optional.of(REJECTION);

    assertThat(roll().message())
        .isEqualTo(
            "halted: gave up on node 2 after 3 restart attempts; last error: action on node 2 failed: the eviction is forbidden. Fix the cause, and run the same command again.");
  }

  @Test
  void shouldRememberFailureAcrossCrash() throws Exception {
    cluster.restartFailure = Optional.of(REJECTION);
    cluster.beforeExecute =
        () ->
            cluster.beforeExecute =
                () -> {
                  throw new IllegalStateException("Simulated roller crash");
                };
    assertThatThrownBy(this::roll).hasMessage("Simulated roller crash");

    try (var journal = FileJournal.open(file())) {
      assertThat(journal.unfinishedRoll().orElseThrow().history().actionFailures())
          .isEqualTo(Map.of(2, "action on node 2 failed: " + REJECTION));
    }
  }

  @Test
  void shouldForgetFailureOnceNodeIsUpToDate() throws Exception {
    int[] calls = {0};
    cluster.beforeExecute =
        () -> {
          cluster.restartFailure = ++calls[0] == 1 ? Optional.of(REJECTION) : Optional.empty();
          cluster.failingNode = Optional.of(3).filter(_ -> !restarts().isEmpty());
        };

    assertThat(roll().message()).contains("node 3 did not become ready").doesNotContain(REJECTION);
  }

  @Test
  void shouldWaitAfterExternalRestart() throws Exception {
    int[] calls = {0};
    cluster.afterObserve =
        () -> {
          if (++calls[0] == 6) {
            cluster.startTimes.put(3, cluster.now);
          }
        };
    assertThat(roll()).isInstanceOf(RollOutcome.Finished.class);
    assertThat(decisions)
        .filteredOn(
            decision ->
                decision instanceof RollDecision.Wait hold
                    && hold.reason() instanceof WaitReason.ConcurrentRoll)
        .isNotEmpty();
  }

  @Test
  void shouldWaitForRestartedNodeBeforeStopping() throws Exception {
    try (var journal = FileJournal.open(file())) {
      journal.append(JournalEntry.Request.of(cluster.request, RollHistory.EMPTY));
      var loop = loop(journal);
      cluster.beforeExecute = () -> loop.stopAfterBatch("a test");

      assertThat(loop.run(RollHistory.EMPTY, RollPolicy.DEFAULT))
          .isInstanceOf(RollOutcome.Stopped.class);
      assertThat(decisions.getLast()).isNotInstanceOf(RollDecision.Wait.class);
      // Otherwise a resumed roll would verify the node again.
      assertThat(journal.unfinishedRoll().orElseThrow().history().forNode(2).change())
          .isInstanceOf(NodeChange.Accepted.class);
    }
    assertThat(cluster.actions.stream().filter(action -> action.startsWith("restart"))).hasSize(1);
  }

  @Test
  void shouldNotStartBatchAfterDeadline() throws Exception {
    try (var journal = FileJournal.open(file())) {
      journal.append(JournalEntry.Request.of(cluster.request, RollHistory.EMPTY));
      var config = FAST_POLLING.withDeadline(Optional.of(cluster.now));
      var loop = new RollLoop(cluster, cluster, journal, listener, config);

      assertThat(loop.run(RollHistory.EMPTY, RollPolicy.DEFAULT))
          .isInstanceOf(RollOutcome.Stopped.class);
    }
    assertThat(cluster.actions).isEmpty();
  }

  @Test
  void shouldStopDuringLongWatchAndLeaveNodeToNextRun() throws Exception {
    try (var journal = FileJournal.open(file())) {
      journal.append(JournalEntry.Request.of(cluster.request, RollHistory.EMPTY));
      var loop = loop(journal);
      cluster.beforeExecute = () -> loop.stopAfterBatch("a test");

      var outcome = loop.run(RollHistory.EMPTY, withMinReadyTime(Duration.ofMinutes(5)));

      assertThat(outcome).isInstanceOf(RollOutcome.Stopped.class);
      assertThat(outcome.message()).contains("node 2 will be watched again");
      assertThat(journal.unfinishedRoll().orElseThrow().history().forNode(2).change())
          .isInstanceOf(NodeChange.Verifying.class);
    }
  }

  @Test
  void shouldFinishRollbackAfterRequestToStop() throws Exception {
    RollOutcome outcome = rollBadChange(loop -> loop.stopAfterBatch("a test"));

    assertThat(outcome).isInstanceOf(RollOutcome.Halted.class);
    assertThat(cluster.actions)
        .filteredOn(action -> action.startsWith("restart"))
        .containsExactly("restart 2", "restart 2");
  }

  @Test
  void shouldNotRestartNodeForRollbackAfterLockIsLost() throws Exception {
    RollOutcome outcome = rollBadChange(loop -> loop.cancel("the lock is lost"));

    assertThat(outcome.message()).contains("the lock is lost", "the rollback is unfinished");
    assertThat(cluster.actions).containsOnlyOnce("restart 2");
  }

  /** Rolls a change that fails its first node, with a rollback hook that does nothing. */
  private RollOutcome rollBadChange(Consumer<RollLoop> duringRestart) throws Exception {
    cluster.losesAuthorizer = true;
    StepExecutor restarts = cluster.stepExecutor;
    cluster.stepExecutor =
        new StepExecutor() {
          @Override
          public List<MaintenanceStep> steps() {
            return List.of(MaintenanceStep.ROLLBACK, MaintenanceStep.RESTART);
          }

          @Override
          public void start(int nodeId, NodeChange state) throws IOException {
            if (state.steps().current() == MaintenanceStep.RESTART) {
              restarts.start(nodeId, state);
            }
          }

          @Override
          public Optional<StepResult> poll(int nodeId, Steps steps) {
            return Optional.of(new StepResult.Succeeded());
          }
        };
    try (var journal = FileJournal.open(file())) {
      var loop = loop(journal);
      cluster.beforeExecute = () -> duringRestart.accept(loop);
      return loop.run(RollHistory.EMPTY, RollPolicy.DEFAULT);
    }
  }

  @Test
  void shouldNotStartBatchWhenStoppedDuringRecheck() throws Exception {
    try (var journal = FileJournal.open(file())) {
      var loop = loop(journal);
      cluster.afterObserve =
          () -> {
            if (!decisions.isEmpty()) {
              loop.stopAfterBatch("a test");
            }
          };

      assertThat(loop.run(RollHistory.EMPTY, RollPolicy.DEFAULT))
          .isInstanceOf(RollOutcome.Stopped.class);
    }
    assertThat(cluster.actions).isEmpty();
  }

  @Test
  void shouldNotStartBatchWhenDeadlinePassesDuringRecheck() throws Exception {
    try (var journal = FileJournal.open(file())) {
      // Each observation takes five seconds.
      var config = FAST_POLLING.withDeadline(Optional.of(cluster.now.plusSeconds(7)));
      var loop = new RollLoop(cluster, cluster, journal, listener, config);

      assertThat(loop.run(RollHistory.EMPTY, RollPolicy.DEFAULT))
          .isInstanceOf(RollOutcome.Stopped.class);
    }
    assertThat(cluster.actions).isEmpty();
  }

  @Test
  void shouldNotStartBatchWhenWindowClosesDuringRecheck() throws Exception {
    var window =
        new MaintenanceWindow(
            EnumSet.allOf(DayOfWeek.class),
            LocalTime.MIDNIGHT,
            Duration.ofSeconds(7),
            ZoneOffset.UTC);
    try (var journal = FileJournal.open(file())) {
      var config = FAST_POLLING.withDeadline(Optional.of(cluster.now.plusSeconds(60)));
      new RollLoop(cluster, cluster, journal, listener, config)
          .run(RollHistory.EMPTY, withMaintenanceWindows(RollPolicy.DEFAULT, List.of(window)));
    }
    assertThat(decisions.getFirst()).isInstanceOf(RollDecision.Execute.class);
    assertThat(cluster.actions).isEmpty();
  }

  @Test
  void shouldOnlyRepairAfterWindowAndDeadline() throws Exception {
    cluster.beforeExecute = () -> cluster.failingNode = Optional.of(2);
    assertThat(roll()).isInstanceOf(RollOutcome.Halted.class);
    cluster.beforeExecute = () -> cluster.failingNode = Optional.empty();
    var closed =
        new MaintenanceWindow(
            EnumSet.of(DayOfWeek.SUNDAY), LocalTime.NOON, Duration.ofHours(1), ZoneOffset.UTC);

    try (var journal = FileJournal.open(file())) {
      new RollLoop(
              cluster,
              cluster,
              journal,
              listener,
              FAST_POLLING.withDeadline(Optional.of(cluster.now)))
          .run(
              journal.replay().historyFor(true, Resolution.RETRY, Set.of()),
              withMaintenanceWindows(RollPolicy.DEFAULT, List.of(closed)));
    }

    assertThat(cluster.actions).containsExactly("restart 2", "restart 2");
    assertThat(cluster.now)
        .as("before the next window")
        .isBefore(closed.nextOpening(cluster.request.requestedAt()));
  }

  @Test
  void shouldRestartOnceWhenNodeClocksAreBehind() throws Exception {
    cluster.clockLag = Duration.ofMinutes(10);

    assertThat(roll()).isInstanceOf(RollOutcome.Finished.class);
    assertThat(restarts()).containsExactly("restart 2", "restart 3", "restart 1");
  }

  @Test
  void shouldRestartOnceWhenPlatformCorrectsClocksThatAreAhead() throws Exception {
    cluster.clockLag = Duration.ofHours(-2);
    cluster.reportsHostTime = true;

    assertThat(roll()).isInstanceOf(RollOutcome.Finished.class);
    assertThat(restarts()).containsExactly("restart 2", "restart 3", "restart 1");
  }

  @Test
  void shouldNotRestartWhenNodeClocksAreAhead() throws Exception {
    cluster.clockLag = Duration.ofHours(-2);
    cluster.beforeExecute = () -> fail("No action should be executed");
    try (var journal = FileJournal.open(file())) {
      var loop = loop(journal);
      cluster.afterObserve = () -> loop.stopAfterBatch("a test");

      assertThat(loop.run(RollHistory.EMPTY, RollPolicy.DEFAULT))
          .isInstanceOf(RollOutcome.Stopped.class);
    }
    assertThat(decisions.getLast().message()).contains("clock skew detected");
  }

  @Test
  void shouldFinishWhenClockJumpsBackward() throws Exception {
    cluster.beforeExecute =
        () -> {
          if (cluster.actions.isEmpty()) {
            cluster.now = cluster.now.minus(Duration.ofMinutes(10));
          }
        };

    assertThat(roll()).isInstanceOf(RollOutcome.Finished.class);
    assertThat(restarts()).containsExactly("restart 2", "restart 3", "restart 1");
  }

  @Test
  void shouldNotRestartTwiceWhenClockJumpsForward() throws Exception {
    cluster.beforeExecute = () -> cluster.now = cluster.now.plus(Duration.ofHours(1));

    roll();
    assertThat(restarts()).hasSizeLessThanOrEqualTo(3).doesNotHaveDuplicates();
  }

  @Test
  void shouldJournalProgressAndEstimateAfterFirstBatch() throws Exception {
    try (var journal = FileJournal.open(file())) {
      journal.append(JournalEntry.Request.of(cluster.request, RollHistory.EMPTY));
      new RollLoop(cluster, cluster, journal, new ForecastRecorder(journal), FAST_POLLING)
          .run(RollHistory.EMPTY, RollPolicy.DEFAULT);
    }

    List<JournalEntry.Forecast> forecasts = new ArrayList<>();
    FileJournal.readEntries(
        file(),
        entry -> {
          if (entry instanceof JournalEntry.Forecast forecast) {
            forecasts.add(forecast);
          }
        });
    assertThat(forecasts.getFirst().nodes().remaining()).containsExactly(1, 2, 3);
    assertThat(forecasts.getFirst().secondsLeft()).isEmpty();
    var secondBatch = new RollProgress(List.of(2), List.of(3), List.of(), List.of(1));
    assertThat(forecasts)
        .filteredOn(forecast -> forecast.nodes().equals(secondBatch))
        .first()
        .satisfies(forecast -> assertThat(forecast.secondsLeft().orElseThrow()).isPositive());
    assertThat(forecasts.getLast().nodes().done()).containsExactly(1, 2, 3);
  }

  @Test
  void shouldRepeatElectionUntilNodeLeads() throws Exception {
    cluster.ignoredElections = 2;

    assertThat(roll()).isInstanceOf(RollOutcome.Finished.class);
    assertThat(cluster.actions).endsWith("restart 1", "elect t-0", "elect t-0", "elect t-0");
  }

  private List<String> restarts() {
    return cluster.actions.stream().filter(action -> action.startsWith("restart")).toList();
  }

  @Test
  void shouldNotActWhenJournalWriteFails() throws Exception {
    try (var journal = FileJournal.open(file())) {
      journal.append(JournalEntry.Request.of(cluster.request, RollHistory.EMPTY));
      var failingJournal =
          new RollJournal() {
            @Override
            public ManagedConfigs managedConfigs() {
              return ManagedConfigs.NONE;
            }

            @Override
            public void saveManagedConfigs(ManagedConfigs configs) {
              throw new UncheckedIOException(new IOException("No space left on device"));
            }

            @Override
            public JournalReplay replay() {
              return journal.replay();
            }

            @Override
            public void append(JournalEntry entry) {
              throw new UncheckedIOException(new IOException("No space left on device"));
            }

            @Override
            public void close() {}
          };

      assertThatThrownBy(() -> loop(failingJournal).run(RollHistory.EMPTY, RollPolicy.DEFAULT))
          .isInstanceOf(UncheckedIOException.class);
    }
    assertThat(cluster.actions).isEmpty();
  }

  private static RollPolicy withMinReadyTime(Duration minReadyTime) {
    RollPolicy policy = RollPolicy.DEFAULT;
    RollTimeouts defaults = policy.timeouts();
    var timeouts =
        new RollTimeouts(
            defaults.observationTimeout(),
            defaults.startupTimeout(),
            minReadyTime,
            defaults.restartProgressTimeout(),
            defaults.blockedTimeout());
    return new RollPolicy(
        timeouts,
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        policy.exemptions(),
        policy.maintenanceWindows(),
        policy.configApprovals(),
        policy.expectedVersion(),
        policy.verify());
  }

  private static RollPolicy withMaintenanceWindows(
      RollPolicy policy, List<MaintenanceWindow> maintenanceWindows) {
    return new RollPolicy(
        policy.timeouts(),
        policy.maxParallel(),
        policy.minIsrMargin(),
        policy.continueWithNodesDown(),
        policy.forbidOutages(),
        policy.skippedNodes(),
        policy.exemptions(),
        maintenanceWindows,
        policy.configApprovals(),
        policy.expectedVersion(),
        policy.verify());
  }
}
