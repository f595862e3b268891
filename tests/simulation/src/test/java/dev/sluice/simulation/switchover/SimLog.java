package dev.sluice.simulation.switchover;

import dev.sluice.switchover.protocol.map.ProducerTable;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** A partition's records, which are unique numbers, and a broker's check of sequence numbers. */
final class SimLog {

  /** A batch of an idempotent producer. */
  record Batch(ProducerTable.Key key, int epoch, int first, List<Integer> records) {

    int last() {
      return (first + records.size() - 1) & Integer.MAX_VALUE;
    }
  }

  private final List<Integer> log = new ArrayList<>();
  private final Map<ProducerTable.Key, Deque<Batch>> producers = new LinkedHashMap<>();
  private int start;

  /** Returns false for OUT_OF_ORDER_SEQUENCE_NUMBER. An unknown producer may start anywhere. */
  boolean append(Batch batch) {
    var recent = producers.computeIfAbsent(batch.key(), _ -> new ArrayDeque<>());
    if (!recent.isEmpty() && recent.getLast().epoch() != batch.epoch()) {
      recent.clear();
    }
    if (recent.stream()
        .anyMatch(old -> old.first() == batch.first() && old.last() == batch.last())) {
      return true;
    }
    if (!recent.isEmpty() && batch.first() != ((recent.getLast().last() + 1) & Integer.MAX_VALUE)) {
      return false;
    }
    if (recent.size() == ProducerTable.RETAINED_BATCHES) {
      recent.removeFirst();
    }
    recent.addLast(batch);
    log.addAll(batch.records());
    return true;
  }

  void append(int record) {
    log.add(record);
  }

  /**
   * Returns what DescribeProducers and a comparison would find.
   *
   * @param compared how many of each producer's last batches the comparison has seen
   */
  ProducerTable describeProducers(int compared, Instant now) {
    var entries = new HashMap<ProducerTable.Key, ProducerTable.Entry>();
    producers.forEach(
        (key, recent) -> {
          var batches =
              recent.stream()
                  .skip(Math.max(0, recent.size() - compared))
                  .map(batch -> new ProducerTable.Batch(batch.first(), batch.last(), 0))
                  .toList();
          entries.put(
              key,
              new ProducerTable.Entry(recent.getLast().epoch(), recent.getLast().last(), batches));
        });
    return new ProducerTable(now, entries);
  }

  int get(int offset) {
    return log.get(offset);
  }

  int start() {
    return start;
  }

  int end() {
    return log.size();
  }

  void deleteBefore(int offset) {
    start = Math.max(start, offset);
  }

  List<Integer> records() {
    return log.subList(start, log.size());
  }

  List<Integer> deleted() {
    return log.subList(0, start);
  }
}
