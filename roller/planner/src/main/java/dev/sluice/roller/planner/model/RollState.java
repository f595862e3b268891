// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import java.util.List;

/** The overall state of a roll. */
public sealed interface RollState {

  /** No node requires an action. */
  record Idle() implements RollState {}

  /** Nodes are being restarted or reconfigured. */
  record Rolling(List<Integer> nodeIds) implements RollState {
    public Rolling {
      nodeIds = List.copyOf(nodeIds);
    }
  }

  /** An action is required but not allowed now. */
  record Waiting(WaitReason reason) implements RollState {}

  /** The roll needs the operator's attention. */
  record Halted(HaltReason reason) implements RollState {}

  /** No maintenance window is open. */
  record OutOfWindow(WaitReason reason) implements RollState {}

  /** An action is required, but the operator has paused the roll. */
  record Paused() implements RollState {}

  /** Returns the state that a decision implies. */
  static RollState of(RollDecision decision) {
    return switch (decision) {
      case RollDecision.Done _ -> new Idle();
      case RollDecision.Execute action -> new Rolling(List.copyOf(action.targets().keySet()));
      case RollDecision.Halt(_, _, HaltReason reason, _) -> new Halted(reason);
      case RollDecision.Wait(_, _, WaitReason.RestartInProgress(List<NodeAssessment> restarting)) ->
          new Rolling(restarting.stream().map(NodeAssessment::nodeId).toList());
      case RollDecision.Wait(_, _, WaitReason.MaintenanceInProgress(var steps, _, _)) ->
          new Rolling(List.copyOf(steps.keySet()));
      case RollDecision.Wait(_, _, WaitReason.OutOfWindow reason) -> new OutOfWindow(reason);
      case RollDecision.Wait(_, _, WaitReason.Paused _) -> new Paused();
      case RollDecision.Wait(_, _, WaitReason reason) -> new Waiting(reason);
    };
  }

  /** Returns the name used in metrics and JSON. */
  default String label() {
    return switch (this) {
      case Idle _ -> "idle";
      case Rolling _ -> "rolling";
      case Waiting _ -> "waiting";
      case Halted _ -> "halted";
      case OutOfWindow _ -> "out_of_window";
      case Paused _ -> "paused";
    };
  }
}
