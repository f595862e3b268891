// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.config.ConfigOperation;
import java.util.ArrayList;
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

  /** Returns the restart of the node's host that this action is part of, if any. */
  default Optional<RestartReason.HostRestart> hostRestart() {
    return RestartReason.HostRestart.find(reasons());
  }

  /** Returns the reasons for a restart, or none if this is another action. */
  default List<RestartReason> reasons() {
    return List.of();
  }

  /** Returns a restart that has this action's reasons, but is part of the given host restart. */
  default Restart withHostRestart(RestartReason.HostRestart host) {
    List<RestartReason> all = new ArrayList<>(reasons());
    all.removeIf(RestartReason.HostRestart.class::isInstance);
    all.add(host);
    return new Restart(all);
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
      List<RestartReason> named = new ArrayList<>(reasons);
      if (reasons.size() > 1) {
        // The description of the batch already names the host.
        named.removeIf(
            reason -> reason instanceof RestartReason.HostRestart host && !host.reboots());
      }
      return summary()
          + ": "
          + named.stream().map(RestartReason::message).collect(Collectors.joining(", "));
    }
  }
}
