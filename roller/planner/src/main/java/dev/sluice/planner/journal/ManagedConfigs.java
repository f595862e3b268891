package dev.sluice.planner.journal;

import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.config.ManagedConfig;
import dev.sluice.planner.config.NodeConfigFingerprint;
import dev.sluice.planner.model.NodeAssessment;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;

/**
 * The dynamic configs that Sluice set and may therefore change again. Kept from one roll to the
 * next. Holds at most two values per node and key: the stored one and the one being set.
 *
 * @param fingerprints the unreported values that each node was last known to run with
 */
public record ManagedConfigs(
    Map<Integer, Set<ManagedConfig>> byNode, Map<Integer, NodeConfigFingerprint> fingerprints) {

  public static final ManagedConfigs NONE = new ManagedConfigs(Map.of(), Map.of());

  public ManagedConfigs {
    byNode = Map.copyOf(byNode);
    fingerprints = Map.copyOf(fingerprints);
  }

  public Set<ManagedConfig> forNode(int nodeId) {
    return byNode.getOrDefault(nodeId, Set.of());
  }

  /**
   * Adds the configs that a decision is about to set, and drops those that were replaced or
   * deleted.
   */
  public ManagedConfigs after(RollDecision decision) {
    return after(decision, true);
  }

  /** A rollback does not claim what it sets, because an original value may be the operator's. */
  ManagedConfigs after(RollDecision decision, boolean claimsUpdates) {
    Map<Integer, Set<ManagedConfig>> next = new TreeMap<>();
    Map<Integer, NodeConfigFingerprint> nextFingerprints = new TreeMap<>();
    for (NodeAssessment node : decision.nodes()) {
      node.configDiff()
          .flatMap(ConfigDiff::fingerprint)
          .or(() -> Optional.ofNullable(fingerprints.get(node.nodeId())))
          .ifPresent(fingerprint -> nextFingerprints.put(node.nodeId(), fingerprint));
      Set<ManagedConfig> configs = forNode(node.nodeId());
      if (node.configDiff().isPresent()) {
        Set<ManagedConfig> retained = toBeSet(node.configDiff().get().operations());
        if (!(claimsUpdates
            && decision instanceof RollDecision.Execute action
            && action.targets().get(node.nodeId()) instanceof RequiredAction.Reconfigure)) {
          retained.retainAll(configs); // An earlier update may not have reached the node yet.
        }
        retained.addAll(node.configDiff().get().managed());
        configs = Set.copyOf(retained);
      }
      if (!configs.isEmpty()) {
        next.put(node.nodeId(), configs);
      }
    }
    return new ManagedConfigs(next, nextFingerprints);
  }

  private static Set<ManagedConfig> toBeSet(List<ConfigOperation> operations) {
    Set<ManagedConfig> configs = new HashSet<>();
    for (ConfigOperation operation : operations) {
      if (operation instanceof ConfigOperation.Set set
          && set.scope() == ConfigUpdateMode.PER_BROKER
          && !set.secret()) {
        configs.add(new ManagedConfig(set.key(), set.value()));
      }
    }
    return configs;
  }
}
