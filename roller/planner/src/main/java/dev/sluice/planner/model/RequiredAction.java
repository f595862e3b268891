package dev.sluice.planner.model;

import dev.sluice.planner.config.ConfigOperation;
import java.util.List;
import java.util.stream.Collectors;

/** The action that brings a node to its desired state. */
public sealed interface RequiredAction {

  /** Describes the action in one clause. */
  String message();

  /** The node is up to date. */
  record None() implements RequiredAction {
    @Override
    public String message() {
      return "needs nothing";
    }
  }

  /** The observations are insufficient to tell whether the node requires an action. */
  record Undetermined(String reason) implements RequiredAction {
    @Override
    public String message() {
      return "what it needs is not known: " + reason;
    }
  }

  /** A dynamic config update, which needs no restart. */
  record Reconfigure(List<ConfigOperation> operations) implements RequiredAction {
    public Reconfigure {
      operations = List.copyOf(operations);
      if (operations.isEmpty()) {
        throw new IllegalArgumentException(
            "expected at least one operation, found none; a server without operations needs nothing");
      }
    }

    @Override
    public String message() {
      return "reconfigure: "
          + operations.stream().map(ConfigOperation::message).collect(Collectors.joining(", "));
    }
  }

  /** A restart, or a start if the node is not running. Has at least one reason. */
  record Restart(List<RestartReason> reasons) implements RequiredAction {
    public Restart {
      reasons = List.copyOf(reasons);
      if (reasons.isEmpty()) {
        throw new IllegalArgumentException(
            "expected at least one reason to restart, found none; never restart without a reason");
      }
    }

    @Override
    public String message() {
      return "restart: "
          + reasons.stream().map(RestartReason::message).collect(Collectors.joining(", "));
    }
  }
}
