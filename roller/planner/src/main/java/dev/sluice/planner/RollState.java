package dev.sluice.planner;

import java.util.List;

/** The overall state of a roll. */
public sealed interface RollState {

  /** No node requires an action. */
  record Idle() implements RollState {}

  /** Nodes are being restarted or reconfigured. */
  record Rolling(List<Integer> servers) implements RollState {
    public Rolling {
      servers = List.copyOf(servers);
    }
  }

  /** An action is required but not allowed now. */
  record Waiting(WaitReason why) implements RollState {}

  /** The roll needs the operator's attention. */
  record Halted(HaltReason why) implements RollState {}

  /** No maintenance window is open. */
  record OutOfWindow(WaitReason why) implements RollState {}

  /** Returns the state that a decision implies. */
  static RollState of(RollDecision plan) {
    return switch (plan) {
      case RollDecision.Done _ -> new Idle();
      case RollDecision.Act act -> new Rolling(List.copyOf(act.targets().keySet()));
      case RollDecision.Halt(_, _, HaltReason why) -> new Halted(why);
      case RollDecision.Hold(_, _, WaitReason.AwaitingReturn(List<NodeAssessment> awaited)) ->
          new Rolling(awaited.stream().map(NodeAssessment::server).toList());
      case RollDecision.Hold(_, _, WaitReason.OutOfWindow why) -> new OutOfWindow(why);
      case RollDecision.Hold(_, _, WaitReason why) -> new Waiting(why);
    };
  }

  /** Returns the name used in metrics and JSON. */
  default String label() {
    return switch (this) {
      case Idle _ -> "Idle";
      case Rolling _ -> "Rolling";
      case Waiting _ -> "Waiting";
      case Halted _ -> "Halted";
      case OutOfWindow _ -> "OutOfWindow";
    };
  }
}
