package dev.sluice.switchover.command.check;

import dev.sluice.switchover.command.client.ControlTopic;
import dev.sluice.switchover.command.client.KafkaCluster;
import dev.sluice.switchover.command.client.MoveEndpoints;
import dev.sluice.switchover.command.client.MoveScope;
import dev.sluice.switchover.command.client.Tasks;
import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.command.client.Topology;
import dev.sluice.switchover.command.compare.KafkaLogReader;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.map.CommittedMap;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/**
 * Observes the instances, both clusters and the mirror. Changes nothing in Kafka, except that it
 * takes a producer ID from each broker. Not thread-safe.
 */
public final class MoveSnapshotReader {

  private static final Duration FRESH = Duration.ofSeconds(2);

  private final MoveEndpoints endpoints;
  private final MoveScope scope;
  private Optional<CommittedMap> previous = Optional.empty();
  private Optional<MoveSnapshot> latest = Optional.empty();
  private long latestNanos;

  public MoveSnapshotReader(MoveEndpoints endpoints, MoveScope scope) {
    this.endpoints = endpoints;
    this.scope = scope;
  }

  /** Returns the map of the earlier move that brought the clients to the source, if any. */
  public Optional<CommittedMap> previousMap() throws IOException, InterruptedException {
    if (previous.isEmpty() && !scope.previousMap().isEmpty()) {
      var instance = endpoints.instances().getFirst();
      previous = instance.readMap().filter(it -> it.clientMap().id().equals(scope.previousMap()));
      if (previous.isEmpty()) {
        throw new IOException(
            "Instance %s does not serve its configured map, %s. If the virtual cluster has moved, run 'sluice switchover finish' with that move's source and target. Otherwise see 'sluice status'."
                .formatted(instance.name(), scope.previousMap()));
      }
    }
    return previous;
  }

  /**
   * Like {@link #read}, but may return a snapshot up to two seconds old. Do not use it for a
   * verdict.
   */
  MoveSnapshot readRecent() throws IOException, InterruptedException {
    return latest.isPresent() && System.nanoTime() - latestNanos < FRESH.toNanos()
        ? latest.get()
        : read();
  }

  /** Discards the cached snapshot. Call this method before changing a cluster or the mirror. */
  public void forget() {
    latest = Optional.empty();
  }

  /** Reads a new snapshot. Fails if an attempt is committed or unfinished. */
  public MoveSnapshot read() throws IOException, InterruptedException {
    var prefix = scope.prefix();
    var control = ControlTopic.controlLog(endpoints.target(), scope).read();
    // After a commit, the source may be gone.
    var sourceLog =
        control.isCommitted()
            ? FenceLog.empty("")
            : ControlTopic.fenceLog(endpoints.source(), prefix).read();
    Refusals.requireNone(Refusals.ofControlLogs(control, sourceLog));
    var targetLogs = ControlTopic.fenceLog(endpoints.target(), prefix);
    var targetLog = targetLogs.read();

    var topologies = Tasks.both(endpoints.source()::topology, endpoints.target()::topology);
    var topics =
        new TopicInventory(
            scope,
            topologies.getFirst(),
            topologies.getLast(),
            Preparation.of(control, topologies.getFirst().clusterId()),
            TopicInventory.findLeftovers(
                targetLog, previousMap().map(CommittedMap::clientMap), topologies.getLast()));
    var moving = topics.moving();
    var groups = GroupOffsets.listConsumerProtocol(endpoints.source(), prefix);
    var facts =
        Tasks.both(
            () -> ClusterFacts.read(endpoints.source(), moving, prefix, groups),
            () -> ClusterFacts.read(endpoints.target(), topics.copies(), prefix, groups));

    var sizes = facts.getFirst().sizes();
    var stored =
        sizes.isPresent()
            ? Optional.of(
                sizes.get().keySet().stream()
                    .map(TopicPartition::topic)
                    .collect(Collectors.toSet()))
            : ClusterFacts.listAllTopics(endpoints.source());
    var hidden = new TreeSet<String>(stored.orElse(Set.of()));
    hidden.removeIf(topic -> !scope.moves(topic) || moving.topics().containsKey(topic));
    var changed = new TreeSet<>(topics.leftovers().keySet());
    if (!changed.isEmpty()) {
      var logs =
          new KafkaLogReader(endpoints.target())
              .ranges(topics.target().only(changed::contains).partitions());
      changed.removeAll(endpoints.target().findFenced(changed));
      changed.addAll(TopicInventory.findGrown(targetLog, logs));
    }
    // Looking for a transaction coordinator would create __transaction_state, so skip the lookup if
    // the source is known not to have that topic.
    var transactions =
        sizes.isEmpty() || stored.orElseThrow().contains(Topic.TRANSACTION_STATE_TOPIC_NAME)
            ? ClusterFacts.readTransactions(endpoints.source(), prefix)
            : Map.<String, TransactionDescription>of();

    var obstacles = new CopyOnWriteArrayList<String>();
    var instances =
        endpoints.onInstances(instance -> () -> attempt(instance::describe, obstacles)).stream()
            .flatMap(Optional::stream)
            .toList();
    var mirror = attempt(endpoints.mirror()::status, obstacles).flatMap(status -> status);
    rehearse(
        endpoints.source(),
        moving,
        TopicSettings.MAX_BYTES,
        TopicSettings.FENCES.getLast(),
        obstacles);
    rehearse(
        endpoints.target(),
        topics.copies(),
        TopicSettings.TIMESTAMP_TYPE,
        TopicSettings.CREATE_TIME,
        obstacles);
    var snapshot =
        new MoveSnapshot(
            endpoints.virtualCluster(),
            instances,
            topics,
            facts.getFirst().withEmptyPartitionsCommitted(),
            facts.getLast(),
            endpoints
                .target()
                .countBrokers(
                    moving.topics().keySet().stream().mapToInt(moving::replicasOf).max().orElse(0)),
            stored.isPresent() ? Optional.of(hidden) : Optional.empty(),
            changed,
            transactions,
            ClusterFacts.findOpenTransactions(endpoints.target(), transactions.keySet()),
            sourceLog,
            targetLogs.tenants(),
            mirror,
            List.copyOf(obstacles));
    latest = Optional.of(snapshot);
    latestNanos = System.nanoTime();
    return snapshot;
  }

  /**
   * Sends a change of topic settings with {@code validateOnly}, to find a missing permission before
   * the pause. The request also opens the connections that the real change needs.
   */
  private static void rehearse(
      KafkaCluster cluster, Topology topics, String key, String value, List<String> obstacles)
      throws InterruptedException {
    var _ =
        attempt(
            () -> {
              cluster.alter(
                  key,
                  topics.topics().keySet(),
                  value,
                  new AlterConfigsOptions().validateOnly(true));
              return true;
            },
            obstacles);
  }

  private static <T> Optional<T> attempt(Tasks.Task<T> task, List<String> obstacles)
      throws InterruptedException {
    try {
      return Optional.of(task.run());
    } catch (IOException e) {
      obstacles.add(String.valueOf(e.getMessage()));
      return Optional.empty();
    }
  }
}
