// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.verify;

import dev.sluice.roller.planner.change.Progress;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import java.util.Optional;

/** Tells a changed node that is broken from one that is still starting. */
record StartupCheck(ChangedNode node) {

  /**
   * Finds a node that keeps exiting while its service manager keeps starting it. The node must have
   * exited since the previous poll, so earlier crashes never count against a process that stays up.
   */
  Optional<String> findCrashLoop() {
    Optional<Progress.Starts> earlier = node.previous().progress().starts();
    if (node.isServing() || !wasStartedByCommand() || earlier.isEmpty()) {
      return Optional.empty();
    }
    if (!(node.status().platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _))) {
      return Optional.empty();
    }
    int earlierRestarts = earlier.get().restarts();
    Progress.Starts starts = trackStarts().orElseThrow();
    boolean exitedAgain =
        platform.processState() == ProcessState.CANNOT_START || starts.restarts() > earlierRestarts;
    boolean hadTimeToSettle =
        node.hasElapsed(starts.firstSeenAt(), node.policy().timeouts().checkTimeout());
    if (earlierRestarts > 0 && exitedAgain && hadTimeToSettle) {
      String restarts = PlannerMessageFormat.count(earlierRestarts, "restart");
      return Optional.of(
          "it is in a crash loop, and has exited again after at least %s: %s"
              .formatted(restarts, platform.describeReason()));
    }
    return Optional.empty();
  }

  /** Returns evidence that a node that does not serve is broken, rather than still starting. */
  Optional<String> findStartupFailure() {
    if (!(node.status().platform() instanceof Known<PlatformStatus>(PlatformStatus platform, _))) {
      return Optional.empty();
    }
    if (platform.processState() == ProcessState.CANNOT_START && wasStartedByCommand()) {
      return Optional.of("it has exited: " + platform.describeReason());
    }
    // Kafka unfences a broker only after log recovery (BrokerServer.startup), so an unfenced broker
    // should respond.
    boolean running = node.runsChangedProcess() && platform.processState() == ProcessState.RUNNING;
    boolean startupComplete =
        node.status().isUnfenced() && !(node.observed() instanceof NodeState.Recovering);
    if (running && startupComplete && !node.status().responds()) {
      String cause = "it is unfenced, but does not serve Sluice on its advertised address";
      if (node.status().responsive() instanceof Missing<Boolean>(String reason)) {
        cause += " (" + reason + ")";
      }
      return Optional.of(cause);
    }
    return Optional.empty();
  }

  /**
   * Returns whether an operator's command has started the node. Only then does an exit count as a
   * failure. A pod gets more time, because it may only be waiting for a volume or for DNS.
   */
  private boolean wasStartedByCommand() {
    return node.previous().steps().isEmpty() && node.change().hasStartCommand();
  }

  /** Counts the processes seen since the roll started the node, to detect a crash loop. */
  Optional<Progress.Starts> trackStarts() {
    Optional<Progress.Starts> earlier = node.previous().progress().starts();
    boolean runsNewProcess =
        !node.change().isUpdate() && node.hasFullEffect() && node.previous().steps().isEmpty();
    if (!runsNewProcess) {
      return earlier;
    }
    if (earlier.isEmpty()) {
      return Optional.of(new Progress.Starts(node.now(), node.process().orElseThrow(), 0));
    }
    return Optional.of(earlier.get().after(node.process().orElseThrow()));
  }
}
