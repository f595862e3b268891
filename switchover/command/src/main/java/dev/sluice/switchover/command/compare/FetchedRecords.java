package dev.sluice.switchover.command.compare;

import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.AbortedTransaction;
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.requests.FetchResponse;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The records that a {@code read_committed} consumer would get from one partition of a Fetch
 * response. Decompresses one batch at a time. Not thread-safe.
 */
final class FetchedRecords {

  private final Iterator<? extends RecordBatch> batches;
  private final long lastStableOffset;
  private final Queue<AbortedTransaction> aborted =
      new PriorityQueue<>(Comparator.comparingLong(AbortedTransaction::firstOffset));
  private final Set<Long> abortedProducers = new HashSet<>();
  private final Queue<Record> records = new ArrayDeque<>();
  private final BufferSupplier buffers = BufferSupplier.create();

  /** The offset after the last batch that was read. It starts as the fetch offset. */
  private long readUntil;

  private @Nullable RecordBatch current;

  FetchedRecords(long fetchOffset, FetchResponseData.PartitionData data) {
    batches = FetchResponse.recordsOrFail(data).batches().iterator();
    lastStableOffset = data.lastStableOffset();
    readUntil = fetchOffset;
    aborted.addAll(Objects.requireNonNullElse(data.abortedTransactions(), List.of()));
  }

  /** Returns the next record, or null if the response has no more. */
  @Nullable Record peek() {
    while (records.isEmpty() && batches.hasNext()) {
      read(batches.next());
    }
    return records.peek();
  }

  /** Returns the batch of the record that {@link #peek} has returned. */
  RecordBatch batch() {
    return Objects.requireNonNull(current);
  }

  void skip() {
    records.remove();
  }

  /** Returns the offset to fetch next. */
  long position() {
    var next = peek();
    return next == null ? readUntil : next.offset();
  }

  /** Returns whether the log had no further committed record. */
  boolean isAtLogEnd() {
    return position() >= lastStableOffset;
  }

  private void read(RecordBatch batch) {
    current = batch;
    while (!aborted.isEmpty() && aborted.element().firstOffset() <= batch.lastOffset()) {
      abortedProducers.add(aborted.remove().producerId());
    }
    if (batch.isControlBatch()) {
      abortedProducers.remove(batch.producerId());
    } else if (!batch.isTransactional() || !abortedProducers.contains(batch.producerId())) {
      try (var iterator = batch.streamingIterator(buffers)) {
        while (iterator.hasNext()) {
          var record = iterator.next();
          if (record.offset() >= readUntil) {
            records.add(record);
          }
        }
      }
    }
    readUntil = Math.max(readUntil, batch.nextOffset());
  }
}
