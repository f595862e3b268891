package dev.sluice.planner;

import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.config.ManagedConfig;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The dynamic configs that Sluice set and may therefore change again. Kept from one roll to the
 * next. Holds at most two values per node and key: the stored one and the one being set.
 */
public record ManagedConfigs(Map<Integer, Set<ManagedConfig>> byNode) {

  public static final ManagedConfigs NONE = new ManagedConfigs(Map.of());

  public ManagedConfigs {
    byNode = Map.copyOf(byNode);
  }

  public Set<ManagedConfig> of(int nodeId) {
    return byNode.getOrDefault(nodeId, Set.of());
  }

  /**
   * Adds the configs that a decision is about to set, and drops those that were replaced or
   * deleted.
   */
  ManagedConfigs after(RollDecision plan) {
    Map<Integer, Set<ManagedConfig>> next = new TreeMap<>();
    for (NodeAssessment node : plan.servers()) {
      Set<ManagedConfig> configs = of(node.server());
      if (node.configuration().isPresent()) {
        Set<ManagedConfig> retained = toBeSet(node.configuration().get().operations());
        if (!(plan instanceof RollDecision.Act act
            && act.targets().get(node.server()) instanceof RequiredAction.Reconfigure)) {
          retained.retainAll(configs); // An earlier update may not have reached the node yet.
        }
        retained.addAll(node.configuration().get().managed());
        configs = Set.copyOf(retained);
      }
      if (!configs.isEmpty()) {
        next.put(node.server(), configs);
      }
    }
    return new ManagedConfigs(next);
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
