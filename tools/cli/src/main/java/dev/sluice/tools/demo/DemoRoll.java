package dev.sluice.tools.demo;

import dev.sluice.app.cli.roller.RollProgressPrinter;
import dev.sluice.app.cli.roller.RollTable;
import dev.sluice.app.config.ConfigSchema;
import dev.sluice.app.roller.ConfiguredRollEnvironment;
import dev.sluice.app.roller.config.RollConfig;
import dev.sluice.app.roller.config.RollConfigLoader;
import dev.sluice.app.roller.config.RollConfigLoader.Result.Accepted;
import dev.sluice.app.roller.config.RollConfigLoader.Result.Rejected;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.QuorumStatus;
import dev.sluice.roller.CompositeRollListener;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOptions;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.status.RollReport;
import dev.sluice.roller.status.RollStatusTracker;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;

/** Demo step that rolls the Kafka cluster and verifies the restart order. */
final class DemoRoll {

  private static final String REASON = "new certificates";

  private DemoRoll() {}

  /** Succeeds if each node was restarted once, one at a time, with the active controller last. */
  static DemoStep.Result run(DemoEnvironment env) throws InterruptedException {
    var file = PlaygroundRollConfigWriter.write(env.kafka());
    env.printDetail("$ sluice roll run -c " + file + " --reason '" + REASON + "'");
    try (var session = ConfiguredRollEnvironment.openSession(loadConfig(file))) {
      var runner = session.runner();
      var tracker = new RollStatusTracker();
      var order = new RestartOrderRecorder();
      var progress = new RollProgressPrinter(env.progressTerminal(), false);
      var options = RollOptions.of(Optional.of(REASON), Set.of());
      var outcome =
          runner.run(
              options,
              new CompositeRollListener(List.of(tracker, order, progress)),
              env::printDetail,
              (_, _, _) -> {});
      var report = tracker.status().orElseThrow().report();
      RollTable.formatSummary(outcome, report).forEach(env::printDetail);
      return verify(outcome, report, order);
    } catch (IOException e) {
      return new DemoStep.Result(false, String.valueOf(e.getMessage()));
    }
  }

  private static DemoStep.Result verify(
      RollOutcome outcome, RollReport report, RestartOrderRecorder order) {
    if (!(outcome instanceof RollOutcome.Finished)) {
      return new DemoStep.Result(false, outcome.message());
    }
    boolean restartedOnce = order.batches.size() == Playground.NODE_COUNT && order.isOneAtATime();
    if (!restartedOnce || !order.isActiveControllerLast()) {
      return new DemoStep.Result(false, "Unexpected restart order: " + order.batches);
    }
    if (!report.underMinIsr().isEmpty()) {
      return new DemoStep.Result(
          false, "Partitions dropped below min.insync.replicas: " + report.underMinIsr());
    }
    return new DemoStep.Result(
        true, "one at a time, active controller last, no partition seen below min.insync.replicas");
  }

  private static RollConfig loadConfig(Path file) {
    var result = new RollConfigLoader(ConfigSchema.loadRoll(), _ -> Optional.empty()).load(file);
    return switch (result) {
      case Accepted(var config, _) -> config;
      case Rejected(var issues) ->
          throw new IllegalStateException("Invalid roll configuration: " + issues);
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
