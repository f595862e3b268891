package dev.sluice.switchover.command.compare;

import static java.util.Objects.requireNonNull;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Consumer;
import org.apache.kafka.common.TopicPartition;

/** Finds the topics with gaps by reading the source alone, so that a dry run needs no copy. */
public final class GapScan {

  private static final int PARTITIONS_PER_ROUND = 16;

  /**
   * The part of a partition that is left to read.
   *
   * @param afterRecord whether a record precedes {@code from}. A gap before a partition's first
   *     record shifts no offsets.
   */
  private record Rest(TopicPartition partition, long from, long end, boolean afterRecord) {}

  private GapScan() {}

  /** Reads each range up to its end, or up to the topic's first gap. */
  public static SortedSet<String> findTopics(
      LogReader source, Map<TopicPartition, LogRange> ranges, Consumer<String> progress)
      throws IOException, InterruptedException {
    var topics = new TreeSet<String>();
    var pending = new ArrayDeque<Rest>();
    ranges.forEach(
        (partition, range) -> pending.add(new Rest(partition, range.start(), range.end(), false)));
    while (!pending.isEmpty()) {
      progress.accept(
          "Looking for gaps on the source: %,d partitions to go".formatted(pending.size()));
      var round = new ArrayList<Rest>();
      var offsets = new LinkedHashMap<TopicPartition, Long>();
      while (!pending.isEmpty() && round.size() < PARTITIONS_PER_ROUND) {
        var rest = pending.remove();
        if (rest.from < rest.end && !topics.contains(rest.partition.topic())) {
          round.add(rest);
          offsets.put(rest.partition, rest.from);
        }
      }
      var fetched = source.fetch(offsets);
      for (var rest : round) {
        var records = fetched.get(rest.partition);
        if (records == null) {
          long start =
              requireNonNull(source.ranges(List.of(rest.partition)).get(rest.partition)).start();
          if (start > rest.from) {
            pending.add(new Rest(rest.partition, start, rest.end, false));
          }
          continue;
        }
        long next = rest.afterRecord ? rest.from : -1;
        for (var record = records.peek();
            record != null && (next < 0 || record.offset() == next);
            record = records.peek()) {
          next = record.offset() + 1;
          records.skip();
        }
        if (next >= 0 && records.position() != next) {
          topics.add(rest.partition.topic());
        } else if (!records.isAtLogEnd()) {
          var remaining = new Rest(rest.partition, records.position(), rest.end, next >= 0);
          // A batch above the fetch size is returned only for a request's first partition, so a
          // partition that made no progress goes first.
          if (remaining.from == rest.from) {
            pending.addFirst(remaining);
          } else {
            pending.addLast(remaining);
          }
        }
      }
    }
    return topics;
  }
}
