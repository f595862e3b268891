// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.change.Check;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.Observed.Missing;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.RemoteRead;
import dev.sluice.roller.planner.snapshot.RemoteRead.Outcome;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.TopicPartition;

/**
 * Reads a few tiered partitions of a broker just before it is changed, and the same ones afterward
 * until that succeeds. Use only on the roll thread.
 */
final class RemoteStorageMonitor {

  /** Each read is a request to the remote store, which may be slow and may cost money. */
  private static final int MAX_READS = 3;

  private static final int MAX_CANDIDATES = 1_000;

  private static final Observed<List<RemoteRead>> NO_READS =
      Observed.known(List.of(), Instant.EPOCH);

  /**
   * How long a change waits for a baseline. A brief fault of the store must not turn the check off,
   * and a lasting fault must not block the roll that repairs it.
   */
  private static final Duration BASELINE_TIMEOUT = Duration.ofSeconds(90);

  private final Map<Integer, Observed<List<RemoteRead>>> readsByBroker = new HashMap<>();
  private final Map<Integer, Instant> unreadableSince = new HashMap<>();
  private final RemoteReadThrottle throttle = new RemoteReadThrottle();

  /**
   * Reads from the brokers whose result is missing or outdated.
   *
   * @param nextBatchIds the nodes that are about to be changed, and need a baseline
   * @param changedBrokerIds the brokers that serve again after their change
   */
  void refresh(
      ClusterSnapshot snapshot,
      Brokers brokers,
      RollHistory history,
      Set<Integer> nextBatchIds,
      Set<Integer> changedBrokerIds) {
    for (NodeStatus node : snapshot.nodes().values()) {
      Optional<Change> change = history.forNode(node.id()).change().pending();
      boolean failedBefore = reads(node.id()) instanceof Missing<?>;
      try {
        if (change.isPresent()) {
          verify(node, change.get(), changedBrokerIds.contains(node.id()), snapshot, brokers);
        } else if (nextBatchIds.contains(node.id()) || failedBefore) {
          takeBaseline(node.id(), snapshot, brokers);
        }
      } catch (IOException e) {
        readsByBroker.put(node.id(), Observed.missing(ParallelProbeRunner.errorMessage(e)));
      }
    }
  }

  Observed<List<RemoteRead>> reads(int nodeId) {
    return readsByBroker.getOrDefault(nodeId, NO_READS);
  }

  private void takeBaseline(int brokerId, ClusterSnapshot snapshot, Brokers brokers)
      throws IOException {
    List<RemoteRead> reads = List.of();
    try {
      reads = sample(brokerId, snapshot, brokers);
      unreadableSince.remove(brokerId);
    } catch (IOException e) {
      Instant since = unreadableSince.computeIfAbsent(brokerId, _ -> snapshot.now());
      if (snapshot.now().isBefore(since.plus(BASELINE_TIMEOUT))) {
        throw e;
      }
    }
    readsByBroker.put(brokerId, Observed.known(reads, snapshot.now()));
  }

  /**
   * Chooses among the partitions that the broker will lead after its restart, whoever leads now.
   *
   * @throws IOException also if there are remote records, and none could be read
   */
  private List<RemoteRead> sample(int brokerId, ClusterSnapshot snapshot, Brokers brokers)
      throws IOException {
    List<RemoteRead> reads = new ArrayList<>();
    for (var led : findTiered(snapshot.knownPartitions(), brokerId).entrySet()) {
      List<TopicPartition> found =
          new RemoteStorageProbe(brokers, led.getKey()).findRemoteRecords(led.getValue());
      int count = Math.min(found.size(), MAX_READS - reads.size());
      reads.addAll(read(led.getKey(), found.subList(0, count), snapshot, brokers));
    }
    if (reads.stream().anyMatch(read -> read.outcome() == Outcome.SUCCEEDED)) {
      return reads;
    }
    for (RemoteRead read : reads) {
      if (read.outcome() != Outcome.NO_REMOTE_RECORDS) {
        throw new IOException("the leader of " + read.partition() + " returned " + read.error());
      }
    }
    return reads;
  }

  private List<RemoteRead> read(
      int leaderId, List<TopicPartition> partitions, ClusterSnapshot snapshot, Brokers brokers)
      throws IOException {
    NodeStatus leader = snapshot.nodes().get(leaderId);
    if (partitions.isEmpty() || leader == null) {
      return List.of();
    }
    var process =
        new RemoteReadThrottle.BrokerProcess(
            leaderId, leader.platform().toOptional().map(PlatformStatus::since));
    return throttle.run(
        process, snapshot.now(), () -> new RemoteStorageProbe(brokers, leaderId).read(partitions));
  }

  private void verify(
      NodeStatus node,
      Change change,
      boolean servesChange,
      ClusterSnapshot snapshot,
      Brokers brokers)
      throws IOException {
    List<String> names = change.baseline().remotePartitions();
    boolean needsCheck = !names.isEmpty() && !change.waived().contains(Check.REMOTE_STORAGE);
    if (!needsCheck || (servesChange && hasSucceededAfter(change, node))) {
      return;
    }
    if (!servesChange) {
      throw new IOException("the broker is not serving yet");
    }
    if (snapshot.partitions() instanceof Missing<?>) {
      throw new IOException("the partitions could not be described");
    }
    List<TopicPartition> led = new ArrayList<>();
    snapshot
        .knownPartitions()
        .forEach(
            partition -> {
              if (partition.isLedBy(node.id()) && names.contains(partition.name())) {
                led.add(new TopicPartition(partition.topic(), partition.partition()));
              }
            });
    List<RemoteRead> reads = read(node.id(), led, snapshot, brokers);
    readsByBroker.put(node.id(), Observed.known(reads, snapshot.now()));
  }

  /** Returns whether the node's current process has read every partition since the change. */
  private boolean hasSucceededAfter(Change change, NodeStatus node) {
    return reads(node.id()) instanceof Known<List<RemoteRead>>(var reads, Instant observedAt)
        && observedAt.isAfter(change.since())
        && !node.processChangedAfter(observedAt)
        && reads.size() == change.baseline().remotePartitions().size()
        && reads.stream().allMatch(read -> read.outcome() == Outcome.SUCCEEDED);
  }

  /**
   * Returns the online partitions of tiered topics that prefer a broker, by the ID of their leader.
   */
  private static Map<Integer, List<TopicPartition>> findTiered(
      PartitionTable table, int preferredId) {
    Map<Integer, List<TopicPartition>> byLeader = new TreeMap<>();
    if (table.tieredTopics().isEmpty()) {
      return byLeader;
    }
    table.forEach(
        partition -> {
          if (!partition.isOffline()
              && partition.replica(0) == preferredId
              && table.tieredTopics().contains(partition.topic())) {
            var led = byLeader.computeIfAbsent(partition.leaderId(), _ -> new ArrayList<>());
            if (led.size() < MAX_CANDIDATES) {
              led.add(new TopicPartition(partition.topic(), partition.partition()));
            }
          }
        });
    return byLeader;
  }
}
