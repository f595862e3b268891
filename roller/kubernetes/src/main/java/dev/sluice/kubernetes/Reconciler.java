package dev.sluice.kubernetes;

import dev.sluice.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.planner.journal.UnfinishedRoll;
import dev.sluice.planner.model.KnownHalt;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollPlan;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOptions;
import dev.sluice.roller.RollOutcome;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts or resumes a roll whenever the planner has something to do. It has no rules of its own
 * about halts: it asks for a retry only if an operator has, so a halt lasts until the planner finds
 * its cause gone. Not thread-safe.
 */
final class Reconciler {

  private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);

  private final RollListener listener;
  private final RollControllerHealth health;
  private Optional<KnownHalt> knownHalt = Optional.empty();

  /** The operations of {@link RollRunner} that need Kafka. */
  interface Roller {
    RollDecision nextDecision(RollOptions options, RollListener observer)
        throws IOException, InterruptedException;

    RollOutcome run(RollOptions options) throws IOException, InterruptedException;
  }

  Reconciler(RollListener listener, RollControllerHealth health) {
    this.listener = listener;
    this.health = health;
  }

  void reconcile(ConfigMapJournal journal, Roller roller) throws IOException, InterruptedException {
    var unfinished = journal.unfinishedRoll();
    var halt = unfinished.flatMap(UnfinishedRoll::halt);
    knownHalt = halt.isPresent() ? knownHalt : Optional.empty();
    var options = RollOptions.of(Optional.empty(), Set.of()).withResolution(journal.resolution());

    if (unfinished.isPresent() && halt.isEmpty()) {
      var request = unfinished.get().request();
      options =
          RollOptions.of(request.reason(), request.nodeIds())
              .withResume(RollOptions.Resume.ALWAYS)
              .withResolution(journal.resolution());
    } else if (!journal.resolution().retry()) {
      var decision = roller.nextDecision(options, new HaltReporter());
      if (unfinished.isEmpty() && decision instanceof RollDecision.Done) {
        // Without fingerprints, the next edit of a dynamic config would restart the nodes.
        var managedConfigs = journal.managedConfigs().after(decision);
        if (!managedConfigs.equals(journal.managedConfigs())) {
          journal.saveManagedConfigs(managedConfigs);
        }
        health.reportLeading("idle: no action required");
        return;
      }
      if (knownHalt.filter(known -> known.follows(decision)).isPresent()) {
        health.reportLeading(halt.orElseThrow());
        return;
      }
    }
    health.reportLeading("rolling");
    knownHalt = Optional.empty();
    var outcome = roller.run(options);
    LOG.atInfo().addKeyValue("outcome", outcome.message()).log("Roll ended");
    health.reportLeading(outcome.message());
    if (outcome instanceof RollOutcome.Halted halted) {
      knownHalt = Optional.of(new KnownHalt(halted.halt().reason()));
    }
  }

  /** Shows the halt instead of a wait that would only lead to it again. */
  private final class HaltReporter implements RollListener {

    @Override
    public void onPlan(Supplier<RollPlan> planSupplier) {
      listener.onPlan(planSupplier);
    }

    @Override
    public void onDecision(Observation observation, RollDecision decision) {
      listener.onDecision(
          observation,
          knownHalt
              .filter(known -> known.follows(decision))
              .<RollDecision>map(
                  known -> new RollDecision.Halt(decision.time(), decision.nodes(), known.reason()))
              .orElse(decision));
    }
  }
}
