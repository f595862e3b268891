package dev.sluice.app.demo;

import dev.sluice.app.cli.roller.RollProgressPrinter;
import dev.sluice.app.cli.roller.RollTable;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.roller.RollSession;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.app.roller.config.RollConfigLoader.Result.Accepted;
import dev.sluice.app.roller.config.RollConfigLoader.Result.Rejected;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.roller.CompositeRollListener;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOptions;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollReport;
import dev.sluice.roller.RollStatusTracker;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/** Demo step that rolls the Kafka cluster and verifies the restart order. */
final class DemoRoll {

  /** Shortened to keep the demo brief. All readiness checks still apply. */
  private static final Duration MIN_READY_TIME = Duration.ofSeconds(3);

  private static final String REASON = "new certificates";

  private DemoRoll() {}

  /**
   * Returns whether each node was restarted once, one at a time, with the active controller last.
   */
  static boolean run(DemoEnvironment env) throws InterruptedException {
    var file = PlaygroundRollFile.write(env.kafka(), MIN_READY_TIME);
    env.println("$ sluice roll run -c " + file + " --reason '" + REASON + "'");
    try (var session = RollSession.open(loadConfig(file))) {
      var runner = session.runner();
      var tracker = new RollStatusTracker();
      var order = new RestartOrderRecorder();
      var progress = new RollProgressPrinter(env.terminal());
      var options =
          new RollOptions(Optional.of(REASON), Set.of(), Optional.empty(), Optional.empty(), false);
      var outcome =
          runner.run(
              options,
              new CompositeRollListener(List.of(tracker, order, progress)),
              (_, _, _) -> {});
      var report = tracker.status().orElseThrow().report();
      env.println("");
      RollTable.format(report).forEach(env::println);
      env.println(outcome.message());
      return verify(env, outcome, report, order);
    } catch (IOException e) {
      env.println(String.valueOf(e.getMessage()));
      return false;
    }
  }

  private static boolean verify(
      DemoEnvironment env, RollOutcome outcome, RollReport report, RestartOrderRecorder order) {
    boolean restartedOnce = order.batches.size() == Playground.NODE_COUNT && order.isOneAtATime();
    if (restartedOnce && order.isActiveControllerLast()) {
      env.println(
          "Each once, one at a time; server %d, the active controller, last."
              .formatted(order.batches.getLast().nodeIds().iterator().next()));
    } else {
      env.println(
          "Expected each server once and the active controller last, found " + order.batches);
    }
    return outcome instanceof RollOutcome.Finished
        && restartedOnce
        && order.isActiveControllerLast()
        && report.underMinIsr().isEmpty();
  }

  private static RollConfig loadConfig(Path file) {
    var result = new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.empty()).load(file);
    return switch (result) {
      case Accepted(var config, _) -> config;
      case Rejected(var issues) ->
          throw new IllegalStateException(
              "Expected a valid configuration of the roll, found " + issues);
    };
  }

  /** Records each batch together with the active controller at that time. */
  private static final class RestartOrderRecorder implements RollListener {

    private final List<Batch> batches = new ArrayList<>();
    private OptionalInt activeController = OptionalInt.empty();

    private record Batch(Set<Integer> nodeIds, OptionalInt activeController) {

      boolean includesActiveController() {
        return activeController.isPresent() && nodeIds.contains(activeController.getAsInt());
      }
    }

    @Override
    public void onDecision(Observation observation, RollDecision decision) {
      if (observation.snapshot().quorum() instanceof Known<QuorumStatus>(var quorum, _)) {
        activeController = quorum.leader();
      }
    }

    @Override
    public void onBatchStarted(RollDecision.Execute act) {
      batches.add(new Batch(Set.copyOf(act.targets().keySet()), activeController));
    }

    boolean isOneAtATime() {
      return batches.stream().allMatch(batch -> batch.nodeIds().size() == 1)
          && batches.stream().map(Batch::nodeIds).distinct().count() == batches.size();
    }

    boolean isActiveControllerLast() {
      return !batches.isEmpty()
          && batches.getLast().includesActiveController()
          && batches.stream().filter(Batch::includesActiveController).count() == 1;
    }
  }
}
