package dev.sluice.planner.plan;

import dev.sluice.planner.config.ConfigChange;
import dev.sluice.planner.config.ConfigChange.Action;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.journal.RollDirection;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.Remedy;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.policy.RollPolicy;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;

/** Rejects config changes that are invalid, or that go beyond what the operator asked for. */
final class ConfigApprovalChecks {

  private final List<NodeAssessment> nodes;
  private final List<NodeAssessment> selected;
  private final ClusterSnapshot snapshot;
  private final RollPolicy policy;
  private final RollDirection direction;

  ConfigApprovalChecks(
      List<NodeAssessment> nodes,
      ClusterSnapshot snapshot,
      RollPolicy policy,
      RollDirection direction) {
    this.direction = direction;
    this.snapshot = snapshot;
    this.nodes = nodes;
    this.selected =
        nodes.stream().filter(node -> !policy.skippedNodes().contains(node.nodeId())).toList();
    this.policy = policy;
  }

  /** Returns the reason why no action may be taken, if there is one. */
  Optional<HaltReason> beforeAction() {
    return invalidValue()
        .or(this::clusterWideChange)
        .or(() -> destructiveChange(selected))
        .or(this::uncheckedStart)
        .or(this::restartDropsDynamicConfigs)
        .map(HaltReason.ConfigRejected::new);
  }

  /** Returns the reason why a roll with nothing left to do has not succeeded, if there is one. */
  Optional<HaltReason> beforeCompletion() {
    String keys = String.join(",", NodeAssessment.configKeys(selected, Action.CONFLICT));
    return keys.isEmpty()
        ? unverifiedKeys()
        : Optional.of(
            new HaltReason.ConfigRejected(
                "The desired value of "
                    + keys
                    + " was not applied because a dynamic config overrides it."
                    + " Change the dynamic config with kafka-configs, or pass --overwrite-dynamic-config "
                    + keys
                    + " (not possible for secrets, plugin configs and placeholders; add those to configuration.ignored)."));
  }

  private Optional<String> invalidValue() {
    if (!direction.isForward()) {
      return Optional.empty(); // A rollback does not apply the desired configuration.
    }
    for (NodeAssessment node : selected) {
      List<String> errors = snapshot.node(node.nodeId()).startupConfig().typeErrors();
      if (!errors.isEmpty()) {
        return Optional.of(
            "Kafka would reject the desired configuration of node %d: %s. Correct the file. If a start script replaces the value, add its key to configuration.ignored."
                .formatted(node.nodeId(), String.join("; ", errors)));
      }
    }
    return Optional.empty();
  }

  private Optional<HaltReason> unverifiedKeys() {
    List<Integer> nodeIds =
        selected.stream()
            .filter(node -> !NodeAssessment.configKeys(List.of(node), Action.UNVERIFIED).isEmpty())
            .map(NodeAssessment::nodeId)
            .toList();
    return nodeIds.isEmpty()
        ? Optional.empty()
        : Optional.of(
            new HaltReason.ConfigRejected(
                "Cannot verify that nodes "
                    + nodeIds
                    + " use the desired value of "
                    + String.join(", ", NodeAssessment.configKeys(selected, Action.UNVERIFIED))
                    + ". Kafka does not report these values, and it is unknown whether they changed after the nodes started."
                    + " Add the keys to configuration.ignored, or restart the nodes once.",
                List.of(new Remedy.RequestRestart(nodeIds))));
  }

  private Optional<String> destructiveChange(List<NodeAssessment> candidates) {
    Set<String> keys = new TreeSet<>();
    List<String> examples = new ArrayList<>();
    for (NodeAssessment node : candidates) {
      for (ConfigChange change : changesOf(node)) {
        boolean unresolved = change.current() == null && change.desired() == null;
        if (change.destructive()
            && (!unresolved || node.requiredAction() instanceof RequiredAction.Restart)
            && !policy.configApprovals().allowsDestructive(change.key())
            && keys.add(change.key())) {
          String values =
              unresolved
                  ? "to a value that cannot be compared"
                  : "from %s to %s"
                      .formatted(
                          Objects.toString(change.current(), "unset"),
                          Objects.toString(
                              change.action() == Action.SKIPPED
                                  ? change.desired()
                                  : change.resulting(),
                              "unset"));
          examples.add("%s %s on node %d".formatted(change.key(), values, node.nodeId()));
        }
      }
    }
    return keys.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "Changing %s can delete data, or weaken durability or security. To proceed, pass --allow-destructive-config %s."
                .formatted(String.join(" and ", examples), String.join(",", keys)));
  }

  private List<ConfigChange> changesOf(NodeAssessment node) {
    return node.configDiff().isEmpty() && node.requiredAction() instanceof RequiredAction.Restart
        ? snapshot.node(node.nodeId()).startupConfig().estimatedChanges()
        : node.configChanges();
  }

  private Optional<String> restartDropsDynamicConfigs() {
    for (NodeAssessment node : selected) {
      var keys = node.configDiff().map(ConfigDiff::rejectedAtStartup).orElse(List.of());
      if (node.requiredAction() instanceof RequiredAction.Restart && !keys.isEmpty()) {
        return Optional.of(
            "Cannot restart node "
                + node.nodeId()
                + ": the dynamic value of "
                + String.join(", ", keys)
                + " is less than half or more than double the value in its properties file."
                + " Kafka would ignore its other dynamic configs too, including retention."
                + " Bring the two values within a factor of two first.");
      }
    }
    return Optional.empty();
  }

  /** A node that is down cannot be compared, so the unselected nodes are checked in its place. */
  private Optional<String> uncheckedStart() {
    return selected.stream()
        .filter(node -> node.isConfirmedDown() && node.configDiff().isEmpty())
        .filter(
            node -> node.requiredAction() instanceof RequiredAction.Restart && !node.isChanging())
        .findFirst()
        .flatMap(
            node ->
                destructiveChange(nodes)
                    .map(
                        message ->
                            "Node %d is down and may start with a change that is pending on other nodes. %s"
                                .formatted(node.nodeId(), message)));
  }

  private Optional<String> clusterWideChange() {
    for (NodeAssessment node : selected) {
      for (ConfigOperation operation : node.operations().orElse(List.of())) {
        if (operation.scope() != ConfigUpdateMode.CLUSTER_WIDE) {
          continue;
        }
        String key = operation.key();
        if (selected.size() < nodes.size()) {
          return Optional.of(
              "Cannot change the cluster-wide config %s in a roll that excludes nodes %s."
                  .formatted(key, policy.skippedNodes()));
        }
        for (NodeAssessment other : nodes) {
          if (other.isBroker()
              && other.configDiff().isPresent()
              && !desiredValue(other, key).equals(desiredValue(node, key))) {
            return Optional.of(
                "Nodes %d and %d have different desired values for the cluster-wide config %s."
                    .formatted(node.nodeId(), other.nodeId(), key));
          }
        }
      }
    }
    return Optional.empty();
  }

  private static Optional<String> desiredValue(NodeAssessment node, String key) {
    return node.configDiff().map(config -> config.desiredClusterDefaults().get(key));
  }
}
