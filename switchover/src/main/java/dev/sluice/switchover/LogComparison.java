package dev.sluice.switchover;

import static java.util.Objects.requireNonNull;

import dev.sluice.switchover.LogReader.Position;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.SequencedMap;
import java.util.SequencedSet;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/**
 * Finds and verifies the delta of each partition while the mirror and the producers are running.
 *
 * <p>Each round fetches a few partitions from both clusters, compares them as far as both responses
 * go, and drops the rest. So the memory is that of one round, about 32 MiB. Not thread-safe.
 */
final class LogComparison {

  private static final int PARTITIONS_PER_ROUND = 16;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final Duration SHORT_PASS = Duration.ofMillis(500);
  private static final int MAX_PASSES = 10;

  private final LogReader source;
  private final LogReader target;
  private final Duration maxLag;
  private final Consumer<String> progress;
  private final Map<TopicPartition, LogCursor> cursors = new LinkedHashMap<>();

  /**
   * What is known about a partition before it is compared.
   *
   * @param delta that of an earlier map
   * @param from an offset of the source that must be compared, such as the oldest committed one
   */
  record Hint(boolean compacted, OptionalLong delta, long from) {}

  /**
   * Creates a comparison.
   *
   * @param maxLag how long the mirror may take to deliver a record
   */
  LogComparison(LogReader source, LogReader target, Duration maxLag, Consumer<String> progress) {
    this.source = source;
    this.target = target;
    this.maxLag = maxLag;
    this.progress = progress;
  }

  Map<TopicPartition, LogCursor> cursors() {
    return Collections.unmodifiableMap(cursors);
  }

  /**
   * Guesses each partition's delta in several ways, until the comparison confirms one.
   *
   * @param sinceMs the timestamp from which to compare, or 0 for everything
   */
  void findDeltas(Map<TopicPartition, Hint> hints, long sinceMs)
      throws IOException, InterruptedException {
    var partitions = hints.keySet();
    var firsts = source.lookUp(partitions, sinceMs);
    var guesses = guessDeltas(hints, firsts, sinceMs);
    while (!guesses.isEmpty()) {
      var tried = new LinkedHashMap<TopicPartition, LogCursor>();
      var targets = target.ranges(guesses.keySet());
      var sources = source.ranges(guesses.keySet());
      guesses.forEach(
          (partition, deltas) -> {
            var hint = requireNonNull(hints.get(partition));
            var log = requireNonNull(sources.get(partition));
            long first =
                sinceMs == 0
                    ? 0
                    : Optional.ofNullable(firsts.get(partition))
                        .map(Position::offset)
                        .orElse(log.end());
            long from = Math.clamp(Math.min(first, hint.from()), log.start(), log.end());
            tried.put(
                partition,
                new LogCursor(
                    partition,
                    hint.compacted(),
                    deltas.removeFirst(),
                    from,
                    log,
                    requireNonNull(targets.get(partition))));
          });
      pass(tried, sources, targets);
      tried.forEach(
          (partition, cursor) -> {
            cursors.merge(
                partition,
                cursor,
                (best, next) ->
                    next.problem().isEmpty() || next.matched() > best.matched() ? next : best);
            // After a difference in aligned logs, another delta could only hide duplicates.
            if (cursor.problem().isEmpty()
                || cursor.isAligned()
                || requireNonNull(guesses.get(partition)).isEmpty()) {
              guesses.remove(partition);
            }
          });
    }
  }

  private Map<TopicPartition, SequencedSet<Long>> guessDeltas(
      Map<TopicPartition, Hint> hints, Map<TopicPartition, Position> sourceFirsts, long sinceMs)
      throws IOException, InterruptedException {
    var partitions = hints.keySet();
    var oldest = timestamps(target.lookUp(partitions, sinceMs));
    timestamps(sourceFirsts)
        .forEach((partition, timestamp) -> oldest.merge(partition, timestamp, Math::max));
    var byOldest = deltasAt(oldest);
    var byNewest =
        deltasAt(timestamps(target.lookUp(partitions, ListOffsetsRequest.MAX_TIMESTAMP)));
    var targets = target.ranges(partitions);
    var sources = source.ranges(partitions);
    var guesses = new LinkedHashMap<TopicPartition, SequencedSet<Long>>();
    hints.forEach(
        (partition, hint) -> {
          var from = requireNonNull(sources.get(partition));
          var to = requireNonNull(targets.get(partition));
          var deltas = new LinkedHashSet<Long>();
          hint.delta().ifPresent(deltas::add);
          Stream.of(
                  byOldest.get(partition),
                  byNewest.get(partition),
                  from.end() - to.end(),
                  from.start() - to.start())
              .filter(Objects::nonNull)
              .forEach(deltas::add);
          guesses.put(partition, deltas);
        });
    return guesses;
  }

  private static Map<TopicPartition, Long> timestamps(Map<TopicPartition, Position> positions) {
    var timestamps = new HashMap<TopicPartition, Long>();
    positions.forEach(
        (partition, position) -> timestamps.put(partition, Math.max(0, position.timestamp())));
    return timestamps;
  }

  /** The first record at or after a time is the same in both logs, unless one has deleted it. */
  private Map<TopicPartition, Long> deltasAt(Map<TopicPartition, Long> timestamps)
      throws IOException, InterruptedException {
    var copies = target.lookUp(timestamps);
    var deltas = new HashMap<TopicPartition, Long>();
    source
        .lookUp(timestamps)
        .forEach(
            (partition, original) -> {
              var copy = copies.get(partition);
              if (copy != null && copy.timestamp() == original.timestamp()) {
                deltas.put(partition, original.offset() - copy.offset());
              }
            });
    return deltas;
  }

  /** Continues an earlier comparison. Every hint has a delta, and the offset at which it ended. */
  void resume(Map<TopicPartition, Hint> hints) throws IOException, InterruptedException {
    var targets = target.ranges(hints.keySet());
    var sources = source.ranges(hints.keySet());
    hints.forEach(
        (partition, hint) -> {
          var log = requireNonNull(sources.get(partition));
          long from = Math.clamp(hint.from(), log.start(), log.end());
          cursors.putIfAbsent(
              partition,
              new LogCursor(
                  partition,
                  hint.compacted(),
                  hint.delta().orElseThrow(),
                  from,
                  log,
                  requireNonNull(targets.get(partition))));
        });
  }

  /** Compares up to the source's current end. */
  void catchUp() throws IOException, InterruptedException {
    var targets = target.ranges(cursors.keySet());
    pass(cursors, source.ranges(cursors.keySet()), targets);
  }

  /** Catches up until little has arrived in the meantime, so that the next pass is short. */
  void approachPresent() throws IOException, InterruptedException {
    for (int i = 0; i < MAX_PASSES; i++) {
      long start = System.nanoTime();
      catchUp();
      if (System.nanoTime() - start < SHORT_PASS.toNanos()) {
        return;
      }
    }
  }

  /** Returns the partitions whose logs do not both end where the comparison did. */
  List<TopicPartition> findUncompared() throws IOException, InterruptedException {
    var logs =
        Tasks.both(() -> source.ranges(cursors.keySet()), () -> target.ranges(cursors.keySet()));
    return cursors.entrySet().stream()
        .filter(
            entry -> {
              var cursor = entry.getValue();
              return requireNonNull(logs.getFirst().get(entry.getKey())).end()
                      != cursor.comparedUntil()
                  || requireNonNull(logs.getLast().get(entry.getKey())).end() + cursor.delta()
                      != cursor.comparedUntil();
            })
        .map(Map.Entry::getKey)
        .toList();
  }

  private void pass(
      Map<TopicPartition, LogCursor> compared,
      Map<TopicPartition, LogRange> sources,
      Map<TopicPartition, LogRange> targets)
      throws IOException, InterruptedException {
    var pending = new ArrayDeque<>(compared.keySet());
    var waitingSince = new HashMap<TopicPartition, Long>();
    long records = 0;
    while (!pending.isEmpty()) {
      var round = new LinkedHashMap<TopicPartition, LogCursor>();
      while (!pending.isEmpty() && round.size() < PARTITIONS_PER_ROUND) {
        var partition = pending.remove();
        var cursor = requireNonNull(compared.get(partition));
        var log = requireNonNull(sources.get(partition));
        long now = System.nanoTime();
        if (cursor.problem().isPresent() || cursor.comparedUntil() >= log.end()) {
          cursor.finish(log, requireNonNull(targets.get(partition)));
        } else if (now - waitingSince.getOrDefault(partition, now) > maxLag.toNanos()) {
          cursor.failAsBehind(log);
        } else {
          round.put(partition, cursor);
        }
      }
      if (!round.isEmpty()) {
        records -= round.values().stream().mapToLong(LogCursor::matched).sum();
        var waiting = compare(round);
        records += round.values().stream().mapToLong(LogCursor::matched).sum();
        waiting.removeIf(
            partition ->
                requireNonNull(round.get(partition)).comparedUntil()
                    >= requireNonNull(sources.get(partition)).end());
        waiting.forEach(partition -> waitingSince.putIfAbsent(partition, System.nanoTime()));
        pending.addAll(round.keySet());
        progress.accept(
            "Comparing the logs: %,d records equal, %,d partitions to go"
                .formatted(records, pending.size()));
        if (waiting.size() == round.size()) {
          Thread.sleep(POLL_INTERVAL);
        }
      }
    }
  }

  /** Compares one fetch of each partition, and returns those that have run out of records. */
  private Set<TopicPartition> compare(Map<TopicPartition, LogCursor> round)
      throws IOException, InterruptedException {
    var fetched =
        Tasks.both(
            () -> source.fetch(positions(round, LogCursor::sourcePosition)),
            () -> target.fetch(positions(round, LogCursor::targetPosition)));
    var waiting = new HashSet<TopicPartition>();
    var outOfRange = new HashMap<TopicPartition, LogCursor>();
    round.forEach(
        (partition, cursor) -> {
          var originals = fetched.getFirst().get(partition);
          var copies = fetched.getLast().get(partition);
          if (originals == null || copies == null) {
            outOfRange.put(partition, cursor);
          } else {
            cursor.advance(originals, copies);
            if (originals.isAtLogEnd() || copies.isAtLogEnd()) {
              waiting.add(partition);
            }
          }
        });
    var sources = source.ranges(outOfRange.keySet());
    var targets = target.ranges(outOfRange.keySet());
    outOfRange.forEach(
        (partition, cursor) -> {
          if (!cursor.skipDeleted(
              requireNonNull(sources.get(partition)), requireNonNull(targets.get(partition)))) {
            waiting.add(partition);
          }
        });
    return waiting;
  }

  private static SequencedMap<TopicPartition, Long> positions(
      Map<TopicPartition, LogCursor> round, ToLongFunction<LogCursor> position) {
    var positions = new LinkedHashMap<TopicPartition, Long>();
    round.forEach((partition, cursor) -> positions.put(partition, position.applyAsLong(cursor)));
    return positions;
  }
}
