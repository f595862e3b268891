package dev.sluice.planner.snapshot;

import dev.sluice.planner.config.ConfigChange;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The observed state of a cluster.
 *
 * @param now the time of the decision
 * @param servers the node statuses by node ID
 * @param quorum the metadata quorum
 * @param partitions the partitions of all topics; missing unless the decision needs them
 * @param reassignments the reassignments in progress
 * @param anotherRoll the name of another tool or operator that is restarting nodes
 * @param missingAcls missing cluster ACLs that make observations fail, so that retrying is futile
 * @param estimatedChanges by node ID, the destructive changes in the desired file of a node whose
 *     configuration cannot be read, relative to its running peers
 */
public record ClusterSnapshot(
    Instant now,
    SortedMap<Integer, NodeStatus> servers,
    Observed<QuorumStatus> quorum,
    Observed<PartitionTable> partitions,
    Observed<Reassignments> reassignments,
    Optional<String> anotherRoll,
    List<String> missingAcls,
    Map<Integer, List<ConfigChange>> estimatedChanges) {

  public ClusterSnapshot(
      Instant now,
      SortedMap<Integer, NodeStatus> servers,
      Observed<QuorumStatus> quorum,
      Observed<PartitionTable> partitions,
      Observed<Reassignments> reassignments,
      Optional<String> anotherRoll) {
    this(now, servers, quorum, partitions, reassignments, anotherRoll, List.of(), Map.of());
  }

  public ClusterSnapshot {
    Objects.requireNonNull(now, "now");
    Objects.requireNonNull(quorum, "quorum");
    Objects.requireNonNull(partitions, "partitions");
    Objects.requireNonNull(reassignments, "reassignments");
    Objects.requireNonNull(anotherRoll, "anotherRoll");
    missingAcls = List.copyOf(missingAcls);
    estimatedChanges = Map.copyOf(estimatedChanges);
    servers = Collections.unmodifiableSortedMap(new TreeMap<>(servers));
    servers.forEach(
        (id, server) -> {
          if (id != server.id()) {
            throw new IllegalArgumentException(
                "expected the reading of server " + id + ", found that of " + server.id());
          }
        });
  }

  /** Returns a copy in which observations made before the cutoff are missing. */
  public ClusterSnapshot withFactsNotBefore(Instant oldest) {
    SortedMap<Integer, NodeStatus> young = new TreeMap<>();
    servers.forEach((id, server) -> young.put(id, server.withFactsNotBefore(oldest)));
    return new ClusterSnapshot(
        now,
        young,
        quorum.notBefore(oldest),
        partitions.notBefore(oldest),
        reassignments.notBefore(oldest),
        anotherRoll,
        missingAcls,
        estimatedChanges);
  }

  public ClusterSnapshot withQuorum(Observed<QuorumStatus> other) {
    return new ClusterSnapshot(
        now, servers, other, partitions, reassignments, anotherRoll, missingAcls, estimatedChanges);
  }

  public ClusterSnapshot withPartitions(Observed<PartitionTable> other) {
    return new ClusterSnapshot(
        now, servers, quorum, other, reassignments, anotherRoll, missingAcls, estimatedChanges);
  }
}
