package dev.sluice.planner.journal;

import dev.sluice.planner.change.Check;
import dev.sluice.planner.change.Failure;
import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.NodeState;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import java.time.Instant;
import java.util.Collections;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The state of the cluster after a halt. An unattended roller starts a new roll only when the cause
 * is resolved or the required actions change.
 *
 * @param failedNodeId the node that caused the halt; empty if no node's recovery would resolve it
 * @param failedProcess the start time of that node's process, if only another process can recover
 * @param blocked whether the roll halted because all actions were blocked
 * @param requiredActions the codes of the required actions by node ID, omitting nodes that require
 *     none
 */
public record HaltSnapshot(
    Optional<Integer> failedNodeId,
    Optional<Instant> failedProcess,
    boolean blocked,
    SortedMap<Integer, String> requiredActions) {

  public HaltSnapshot {
    requiredActions = Collections.unmodifiableSortedMap(new TreeMap<>(requiredActions));
  }

  /**
   * Captures the state after a halt.
   *
   * @param decision a decision made after the halt, with an empty history
   */
  public static HaltSnapshot of(HaltReason haltReason, RollDecision decision) {
    HaltReason reason = haltReason.condition();
    Optional<Integer> failedNodeId =
        switch (reason) {
          case HaltReason.RestartFailed(int nodeId, _, _, _) -> Optional.of(nodeId);
          case HaltReason.UpToDateNodeDown(int nodeId, _) -> Optional.of(nodeId);
          default -> Optional.empty();
        };
    // Without the roll's history, a failed node looks ready if it is unfenced and in the ISR.
    boolean looksReady =
        reason instanceof HaltReason.RestartFailed(_, NodeState state, var type, _)
            && (state instanceof NodeState.Faulty
                || (state instanceof NodeState.CatchingUp(Check check, _, _)
                    && check != Check.REGISTRATION
                    && check != Check.ISR
                    && type != Failure.Type.UNCONFIRMED));
    Optional<Instant> failedProcess =
        decision.nodes().stream()
            .filter(node -> looksReady && failedNodeId.equals(Optional.of(node.nodeId())))
            .flatMap(node -> node.processStartedAt().stream())
            .findFirst();
    boolean blocked =
        reason instanceof HaltReason.BlockedTimeout
            || reason instanceof HaltReason.ClusterDegraded
            || reason instanceof HaltReason.CheckFailsBeforeChange
            || endsWithItsCause(reason);
    return new HaltSnapshot(
        failedNodeId, failedProcess, blocked, requiredActions(decision, failedNodeId));
  }

  /**
   * Returns whether a new roll may start.
   *
   * @param decision a decision made from a new snapshot, with an empty history
   */
  public boolean isResolved(RollDecision decision) {
    boolean recovered =
        failedNodeId.isPresent()
            && decision.nodes().stream()
                .anyMatch(
                    node ->
                        node.nodeId() == failedNodeId.get()
                            && node.isReady()
                            && node.outOfSyncCount() == 0
                            && !node.processStartedAt().equals(failedProcess));
    boolean unblocked =
        blocked
            && !(decision instanceof RollDecision.Wait)
            && !(decision instanceof RollDecision.Halt(_, _, HaltReason reason)
                && endsWithItsCause(reason));

    return recovered || unblocked || requiredActionsChanged(decision);
  }

  /** Returns whether the planner repeats the halt, without history, while its cause remains. */
  private static boolean endsWithItsCause(HaltReason reason) {
    return reason instanceof HaltReason.MissingAcls
        || reason instanceof HaltReason.PermanentErrors
        || reason instanceof HaltReason.OutageForbidden
        || reason instanceof HaltReason.UnmanagedNodes;
  }

  /** A failed observation is not a change; otherwise every timeout would reset the retry limits. */
  private boolean requiredActionsChanged(RollDecision decision) {
    var before = new TreeMap<>(requiredActions);
    var after = new TreeMap<>(requiredActions(decision, failedNodeId));
    for (NodeAssessment node : decision.nodes()) {
      if (node.requiredAction() instanceof RequiredAction.Undetermined
          || (node.isReady() && node.configDiff().isEmpty())) {
        before.remove(node.nodeId());
        after.remove(node.nodeId());
      }
    }
    return !before.equals(after);
  }

  /** Returns the codes of the required actions by node ID, omitting nodes that require none. */
  public static SortedMap<Integer, String> requiredActions(RollDecision decision) {
    return requiredActions(decision, Optional.empty());
  }

  /**
   * That the failed node does not serve is the failure itself, even if it shows only after the
   * startup timeout.
   */
  private static SortedMap<Integer, String> requiredActions(
      RollDecision decision, Optional<Integer> failedNodeId) {
    SortedMap<Integer, String> requiredActions = new TreeMap<>();
    for (NodeAssessment node : decision.nodes()) {
      String code = code(node.requiredAction(), failedNodeId.equals(Optional.of(node.nodeId())));
      if (!code.isEmpty()) {
        requiredActions.put(node.nodeId(), code);
      }
    }
    if (decision instanceof RollDecision.Halt(_, _, HaltReason.ConfigRejected _)) {
      // An approval or a corrected value ends this halt without changing what any node needs.
      for (NodeAssessment node : decision.nodes()) {
        if (!node.configChanges().isEmpty()) {
          requiredActions.merge(
              node.nodeId(),
              "ConfigRejected",
              (requiredAction, suffix) -> requiredAction + "; " + suffix);
        }
      }
    }
    return requiredActions;
  }

  /** The codes are persisted, so they must not depend on wording or contain secrets. */
  private static String code(RequiredAction action, boolean failed) {
    Stream<String> codes =
        switch (action) {
          case RequiredAction.Restart(var reasons) ->
              reasons.stream()
                  .filter(reason -> !(failed && reason instanceof RestartReason.NotServing))
                  .map(HaltSnapshot::code);
          case RequiredAction.Reconfigure(var operations) ->
              operations.stream().map(HaltSnapshot::code);
          case RequiredAction.None _, RequiredAction.Undetermined _ -> Stream.empty();
        };
    return codes.sorted().collect(Collectors.joining(";"));
  }

  private static String code(RestartReason reason) {
    return reason.kind()
        + ":"
        + switch (reason) {
          case RestartReason.RevisionChanged(String running, String desired) ->
              running + ">" + desired;
          case RestartReason.StaticConfigChanged(var keys) -> String.join(",", new TreeSet<>(keys));
          case RestartReason.ReconfigurationFailed(var keys) ->
              String.join(",", new TreeSet<>(keys));
          case RestartReason.Requested(_, _, Instant at) -> at.toString();
          case RestartReason.NotServing _, RestartReason.Repair _, RestartReason.Rollback _ -> "";
        };
  }

  private static String code(ConfigOperation operation) {
    return switch (operation) {
      case ConfigOperation.Set set ->
          "Set:" + set.scope() + ":" + set.key() + (set.secret() ? "" : "=" + set.value());
      case ConfigOperation.Delete delete -> "Delete:" + delete.scope() + ":" + delete.key();
    };
  }
}
