package dev.sluice.filters.switchover;

import dev.sluice.filter.FilterContext;
import dev.sluice.filter.RecordsView;
import dev.sluice.filters.message.MessageArrays;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Makes an idempotent producer's oldest unacknowledged batch the first that a partition of the
 * target accepts from it.
 *
 * <p>The target has no sequence numbers of a producer that has moved, so it accepts any. If one
 * batch is on its way to the source's leader ID while the next goes to the target's leader, the
 * first would be out of sequence for good. Producers retry in order, however. So until a partition
 * has acknowledged a batch on this connection, only retries are forwarded, and other batches get a
 * retriable error.
 *
 * <p>There is one instance for each connection, with at most one entry for each mapped partition.
 * Thread-safe.
 */
final class SequenceGuard {

  /** How long after a move a producer may still have the source's metadata. */
  static final Duration STALE_METADATA_AGE = Duration.ofMinutes(15);

  private static final int MAGIC_INDEX = 16;
  private static final int BASE_SEQUENCE_INDEX = 53;
  private static final int HEADER_BYTES = BASE_SEQUENCE_INDEX + Integer.BYTES;

  /** A request has either the topic's ID or its name. */
  private record Partition(Uuid topicId, String name, int index) {}

  /** The base sequence of each batch that was removed from a request. */
  private record Rejected(Map<Partition, Integer> sequences) {}

  private final boolean active;

  /** A batch up to this base sequence is a retry, or the partition has acknowledged another. */
  private final Map<Partition, Integer> maxForwarded = new ConcurrentHashMap<>();

  /**
   * Creates a guard.
   *
   * @param active false if the connection's client cannot have the source's metadata any more
   */
  SequenceGuard(boolean active) {
    this.active = active;
  }

  /** Removes the batches that must be retried from a request with the target's topic IDs. */
  void onRequest(FilterContext context, ProduceRequestData request, MapTranslator translator) {
    if (!active || request.transactionalId() != null) {
      return;
    }
    var rejected = new HashMap<Partition, Integer>();
    for (var topic : request.topicData()) {
      MessageArrays.retain(
          topic.partitionData(),
          data -> {
            var partition = new Partition(topic.topicId(), topic.name(), data.index());
            int limit = maxForwarded.getOrDefault(partition, 0);
            if (limit == Integer.MAX_VALUE
                || !translator.isMapped(topic.topicId(), topic.name(), data.index())) {
              return true;
            }
            int sequence = baseSequence(data.records());
            if (sequence > limit) {
              rejected.put(partition, sequence);
            }
            return sequence <= limit;
          });
    }
    if (!rejected.isEmpty()) {
      context.attach(new Rejected(rejected));
    }
  }

  /**
   * Adds the errors to a response with the target's topic IDs. The state changes only here, because
   * a request can be filtered twice.
   */
  void onResponse(FilterContext context, ProduceResponseData response, MapTranslator translator) {
    if (!active) {
      return;
    }
    for (var topic : response.responses()) {
      for (var result : topic.partitionResponses()) {
        if (result.errorCode() == Errors.NONE.code()
            && translator.isMapped(topic.topicId(), topic.name(), result.index())) {
          maxForwarded.put(
              new Partition(topic.topicId(), topic.name(), result.index()), Integer.MAX_VALUE);
        }
      }
    }
    var rejected = context.attachment(Rejected.class);
    if (rejected != null) {
      rejected
          .sequences()
          .forEach(
              (partition, sequence) -> {
                maxForwarded.merge(partition, sequence, Math::max);
                addError(response, partition);
              });
    }
  }

  /** Every client retries this error, and knows that nothing was written. */
  private static void addError(ProduceResponseData response, Partition partition) {
    var topic = response.responses().find(partition.name(), partition.topicId());
    if (topic == null) {
      topic = new TopicProduceResponse().setName(partition.name()).setTopicId(partition.topicId());
      response.responses().add(topic);
    }
    topic
        .partitionResponses()
        .add(
            new PartitionProduceResponse()
                .setIndex(partition.index())
                .setErrorCode(Errors.NOT_ENOUGH_REPLICAS.code())
                .setErrorMessage(
                    "After a switchover, the proxy has the first batch sent again to keep it in order.")
                .setBaseOffset(-1));
  }

  /** Returns -1 without idempotence, and for records that the broker is going to reject. */
  private static int baseSequence(@Nullable BaseRecords records) {
    ByteBuffer header;
    try {
      header =
          switch (records) {
            case RecordsView view -> ByteBuffer.wrap(view.open().readNBytes(HEADER_BYTES));
            case MemoryRecords memory -> memory.buffer().slice();
            case null, default -> ByteBuffer.allocate(0);
          };
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return header.remaining() >= HEADER_BYTES
            && header.get(MAGIC_INDEX) == RecordBatch.MAGIC_VALUE_V2
        ? header.getInt(BASE_SEQUENCE_INDEX)
        : RecordBatch.NO_SEQUENCE;
  }
}
