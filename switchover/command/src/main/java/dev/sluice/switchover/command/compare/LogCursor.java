package dev.sluice.switchover.command.compare;

import dev.sluice.switchover.protocol.map.ProducerTable;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.utils.Utils;

/**
 * Compares one partition of the source with its copy, record by record. Holds no records and does
 * no I/O. Not thread-safe.
 *
 * <p>The copy is complete if <b>every</b> committed record of the source is on the target, in
 * order, and the target's other records are ones that the source has deleted:
 *
 * <ul>
 *   <li>Those before the source's first record. They are deleted before the move.
 *   <li>On a compacted topic, those in a gap of the source, if a later record has their key or they
 *       are tombstones.
 * </ul>
 *
 * <p>The <i>delta</i> is a record's offset on the source minus its offset on the target. The mirror
 * closes the source's gaps, so the delta grows at each gap and never shrinks. Translating a
 * consumer's position with the final delta can therefore repeat records, but never skips any.
 */
public final class LogCursor {

  /** Limits {@link #staleKeys} to about 100 MB of memory. */
  private static final int MAX_STALE_KEYS = 2_000_000;

  /**
   * What is known about a partition before it is compared.
   *
   * @param skipUntil the source's offset up to which records are only counted, if the log has no
   *     gaps; 0 to compare everything
   * @param producers the IDs of the producers that the source remembers
   * @param end the source's log end offset when {@code producers} was read. Later batches can be
   *     from any producer.
   */
  public record Hint(boolean compacted, long skipUntil, Set<Long> producers, long end) {

    Hint withoutSkipping() {
      return new Hint(compacted, 0, producers, end);
    }
  }

  /** An offset of the source, and one of the target. */
  public record Offsets(long source, long target) {

    public long delta() {
      return source - target;
    }
  }

  private record Batches(short epoch, Deque<ProducerTable.Batch> last) {}

  private final TopicPartition partition;
  private final Hint hint;
  private final long sourceStart;

  /**
   * Pairs of corresponding offsets, by the source's offset: at the first equal record, and around
   * each change of the delta.
   */
  private final NavigableMap<Long, Offsets> checkpoints = new TreeMap<>();

  /** The hashes of the keys whose latest value so far is only on the target. */
  private final Set<Long> staleKeys = new HashSet<>();

  private final Map<Long, Batches> batches = new HashMap<>();

  /** The first offsets that are not compared yet. */
  private Offsets position;

  private Offsets goal;

  /** The source's offset minus the target's offset of the last pair of equal records. */
  private long matchDelta;

  private long matched;
  private long firstTimestamp;
  private boolean aligned;
  private boolean lacksTimestamps;
  private boolean skipped;
  private boolean overrun;
  private boolean behind;
  private long wanted = Long.MAX_VALUE;
  private OptionalLong found = OptionalLong.empty();
  private Optional<String> problem = Optional.empty();

  /**
   * Starts a comparison.
   *
   * @param start the source's log start offset, and the target's offset at which the search for the
   *     source's first record begins
   */
  LogCursor(TopicPartition partition, Hint hint, Offsets start) {
    this.partition = partition;
    this.hint = hint;
    this.sourceStart = start.source();
    this.position = start;
    this.goal = start;
  }

  /** Returns the remedy for a damaged copy. */
  public static String copyAgain(TopicPartition partition) {
    return "Unless something else writes to the target's topic, copy the topic again with 'sluice switchover recopy %s'."
        .formatted(partition.topic());
  }

  /**
   * Sets the log end offsets to compare up to. The target's end must have been read first, or the
   * target could have records that are beyond the source's end.
   */
  void aimAt(Offsets ends) {
    goal = ends;
  }

  /** Returns whether the cursor has reached its goal, or cannot reach it. */
  boolean isDone() {
    return problem.isPresent()
        || overrun
        || found.isPresent()
        || (position.source() >= goal.source() && position.target() >= goal.target());
  }

  /** Compares records that were fetched at the position, until either side has no more. */
  void advance(FetchedRecords originals, FetchedRecords copies) {
    long afterMatch = -1;
    while (problem.isEmpty() && found.isEmpty()) {
      var original = originals.peek();
      var copy = copies.peek();
      // A target's record beyond the goal is not evidence of a duplicate: its original may have
      // been written after the source's Fetch response.
      if (copy == null
          || (original == null && !(originals.isAtLogEnd() && copy.offset() < goal.target()))) {
        break;
      }
      long gap = originals.position() - copy.offset() - matchDelta;
      if (original != null && gap >= 0 && isSame(original, copy)) {
        onMatch(original, originals.batch(), copy.offset());
        afterMatch = original.offset() + 1;
        originals.skip();
        copies.skip();
      } else if (gap > 0 && (matched == 0 || hint.compacted())) {
        onDeletedFromSource(copy);
        copies.skip();
      } else if (original == null) {
        fail(
            "has a record at offset %d of the target that the source does not have, so the mirror has duplicated a record, or another producer writes to the target. %s"
                .formatted(copy.offset(), copyAgain(partition)));
      } else if (matched == 0) {
        fail(
            "lacks the source's record at offset %d on the target. %s"
                .formatted(original.offset(), copyAgain(partition)));
      } else if (gap < 0) {
        fail(
            "has no record at offset %d of the target, because of compaction there or the mirror's exactly-once support, which must be off. %s"
                .formatted(copy.offset() - 1, copyAgain(partition)));
      } else {
        fail(
            "differs between offset %d of the source and offset %d of the target, so the mirror has duplicated or lost a record. %s"
                .formatted(original.offset(), copy.offset(), copyAgain(partition)));
      }
    }
    position = new Offsets(originals.position(), copies.position());
    if (afterMatch >= 0) {
      addCheckpoint(new Offsets(afterMatch, afterMatch - matchDelta));
    }
    if (aligned && position.source() < hint.skipUntil() && !hasGaps() && problem.isEmpty()) {
      position = new Offsets(hint.skipUntil(), hint.skipUntil() - matchDelta);
      skipped = true;
      batches.clear();
    }
  }

  private void onMatch(Record original, RecordBatch batch, long targetOffset) {
    matchDelta = original.offset() - targetOffset;
    if (matched++ == 0) {
      firstTimestamp = original.timestamp();
      addCheckpoint(new Offsets(original.offset(), targetOffset));
    }
    lacksTimestamps |= original.timestamp() == RecordBatch.NO_TIMESTAMP;
    aligned |= original.timestamp() != firstTimestamp;
    if (!staleKeys.isEmpty() && original.hasKey()) {
      staleKeys.remove(hash(original.key()));
    }
    if (original.offset() >= wanted) {
      found = OptionalLong.of(targetOffset);
    }
    if (original.offset() == batch.baseOffset()
        && batch.hasProducerId()
        && (batch.baseOffset() >= hint.end() || hint.producers().contains(batch.producerId()))) {
      var known = batches.get(batch.producerId());
      if (known == null || known.epoch() != batch.producerEpoch()) {
        known = new Batches(batch.producerEpoch(), new ArrayDeque<>());
        batches.put(batch.producerId(), known);
      }
      if (known.last().size() == ProducerTable.RETAINED_BATCHES) {
        known.last().removeFirst();
      }
      known
          .last()
          .addLast(
              new ProducerTable.Batch(batch.baseSequence(), batch.lastSequence(), targetOffset));
    }
  }

  private void onDeletedFromSource(Record copy) {
    if (matched == 0 || !copy.hasKey()) {
      return;
    }
    if (!copy.hasValue()) {
      staleKeys.remove(hash(copy.key()));
    } else if (staleKeys.add(hash(copy.key())) && staleKeys.size() > MAX_STALE_KEYS) {
      fail(
          "has been compacted on the source in more than %,d keys since it was copied. %s"
              .formatted(MAX_STALE_KEYS, copyAgain(partition)));
    }
  }

  private static long hash(ByteBuffer key) {
    var digest = UUID.nameUUIDFromBytes(Utils.toArray(key));
    return digest.getMostSignificantBits() ^ digest.getLeastSignificantBits();
  }

  private void addCheckpoint(Offsets next) {
    var last = checkpoints.lastEntry();
    var previous = last == null ? null : checkpoints.lowerEntry(last.getKey());
    if (last != null && previous != null && previous.getValue().delta() == next.delta()) {
      checkpoints.remove(last.getKey());
    }
    checkpoints.put(next.source(), next);
  }

  private static boolean isSame(Record original, Record copy) {
    // The mirror's producer stamps a record that has no timestamp.
    return (original.timestamp() == copy.timestamp()
            || original.timestamp() == RecordBatch.NO_TIMESTAMP)
        && Objects.equals(original.key(), copy.key())
        && Objects.equals(original.value(), copy.value())
        && Arrays.equals(original.headers(), copy.headers());
  }

  /** Handles a position that either broker has found out of range. */
  void onOutOfRange(LogRange sourceLog, LogRange targetLog) {
    overrun = position.source() < sourceLog.start() || position.target() < targetLog.start();
  }

  /** Records that the mirror has not delivered the remaining records in time. */
  void failAsBehind() {
    behind = problem.isEmpty();
    fail(
        "lacks the source's records from offset %d on the target. Wait if the mirror is still copying them. Otherwise the copy has lost them. %s"
            .formatted(position.source(), copyAgain(partition)));
  }

  /** Returns whether the only problem is that the mirror had not caught up. */
  public boolean isBehind() {
    return behind;
  }

  /** Lets a cursor that is behind wait for the mirror once more. */
  void resume() {
    behind = false;
    problem = Optional.empty();
  }

  private void fail(String text) {
    problem = problem.or(() -> Optional.of("Partition " + partition + " " + text));
  }

  /** Returns why the copy is not complete. Call after a pass. */
  public Optional<String> problem() {
    if (problem.isEmpty() && delta() < matchDelta) {
      return Optional.of(
          "Partition %s has %d more offsets on the target than on the source. %s"
              .formatted(partition, matchDelta - delta(), copyAgain(partition)));
    }
    if (problem.isEmpty() && !staleKeys.isEmpty()) {
      return Optional.of(
          "Partition %s has %d keys on the target that the source has deleted, because their tombstones expired before they were copied. %s"
              .formatted(partition, staleKeys.size(), copyAgain(partition)));
    }
    return problem;
  }

  /**
   * Returns the target's offset of the first record at or after an offset of the source, or empty
   * if only a {@link #probe} can find it. An offset outside the compared range is shifted by the
   * nearest delta, so that it is not moved into that range.
   */
  OptionalLong locate(long offset) {
    var floor = checkpoints.floorEntry(offset);
    var higher = checkpoints.higherEntry(offset);
    if (offset < sourceStart) {
      return OptionalLong.of(
          Math.max(0, offset - (higher == null ? delta() : higher.getValue().delta())));
    }
    if (higher == null) {
      return OptionalLong.of(Math.max(position.target(), offset - delta()));
    }
    if (floor == null) {
      return OptionalLong.of(higher.getValue().target());
    }
    return floor.getValue().delta() == higher.getValue().delta()
        ? OptionalLong.of(offset - floor.getValue().delta())
        : OptionalLong.empty();
  }

  /**
   * Returns a new cursor that compares the logs again from the checkpoint before a source's offset,
   * until it has {@link #found} the corresponding offset on the target.
   */
  LogCursor probe(long offset, LogRange sourceLog, LogRange targetLog) {
    var floor = Objects.requireNonNull(checkpoints.floorEntry(offset)).getValue();
    var probe =
        new LogCursor(
            partition,
            new Hint(hint.compacted(), 0, Set.of(), Long.MAX_VALUE),
            new Offsets(
                Math.max(floor.source(), sourceLog.start()),
                Math.max(floor.target(), targetLog.start())));
    probe.matchDelta = floor.delta();
    probe.wanted = offset;
    probe.aimAt(new Offsets(position.source(), 0));
    return probe;
  }

  /** Returns a probe's result, or empty if the source has no record left at or after the offset. */
  OptionalLong found() {
    return found;
  }

  /** Returns whether a probe has failed. */
  boolean hasFailed() {
    return problem.isPresent() || overrun;
  }

  /**
   * Returns a producer's last compared batches, or none if they do not end at the given epoch and
   * sequence number.
   */
  public List<ProducerTable.Batch> lastBatches(long producerId, int epoch, int lastSequence) {
    var known = batches.get(producerId);
    return known != null
            && known.epoch() == epoch
            && known.last().getLast().lastSequence() == lastSequence
        ? List.copyOf(known.last())
        : List.of();
  }

  /**
   * Returns whether records with different timestamps have matched. A run of identical records
   * could also match at a wrong offset.
   */
  boolean isAligned() {
    return aligned;
  }

  /** Returns whether a compared record of the source has no timestamp. */
  public boolean lacksTimestamps() {
    return lacksTimestamps;
  }

  /** Returns whether records before a gap will get other offsets. */
  public boolean isShifted() {
    return shift() > 0;
  }

  /** Returns by how much the first record's offset will grow. */
  public long shift() {
    return checkpoints.isEmpty() ? 0 : delta() - checkpoints.firstEntry().getValue().delta();
  }

  private boolean hasGaps() {
    return hint.compacted() || isShifted() || checkpoints.firstKey() != sourceStart;
  }

  /**
   * Returns whether the cursor has skipped records, and then found a gap or a problem. The skipped
   * records must then be compared after all.
   */
  boolean hasMiscounted() {
    return skipped && (problem().isPresent() || hasGaps());
  }

  /** Returns whether either cluster has deleted records before the cursor compared them. */
  boolean isOverrun() {
    return overrun;
  }

  public TopicPartition partition() {
    return partition;
  }

  public Offsets position() {
    return position;
  }

  public long delta() {
    return position.delta();
  }

  public long matched() {
    return matched;
  }
}
