package dev.sluice.switchover;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.requests.MetadataResponse;

/** One broker's view of its cluster, from a single Metadata response. */
record Topology(String clusterId, List<Node> brokers, SortedMap<String, Topic> topics) {

  record Topic(Uuid id, List<Partition> partitions) {}

  /**
   * A partition.
   *
   * @param leader empty if it is offline
   */
  record Partition(Optional<Node> leader, int leaderEpoch, int replicas, int inSyncReplicas) {

    /** After the move, a consumer may fetch from a follower, and would reset if that is behind. */
    boolean isHealthy() {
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

  /** MirrorMaker copies no topic whose name marks it as internal. */
  static boolean moves(String topic, String prefix) {
    return topic.startsWith(prefix) && !topic.startsWith("__");
  }

  /** Returns this view with only the topics that move. */
  Topology moving(String prefix) {
    var moving = new TreeMap<>(topics);
    moving.keySet().removeIf(name -> !moves(name, prefix));
    return new Topology(clusterId, brokers, moving);
  }

  /** Returns this view with only the named topics. */
  Topology only(Set<String> names) {
    var kept = new TreeMap<>(topics);
    kept.keySet().retainAll(names);
    return new Topology(clusterId, brokers, kept);
  }

  int partitionCount(String topic) {
    var found = topics.get(topic);
    return found == null ? 0 : found.partitions().size();
  }

  Optional<Partition> partition(TopicPartition partition) {
    return Optional.ofNullable(topics.get(partition.topic()))
        .filter(topic -> partition.partition() < topic.partitions().size())
        .map(topic -> topic.partitions().get(partition.partition()));
  }

  List<TopicPartition> partitions() {
    return topics.keySet().stream()
        .flatMap(
            name ->
                IntStream.range(0, partitionCount(name)).mapToObj(i -> new TopicPartition(name, i)))
        .toList();
  }

  int maxLeaderEpoch() {
    return topics.values().stream()
        .flatMap(topic -> topic.partitions().stream())
        .mapToInt(Partition::leaderEpoch)
        .max()
        .orElse(0);
  }
}
