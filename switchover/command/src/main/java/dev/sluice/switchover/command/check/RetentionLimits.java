package dev.sluice.switchover.command.check;

import java.util.Map;
import java.util.OptionalLong;
import org.apache.kafka.common.TopicPartition;

/**
 * Decides the {@code retention.bytes} of the copies. The mirror batches and compresses the records
 * anew, so a copy can be many times as large as its original, and the source's limit would delete
 * records that the source keeps. No I/O.
 */
final class RetentionLimits {

  private RetentionLimits() {}

  /**
   * Returns the {@code retention.bytes} that a copy needs, where -1 is no limit. Returns empty if
   * the source's value is enough.
   */
  static OptionalLong findRaised(MoveSnapshot snapshot, String topic) {
    var limit = snapshot.source().settingsOf(topic).retentionBytes();
    if (limit.isEmpty()) {
      return OptionalLong.empty();
    }
    var originals = snapshot.source().sizes().orElse(Map.of());
    var copies = snapshot.target().sizes().orElse(Map.of());
    long needed = limit.getAsLong();
    for (int index = 0; index < snapshot.target().topology().partitionCount(topic); index++) {
      var partition = new TopicPartition(topic, index);
      var copy = copies.get(partition);
      if (copy == null) {
        return OptionalLong.of(-1);
      }
      needed =
          Math.max(needed, scale(limit.getAsLong(), originals.getOrDefault(partition, 0L), copy));
    }
    return needed > limit.getAsLong() ? OptionalLong.of(needed) : OptionalLong.empty();
  }

  /**
   * Returns the {@code retention.bytes} that a partition's copy needs: the source's limit,
   * multiplied by the copy's size relative to the original's. The result is at least the copy's
   * size, so that the move deletes nothing. It is at most the copy's size plus the source's limit,
   * because only the copied records have become larger.
   *
   * @param original the partition's size on the source, or 0 if that is unknown
   */
  static long scale(long limit, long original, long copy) {
    double ratio = (double) copy / Math.max(1, Math.min(original, limit));
    return (long)
        Math.ceil(Math.min(Math.max(limit * ratio, (double) copy), (double) limit + copy));
  }
}
