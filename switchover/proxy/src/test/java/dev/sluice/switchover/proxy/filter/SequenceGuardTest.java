package dev.sluice.switchover.proxy.filter;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.filter.ClientIdentity;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.FilterExecutor;
import dev.sluice.filter.RequestHeader;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentMap;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Sends batches through the filter to a broker that, like the target, accepts any sequence. */
class SequenceGuardTest {

  private static final Uuid SOURCE_ID = new Uuid(1, 1);
  private static final SwitchoverMap MAP =
      new SwitchoverMap(
          "a",
          "b",
          "",
          10,
          new TreeMap<>(
              Map.of("t", new SwitchoverMap.Topic(SOURCE_ID, new Uuid(2, 2), List.of(100L, 0L)))));

  private final AtomicLong nanos = new AtomicLong();
  private ProducerTable table = ProducerTable.EMPTY;
  private short epoch;
  private short acks = -1;
  private long lastOffset;
  private int forwarded;
  private Uuid topicId = new Uuid(2, 2);
  private final MappedConnection broker = new MappedConnection();
  private final SwitchoverFilter filter = new SwitchoverFilter(MAP, () -> table, nanos::get);
  private final ConcurrentMap<Class<?>, Object> connection = new ConcurrentHashMap<>();

  @ParameterizedTest
  @ValueSource(shorts = {12, 13})
  void shouldNotLetLaterBatchOvertakeOneThatWentToOldLeader(short version) {
    assertThat(produce(version, 8)).containsExactly(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(produce(version, 9)).containsExactly(Errors.NOT_ENOUGH_REPLICAS);

    for (int sequence = 7; sequence <= 10; sequence++) {
      assertThat(produce(version, sequence)).containsExactly(Errors.NONE);
    }
  }

  @ParameterizedTest
  @ValueSource(shorts = {12, 13})
  void shouldForwardOtherPartitionsOfRequest(short version) {
    assertThat(produce(version, 0, 5)).containsExactly(Errors.NONE, Errors.NOT_ENOUGH_REPLICAS);
    assertThat(produce(version, 1, 5)).containsExactly(Errors.NONE, Errors.NONE);
  }

  @Test
  void shouldForwardBatchWithoutIdempotence() {
    assertThat(produce((short) 13, -1)).containsExactly(Errors.NONE);
  }

  @Test
  void shouldNotGuardConnectionLongAfterMove() {
    nanos.set(SequenceGuard.STALE_METADATA_AGE.toNanos());

    assertThat(produce((short) 13, 8)).containsExactly(Errors.NONE);
  }

  @ParameterizedTest
  @ValueSource(shorts = {12, 13})
  void shouldAnswerRetryOfSourceBatchWithItsOffset(short version) {
    fenceAfter(7, new ProducerTable.Batch(7, 7, 40));

    assertThat(produce(version, 7)).containsExactly(Errors.NONE);
    assertThat(lastOffset).isEqualTo(140);
    assertThat(forwarded).isZero();
    assertThat(produce(version, 8)).containsExactly(Errors.NONE);
    assertThat(forwarded).isEqualTo(1);
  }

  @Test
  void shouldRecognizeRetryUntilNoneCanBeInFlight() {
    fenceAfter(7, new ProducerTable.Batch(7, 7, 40));
    for (int sequence : new int[] {8, 9, 10, 11, 11, 11, 7}) {
      var _ = produce((short) 13, sequence);
    }
    assertThat(forwarded).isEqualTo(6);

    var _ = produce((short) 13, 12);
    var _ = produce((short) 13, 7);
    assertThat(forwarded).as("once the sequence numbers have wrapped").isEqualTo(8);
  }

  @Test
  void shouldKeepOrderAndRecognizeRetryAcrossWrap() {
    fenceAfter(Integer.MAX_VALUE - 1);

    assertThat(produce((short) 13, 0)).containsExactly(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(produce((short) 13, Integer.MAX_VALUE - 1))
        .containsExactly(Errors.DUPLICATE_SEQUENCE_NUMBER);
    assertThat(produce((short) 13, Integer.MAX_VALUE)).containsExactly(Errors.NONE);
    assertThat(produce((short) 13, 0)).containsExactly(Errors.NONE);
    assertThat(forwarded).isEqualTo(2);
  }

  @Test
  void shouldNotMistakeNewBatchForRetry() {
    fenceAfter(0, new ProducerTable.Batch(0, 0, 40));
    epoch = 1;
    var _ = produce((short) 13, 0);
    assertThat(forwarded).as("of another epoch").isEqualTo(1);

    epoch = 0;
    nanos.set(ProducerTable.EXPIRY.plusMinutes(1).toNanos());
    var _ = produce((short) 13, 0);
    assertThat(forwarded).as("after the expiry").isEqualTo(2);
  }

  @Test
  void shouldNotMistakeBatchForRecreatedTopicForRetry() {
    fenceAfter(0, new ProducerTable.Batch(0, 0, 40));
    topicId = new Uuid(3, 3);

    var _ = produce((short) 12, 0);
    var _ = produce((short) 12, 0);

    assertThat(forwarded).isPositive();
  }

  @Test
  void shouldForwardBatchThatNothingWouldRetry() {
    acks = 0;

    assertThat(produce((short) 13, 8)).containsExactly(Errors.NONE);
  }

  /**
   * The source has appended batch 7 after rejecting batch 6, or the comparison has skipped batch 6.
   */
  @ParameterizedTest
  @ValueSource(shorts = {12, 13})
  void shouldNeitherAcknowledgeNorAppendBatchThatMayBeMissing(short version) {
    fenceAfter(7, new ProducerTable.Batch(7, 7, 40));

    assertThat(produce(version, 6)).containsExactly(Errors.NOT_ENOUGH_REPLICAS);
    nanos.set(Duration.ofHours(1).toNanos());
    assertThat(produce(version, 6)).containsExactly(Errors.NOT_ENOUGH_REPLICAS);
    assertThat(forwarded).isZero();
  }

  @ParameterizedTest
  @ValueSource(shorts = {12, 13})
  void shouldMakeClientWithProducerIdOfMirrorStartNewEpoch(short version) {
    table = ProducerTable.parse(new ProducerTable(Instant.now(), Map.of(), Map.of(1L, 0)).format());

    assertThat(produce(version, 0)).containsExactly(Errors.UNKNOWN_PRODUCER_ID);
    assertThat(forwarded).isZero();
    epoch = 1;
    assertThat(produce(version, 0)).containsExactly(Errors.NONE);
  }

  private void fenceAfter(int lastSequence, ProducerTable.Batch... batches) {
    var entries =
        Map.of(
            new ProducerTable.Key("t", 0, 1),
            new ProducerTable.Entry(0, lastSequence, List.of(batches)));
    table = ProducerTable.parse(new ProducerTable(Instant.now(), entries).format());
  }

  /** Sends a batch with each sequence to the next partition, and returns their errors. */
  private List<Errors> produce(short version, int... sequences) {
    var topic =
        version < 13
            ? new TopicProduceData().setName("t")
            : new TopicProduceData().setTopicId(SOURCE_ID);
    for (int i = 0; i < sequences.length; i++) {
      var record = new SimpleRecord(new byte[1]);
      var records =
          sequences[i] < 0
              ? MemoryRecords.withRecords(Compression.NONE, record)
              : MemoryRecords.withIdempotentRecords(
                  Compression.NONE, 1, epoch, sequences[i], record);
      topic.partitionData().add(new PartitionProduceData().setIndex(i).setRecords(records));
    }
    var request = new ProduceRequestData().setAcks(acks);
    request.topicData().add(topic);
    var context =
        new FilterContext(
            new RequestHeader(ApiKeys.PRODUCE.id, version, 1, "client"),
            InetSocketAddress.createUnresolved("client", 1),
            ClientIdentity.ANONYMOUS,
            broker,
            FilterExecutor.DIRECT,
            () -> {},
            connection);
    broker.metadata.topics().clear();
    broker
        .metadata
        .topics()
        .add(new MetadataResponseData.MetadataResponseTopic().setName("t").setTopicId(topicId));
    assertThat(filter.tryFilterRequest(context, request)).isTrue();
    forwarded += topic.partitionData().size();

    var response = new ProduceResponseData();
    if (!topic.partitionData().isEmpty()) {
      var results = new TopicProduceResponse().setName(topic.name()).setTopicId(topic.topicId());
      topic
          .partitionData()
          .forEach(
              data ->
                  results
                      .partitionResponses()
                      .add(new PartitionProduceResponse().setIndex(data.index())));
      response.responses().add(results);
    }
    assertThat(filter.tryFilterResponse(context, response)).isTrue();

    assertThat(response.responses())
        .map(TopicProduceResponse::topicId)
        .containsExactly(version < 13 ? Uuid.ZERO_UUID : SOURCE_ID);
    lastOffset =
        response.responses().iterator().next().partitionResponses().getFirst().baseOffset();
    return response.responses().iterator().next().partitionResponses().stream()
        .map(result -> Errors.forCode(result.errorCode()))
        .toList();
  }
}
