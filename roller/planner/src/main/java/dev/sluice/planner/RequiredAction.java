package dev.sluice.planner;

import dev.sluice.planner.config.ConfigOperation;
import java.util.List;
import java.util.stream.Collectors;

/** The action that brings a node to its desired state. */
public sealed interface RequiredAction {

  /** Describes the action in one clause. */
  String sentence();

  /** The node is up to date. */
  record Nothing() implements RequiredAction {
    @Override
    public String sentence() {
      return "needs nothing";
    }
  }

  /** The observations are insufficient to tell whether the node requires an action. */
  record Undetermined(String why) implements RequiredAction {
    @Override
    public String sentence() {
      return "what it needs is not known: " + why;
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
    public String sentence() {
      return "reconfigure: "
          + operations.stream().map(ConfigOperation::sentence).collect(Collectors.joining(", "));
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
    public String sentence() {
      return "restart: "
          + reasons.stream().map(RestartReason::sentence).collect(Collectors.joining(", "));
    }
  }
}
