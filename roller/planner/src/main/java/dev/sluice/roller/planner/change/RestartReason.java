// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.change;

import dev.sluice.roller.planner.snapshot.PlatformStatus.RestartTrigger;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Optional;

/** The reason why a node must be restarted. */
public sealed interface RestartReason {

  /** Describes the reason in one clause. */
  String message();

  /** Returns the key under which the journal counts attempts. */
  default String kind() {
    return switch (this) {
      case RevisionChanged _ -> "revision_changed";
      case StaticConfigChanged _ -> "static_config_changed";
      case ReconfigurationFailed _ -> "reconfiguration_failed";
      case Requested _ -> "requested";
      case NotServing _ -> "not_serving";
      case Repair _ -> "repair";
      case Rollback _ -> "rollback";
      case HostRestart host -> host.reboots() ? "reboot" : "host";
      case StartedDuringHook _ -> "started_during_hook";
    };
  }

  /**
   * Returns whether this reason has the same cause as a previous one, meaning that the restart did
   * not help.
   */
  default boolean repeats(RestartReason previous) {
    return switch (this) {
      case StaticConfigChanged(List<String> keys) ->
          previous instanceof StaticConfigChanged(List<String> previousKeys)
              && !Collections.disjoint(keys, previousKeys);
      case ReconfigurationFailed(List<String> keys) ->
          previous instanceof ReconfigurationFailed(List<String> previousKeys)
              && !Collections.disjoint(keys, previousKeys);
      // These reasons can recur although the previous restart worked, so they do not show a restart
      // loop. The limit on restart attempts still applies.
      case NotServing _, Repair _, Rollback _, HostRestart _, StartedDuringHook _ -> false;
      case RevisionChanged _, Requested _ -> equals(previous);
    };
  }

  /** The running revision differs from the desired one. */
  record RevisionChanged(String running, String desired) implements RestartReason {
    @Override
    public String message() {
      return "revision changed from '%s' to '%s'".formatted(running, desired);
    }
  }

  /** Configs changed that take effect only at startup. */
  record StaticConfigChanged(List<String> keys) implements RestartReason {
    public StaticConfigChanged {
      keys = List.copyOf(keys);
    }

    @Override
    public String message() {
      if (keys.size() == 1) {
        return "needed to apply static config: " + keys.getFirst();
      }
      // Secrets share one hash, so an edit to one secret lists the unchanged secrets too.
      return "needed to apply one or more of these static configs: " + String.join(", ", keys);
    }
  }

  /** A dynamic config update did not take effect within the allowed attempts. */
  record ReconfigurationFailed(List<String> keys) implements RestartReason {
    public ReconfigurationFailed {
      keys = List.copyOf(keys);
    }

    @Override
    public String message() {
      return "dynamic config update failed or had no effect: " + String.join(", ", keys);
    }
  }

  /** The operator or the platform requested a restart. */
  record Requested(RestartTrigger trigger, String detail, Instant requestedAt)
      implements RestartReason {
    @Override
    public String kind() {
      return "requested_" + trigger.name().toLowerCase(Locale.ROOT);
    }

    @Override
    public String message() {
      return switch (trigger) {
        case ROLL, BY_HAND, POD_ANNOTATION -> "on request (" + detail + ")";
        case CERTIFICATE -> "certificate changed: " + detail;
        case VOLUME -> "volume resize pending: " + detail;
      };
    }
  }

  /** The node is running but not ready, and is known not to be in log recovery. */
  record NotServing(String reason) implements RestartReason {
    @Override
    public String message() {
      return "not ready: " + reason;
    }
  }

  /** The previous restart left the node unhealthy and halted the roll. */
  record Repair() implements RestartReason {
    @Override
    public String message() {
      return "repair after a failed restart";
    }
  }

  /** The rollback hook has undone a change that the node failed. */
  record Rollback() implements RestartReason {
    @Override
    public String message() {
      return "rollback";
    }
  }

  /**
   * The node stops and starts together with the other nodes on its host. A whileStopped hook or a
   * reboot runs only in a restart that has this reason.
   *
   * @param host a text such as "host kafka-1"
   * @param nodeIds the nodes that go together, brokers before controllers
   * @param steps the steps that run while all of these nodes are stopped. There are none if the
   *     nodes go together only because systemd would stop one with another.
   */
  record HostRestart(String host, List<Integer> nodeIds, List<MaintenanceStep> steps)
      implements RestartReason {
    public HostRestart {
      nodeIds = List.copyOf(nodeIds);
      steps = List.copyOf(steps);
    }

    /** Returns the host's restart among the reasons for a node's restart, if there is one. */
    public static Optional<HostRestart> find(List<RestartReason> reasons) {
      for (RestartReason reason : reasons) {
        if (reason instanceof HostRestart restart) {
          return Optional.of(restart);
        }
      }
      return Optional.empty();
    }

    public boolean reboots() {
      return steps.contains(MaintenanceStep.REBOOT);
    }

    public boolean hasHook() {
      return steps.contains(MaintenanceStep.WHILE_STOPPED);
    }

    /** Returns the node that runs the reboot command for the host. */
    public int ownerId() {
      return nodeIds.getFirst();
    }

    @Override
    public String message() {
      return reboots() ? "host reboot" : "maintenance of " + host;
    }
  }

  /** Something else started the node's process, which may lack the change that the hook made. */
  record StartedDuringHook() implements RestartReason {
    @Override
    public String message() {
      return "its process started before the whileStopped hook had ended";
    }
  }
}
