// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.journal;

import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.config.ManagedConfig;
import dev.sluice.roller.planner.config.NodeConfigFingerprint;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * The dynamic configs that Sluice set and may therefore change again. Kept from one roll to the
 * next. Holds at most two values per node and key: the stored one and the one being set.
 *
 * @param fingerprints by node ID, hashes of the values that the node runs with but Kafka does not
 *     report, such as passwords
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

  /**
   * Adds the configs that a decision is about to set, and drops the configs that were replaced or
   * deleted.
   *
   * @param claimsUpdates false during a rollback, which may restore a value that the operator set
   */
  ManagedConfigs after(RollDecision decision, boolean claimsUpdates) {
    Map<Integer, Set<ManagedConfig>> nextConfigs = new TreeMap<>();
    Map<Integer, NodeConfigFingerprint> nextFingerprints = new TreeMap<>();
    for (NodeAssessment node : decision.nodes()) {
      int nodeId = node.nodeId();
      var observed = node.configDiff().flatMap(ConfigDiff::fingerprint);
      if (observed.isPresent()) {
        nextFingerprints.put(nodeId, observed.get());
      } else if (fingerprints.containsKey(nodeId)) {
        nextFingerprints.put(nodeId, fingerprints.get(nodeId));
      }
      boolean updatesNode =
          decision instanceof RollDecision.Execute batch
              && batch.targets().get(nodeId) instanceof RequiredAction.Reconfigure;
      Set<ManagedConfig> configs = managedConfigsOf(node, claimsUpdates && updatesNode);
      if (!configs.isEmpty()) {
        nextConfigs.put(nodeId, configs);
      }
    }
    return new ManagedConfigs(nextConfigs, nextFingerprints);
  }

  /** Returns the configs from Sluice that the node still has, or that are on their way to it. */
  private Set<ManagedConfig> managedConfigsOf(NodeAssessment node, boolean claimsNewValues) {
    Set<ManagedConfig> recorded = forNode(node.nodeId());
    if (node.configDiff().isEmpty()) {
      return recorded;
    }
    ConfigDiff diff = node.configDiff().get();
    Set<ManagedConfig> configs = new HashSet<>(diff.managed());
    for (ManagedConfig config : toBeSet(diff.operations())) {
      // Keep a value that Sluice has sent even if the node does not report it yet, because the
      // update may still take effect.
      if (claimsNewValues || recorded.contains(config)) {
        configs.add(config);
      }
    }
    return Set.copyOf(configs);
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
