package dev.sluice.filters.switchover;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.Collections;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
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

  /** Leaves half of the range of an epoch to the target. */
  private static final int MAX_EPOCH_SHIFT = 1 << 30;

  /**
   * One mirrored topic.
   *
   * @param deltas for each partition, a record's offset on the source minus that on the target
   */
  public record Topic(Uuid sourceId, Uuid targetId, List<Long> deltas) {

    /** Copies the deltas. */
    public Topic {
      deltas = List.copyOf(deltas);
    }

    /** Returns the delta of a partition, which is 0 for one that was added later. */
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
   * Returns 16 hexadecimal digits that identify the content. They are stored in Kafka, so they must
   * not change between releases.
   */
  public String hash() {
    var text =
        new StringBuilder(
            "%s %s %s %s".formatted(sourceClusterId, targetClusterId, prefix, epochShift));
    topics.forEach(
        (name, topic) -> {
          text.append(" %s %s %s".formatted(name, topic.sourceId(), topic.targetId()));
          topic.deltas().forEach(delta -> text.append(',').append(delta));
        });
    return digest(text.toString());
  }

  /** Returns 16 hexadecimal digits that identify what moves, and are the same for all its maps. */
  public String switchoverId() {
    return digest(sourceClusterId + " " + prefix);
  }

  private static String digest(String text) {
    try {
      var bytes =
          MessageDigest.getInstance("SHA-256").digest(text.getBytes(StandardCharsets.UTF_8));
      return HexFormat.of().formatHex(bytes, 0, Long.BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new IllegalStateException("SHA-256 is not available", e);
    }
  }
}
