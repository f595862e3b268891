// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.runtime.journal.RollStore;
import dev.sluice.roller.runtime.lock.KafkaRollLockInspector;
import dev.sluice.roller.runtime.lock.QuotaLockEntries;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.ClusterObserver;
import dev.sluice.roller.runtime.observe.MetadataVersionProbe;
import java.io.IOException;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/** The nodes, clients, store and policy of one Kafka cluster. Not thread-safe. */
public final class ManagedCluster {
  private final ContextLoader contextLoader;
  private final RollStore store;
  private final RollPolicy policy;
  private final Clock clock = Clock.systemUTC();
  private ClusterObserver.Context context;

  /** Discovers the cluster's current nodes and supplies the clients that reach them. */
  @FunctionalInterface
  public interface ContextLoader {
    ClusterObserver.Context load() throws IOException, InterruptedException;
  }

  /**
   * Discovers the nodes.
   *
   * @param policy the policy before the options of a roll are applied
   */
  public ManagedCluster(ContextLoader contextLoader, RollStore store, RollPolicy policy)
      throws IOException, InterruptedException {
    this.contextLoader = contextLoader;
    this.store = store;
    this.policy = policy;
    this.context = contextLoader.load();
  }

  public String clusterId() {
    return context.clusterId();
  }

  /** Returns the platform's display name. */
  public String platformName() {
    return context.platform().name();
  }

  public List<RollNode> nodes() {
    return context.nodes();
  }

  /** Rediscovers the nodes, which may have been added or removed. */
  public void refreshNodes() throws IOException, InterruptedException {
    context.adminClients().reloadCredentials();
    context = contextLoader.load();
  }

  /** Returns the latest roll unless it finished. Does not require the lock. */
  public Optional<UnfinishedRoll> unfinishedRoll() throws IOException {
    return store.readUnfinishedRoll();
  }

  /** Returns a message if {@code metadata.version} can be upgraded, or if the check failed. */
  public Optional<String> metadataVersionNotice() throws InterruptedException {
    return MetadataVersionProbe.upgradeNotice(context);
  }

  ClusterObserver.Context context() {
    return context;
  }

  RollStore store() {
    return store;
  }

  RollPolicy policy() {
    return policy;
  }

  Clock clock() {
    return clock;
  }

  KafkaRollLockInspector lockInspector() {
    return new KafkaRollLockInspector(context.adminClients(), context.timeout());
  }

  QuotaLockEntries markEntries() {
    return QuotaLockEntries.ofMarks(context.adminClients(), context.timeout());
  }

  SortedSet<Integer> knownNodeIds() {
    SortedSet<Integer> ids = new TreeSet<>();
    context.nodes().forEach(node -> ids.add(node.id()));
    return ids;
  }

  void checkNodesExist(Set<Integer> nodeIds) throws IOException {
    SortedSet<Integer> knownIds = knownNodeIds();
    for (var id : nodeIds) {
      if (context.unmanagedNodes().containsKey(id)) {
        throw new IOException(
            "Cannot select node %d: %s.".formatted(id, context.unmanagedNodes().get(id)));
      }
      if (!knownIds.contains(id)) {
        throw new IOException(
            "Unknown node ID %d in --node. Known nodes: %s.".formatted(id, knownIds));
      }
    }
  }
}
