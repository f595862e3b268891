package dev.sluice.switchover.proxy.filter;

import dev.sluice.filter.FilterContext;
import dev.sluice.filter.RecordsView;
import dev.sluice.switchover.protocol.map.ProducerTable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.jspecify.annotations.Nullable;

/**
 * Ensures that, after a move, each batch of an idempotent producer is appended only once and in
 * order. The target has no state for the producer, so it would accept any sequence number.
 *
 * <ul>
 *   <li>A batch that the source has already appended gets its response from the proxy.
 *   <li>An earlier batch that may or may not be in the source's log gets a retriable error, until
 *       its producer gives up.
 *   <li>A batch with the mirror's producer ID gets UNKNOWN_PRODUCER_ID, so that its producer starts
 *       a new epoch (KIP-360).
 *   <li>The batch that follows the producer's last batch on the source is forwarded.
 *   <li>Any other batch may have overtaken an earlier batch that the producer sent to the node ID
 *       of the partition's leader on the source. Producers retry in order, however. So until the
 *       partition has acknowledged a batch on this connection, only retries are forwarded, and
 *       other batches get a retriable error.
 * </ul>
 *
 * <p>There is one instance for each connection, with at most one entry for each mapped partition.
 * Thread-safe.
 */
final class SequenceGuard {

  /** How long after a move a producer may still have the source's metadata. */
  static final Duration STALE_METADATA_AGE = Duration.ofMinutes(15);

  private static final Rejection UNKNOWN_OUTCOME =
      new Rejection(
          Errors.NOT_ENOUGH_REPLICAS,
          "After a switchover, the proxy cannot tell whether the previous cluster has appended this batch.");
  private static final Rejection ID_IN_USE =
      new Rejection(
          Errors.UNKNOWN_PRODUCER_ID, "After a switchover, this producer ID needs a new epoch.");

  private static final int MAGIC_INDEX = 16;
  private static final int LAST_OFFSET_DELTA_INDEX = 23;
  private static final int PRODUCER_ID_INDEX = 43;
  private static final int PRODUCER_EPOCH_INDEX = 51;
  private static final int BASE_SEQUENCE_INDEX = 53;
  private static final int HEADER_BYTES = BASE_SEQUENCE_INDEX + Integer.BYTES;

  /** A request has either the topic's ID or its name. */
  private record Partition(Uuid topicId, String name, int index) {}

  private record Rejection(Errors error, String message) {}

  private record Header(ProducerTable.Key key, int epoch, int first, int last) {}

  /**
   * The idempotent batches of a request.
   *
   * @param retries for each batch that the source has already appended, its base offset on the
   *     target, or -1 if that offset is unknown
   * @param rejected the error for each batch that must not be appended
   * @param delayed the base sequence of each batch that the producer must retry to keep the order
   */
  private record Batches(
      Map<Partition, Header> forwarded,
      Map<Partition, Long> retries,
      Map<Partition, Rejection> rejected,
      Map<Partition, Integer> delayed) {}

  private final boolean ordering;
  private final Set<Partition> acknowledged = ConcurrentHashMap.newKeySet();

  /**
   * The highest base sequence that this connection has delayed for each partition. A batch up to
   * that sequence counts as a retry, and is forwarded.
   */
  private final Map<Partition, Integer> lastDelayed = new ConcurrentHashMap<>();

  /**
   * Creates a guard.
   *
   * @param ordering false if the connection's client cannot have the source's metadata any more
   */
  SequenceGuard(boolean ordering) {
    this.ordering = ordering;
  }

  /** Returns the topic names of a request that must be verified for {@link #onRequest}. */
  static Set<String> namesToVerify(ProduceRequestData request, ProducerTable table, Instant now) {
    if (table.isEmpty(now)) {
      return Set.of();
    }
    var names = new HashSet<String>();
    for (var topic : request.topicData()) {
      for (var data : topic.partitionData()) {
        var header = topic.name().isEmpty() ? null : readHeader(topic.name(), data);
        if (header != null
            && (findOriginal(header, table, now).isPresent()
                || table.isOvertaken(header.key, header.epoch, header.last, now))) {
          names.add(topic.name());
        }
      }
    }
    return names;
  }

  private static Optional<ProducerTable.Batch> findOriginal(
      Header header, ProducerTable table, Instant now) {
    return table.findOriginal(header.key, header.epoch, header.first, header.last, now);
  }

  /**
   * Removes the batches that must not be appended. The request must already have the target's topic
   * IDs.
   */
  void onRequest(
      FilterContext context,
      ProduceRequestData request,
      MapTranslator translator,
      Map<String, Boolean> mappedNames,
      ProducerTable table,
      Instant now) {
    boolean deduplicating = !table.isEmpty(now);
    // A request with acks=0 gets no response, so the producer never retries it.
    if (request.acks() == 0 || request.transactionalId() != null || !(ordering || deduplicating)) {
      return;
    }
    var batches = new Batches(new HashMap<>(), new HashMap<>(), new HashMap<>(), new HashMap<>());
    for (var topic : request.topicData()) {
      boolean verified = topic.name().isEmpty() || mappedNames.getOrDefault(topic.name(), false);
      topic
          .partitionData()
          .removeIf(
              data -> {
                var partition = new Partition(topic.topicId(), topic.name(), data.index());
                boolean inOrder = !ordering || acknowledged.contains(partition);
                var name = translator.findMapped(topic.topicId(), topic.name(), data.index());
                var header =
                    name == null || (inOrder && !deduplicating) ? null : readHeader(name, data);
                if (header == null) {
                  return false;
                }
                var original = findOriginal(header, table, now);
                if (verified && original.isPresent()) {
                  batches.retries.put(partition, original.get().offset());
                } else if (verified
                    && table.isOvertaken(header.key, header.epoch, header.last, now)) {
                  batches.rejected.put(partition, UNKNOWN_OUTCOME);
                } else if (deduplicating
                    && table.collidesWithMirror(header.key.producerId(), header.epoch)) {
                  batches.rejected.put(partition, ID_IN_USE);
                } else if (inOrder
                    || table.isNext(header.key, header.epoch, header.first)
                    || wasDelayed(partition, header.first)) {
                  batches.forwarded.put(partition, header);
                  return false;
                } else {
                  batches.delayed.put(partition, header.first);
                }
                return true;
              });
    }
    context.attach(batches);
  }

  private boolean wasDelayed(Partition partition, int sequence) {
    var last = lastDelayed.get(partition);
    return last != null && (sequence == last || ProducerTable.isBefore(sequence, last));
  }

  /**
   * Adds a result for each batch that {@link #onRequest} has removed. The response must still have
   * the target's topic IDs and offsets. The guard's state changes only here, because a request can
   * be filtered twice.
   */
  void onResponse(FilterContext context, ProduceResponseData response, ProducerTable table) {
    var batches = context.attachment(Batches.class);
    if (batches == null) {
      return;
    }
    for (var topic : response.responses()) {
      for (var result : topic.partitionResponses()) {
        var partition = new Partition(topic.topicId(), topic.name(), result.index());
        var header = batches.forwarded.get(partition);
        if (header != null && result.errorCode() == Errors.NONE.code()) {
          acknowledged.add(partition);
          table.onAppended(header.key, header.epoch, header.last);
        }
      }
    }
    batches.retries.forEach(
        (partition, offset) -> {
          var error = offset < 0 ? Errors.DUPLICATE_SEQUENCE_NUMBER : Errors.NONE;
          addResult(response, partition).setErrorCode(error.code()).setBaseOffset(offset);
        });
    batches.rejected.forEach(
        (partition, rejection) ->
            addResult(response, partition)
                .setErrorCode(rejection.error.code())
                .setErrorMessage(rejection.message)
                // Without a log start offset, the Java producer retries in the same epoch.
                .setLogStartOffset(0)
                .setBaseOffset(-1));
    batches.delayed.forEach(
        (partition, sequence) -> {
          if (!wasDelayed(partition, sequence)) {
            lastDelayed.put(partition, sequence);
          }
          // Every client retries this error, and knows that nothing was written.
          addResult(response, partition)
              .setErrorCode(Errors.NOT_ENOUGH_REPLICAS.code())
              .setErrorMessage(
                  "After a switchover, the proxy asks the producer to retry its first batches, so that they stay in order.")
              .setBaseOffset(-1);
        });
  }

  private static PartitionProduceResponse addResult(
      ProduceResponseData response, Partition partition) {
    var topic = response.responses().find(partition.name(), partition.topicId());
    if (topic == null) {
      topic = new TopicProduceResponse().setName(partition.name()).setTopicId(partition.topicId());
      response.responses().add(topic);
    }
    var result = new PartitionProduceResponse().setIndex(partition.index());
    topic.partitionResponses().add(result);
    return result;
  }

  /**
   * Returns null for a batch that is not idempotent, and for records that the broker is going to
   * reject.
   */
  private static @Nullable Header readHeader(String topic, PartitionProduceData data) {
    ByteBuffer bytes;
    try {
      bytes =
          switch (data.records()) {
            case RecordsView view -> ByteBuffer.wrap(view.open().readNBytes(HEADER_BYTES));
            case MemoryRecords memory -> memory.buffer().slice();
            case null, default -> ByteBuffer.allocate(0);
          };
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (bytes.remaining() < HEADER_BYTES
        || bytes.get(MAGIC_INDEX) != RecordBatch.MAGIC_VALUE_V2
        || bytes.getLong(PRODUCER_ID_INDEX) < 0
        || bytes.getInt(BASE_SEQUENCE_INDEX) < 0) {
      return null;
    }
    int first = bytes.getInt(BASE_SEQUENCE_INDEX);
    return new Header(
        new ProducerTable.Key(topic, data.index(), bytes.getLong(PRODUCER_ID_INDEX)),
        bytes.getShort(PRODUCER_EPOCH_INDEX),
        first,
        (first + bytes.getInt(LAST_OFFSET_DELTA_INDEX)) & Integer.MAX_VALUE);
  }
}
