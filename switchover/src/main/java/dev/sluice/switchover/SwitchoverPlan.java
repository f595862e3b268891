package dev.sluice.switchover;

import static java.util.Objects.requireNonNull;

import dev.sluice.filters.switchover.SwitchoverMap;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.jspecify.annotations.Nullable;

/** A map, and what else {@code run} and {@code abort} need from {@code plan}. Immutable. */
public record SwitchoverPlan(SwitchoverMap map, Map<String, TopicPlan> topics) {

  /** The epoch shift is a multiple of this, so that it outlasts many leader elections. */
  private static final int EPOCH_ROOM = 10_000;

  /**
   * A topic of the source.
   *
   * @param comparedUntil for each partition, the first offset that was not compared
   * @param maxMessageBytes the topic's own setting, which the fence replaces; null if it has none
   */
  public record TopicPlan(
      List<Long> comparedUntil, @Nullable String maxMessageBytes, boolean logAppendTime) {}

  /**
   * Validates the plan.
   *
   * @throws IllegalArgumentException if it is not for the map's partitions
   */
  public SwitchoverPlan {
    topics = Collections.unmodifiableMap(new TreeMap<>(topics));
    for (var topic : map.topics().entrySet()) {
      var planned = topics.get(topic.getKey());
      if (planned == null || planned.comparedUntil().size() != topic.getValue().deltas().size()) {
        throw new IllegalArgumentException("topic " + topic.getKey() + " was not planned");
      }
    }
  }

  /** Creates the plan for logs that were found equal. Keeps the earlier map's shift if it can. */
  static SwitchoverPlan of(
      ClusterFacts source,
      ClusterFacts target,
      String prefix,
      Map<TopicPartition, LogCursor> logs,
      Optional<SwitchoverMap> earlier) {
    var mapped = new TreeMap<String, SwitchoverMap.Topic>();
    var planned = new TreeMap<String, TopicPlan>();
    source
        .topology()
        .topics()
        .forEach(
            (name, topic) -> {
              var cursors =
                  IntStream.range(0, topic.partitions().size())
                      .mapToObj(i -> requireNonNull(logs.get(new TopicPartition(name, i))))
                      .toList();
              var settings = source.settingsOf(name);
              var targetId = requireNonNull(target.topology().topics().get(name)).id();
              mapped.put(
                  name,
                  new SwitchoverMap.Topic(
                      topic.id(), targetId, cursors.stream().map(LogCursor::delta).toList()));
              planned.put(
                  name,
                  new TopicPlan(
                      cursors.stream().map(LogCursor::comparedUntil).toList(),
                      settings.override(TopicSettings.MAX_BYTES).orElse(null),
                      settings.hasLogAppendTime()));
            });
    int epoch = source.topology().maxLeaderEpoch();
    int shift =
        earlier
            .map(SwitchoverMap::epochShift)
            .filter(kept -> kept > epoch)
            .orElse((epoch / EPOCH_ROOM + 2) * EPOCH_ROOM);
    return new SwitchoverPlan(
        new SwitchoverMap(
            source.topology().clusterId(), target.topology().clusterId(), prefix, shift, mapped),
        planned);
  }

  TopicPlan topic(String name) {
    return requireNonNull(topics.get(name));
  }

  long delta(TopicPartition partition) {
    var topic = map.topics().get(partition.topic());
    return topic == null ? 0 : topic.delta(partition.partition());
  }
}
