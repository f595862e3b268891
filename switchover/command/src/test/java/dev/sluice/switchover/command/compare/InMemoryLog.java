package dev.sluice.switchover.command.compare;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.sluice.switchover.command.compare.LogReader.Position;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SequencedMap;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.EndTransactionMarker;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.requests.ListOffsetsRequest;

/** One partition with a batch for each record. A fetch returns a few batches. */
public final class InMemoryLog implements LogReader {

  public static final TopicPartition PARTITION = new TopicPartition("orders", 0);

  static final long PRODUCER_ID = 7;

  private final TreeMap<Long, MemoryRecords> batches = new TreeMap<>();
  private final List<AbortedTransaction> aborted = new ArrayList<>();
  private final int batchesPerFetch;
  private long start;
  private long end;
  private Runnable beforeFetch = () -> {};

  public InMemoryLog(long start, int batchesPerFetch) {
    this.start = start;
    this.end = start;
    this.batchesPerFetch = batchesPerFetch;
  }

  /** Returns a record whose key, value and timestamp follow from a number. */
  static SimpleRecord record(int number) {
    return new SimpleRecord(
        1_000L + number, ("k" + number).getBytes(UTF_8), ("v" + number).getBytes(UTF_8));
  }

  public InMemoryLog append(SimpleRecord record) {
    batches.put(end, MemoryRecords.withRecords(end, Compression.NONE, record));
    end++;
    return this;
  }

  /** Appends the records with the numbers from {@code first} up to {@code limit}. */
  public InMemoryLog append(int first, int limit) {
    IntStream.range(first, limit).forEach(number -> append(record(number)));
    return this;
  }

  public InMemoryLog appendTransaction(SimpleRecord record, ControlRecordType outcome) {
    if (outcome == ControlRecordType.ABORT) {
      aborted.add(new AbortedTransaction().setProducerId(PRODUCER_ID).setFirstOffset(end));
    }
    batches.put(
        end,
        MemoryRecords.withTransactionalRecords(
            end, Compression.NONE, PRODUCER_ID, (short) 0, 0, 0, record));
    batches.put(
        end + 1,
        MemoryRecords.withEndTransactionMarker(
            end + 1,
            record.timestamp(),
            0,
            PRODUCER_ID,
            (short) 0,
            new EndTransactionMarker(outcome, 0)));
    end += 2;
    return this;
  }

  /** Appends a batch of one record from an idempotent producer. */
  InMemoryLog appendIdempotent(int number, int sequence) {
    batches.put(
        end,
        MemoryRecords.withIdempotentRecords(
            end, Compression.NONE, PRODUCER_ID, (short) 0, sequence, 0, record(number)));
    end++;
    return this;
  }

  public InMemoryLog appendTransaction(int number, ControlRecordType outcome) {
    return appendTransaction(record(number), outcome);
  }

  long end() {
    return end;
  }

  InMemoryLog compact(long... offsets) {
    Arrays.stream(offsets).forEach(batches::remove);
    return this;
  }

  InMemoryLog deleteBefore(long offset) {
    start = offset;
    batches.headMap(offset).clear();
    return this;
  }

  void beforeFetch(Runnable action) {
    beforeFetch = action;
  }

  @Override
  public Map<TopicPartition, Position> lookUp(Map<TopicPartition, Long> timestamps) {
    var positions =
        batches.entrySet().stream()
            .map(
                batch ->
                    new Position(
                        batch.getKey(), batch.getValue().batchIterator().next().maxTimestamp()));
    var timestamp = timestamps.get(PARTITION);
    Optional<Position> found;
    if (timestamp == null) {
      found = Optional.empty();
    } else if (timestamp == ListOffsetsRequest.MAX_TIMESTAMP) {
      found =
          positions.reduce(
              (first, second) -> second.timestamp() > first.timestamp() ? second : first);
    } else if (timestamp < 0) {
      found =
          Optional.of(
              new Position(timestamp == ListOffsetsRequest.EARLIEST_TIMESTAMP ? start : end, -1));
    } else {
      found = positions.filter(position -> position.timestamp() >= timestamp).findFirst();
    }
    return found.map(position -> Map.of(PARTITION, position)).orElse(Map.of());
  }

  @Override
  public Map<TopicPartition, FetchedRecords> fetch(SequencedMap<TopicPartition, Long> offsets) {
    if (offsets.isEmpty()) {
      return Map.of();
    }
    beforeFetch.run();
    long offset = offsets.firstEntry().getValue();
    if (offset < start || offset > end) {
      return Map.of();
    }
    var bytes = ByteBuffer.allocate(8_192);
    batches.tailMap(offset).values().stream()
        .limit(batchesPerFetch)
        .forEach(batch -> bytes.put(batch.buffer()));
    var data =
        new FetchResponseData.PartitionData()
            .setLastStableOffset(end)
            .setRecords(MemoryRecords.readableRecords(bytes.flip()))
            .setAbortedTransactions(
                aborted.stream()
                    .filter(transaction -> transaction.firstOffset() + 1 >= offset)
                    .toList());
    return Map.of(PARTITION, new FetchedRecords(offset, data));
  }
}
