package dev.sluice.switchover.command.check;

import dev.sluice.switchover.command.client.ConnectMirror;
import dev.sluice.switchover.command.client.MoveScope;
import dev.sluice.switchover.command.client.ProxyInstance;
import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.protocol.FenceLog;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.common.TopicPartition;

/**
 * Everything that decides whether the copy may be made, and whether the clients may move.
 *
 * @param source the facts about the topics that move
 * @param target the facts about the copies of those topics
 * @param targetBrokers how many brokers the target has, including those that are down, but at most
 *     the source's highest replication factor
 * @param hiddenTopics the source's topics that would move, but that the principal cannot see;
 *     absent if the source has no way to list them
 * @param changedLeftovers the leftovers (fenced topics from an earlier move) that accept writes
 *     again, or have grown
 * @param transactions the source's transactions, by transactional ID
 * @param openOnTarget the transactional IDs of the source that have an open transaction on the
 *     target
 * @param targetLogs the target's fence log, by prefix
 * @param mirror absent if the connector does not exist
 * @param obstacles the errors that occurred while reading, such as an unreachable instance
 */
public record MoveSnapshot(
    String virtualCluster,
    List<ProxyInstance.Description> instances,
    TopicInventory topics,
    ClusterFacts source,
    ClusterFacts target,
    int targetBrokers,
    Optional<Set<String>> hiddenTopics,
    Set<String> changedLeftovers,
    Map<String, TransactionDescription> transactions,
    Set<String> openOnTarget,
    FenceLog sourceLog,
    Map<String, FenceLog> targetLogs,
    Optional<ConnectMirror.Status> mirror,
    List<String> obstacles) {

  /**
   * How far the target's producer IDs are advanced beyond the source's highest ID, so that a client
   * does not share an ID with another producer after the move. The target must be prepared again
   * when half of the margin is used.
   */
  public static final long PRODUCER_ID_MARGIN = 10_000;

  public MoveScope scope() {
    return topics.scope();
  }

  public String mirrorId() {
    return scope().mirrorId(source.topology().clusterId(), target.topology().clusterId());
  }

  public FenceLog targetLog() {
    return targetLogs.getOrDefault(scope().prefix(), FenceLog.empty(""));
  }

  /**
   * Returns the values that a topic's copy would have now without {@link TopicSettings#COPYING}, or
   * empty if the copy is not prepared.
   */
  public Optional<TopicSettings> ownSettingsOf(String topic) {
    return topics
        .preparation()
        .find(topic, target.topology())
        .map(copy -> copy.ownSettings().inheriting(target.clusterSettings().topicDefaults()));
  }

  /** Returns whether the target's topic of that name is known to have never had a record. */
  public boolean isUnusedOnTarget(String topic) {
    return IntStream.range(0, target.topology().partitionCount(topic))
        .mapToObj(index -> target.logs().get(new TopicPartition(topic, index)))
        .allMatch(log -> log != null && log.end() == 0);
  }

  /** Returns whether the mirror is writing every partition of a topic to the target. */
  boolean isMirrored(String topic) {
    var copy = topics.preparation().copies().get(topic);
    return copy != null
        && copy.partitions() == source.topology().partitionCount(topic)
        && copy.partitions() == target.topology().partitionCount(topic)
        && mirror.filter(it -> it.running() && it.topics().contains(topic)).isPresent();
  }

  /** Returns whether the source's producer IDs are close to the IDs that the target hands out. */
  public boolean lacksProducerIds() {
    return target.producerIds().getMin() < source.highestProducerId() + PRODUCER_ID_MARGIN / 2;
  }

  /** Returns the first thing that {@link TargetPreparation} has yet to do, if any. */
  public Optional<String> findUnprepared() {
    if (sourceLog.state() == FenceLog.State.EMPTY
        || !targetLog().isReceiving(scope().controlTopic())) {
      return Optional.of("The clusters are not prepared.");
    }
    if (!topics.leftovers().isEmpty() || !topics.staleCopies().isEmpty()) {
      return Optional.of("The target has topics to delete.");
    }
    for (var topic : source.topology().topics().keySet()) {
      var copy = target.settingsOf(topic);
      if (ownSettingsOf(topic).isEmpty()
          || !isMirrored(topic)
          || !copy.isCopying()
          || !source.settingsOf(topic).findLackingIn(copy).isEmpty()) {
        return Optional.of("Topic " + topic + " is not prepared, or not being mirrored.");
      }
    }
    if (lacksProducerIds()) {
      return Optional.of(
          "The source's producer IDs are about to overlap with those that the target hands out.");
    }
    if (mirror
        .filter(it -> it.upToDate() && it.topics().equals(source.topology().topics().keySet()))
        .isEmpty()) {
      return Optional.of("The connector's configuration is outdated.");
    }
    return Optional.empty();
  }
}
