// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.config.ConfigOperation;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;

/** The action that brings a node to its desired state. */
public sealed interface RequiredAction {

  /** Describes the action in one clause. */
  String message();

  /** Names the action without its reasons or operations. */
  default String summary() {
    return switch (this) {
      case None _ -> "no action required";
      case Undetermined _ -> "cannot tell whether a restart is needed";
      case Reconfigure _ -> "reconfigure";
      case Restart _ -> "restart";
    };
  }

  /** Returns the reboot that a restart is part of, if any. */
  default Optional<RestartReason.Reboot> reboot() {
    if (this instanceof Restart(List<RestartReason> reasons)) {
      return RestartReason.Reboot.find(reasons);
    }
    return Optional.empty();
  }

  /** The node is up to date. */
  record None() implements RequiredAction {
    @Override
    public String message() {
      return summary();
    }
  }

  /** The observations are insufficient to tell whether the node requires an action. */
  record Undetermined(String reason) implements RequiredAction {
    @Override
    public String message() {
      return summary() + ": " + reason;
    }
  }

  /** A dynamic config update, which needs no restart. */
  record Reconfigure(List<ConfigOperation> operations) implements RequiredAction {
    /**
     * Creates a reconfiguration.
     *
     * @throws IllegalArgumentException if there is no operation
     */
    public Reconfigure {
      operations = List.copyOf(operations);
      if (operations.isEmpty()) {
        throw new IllegalArgumentException("A reconfiguration requires at least one operation");
      }
    }

    @Override
    public String message() {
      return summary()
          + ": "
          + operations.stream().map(ConfigOperation::message).collect(Collectors.joining(", "));
    }
  }

  /** A restart, or a start if the node is not running. Has at least one reason. */
  record Restart(List<RestartReason> reasons) implements RequiredAction {
    /**
     * Creates a restart.
     *
     * @throws IllegalArgumentException if there is no reason
     */
    public Restart {
      reasons = List.copyOf(reasons);
      if (reasons.isEmpty()) {
        throw new IllegalArgumentException("A restart requires at least one reason");
      }
    }

    @Override
    public String message() {
      return summary()
          + ": "
          + reasons.stream().map(RestartReason::message).collect(Collectors.joining(", "));
    }
  }
}
