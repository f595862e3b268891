package dev.sluice.switchover.command.client;

import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.requests.MetadataResponse;

/** One broker's view of its cluster, from a single Metadata response. */
public record Topology(String clusterId, List<Node> brokers, SortedMap<String, Topic> topics) {

  public record Topic(Uuid id, List<Partition> partitions) {}

  /**
   * A partition.
   *
   * @param leader empty if it is offline
   */
  public record Partition(
      Optional<Node> leader, int leaderEpoch, int replicas, int inSyncReplicas) {

    /**
     * Returns whether the partition has a leader and a full ISR. After the move, a consumer that
     * fetches from a lagging follower could find its offset out of range, and reset it.
     */
    public boolean isHealthy() {
      return leader.isPresent() && inSyncReplicas >= replicas;
    }
  }

  static Topology of(MetadataResponse response) {
    var brokers = response.brokersById();
    var topics = new TreeMap<String, Topic>();
    for (var topic : response.data().topics()) {
      var partitions =
          topic.partitions().stream()
              .sorted(Comparator.comparingInt(partition -> partition.partitionIndex()))
              .map(
                  partition ->
                      new Partition(
                          Optional.ofNullable(brokers.get(partition.leaderId())),
                          partition.leaderEpoch(),
                          partition.replicaNodes().size(),
                          partition.isrNodes().size()))
              .toList();
      topics.put(topic.name(), new Topic(topic.topicId(), partitions));
    }
    return new Topology(response.clusterId(), List.copyOf(brokers.values()), topics);
  }

  /** Returns this view with only some of the topics. */
  public Topology only(Predicate<String> names) {
    var kept = new TreeMap<>(topics);
    kept.keySet().removeIf(names.negate());
    return new Topology(clusterId, brokers, kept);
  }

  /** Returns whether a name belongs to the topic with this ID. */
  public boolean has(String topic, String id) {
    return topics.containsKey(topic) && topics.get(topic).id().toString().equals(id);
  }

  public Uuid idOf(String topic) {
    return Objects.requireNonNull(topics.get(topic)).id();
  }

  public int partitionCount(String topic) {
    var found = topics.get(topic);
    return found == null ? 0 : found.partitions().size();
  }

  public Optional<Partition> partition(TopicPartition partition) {
    return Optional.ofNullable(topics.get(partition.topic()))
        .filter(topic -> partition.partition() < topic.partitions().size())
        .map(topic -> topic.partitions().get(partition.partition()));
  }

  public List<TopicPartition> partitions() {
    return topics.keySet().stream()
        .flatMap(
            name ->
                IntStream.range(0, partitionCount(name)).mapToObj(i -> new TopicPartition(name, i)))
        .toList();
  }

  /**
   * Returns the replication factor of a topic's first partition, or 0 if there is no such topic.
   */
  public int replicasOf(String topic) {
    return partition(new TopicPartition(topic, 0)).map(Partition::replicas).orElse(0);
  }

  public int maxLeaderEpoch() {
    return topics.values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .mapToInt(Partition::leaderEpoch)
        .max()
        .orElse(0);
  }
}
