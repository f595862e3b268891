package dev.sluice.switchover.protocol.map;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.apache.kafka.common.Uuid;

/**
 * How the offsets, leader epochs and topic IDs of a switchover's target cluster correspond to those
 * of its source. Nothing in it depends on the moment of the switchover. Immutable.
 *
 * @param prefix the tenant's prefix if only a tenant moves, and otherwise empty
 * @param epochShift added to the target's leader epochs; above every leader epoch of the source
 * @param topics by their names on the brokers. A topic that is absent gets only the epoch shift.
 */
public record SwitchoverMap(
    String sourceClusterId,
    String targetClusterId,
    String prefix,
    int epochShift,
    SortedMap<String, Topic> topics) {

  /** Leaves half of the non-negative int range for the target's own leader epochs. */
  private static final int MAX_EPOCH_SHIFT = 1 << 30;

  /**
   * One mirrored topic.
   *
   * @param sourceId the ID that clients see. After several moves, it is the topic's ID on its first
   *     cluster.
   * @param deltas for each partition, a record's offset on the source minus its offset on the
   *     target
   * @param floors by partition, the lowest target offset to which a request's offset is translated.
   *     Without a floor, a position in a gap at the start of the source's log would translate to an
   *     offset below the target's log start offset.
   */
  public record Topic(Uuid sourceId, Uuid targetId, List<Long> deltas, Map<Integer, Long> floors) {

    public Topic {
      deltas = List.copyOf(deltas);
      floors = Collections.unmodifiableMap(new TreeMap<>(floors));
    }

    /** Creates a topic without gaps. */
    public Topic(Uuid sourceId, Uuid targetId, List<Long> deltas) {
      this(sourceId, targetId, deltas, Map.of());
    }

    private Topic andThen(Topic later) {
      var sums = new ArrayList<Long>();
      var lowest = new HashMap<Integer, Long>();
      for (int partition = 0; partition < later.deltas.size(); partition++) {
        sums.add(delta(partition) + later.delta(partition));
        long floor = Math.max(later.floor(partition), floor(partition) - later.delta(partition));
        if (floor > 0) {
          lowest.put(partition, floor);
        }
      }
      return new Topic(sourceId, later.targetId, sums, lowest);
    }

    public long floor(int partition) {
      return floors.isEmpty() ? 0 : floors.getOrDefault(partition, 0L);
    }

    /**
     * Returns the delta of a partition, which is 0 for a partition that was added after the move.
     */
    public long delta(int partition) {
      return partition >= 0 && partition < deltas.size() ? deltas.get(partition) : 0;
    }
  }

  /**
   * Validates the map.
   *
   * @throws IllegalArgumentException with a message for the operator
   */
  public SwitchoverMap {
    topics = Collections.unmodifiableSortedMap(new TreeMap<>(topics));
    require(
        !sourceClusterId.isBlank()
            && !targetClusterId.isBlank()
            && !sourceClusterId.equals(targetClusterId),
        "sourceClusterId and targetClusterId must name two different clusters");
    require(
        epochShift > 0 && epochShift <= MAX_EPOCH_SHIFT,
        "epochShift must be between 1 and " + MAX_EPOCH_SHIFT);
    var ids = new HashSet<>(Uuid.RESERVED);
    topics.forEach(
        (name, topic) -> {
          require(
              name.startsWith(prefix),
              "topic " + name + " does not start with the prefix " + prefix);
          require(
              ids.add(topic.sourceId()) && ids.add(topic.targetId()),
              "topic " + name + " has a reserved or repeated ID");
          require(
              !topic.deltas().isEmpty() && topic.deltas().stream().allMatch(delta -> delta >= 0),
              "topic " + name + " needs a delta of at least 0 for each partition");
        });
  }

  private static void require(boolean condition, String problem) {
    if (!condition) {
      throw new IllegalArgumentException(problem);
    }
  }

  /**
   * Returns the composition of this map and the map of the next move.
   *
   * @param next the map measured between this map's target and the next Kafka cluster
   */
  public SwitchoverMap andThen(SwitchoverMap next) {
    require(
        targetClusterId.equals(next.sourceClusterId) && prefix.equals(next.prefix),
        "the previous map is for another Kafka cluster or prefix");
    // An excluded topic stays behind, and needs its entry again if the clients return to it.
    var composed = new TreeMap<>(topics);
    next.topics.forEach(
        (name, later) ->
            composed.put(
                name, findContinued(name, later).map(it -> it.andThen(later)).orElse(later)));
    return new SwitchoverMap(
        next.sourceClusterId, next.targetClusterId, prefix, epochShift + next.epochShift, composed);
  }

  /**
   * Returns this map's entry for a topic of a later move. Returns empty if the topic is new, or has
   * been recreated since this map's move.
   */
  public Optional<Topic> findContinued(String name, Topic later) {
    return Optional.ofNullable(topics.get(name)).filter(it -> it.targetId.equals(later.sourceId));
  }
}
