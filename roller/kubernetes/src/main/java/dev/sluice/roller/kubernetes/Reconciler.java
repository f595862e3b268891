// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.coordination.ConfigMapJournal;
import dev.sluice.roller.kubernetes.model.DesiredState;
import dev.sluice.roller.kubernetes.status.StatusRecorder;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.Resolution;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.KnownHalt;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.snapshot.PodStatus;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.lock.ForeignMarkException;
import dev.sluice.roller.runtime.lock.LockHeldException;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import dev.sluice.roller.runtime.session.RollOptions;
import dev.sluice.roller.runtime.session.RollRunner;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides at each poll of {@code roll serve} whether to start or resume a roll.
 *
 * <p>A pod that is down starts no roll unless some node needs a change. A halted roll runs again if
 * the operator asks for a retry, or if the planner no longer reaches the same halt. Not
 * thread-safe.
 */
final class Reconciler {

  private static final Logger LOG = LoggerFactory.getLogger(Reconciler.class);

  private final RollListener listener;
  private final RollControllerHealth health;

  /** The halt that this process last ran into, while the journal still ends with a halt. */
  private Optional<KnownHalt> knownHalt = Optional.empty();

  /** What the last roll was asked for when it began. */
  private Optional<DesiredState> lastAttempt = Optional.empty();

  /** Why the last roll could not begin, if another roller's lock or mark was the reason. */
  private Optional<String> refusal = Optional.empty();

  private String loggedUnreadyNodes = "";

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

  /** Returns whether a roll has ended whose outcome the next reconciliation must record. */
  boolean reconcile(ConfigMapJournal journal, Roller roller, StatusRecorder recorder)
      throws IOException, InterruptedException {
    Optional<UnfinishedRoll> unfinished = journal.unfinishedRoll();
    Optional<String> haltMessage = unfinished.flatMap(UnfinishedRoll::halt);
    // A new change gets a roll of its own, even if its first decision resembles the last halt.
    boolean hasNewChange =
        lastAttempt.isPresent() && !recorder.desiredState().asksNothingBeyond(lastAttempt.get());
    if (haltMessage.isEmpty() || hasNewChange) {
      knownHalt = Optional.empty();
    }
    Resolution resolution = journal.resolution();

    boolean wasInterrupted = unfinished.isPresent() && haltMessage.isEmpty();
    if (wasInterrupted) {
      RollRequest request = unfinished.get().request();
      LOG.debug("Resuming the interrupted roll that was requested at {}", request.requestedAt());
      RollOptions sameRequest = RollOptions.of(request.reason(), request.nodeIds());
      return roll(
          roller,
          sameRequest.withResume(RollOptions.Resume.ALWAYS).withResolution(resolution),
          recorder);
    }

    // Without a reason or node IDs, a roll changes only the nodes that need it.
    RollOptions options = RollOptions.of(Optional.empty(), Set.of()).withResolution(resolution);
    if (resolution.retry()) {
      LOG.debug("Starting a roll because the operator has asked for a retry");
      return roll(roller, options, recorder);
    }

    RollDecision preview = roller.nextDecision(options, new PreviewReporter(unfinished.isEmpty()));
    LOG.debug("A roll would begin with this decision: {}", preview.message());
    if (unfinished.isEmpty() && hasNothingToChange(preview)) {
      refusal = Optional.empty();
      saveConfigFingerprints(journal, preview);
      reportIdle(preview);
      recorder.recordIdle(preview, describeProblems(preview));
      return false;
    }
    if (leadsToKnownHalt(preview)) {
      health.reportLeading(haltMessage.orElseThrow());
      recorder.recordKnownHalt(haltMessage.orElseThrow());
      return false;
    }
    return roll(roller, options, recorder);
  }

  /**
   * Returns whether a roll would change no node, and would at most wait or halt for a node that is
   * down. Other halts need the operator, such as one for a rejected configuration.
   */
  private static boolean hasNothingToChange(RollDecision preview) {
    if (preview instanceof RollDecision.Halt halt
        && !(halt.reason() instanceof HaltReason.UpToDateNodeDown)) {
      return false;
    }
    return preview instanceof RollDecision.Done
        || preview.nodes().stream()
            .noneMatch(
                node ->
                    node.selected()
                        && (node.needsRestart() || node.needsConfigUpdate() || node.isChanging()));
  }

  /** Logs each Kubernetes node that has failed once, because no roll is there to name it. */
  private void reportIdle(RollDecision preview) {
    health.reportLeading("idle: " + describeProblems(preview).orElse("no action required"));
    String unreadyNodes =
        PodStatus.describeUnreadyNodes(
            preview.nodes().stream().flatMap(node -> node.platform().stream()).toList());
    if (!unreadyNodes.isEmpty() && !unreadyNodes.equals(loggedUnreadyNodes)) {
      LOG.warn("{}", unreadyNodes.strip());
    }
    loggedUnreadyNodes = unreadyNodes;
  }

  private static Optional<String> describeProblems(RollDecision preview) {
    var problems = new StringJoiner("; ");
    for (NodeAssessment node : preview.nodes()) {
      if (node.selected() && !node.state().isServing()) {
        problems.add("node " + node.nodeId() + " is " + node.state().message());
      } else if (cannotBeCompared(node)) {
        problems.add("node " + node.nodeId() + ": " + node.requiredAction().message());
      } else if (!node.selected() && !node.isUpToDate()) {
        problems.add("node " + node.nodeId() + " is " + node.actionMessage());
      }
    }
    return problems.length() == 0 ? Optional.empty() : Optional.of(problems.toString());
  }

  private static boolean cannotBeCompared(NodeAssessment node) {
    return node.selected()
        && node.isActive()
        && node.requiredAction() instanceof RequiredAction.Undetermined;
  }

  /**
   * Saves the hashes of the configs that the nodes run with. Without them, Sluice could not tell
   * which keys the next edit changes, and would restart the nodes even for a dynamic config.
   */
  private static void saveConfigFingerprints(ConfigMapJournal journal, RollDecision decision) {
    ManagedConfigs updated = journal.managedConfigs().after(decision);
    if (!updated.equals(journal.managedConfigs())) {
      journal.saveManagedConfigs(updated);
    }
  }

  /** Returns whether a roll that begins with this decision would only repeat the last halt. */
  private boolean leadsToKnownHalt(RollDecision preview) {
    return knownHalt.isPresent() && knownHalt.get().wouldRecurAfter(preview);
  }

  private boolean roll(Roller roller, RollOptions options, StatusRecorder recorder)
      throws IOException, InterruptedException {
    health.reportLeading("rolling");
    recorder.recordStart();
    lastAttempt = Optional.of(recorder.desiredState());
    knownHalt = Optional.empty();
    refusal = Optional.empty();
    RollOutcome outcome;
    try {
      outcome = roller.run(options);
    } catch (LockHeldException | ForeignMarkException e) {
      refusal = Optional.ofNullable(e.getMessage());
      throw e;
    }
    LOG.atInfo().addKeyValue("outcome", outcome.message()).log("Roll ended");
    health.reportLeading(outcome.message());
    if (outcome instanceof RollOutcome.Halted halted) {
      knownHalt = Optional.of(new KnownHalt(halted.halt().reason()));
    }
    return recorder.recordEnd(outcome);
  }

  /**
   * Forwards a previewed decision to the listener, as what {@code serve} does about it. If it
   * starts no roll, the status and the metrics show that it is idle, waits for another roller, or
   * is still halted.
   */
  private final class PreviewReporter implements RollListener {
    private final boolean betweenRolls;

    PreviewReporter(boolean betweenRolls) {
      this.betweenRolls = betweenRolls;
    }

    @Override
    public void onPlan(Supplier<RollPlan> planSupplier) {
      listener.onPlan(planSupplier);
    }

    @Override
    public void onDecision(Observation observation, RollDecision decision) {
      RollDecision reported = decision;
      if (betweenRolls && hasNothingToChange(decision)) {
        // If a serving node cannot be compared with its desired state, a change could be missed.
        // Keep reporting a wait instead of an idle roller, so that an alert can fire.
        boolean mayMissChange =
            decision instanceof RollDecision.Wait
                && decision.nodes().stream().anyMatch(Reconciler::cannotBeCompared);
        if (!mayMissChange && !(decision instanceof RollDecision.Done)) {
          reported = new RollDecision.Done(decision.time(), decision.nodes(), List.of(), List.of());
        }
      } else if (leadsToKnownHalt(decision)) {
        HaltReason reason = knownHalt.orElseThrow().reason();
        reported = new RollDecision.Halt(decision.time(), decision.nodes(), reason);
      } else if (refusal.isPresent()) {
        var reason = new WaitReason.ConcurrentRoll(refusal.get());
        reported = new RollDecision.Wait(decision.time(), decision.nodes(), reason);
      }
      listener.onDecision(observation, reported);
    }
  }
}
