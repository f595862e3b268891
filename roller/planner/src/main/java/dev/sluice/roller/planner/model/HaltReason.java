// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.model;

import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.change.RestartReason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** The reason why a roll halted. */
public sealed interface HaltReason {

  /** Describes the problem, without the remedies. */
  String message();

  /** Returns what the operator can do about this reason. A halt may have further remedies. */
  default List<Remedy> remedies() {
    return switch (this) {
      case ActionsFailed failed -> failed.condition().remedies();
      case RollbackIncomplete incomplete -> remediesDuringRollback(incomplete.obstacle());
      case Incidents _, RolledBack _ -> List.of();
      case StepsFailed _,
          NodeDownAfterRestart _,
          RestartLoop _,
          TooManyRestarts _,
          TooManyReconfigurations _ ->
          List.of(new Remedy.Retry());
      default -> List.of(new Remedy.EndCause());
    };
  }

  private static List<Remedy> remediesDuringRollback(HaltReason obstacle) {
    List<Remedy> remedies = new ArrayList<>(obstacle.remedies());
    remedies.add(new Remedy.NewRoll());
    return remedies;
  }

  /** Returns the condition that halted the roll, without the errors that preceded it. */
  default HaltReason condition() {
    return this;
  }

  /** Returns the nodes that caused the halt; empty if the cause lies elsewhere. */
  default List<Integer> nodeIds() {
    return switch (this) {
      case ActionsFailed failed -> failed.condition().nodeIds();
      case RolledBack rolledBack -> List.copyOf(rolledBack.causes().keySet());
      case RollbackIncomplete incomplete -> List.copyOf(incomplete.causes().keySet());
      case RestartFailed failed -> List.of(failed.nodeId());
      case NodeDownAfterRestart down -> List.of(down.nodeId());
      case RestartLoop loop -> List.of(loop.nodeId());
      case TooManyRestarts limit -> List.of(limit.nodeId());
      case TooManyReconfigurations limit -> List.of(limit.nodeId());
      case UpToDateNodeDown down -> List.of(down.nodeId());
      case Incidents(var incidents) ->
          incidents.stream().flatMap(incident -> incident.nodeIds().stream()).distinct().toList();
      default -> List.of();
    };
  }

  /** The roll saw outages that it had not announced, or shutdowns that were not controlled. */
  record Incidents(List<Incident> incidents) implements HaltReason {
    @Override
    public String message() {
      return incidents.stream().map(Incident::message).collect(Collectors.joining("; "));
    }
  }

  /** All actions are done, but the cluster is less healthy than before the roll. */
  record ClusterDegraded(List<String> problems) implements HaltReason {
    @Override
    public String message() {
      return "all nodes are done, but " + String.join("; ", problems);
    }
  }

  /** Hooks or other maintenance steps failed. */
  record StepsFailed(List<Integer> nodeIds, List<String> failures) implements HaltReason {
    public StepsFailed {
      failures = List.copyOf(failures);
    }

    @Override
    public String message() {
      return String.join("; ", failures);
    }
  }

  /**
   * The roll halted after restarts or config updates had failed.
   *
   * @param failures the last error by node ID
   */
  record ActionsFailed(HaltReason condition, SortedMap<Integer, String> failures)
      implements HaltReason {
    public ActionsFailed {
      failures = Collections.unmodifiableSortedMap(new TreeMap<>(failures));
    }

    @Override
    public String message() {
      String summary =
          condition instanceof TooManyRestarts(int nodeId, _, int attempts)
                  && failures.containsKey(nodeId)
              ? "gave up on node %d after %s"
                  .formatted(nodeId, PlannerMessageFormat.count(attempts, "restart attempt"))
              : condition.message();
      return summary + "; last error: " + String.join("; ", failures.values());
    }
  }

  /**
   * A changed node is faulty, or stopped making progress before it became ready.
   *
   * @param cause see {@link Failure#cause}
   */
  record RestartFailed(
      int nodeId, NodeState state, Failure.Type type, String cause, List<Remedy> remedies)
      implements HaltReason {
    @Override
    public String message() {
      return "node "
          + nodeId
          + " "
          + cause
          + (type == Failure.Type.UNCONFIRMED
              ? ". Sluice cannot tell whether this node is at fault"
              : "");
    }

    /**
     * Returns whether an incident occurred during the restart of this node, which has turned out to
     * be broken. Such an incident needs no waiver, because the failure already halts the roll.
     */
    public boolean explains(Incident incident) {
      if (incident.type() == Incident.Type.UNCLEAN_SHUTDOWN
          || incident.type() == Incident.Type.NEIGHBOR_STOPPED) {
        return false; // The stop command is at fault, and would kill the next node too.
      }
      boolean nodeIsBroken = type == Failure.Type.DEFECT || type == Failure.Type.STORAGE_LOST;
      return nodeIsBroken && incident.nodeIds().contains(nodeId);
    }
  }

  /** A node that had passed its checks no longer runs. */
  record NodeDownAfterRestart(int nodeId, NodeState state) implements HaltReason {
    @Override
    public String message() {
      return "node %d passed its checks, but has gone down since; it is %s"
          .formatted(nodeId, state.message());
    }
  }

  /** The canary has never worked, so no change could be verified with it. */
  record CheckFailsBeforeChange(String problem) implements HaltReason {
    @Override
    public String message() {
      return problem + ". No healthy node is changed while a check fails.";
    }
  }

  /**
   * Failed nodes were rolled back, and the cluster is as healthy as before the roll. This ends the
   * roll; it cannot be resumed.
   *
   * @param causes how each rolled back node had failed, by node ID
   * @param restoredConfigs whether dynamic configs were restored
   * @param changedNodeIds the other nodes that the roll restarted or ran a hook on
   */
  record RolledBack(
      SortedMap<Integer, String> causes, boolean restoredConfigs, List<Integer> changedNodeIds)
      implements HaltReason {
    @Override
    public String message() {
      String otherNodes = "No other node was restarted.";
      if (!changedNodeIds.isEmpty()) {
        String changed = PlannerMessageFormat.nodes(changedNodeIds);
        otherNodes = "The roll had already changed " + changed + ", which it did not roll back.";
      }
      String rolledBack = PlannerMessageFormat.nodes(causes.keySet());
      String configs = restoredConfigs ? ", restored the dynamic configs" : "";
      return "%s. Rolled back %s%s, and the cluster is as healthy as before the roll. %s The change may still be waiting for a restart elsewhere."
          .formatted(String.join("; ", causes.values()), rolledBack, configs, otherNodes);
    }
  }

  /**
   * A rollback halted. Running the same command continues it.
   *
   * @param causes how each node of the rollback had failed, by node ID
   */
  record RollbackIncomplete(SortedMap<Integer, String> causes, HaltReason obstacle)
      implements HaltReason {
    @Override
    public HaltReason condition() {
      return obstacle.condition();
    }

    @Override
    public String message() {
      return "%s. The rollback of %s did not complete: %s"
          .formatted(
              String.join("; ", causes.values()),
              PlannerMessageFormat.nodes(causes.keySet()),
              describeObstacle());
    }

    private String describeObstacle() {
      if (!(obstacle instanceof RestartFailed failure)
          || !causes.containsKey(failure.nodeId())
          || failure.type() != Failure.Type.DEFECT) {
        return obstacle.message();
      }
      return "its command succeeded and will not run again, but " + failure.message();
    }
  }

  /** The reason for a restart is still present after the restart. */
  record RestartLoop(int nodeId, RestartReason reason) implements HaltReason {
    @Override
    public String message() {
      return "node %d was restarted but still needs a restart for the same reason: %s"
          .formatted(nodeId, reason.message());
    }
  }

  /** A node reached the restart limit for one kind of reason. */
  record TooManyRestarts(int nodeId, RestartReason reason, int restarts) implements HaltReason {
    @Override
    public String message() {
      if (reason instanceof RestartReason.HostRestart host) {
        return "the maintenance of %s was postponed %d times, and the lines above say why; if they say that a node was started, stop whatever starts Kafka there, such as Puppet or the hook"
            .formatted(host.host(), restarts);
      }
      return "node %d still needs a restart after %d attempts: %s"
          .formatted(nodeId, restarts, reason.message());
    }
  }

  /** Kafka keeps rejecting requests for a reason that waiting does not resolve. */
  record PermanentErrors(List<String> errors) implements HaltReason {
    public PermanentErrors {
      errors = List.copyOf(errors);
    }

    @Override
    public String message() {
      return String.join("; ", errors);
    }
  }

  /** The roll cannot finish without an outage that the policy forbids. */
  record OutageForbidden(List<BlockedNode> blocked) implements HaltReason {
    public OutageForbidden {
      blocked = List.copyOf(blocked);
    }

    @Override
    public String message() {
      return "outages are forbidden"
          + BlockedNode.formatSuffix(blocked)
          + ". Add replicas or voters, or exempt the node from the outage rule.";
    }
  }

  /**
   * The roll could never restart the nodes of some hosts, however long it waited.
   *
   * @param problems for each such host, sentences that name the cause and the way out
   */
  record CannotStopHost(List<String> problems) implements HaltReason {
    public CannotStopHost {
      problems = List.copyOf(problems);
    }

    @Override
    public String message() {
      return String.join(" ", problems);
    }
  }

  /** Nodes have passed, but services that stopped with them do not run again. */
  record ServicesStopped(List<BlockedNode> nodes, List<String> waiverIds) implements HaltReason {
    @Override
    public String message() {
      return BlockedNode.summarize(nodes)
          + ". Start each such service. To let another --after-ready start it on the remaining hosts, also add --resume.";
    }

    @Override
    public List<Remedy> remedies() {
      return List.of(new Remedy.EndCause(), new Remedy.Waive(waiverIds));
    }
  }

  /** The principal is not authorized to read what the safety checks need. */
  record MissingAcls(List<String> acls) implements HaltReason {
    public MissingAcls {
      acls = List.copyOf(acls);
    }

    @Override
    public String message() {
      return "cannot verify that the roll is safe because the Kafka principal lacks these ACLs: "
          + String.join("; ", acls)
          + ". Grant them and remove any matching DENY ACL.";
    }
  }

  /**
   * A node is down although it is up to date, so other nodes may also fail if they are restarted.
   */
  record UpToDateNodeDown(int nodeId, NodeState state) implements HaltReason {
    @Override
    public String message() {
      return "node %d is down although it is up to date, so other nodes may also fail if restarted; it is %s. This roll will not start it. If the latest change broke it, undo or correct that change"
          .formatted(nodeId, state.message());
    }
  }

  /** A node's configuration keeps diverging although each update took effect. */
  record TooManyReconfigurations(int nodeId, List<String> keys, int attempts)
      implements HaltReason {
    public TooManyReconfigurations {
      keys = List.copyOf(keys);
    }

    @Override
    public String message() {
      return "Node %d was reconfigured %d times and differs again in %s. Check whether another tool is changing its configuration."
          .formatted(nodeId, attempts, String.join(", ", keys));
    }
  }

  /** All other work is done, but the cluster has nodes that the platform cannot manage. */
  record UnmanagedNodes(List<BlockedNode> nodes) implements HaltReason {
    public UnmanagedNodes {
      nodes = List.copyOf(nodes);
    }

    @Override
    public String message() {
      return "the roll does not cover the whole cluster"
          + BlockedNode.formatSuffix(nodes)
          + ". To exclude a node, set 'skip: true' under 'nodes' or select the others with --node.";
    }
  }

  /** A config change lacks the operator's approval or cannot be applied as requested. */
  record ConfigRejected(String message, List<Remedy> remedies) implements HaltReason {

    public ConfigRejected(String message) {
      this(message, List.of(new Remedy.EndCause()));
    }
  }

  /**
   * All required actions were blocked, and no node made progress within the timeout or ever can.
   */
  record BlockedTimeout(Duration blockedFor, List<BlockedNode> blocked) implements HaltReason {
    public BlockedTimeout {
      blocked = List.copyOf(blocked);
    }

    @Override
    public String message() {
      String time =
          blockedFor.isZero()
              ? ""
              : " without progress for " + PlannerMessageFormat.duration(blockedFor);
      return "blocked" + time + BlockedNode.formatSuffix(blocked);
    }
  }
}
