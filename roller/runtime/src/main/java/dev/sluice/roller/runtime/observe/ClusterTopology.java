// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.apache.kafka.common.Node;

/**
 * The nodes that Kafka reports at one moment. No single request lists all of them.
 *
 * @param brokers the registered brokers by ID
 * @param includesFenced whether {@code brokers} includes those that are down, as it does since
 *     Kafka 4.0 (KIP-1073)
 * @param replicaIds the brokers in replica assignments; read only if {@code brokers} may omit one
 * @param brokerListError why a broker that hosts replicas may be missing from both collections
 * @param voterIds empty if the voters are unknown
 * @param laggingVoterIds the voters that have not fetched recently and may be down
 * @param observerIds the nodes that fetch the metadata log without voting
 * @param controllerHosts the hosts of current and former controllers by ID
 */
record ClusterTopology(
    Map<Integer, Node> brokers,
    boolean includesFenced,
    Set<Integer> replicaIds,
    Optional<String> brokerListError,
    Set<Integer> voterIds,
    Set<Integer> laggingVoterIds,
    Set<Integer> observerIds,
    Map<Integer, String> controllerHosts) {
  static final ClusterTopology UNREACHABLE =
      new ClusterTopology(
          Map.of(),
          false,
          Set.of(),
          Optional.of("no broker responds"),
          Set.of(),
          Set.of(),
          Set.of(),
          Map.of());

  Set<Integer> nodeIds() {
    Set<Integer> ids = new TreeSet<>(brokers.keySet());
    ids.addAll(replicaIds);
    ids.addAll(voterIds);
    ids.addAll(observerIds);
    return ids;
  }

  boolean isBroker(int id) {
    return brokers.containsKey(id) || replicaIds.contains(id);
  }
}
