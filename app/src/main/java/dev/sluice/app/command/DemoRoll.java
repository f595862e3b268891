package dev.sluice.app.command;

import dev.sluice.app.configuration.ConfigurationSchema;
import dev.sluice.app.configuration.RollConfigLoader;
import dev.sluice.app.configuration.RollConfigLoader.Outcome.Accepted;
import dev.sluice.app.configuration.RollConfigLoader.Outcome.Rejected;
import dev.sluice.app.configuration.RollConfiguration;
import dev.sluice.app.run.Playground;
import dev.sluice.app.run.PlaygroundRoll;
import dev.sluice.app.run.RollListeners;
import dev.sluice.app.run.RollRunner;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollListener;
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
  private static final Duration STEADY_HOLD = Duration.ofSeconds(3);

  private static final String REASON = "new certificates";

  private DemoRoll() {}

  /**
   * Returns whether each node was restarted once, one at a time, with the active controller last.
   */
  static boolean play(DemoEnvironment stage) throws InterruptedException {
    var file = PlaygroundRoll.write(stage.kafka(), STEADY_HOLD);
    stage.tell("$ sluice roll run -c " + file + " --reason '" + REASON + "'");
    try (var running = RollRunner.open(configuration(file))) {
      var scribe = new RollStatusTracker();
      var order = new Order();
      var progress = new RollProgress(stage.terminal());
      var wish =
          new RollRunner.Wish(
              Optional.of(REASON), Set.of(), Optional.empty(), Optional.empty(), false);
      var outcome =
          running.run(wish, new RollListeners(List.of(scribe, order, progress)), (_, _, _) -> {});
      var report = scribe.current().orElseThrow().report();
      stage.tell("");
      RollTable.of(report).forEach(stage::tell);
      stage.tell(outcome.sentence());
      return judged(stage, outcome, report, order);
    } catch (IOException e) {
      stage.tell(String.valueOf(e.getMessage()));
      return false;
    }
  }

  private static boolean judged(
      DemoEnvironment stage, RollOutcome outcome, RollReport report, Order order) {
    boolean once = order.batches.size() == Playground.SERVERS && order.alone();
    if (once && order.activeLast()) {
      stage.tell(
          "Each once, one at a time; server %d, the active controller, last."
              .formatted(order.batches.getLast().servers().iterator().next()));
    } else {
      stage.tell(
          "Expected each server once and the active controller last, found " + order.batches);
    }
    return outcome instanceof RollOutcome.Finished
        && once
        && order.activeLast()
        && report.starved().isEmpty();
  }

  private static RollConfiguration configuration(Path file) {
    var outcome =
        new RollConfigLoader(ConfigurationSchema.loadRoll(), _ -> Optional.empty()).read(file);
    return switch (outcome) {
      case Accepted(var configuration, _) -> configuration;
      case Rejected(var findings) ->
          throw new IllegalStateException(
              "Expected a valid configuration of the roll, found " + findings);
    };
  }

  /** Records each batch together with the active controller at that time. */
  private static final class Order implements RollListener {

    private final List<Batch> batches = new ArrayList<>();
    private OptionalInt active = OptionalInt.empty();

    private record Batch(Set<Integer> servers, OptionalInt active) {

      boolean takesActive() {
        return active.isPresent() && servers.contains(active.getAsInt());
      }
    }

    @Override
    public void decided(Observation look, RollDecision plan) {
      if (look.view().quorum() instanceof Known<QuorumStatus>(var quorum, _)) {
        active = quorum.leader();
      }
    }

    @Override
    public void acting(RollDecision.Act act) {
      batches.add(new Batch(Set.copyOf(act.targets().keySet()), active));
    }

    boolean alone() {
      return batches.stream().allMatch(batch -> batch.servers().size() == 1)
          && batches.stream().map(Batch::servers).distinct().count() == batches.size();
    }

    boolean activeLast() {
      return !batches.isEmpty()
          && batches.getLast().takesActive()
          && batches.stream().filter(Batch::takesActive).count() == 1;
    }
  }
}
