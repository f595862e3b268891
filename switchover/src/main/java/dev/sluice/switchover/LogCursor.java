package dev.sluice.switchover;

import java.util.Arrays;
import java.util.Objects;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;

/**
 * Compares one partition of the source with its copy, record by record, starting from an assumed
 * delta. Holds no records and does no I/O. Not thread-safe.
 *
 * <p>The mirror closes the source's gaps, so the delta grows at each. It never shrinks, so with the
 * final delta no consumer's position is translated to a later record than its own. Either log can
 * also be compacted after it was mirrored, which leaves a gap opposite a record of the other.
 */
final class LogCursor {

  private static final String COPY_AGAIN =
      "Stop the mirror, delete the topic on the target, reset the mirror's offsets for it and run 'prepare' again, or exclude older records with 'plan --since'.";

  private final TopicPartition partition;
  private final boolean compacted;
  private long delta;

  /** The target's first offset that is not compared yet. */
  private long target;

  /** The offsets to fetch, which can be beyond gaps that are not compared yet. */
  private long sourcePosition;

  private long targetPosition;

  private final long sourceStart;
  private long matched;
  private long firstTimestamp;
  private boolean aligned;
  private boolean shifted;
  private Optional<String> problem = Optional.empty();

  /**
   * Starts a comparison.
   *
   * @param from the first offset of the source that must be compared, if the target has kept it
   */
  LogCursor(
      TopicPartition partition,
      boolean compacted,
      long delta,
      long from,
      LogRange sourceLog,
      LogRange targetLog) {
    this.partition = partition;
    this.compacted = compacted;
    this.delta = delta;
    moveTo(Math.clamp(from - delta, targetLog.start(), targetLog.end()));
    sourceStart = comparedUntil();
    // Only retention explains that the target starts later, and something must remain to compare.
    if (sourceStart > (targetLog.start() == 0 ? from : Math.max(from, sourceLog.end() - 1))) {
      fail(
          "lacks the source's records from offset %d on the target. %s"
              .formatted(from, COPY_AGAIN));
    }
  }

  private void moveTo(long offset) {
    target = offset;
    targetPosition = offset;
    sourcePosition = offset + delta;
  }

  /**
   * Skips the records that retention has deleted from either log, once the target has had them.
   * Returns whether there were any.
   */
  boolean skipDeleted(LogRange sourceLog, LogRange targetLog) {
    long first = Math.max(targetLog.start(), sourceLog.start() - delta);
    boolean deleted = first > target && first <= targetLog.end();
    if (deleted) {
      moveTo(first);
    }
    return deleted;
  }

  /** Compares records that were fetched at the two positions, until either side has no more. */
  void advance(FetchedRecords sourceRecords, FetchedRecords targetRecords) {
    while (problem.isEmpty()) {
      var original = sourceRecords.peek();
      var copy = targetRecords.peek();
      if (original == null || copy == null) {
        break;
      }
      long gap = original.offset() - copy.offset() - delta;
      if (gap >= 0 && isSame(original, copy)) {
        grow(gap);
        firstTimestamp = matched++ == 0 ? original.timestamp() : firstTimestamp;
        aligned |= original.timestamp() != firstTimestamp;
        target = copy.offset() + 1;
        sourceRecords.skip();
        targetRecords.skip();
      } else if (compacted && gap > 0) {
        target = copy.offset() + 1;
        targetRecords.skip();
      } else if (compacted && gap < 0) {
        target = original.offset() - delta + 1;
        sourceRecords.skip();
      } else if (gap < 0) {
        fail(
            "has an extra offset before %d on the target, such as a transaction marker. Turn off the mirror's exactly-once support. %s"
                .formatted(copy.offset(), COPY_AGAIN));
      } else {
        fail(
            "differs between offset %d of the source and offset %d of the target, so the mirror has duplicated or lost a record. %s"
                .formatted(original.offset(), copy.offset(), COPY_AGAIN));
      }
    }
    sourcePosition = sourceRecords.position();
    targetPosition = targetRecords.position();
    if (sourceRecords.isAtLogEnd()) {
      // The next record will come after the transaction markers at the end.
      grow(sourcePosition - comparedUntil());
    }
  }

  private void grow(long gap) {
    delta += gap;
    shifted |= gap > 0 && matched > 0;
  }

  private static boolean isSame(Record original, Record copy) {
    // The mirror's producer stamps a record that has no timestamp.
    return (original.timestamp() == copy.timestamp()
            || original.timestamp() == RecordBatch.NO_TIMESTAMP)
        && Objects.equals(original.key(), copy.key())
        && Objects.equals(original.value(), copy.value())
        && Arrays.equals(original.headers(), copy.headers());
  }

  /** Ends a pass that has reached the source's end. The target's range must be the older one. */
  void finish(LogRange sourceLog, LogRange targetLog) {
    long extra = targetLog.end() + delta - Math.max(sourceLog.end(), comparedUntil());
    if (extra > 0) {
      fail(
          "has %d more offsets on the target than on the source, so the mirror has duplicated a record or another producer writes there. %s"
              .formatted(extra, COPY_AGAIN));
    } else if (delta < 0) {
      fail(
          "has a negative delta of %d, because the target had records before the mirror started. Stop the mirror, delete the topic on the target, reset the mirror's offsets for it and run 'prepare' again."
              .formatted(delta));
    }
  }

  /** Ends a pass that cannot reach the source's end. */
  void failAsBehind(LogRange sourceLog) {
    fail(
        "lacks the source's offsets %d to %d on the target: the mirror is stopped or too far behind, or has lost them. Check the mirror and try again."
            .formatted(comparedUntil(), sourceLog.end() - 1));
  }

  private void fail(String text) {
    problem = problem.or(() -> Optional.of("Partition " + partition + " " + text));
  }

  /** Returns whether the logs have agreed on more than a run of identical records. */
  boolean isAligned() {
    return aligned;
  }

  /** Returns whether records before a gap will get other offsets. */
  boolean isShifted() {
    return shifted;
  }

  Optional<String> problem() {
    return problem;
  }

  long delta() {
    return delta;
  }

  long matched() {
    return matched;
  }

  /** Returns the source's offset at which the comparison began. */
  long comparedFrom() {
    return sourceStart;
  }

  /** Returns the source's first offset that is not compared yet. */
  long comparedUntil() {
    return target + delta;
  }

  long sourcePosition() {
    return sourcePosition;
  }

  long targetPosition() {
    return targetPosition;
  }
}
