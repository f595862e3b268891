package dev.sluice.switchover.command.compare;

import static java.util.Objects.requireNonNull;

import dev.sluice.switchover.command.client.Tasks;
import dev.sluice.switchover.command.compare.LogCursor.Hint;
import dev.sluice.switchover.command.compare.LogCursor.Offsets;
import dev.sluice.switchover.command.compare.LogReader.Position;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.SequencedMap;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.ListOffsetsRequest;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Compares each partition with its copy while the mirror and the producers are running. See {@link
 * LogCursor} for what that proves.
 *
 * <p>Each round fetches a few partitions from both clusters, compares them as far as both responses
 * go, and drops the rest. So the memory is that of one round, about 32 MiB. Not thread-safe.
 */
public final class LogComparison {

  private static final Logger LOG = LoggerFactory.getLogger(LogComparison.class);
  private static final int PARTITIONS_PER_ROUND = 16;
  private static final Duration POLL_INTERVAL = Duration.ofMillis(5);
  private static final Duration SHORT_PASS = Duration.ofMillis(500);
  private static final int MAX_PASSES = 10;

  private final LogReader source;
  private final LogReader target;
  private final Duration maxLag;
  private final Consumer<String> progress;
  private final Map<TopicPartition, Hint> hints = new LinkedHashMap<>();
  private final Map<TopicPartition, LogCursor> cursors = new LinkedHashMap<>();

  /**
   * Caches the results of probes, so that the pause does not probe again for an unchanged commit.
   */
  private final Map<PartitionOffset, Long> probed = new HashMap<>();

  /** An offset in a partition of the source. */
  public record PartitionOffset(TopicPartition partition, long offset) {}

  /**
   * Where both logs of a partition start and end.
   *
   * @param first the target's offset of the source's first record
   */
  public record Bounds(LogRange source, LogRange target, long first) {}

  /**
   * Creates a comparison.
   *
   * @param maxLag how long the mirror may take to deliver a record
   */
  public LogComparison(
      LogReader source, LogReader target, Duration maxLag, Consumer<String> progress) {
    this.source = source;
    this.target = target;
    this.maxLag = maxLag;
    this.progress = progress;
  }

  public Map<TopicPartition, LogCursor> cursors() {
    return Collections.unmodifiableMap(cursors);
  }

  /** Adds the partitions that the next {@link #catchUp} compares from their start. */
  public void add(Map<TopicPartition, Hint> partitions) {
    hints.putAll(partitions);
  }

  /** Forgets the partitions of the topics that have been deleted or replaced on either cluster. */
  public void remove(Predicate<String> topics) {
    hints.keySet().removeIf(partition -> topics.test(partition.topic()));
    cursors.keySet().retainAll(hints.keySet());
    probed.keySet().removeIf(offset -> !hints.containsKey(offset.partition()));
  }

  public boolean contains(TopicPartition partition) {
    return hints.containsKey(partition);
  }

  /** Lets the next comparison retry the partitions in which the mirror was behind. */
  public void resume() {
    cursors.values().removeIf(cursor -> cursor.isBehind() && !cursor.isAligned());
    cursors.values().stream().filter(LogCursor::isBehind).forEach(LogCursor::resume);
  }

  /** Repeats {@link #catchUp} until a pass is short, so that little is left for the pause. */
  public void approachPresent() throws IOException, InterruptedException {
    for (int i = 0; i < MAX_PASSES; i++) {
      long start = System.nanoTime();
      catchUp();
      if (System.nanoTime() - start < SHORT_PASS.toNanos()) {
        return;
      }
    }
  }

  /** Compares up to the source's current end. */
  public void catchUp() throws IOException, InterruptedException {
    var guesses = new HashMap<TopicPartition, Deque<Offsets>>();
    var best = new HashMap<TopicPartition, LogCursor>();
    var pending = new ArrayList<>(hints.keySet());
    while (!pending.isEmpty()) {
      guesses.putAll(
          guessStarts(
              pending.stream()
                  .filter(it -> !cursors.containsKey(it) && !guesses.containsKey(it))
                  .toList()));
      var targets = target.ranges(pending);
      var sources = source.ranges(pending);
      for (var partition : pending) {
        cursors
            .computeIfAbsent(
                partition,
                _ ->
                    new LogCursor(
                        partition,
                        requireNonNull(hints.get(partition)),
                        requireNonNull(guesses.get(partition)).remove()))
            .aimAt(
                new Offsets(
                    requireNonNull(sources.get(partition)).end(),
                    requireNonNull(targets.get(partition)).end()));
      }
      pass(pending.stream().map(partition -> requireNonNull(cursors.get(partition))).toList());
      pending.removeIf(partition -> !needsAnotherStart(partition, guesses, best));
      pending.forEach(cursors::remove);
    }
  }

  private boolean needsAnotherStart(
      TopicPartition partition,
      Map<TopicPartition, Deque<Offsets>> guesses,
      Map<TopicPartition, LogCursor> best) {
    var cursor = requireNonNull(cursors.get(partition));
    LOG.debug(
        "Compared {} up to {}: {}", partition, cursor.position(), cursor.problem().orElse("equal"));
    if (cursor.isOverrun() || cursor.hasMiscounted()) {
      if (!cursor.isOverrun()) {
        hints.computeIfPresent(partition, (_, hint) -> hint.withoutSkipping());
      }
      guesses.remove(partition);
      best.remove(partition);
      return true;
    }
    if (cursor.problem().isEmpty() || cursor.isAligned()) {
      return false;
    }
    var closest =
        best.merge(partition, cursor, (old, next) -> next.matched() > old.matched() ? next : old);
    cursors.put(partition, closest);
    return !guesses.getOrDefault(partition, new ArrayDeque<>()).isEmpty();
  }

  /**
   * Returns, for each partition, the target's offsets at which the copy of the source's first
   * record may be. Searching forward finds the first equal record, which is the wrong record if the
   * source has deleted part of a run of identical records. The last two guesses therefore count
   * back from later records.
   */
  private Map<TopicPartition, Deque<Offsets>> guessStarts(List<TopicPartition> partitions)
      throws IOException, InterruptedException {
    var targets = target.ranges(partitions);
    var sources = source.ranges(partitions);
    var sameTime = target.lookUp(timestamps(source.lookUp(partitions, 0)));
    var byNewest = deltasOfNewest(partitions);
    var guesses = new HashMap<TopicPartition, Deque<Offsets>>();
    for (var partition : partitions) {
      var from = requireNonNull(sources.get(partition));
      var to = requireNonNull(targets.get(partition));
      var starts = new LinkedHashSet<Long>();
      if (from.start() == from.end()) {
        starts.add(to.end());
      }
      var atSameTime = sameTime.get(partition);
      if (atSameTime != null) {
        starts.add(atSameTime.offset());
      }
      starts.add(to.start());
      var delta = byNewest.get(partition);
      if (delta != null) {
        starts.add(from.start() - delta);
      }
      starts.add(to.end() - (from.end() - from.start()));
      guesses.put(
          partition,
          starts.stream()
              .filter(start -> start >= to.start() && start <= to.end())
              .map(start -> new Offsets(from.start(), start))
              .collect(Collectors.toCollection(ArrayDeque::new)));
    }
    return guesses;
  }

  private static Map<TopicPartition, Long> timestamps(Map<TopicPartition, Position> positions) {
    var timestamps = new HashMap<TopicPartition, Long>();
    positions.forEach(
        (partition, position) -> timestamps.put(partition, Math.max(0, position.timestamp())));
    return timestamps;
  }

  /**
   * Returns the source's offset minus the target's offset of each copy's newest record, if the
   * source still has that record.
   */
  private Map<TopicPartition, Long> deltasOfNewest(Collection<TopicPartition> partitions)
      throws IOException, InterruptedException {
    var timestamps = timestamps(target.lookUp(partitions, ListOffsetsRequest.MAX_TIMESTAMP));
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

  /** How many of the source's offsets a partition has, and how many the mirror has yet to copy. */
  public record Lag(long offsets, long behind) {}

  /** Estimates the mirror's lag from timestamps alone. */
  public Map<TopicPartition, Lag> estimateLag(Collection<TopicPartition> partitions)
      throws IOException, InterruptedException {
    var deltas = deltasOfNewest(partitions);
    var targets = target.ranges(partitions);
    var lags = new HashMap<TopicPartition, Lag>();
    source
        .ranges(partitions)
        .forEach(
            (partition, log) -> {
              var delta = deltas.get(partition);
              long copied =
                  delta == null ? 0 : requireNonNull(targets.get(partition)).end() + delta;
              long offsets = log.end() - log.start();
              lags.put(partition, new Lag(offsets, Math.clamp(log.end() - copied, 0, offsets)));
            });
    return lags;
  }

  /** Reads where the logs start and end now. Call it only if no cursor has a problem. */
  public Map<TopicPartition, Bounds> readBounds() throws IOException, InterruptedException {
    var logs =
        Tasks.both(() -> source.ranges(cursors.keySet()), () -> target.ranges(cursors.keySet()));
    var starts = new ArrayList<PartitionOffset>();
    logs.getFirst()
        .forEach((partition, log) -> starts.add(new PartitionOffset(partition, log.start())));
    var bounds = new HashMap<TopicPartition, Bounds>();
    locate(starts)
        .forEach(
            (start, first) -> {
              var partition = start.partition();
              bounds.put(
                  partition,
                  new Bounds(
                      requireNonNull(logs.getFirst().get(partition)),
                      requireNonNull(logs.getLast().get(partition)),
                      Math.min(first, requireNonNull(cursors.get(partition)).position().target())));
            });
    return bounds;
  }

  /** Returns the target's offset of the first record at or after each offset of the source. */
  public Map<PartitionOffset, Long> locate(Collection<PartitionOffset> offsets)
      throws IOException, InterruptedException {
    var located = new HashMap<PartitionOffset, Long>();
    var unknown = new LinkedHashSet<PartitionOffset>();
    for (var offset : offsets) {
      var known = requireNonNull(cursors.get(offset.partition())).locate(offset.offset());
      if (known.isPresent()) {
        located.put(offset, known.getAsLong());
      } else if (probed.containsKey(offset)) {
        located.put(offset, probed.get(offset));
      } else {
        unknown.add(offset);
      }
    }
    while (!unknown.isEmpty()) {
      // A Fetch request has one offset for each partition.
      var wave = new HashMap<TopicPartition, PartitionOffset>();
      unknown.removeIf(offset -> wave.putIfAbsent(offset.partition(), offset) == null);
      located.putAll(probe(wave));
    }
    return located;
  }

  private Map<PartitionOffset, Long> probe(Map<TopicPartition, PartitionOffset> offsets)
      throws IOException, InterruptedException {
    var targets = target.ranges(offsets.keySet());
    var sources = source.ranges(offsets.keySet());
    var probes = new HashMap<PartitionOffset, LogCursor>();
    offsets.forEach(
        (partition, offset) ->
            probes.put(
                offset,
                requireNonNull(cursors.get(partition))
                    .probe(
                        offset.offset(),
                        requireNonNull(sources.get(partition)),
                        requireNonNull(targets.get(partition)))));
    pass(List.copyOf(probes.values()));
    var located = new HashMap<PartitionOffset, Long>();
    for (var probe : probes.entrySet()) {
      var partition = probe.getKey().partition();
      if (probe.getValue().hasFailed()) {
        throw new IOException(
            "Partition " + partition + " has changed since it was compared. Try again.");
      }
      located.put(
          probe.getKey(),
          probe
              .getValue()
              .found()
              .orElse(requireNonNull(cursors.get(partition)).position().target()));
    }
    probed.putAll(located);
    return located;
  }

  /** Advances the cursors, of different partitions, until each is done. */
  private void pass(List<LogCursor> compared) throws IOException, InterruptedException {
    var pending = new ArrayDeque<>(compared);
    var waitingSince = new HashMap<TopicPartition, Long>();
    long records = 0;
    while (!pending.isEmpty()) {
      var round = new ArrayList<LogCursor>();
      while (!pending.isEmpty() && round.size() < PARTITIONS_PER_ROUND) {
        var cursor = pending.remove();
        if (!cursor.isDone()) {
          round.add(cursor);
        }
      }
      if (round.isEmpty()) {
        return;
      }
      long startNanos = System.nanoTime();
      var before = round.stream().map(LogCursor::position).toList();
      records -= round.stream().mapToLong(LogCursor::matched).sum();
      var waiting = compare(round);
      records += round.stream().mapToLong(LogCursor::matched).sum();
      // Finish these partitions before starting others, because each unfinished cursor can hold the
      // hashes of many keys in memory.
      var starved = new ArrayList<LogCursor>();
      for (int i = 0; i < round.size(); i++) {
        var cursor = round.get(i);
        if (cursor.isDone()) {
          waiting.remove(cursor.partition());
        } else if (waiting.contains(cursor.partition())) {
          var since = waitingSince.putIfAbsent(cursor.partition(), startNanos);
          if (since != null && startNanos - since > maxLag.toNanos()) {
            cursor.failAsBehind();
          }
          pending.addLast(cursor);
        } else if (cursor.position().equals(before.get(i))) {
          starved.add(cursor);
        } else {
          pending.addFirst(cursor);
        }
      }
      // A batch above the fetch size is returned only for a request's first partition, so the
      // partitions that made no progress go first.
      starved.forEach(pending::addFirst);
      progress.accept(
          "Comparing the logs: %,d records equal, %,d partitions to go"
              .formatted(records, pending.size()));
      if (waiting.size() == round.size()) {
        Thread.sleep(POLL_INTERVAL);
      }
    }
  }

  /**
   * Compares one fetch of each partition, and returns the partitions that must wait for records.
   */
  private Set<TopicPartition> compare(List<LogCursor> round)
      throws IOException, InterruptedException {
    var fetched =
        Tasks.both(
            () -> source.fetch(positions(round, Offsets::source)),
            () -> target.fetch(positions(round, Offsets::target)));
    var waiting = new HashSet<TopicPartition>();
    var outOfRange = new HashMap<TopicPartition, LogCursor>();
    for (var cursor : round) {
      var originals = fetched.getFirst().get(cursor.partition());
      var copies = fetched.getLast().get(cursor.partition());
      if (originals == null || copies == null) {
        outOfRange.put(cursor.partition(), cursor);
        waiting.add(cursor.partition());
      } else {
        var before = cursor.position();
        cursor.advance(originals, copies);
        boolean stuck = cursor.position().equals(before);
        if (copies.isAtLogEnd()
            ? stuck || originals.peek() != null
            : stuck && originals.isAtLogEnd()) {
          waiting.add(cursor.partition());
        }
      }
    }
    var sources = source.ranges(outOfRange.keySet());
    var targets = target.ranges(outOfRange.keySet());
    outOfRange.forEach(
        (partition, cursor) ->
            cursor.onOutOfRange(
                requireNonNull(sources.get(partition)), requireNonNull(targets.get(partition))));
    return waiting;
  }

  private static SequencedMap<TopicPartition, Long> positions(
      List<LogCursor> round, ToLongFunction<Offsets> side) {
    var positions = new LinkedHashMap<TopicPartition, Long>();
    round.forEach(cursor -> positions.put(cursor.partition(), side.applyAsLong(cursor.position())));
    return positions;
  }
}
