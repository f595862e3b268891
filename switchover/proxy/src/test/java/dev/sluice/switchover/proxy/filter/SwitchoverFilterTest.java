package dev.sluice.switchover.proxy.filter;

import static dev.sluice.switchover.proxy.filter.MappedConnection.DELTA;
import static dev.sluice.switchover.proxy.filter.MappedConnection.EPOCH_SHIFT;
import static dev.sluice.switchover.proxy.filter.MappedConnection.PARTITION;
import static dev.sluice.switchover.proxy.filter.MappedConnection.SOURCE_ID;
import static dev.sluice.switchover.proxy.filter.MappedConnection.TARGET_ID;
import static dev.sluice.switchover.proxy.filter.MappedConnection.TOPIC;
import static dev.sluice.switchover.proxy.filter.MappedConnection.metadata;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.filter.CloseConnection;
import dev.sluice.filter.FetchResponsePatch.TopicPatch;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.FilterKafkaClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData.DeletableTopicResult;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderPartition;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData.OffsetForLeaderTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.EpochEndOffset;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData.OffsetForLeaderTopicResult;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the rules that {@link MapCoverageTest} cannot derive from a field's type. */
class SwitchoverFilterTest {

  private static final Uuid OTHER_ID = new Uuid(7, 3);
  private static final int BY_NAME = 12;
  private static final int BY_ID = 13;

  private final MappedConnection connection = new MappedConnection();

  @ParameterizedTest
  @CsvSource({
    "1001, 1",
    "1000, 0",
    "999, 0",
    "0, 0",
    "-2, -2",
    "9223372036854775807, 9223372036854775807"
  })
  void shouldNotTurnOffsetIntoSentinelOrChangeOne(long client, long broker) {
    var request = fetch(SOURCE_ID, client);

    connection.toBroker(connection.context(ApiKeys.FETCH, BY_ID), request);

    assertThat(partition(request).fetchOffset()).isEqualTo(broker);
  }

  @ParameterizedTest
  @CsvSource({"0, -1", "99, -1", "100, 0"})
  void shouldHideSourceEpochFromBroker(int client, int broker) {
    var request = fetch(SOURCE_ID, DELTA);
    partition(request).setCurrentLeaderEpoch(client).setLastFetchedEpoch(client);

    connection.toBroker(connection.context(ApiKeys.FETCH, BY_ID), request);

    assertThat(partition(request).currentLeaderEpoch()).isEqualTo(broker);
    assertThat(partition(request).lastFetchedEpoch()).isEqualTo(broker);
  }

  @Test
  void shouldNotSendPositionBeforeGapOutOfRange() {
    var connection = new MappedConnection();
    var partition = new FetchRequestData.FetchPartition().setPartition(2).setFetchOffset(21);
    var topic =
        new FetchRequestData.FetchTopic()
            .setTopicId(MappedConnection.SOURCE_ID)
            .setPartitions(List.of(partition));

    connection.toBroker(
        connection.context(ApiKeys.FETCH, 13),
        new FetchRequestData().setTopics(new ArrayList<>(List.of(topic))));

    assertThat(partition.fetchOffset()).isEqualTo(5);
  }

  @Test
  void shouldShiftOnlyEpochsOfLaterTopicsAndPartitions() {
    var context = connection.context(ApiKeys.FETCH, BY_ID);

    var request = connection.toBroker(context, fetch(OTHER_ID, 5000));

    assertThat(request).isEqualTo(fetch(OTHER_ID, 5000));
    var patch = patch(context, OTHER_ID, "");
    assertThat(patch.topicId(OTHER_ID)).isEqualTo(OTHER_ID);
    assertThat(patch.offset(PARTITION, 5)).isEqualTo(5);
    assertThat(patch.leaderEpoch(PARTITION, 0)).isEqualTo(EPOCH_SHIFT);
    assertThat(patch(context, TARGET_ID, "").offset(3, 5)).isEqualTo(5);
  }

  @Test
  void shouldMakeTargetIdUnknownToBroker() {
    var context = connection.context(ApiKeys.FETCH, BY_ID);

    var sentId = connection.toBroker(context, fetch(TARGET_ID, 5)).topics().getFirst().topicId();

    assertThat(sentId).isNotEqualTo(TARGET_ID);
    assertThat(patch(context, sentId, "").topicId(sentId)).isEqualTo(TARGET_ID);
  }

  @Test
  void shouldLetEarlierFiltersFindTopicByItsSourceId() {
    var response = new ProduceResponseData();
    response.responses().add(new TopicProduceResponse().setTopicId(TARGET_ID));

    connection.toClient(connection.context(ApiKeys.PRODUCE, BY_ID), response);

    assertThat(response.responses().find("", SOURCE_ID)).isNotNull();
  }

  @Test
  void shouldConfirmPositionInSourceEpoch() {
    assertThat(endOfEpoch(6, new EpochEndOffset()))
        .isEqualTo(endOffset().setLeaderEpoch(6).setEndOffset(Long.MAX_VALUE));
    assertThat(endOfEpoch(-1, new EpochEndOffset())).isEqualTo(endOffset());
    assertThat(endOfEpoch(EPOCH_SHIFT, new EpochEndOffset().setLeaderEpoch(0).setEndOffset(5)))
        .isEqualTo(endOffset().setLeaderEpoch(EPOCH_SHIFT).setEndOffset(DELTA + 5));
    short denied = Errors.TOPIC_AUTHORIZATION_FAILED.code();
    assertThat(endOfEpoch(6, new EpochEndOffset().setErrorCode(denied)))
        .isEqualTo(endOffset().setErrorCode(denied));
  }

  @ParameterizedTest
  @CsvSource({
    "5, GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID",
    "-1, GROUP_ID_NOT_FOUND, UNKNOWN_MEMBER_ID",
    "0, GROUP_ID_NOT_FOUND, GROUP_ID_NOT_FOUND",
    "5, NOT_COORDINATOR, NOT_COORDINATOR"
  })
  void shouldAskMemberOfSourceGroupToRejoin(int memberEpoch, Errors broker, Errors client) {
    var context = connection.context(ApiKeys.CONSUMER_GROUP_HEARTBEAT, 1);
    connection.toBroker(
        context, new ConsumerGroupHeartbeatRequestData().setMemberEpoch(memberEpoch));

    var response =
        connection.toClient(
            context, new ConsumerGroupHeartbeatResponseData().setErrorCode(broker.code()));

    assertThat(response.errorCode()).isEqualTo(client.code());
  }

  @Test
  void shouldClearClusterIdAndNodeId() {
    var request = new ApiVersionsRequestData().setClusterId("source").setNodeId(1);

    connection.toBroker(connection.context(ApiKeys.API_VERSIONS, 5), request);

    assertThat(request).isEqualTo(new ApiVersionsRequestData());
  }

  @Test
  void shouldRejectReplicaFetch() {
    var byState = new FetchRequestData();
    byState.replicaState().setReplicaId(0);
    for (var request : List.of(byState, new FetchRequestData().setReplicaId(0))) {
      assertThat(connection.filter.onRequest(connection.context(ApiKeys.FETCH, 15), request))
          .isCompletedWithValueMatching(CloseConnection.class::isInstance);
      assertThat(connection.filter.tryFilterRequest(inline(ApiKeys.FETCH, 15), request)).isFalse();
    }
  }

  @ParameterizedTest
  @CsvSource({"12, 0, 0, -1", "12, 4, 0, 4", "13, 0, 9, 0", "13, 4, 9, 4"})
  void shouldAllowFetchSessionOnlyWithTopicIds(int version, int epoch, int sentId, int sentEpoch) {
    var request = new FetchRequestData().setSessionId(9).setSessionEpoch(epoch);

    connection.toBroker(connection.context(ApiKeys.FETCH, version), request);

    assertThat(request)
        .isEqualTo(new FetchRequestData().setSessionId(sentId).setSessionEpoch(sentEpoch));
  }

  @Test
  void shouldFilterInlineUnlessNameNeedsLookup() {
    var filter = connection.filter;
    assertThat(filter.tryFilterRequest(inline(ApiKeys.FETCH, BY_ID), fetch(SOURCE_ID, DELTA)))
        .isTrue();
    assertThat(filter.tryFilterResponse(inline(ApiKeys.PRODUCE, BY_NAME), produced(-1))).isTrue();
    assertThat(filter.tryFilterResponse(inline(ApiKeys.PRODUCE, BY_NAME), produced(0))).isFalse();

    assertThat(acknowledgedOffset()).isEqualTo(DELTA);

    assertThat(filter.tryFilterResponse(inline(ApiKeys.PRODUCE, BY_NAME), produced(0))).isTrue();
    assertThat(filter.tryFilterRequest(inline(ApiKeys.FETCH, BY_NAME), fetchByName())).isTrue();
  }

  @Test
  void shouldNoticeRecreatedTopicOnceConfirmationExpires() {
    assertThat(acknowledgedOffset()).isEqualTo(DELTA);
    connection.metadata = metadata(OTHER_ID, Errors.NONE);

    connection.nowNanos += TopicNameVerifier.VALIDITY.toNanos();

    assertThat(acknowledgedOffset()).isZero();
    var context = connection.context(ApiKeys.FETCH, BY_NAME);
    assertThat(connection.toBroker(context, fetchByName())).isEqualTo(fetchByName());
    assertThat(patch(context, Uuid.ZERO_UUID, TOPIC).offset(PARTITION, 5)).isEqualTo(5);
    assertThat(connection.lookups).isEqualTo(2);
  }

  @Test
  void shouldNoticeRecreatedTopicInMetadataAtOnceAndIgnoreLaggingBroker() {
    var context = connection.context(ApiKeys.METADATA, 12);
    connection.toClient(context, metadata(OTHER_ID, Errors.INVALID_REQUEST));
    connection.toClient(context, metadata(Uuid.ZERO_UUID, Errors.NONE));
    connection.toClient(context, metadata(TARGET_ID, Errors.NONE));
    assertThat(acknowledgedOffset()).isEqualTo(DELTA);

    connection.toClient(context, metadata(OTHER_ID, Errors.NONE));

    assertThat(acknowledgedOffset()).isZero();
    connection.nowNanos += TopicNameVerifier.VALIDITY.toNanos();
    assertThat(acknowledgedOffset()).isZero();
  }

  @ParameterizedTest
  @CsvSource({"NONE, 0", "TOPIC_AUTHORIZATION_FAILED, 1000"})
  void shouldNoticeDeletionAtOnce(Errors error, long offset) {
    assertThat(acknowledgedOffset()).isEqualTo(DELTA);
    var response = new DeleteTopicsResponseData();
    response.responses().add(new DeletableTopicResult().setName(TOPIC).setErrorCode(error.code()));

    connection.toClient(connection.context(ApiKeys.DELETE_TOPICS, 1), response);

    assertThat(acknowledgedOffset()).isEqualTo(offset);
  }

  @Test
  void shouldNotRememberThatBrokerDoesNotKnowTopic() {
    connection.metadata = metadata(Uuid.ZERO_UUID, Errors.UNKNOWN_TOPIC_OR_PARTITION);
    assertThat(acknowledgedOffset()).isZero();

    connection.metadata = metadata(TARGET_ID, Errors.NONE);

    assertThat(acknowledgedOffset()).isEqualTo(DELTA);
  }

  @Test
  void shouldReturnErrorsButNoOffsetsIfClientMayNotDescribeTopic() {
    connection.metadata = metadata(Uuid.ZERO_UUID, Errors.TOPIC_AUTHORIZATION_FAILED);
    var context = connection.context(ApiKeys.FETCH, BY_NAME);

    connection.toBroker(context, fetchByName());

    var patch = patch(context, Uuid.ZERO_UUID, TOPIC);
    assertThat(patch.offset(PARTITION, -1)).isEqualTo(-1);
    assertThatThrownBy(() -> patch.offset(PARTITION, 0)).hasMessageContaining("topic " + TOPIC);
    assertThatThrownBy(this::acknowledgedOffset).hasMessageContaining("topic " + TOPIC);
  }

  private static FilterContext inline(ApiKeys api, int version) {
    return MappedConnection.context(api, version, FilterKafkaClient.UNAVAILABLE);
  }

  private static TopicPatch patch(FilterContext context, Uuid id, String name) {
    return Objects.requireNonNull(Objects.requireNonNull(context.responsePatch()).topic(id, name));
  }

  private static FetchRequestData fetch(Uuid id, long offset) {
    var request = new FetchRequestData();
    var partition = new FetchPartition().setPartition(PARTITION).setFetchOffset(offset);
    request.topics().add(new FetchTopic().setTopicId(id).setPartitions(List.of(partition)));
    return request;
  }

  private static FetchRequestData fetchByName() {
    var request = fetch(Uuid.ZERO_UUID, DELTA + 5);
    request.topics().getFirst().setTopic(TOPIC);
    return request;
  }

  private static FetchPartition partition(FetchRequestData request) {
    return request.topics().getFirst().partitions().getFirst();
  }

  private static ProduceResponseData produced(long offset) {
    var response = new ProduceResponseData();
    var partition = new PartitionProduceResponse().setIndex(PARTITION).setBaseOffset(offset);
    response
        .responses()
        .add(new TopicProduceResponse().setName(TOPIC).setPartitionResponses(List.of(partition)));
    return response;
  }

  /** Returns the offset that a producer without topic IDs gets for the broker's offset 0. */
  private long acknowledgedOffset() {
    var response = connection.toClient(connection.context(ApiKeys.PRODUCE, BY_NAME), produced(0));
    return response.responses().iterator().next().partitionResponses().getFirst().baseOffset();
  }

  private static EpochEndOffset endOffset() {
    return new EpochEndOffset().setPartition(PARTITION);
  }

  private EpochEndOffset endOfEpoch(int epoch, EpochEndOffset result) {
    var context = connection.context(ApiKeys.OFFSET_FOR_LEADER_EPOCH, 4);
    var request = new OffsetForLeaderEpochRequestData();
    var partition = new OffsetForLeaderPartition().setPartition(PARTITION).setLeaderEpoch(epoch);
    request
        .topics()
        .add(new OffsetForLeaderTopic().setTopic(TOPIC).setPartitions(List.of(partition)));
    var response = new OffsetForLeaderEpochResponseData();
    response
        .topics()
        .add(
            new OffsetForLeaderTopicResult()
                .setTopic(TOPIC)
                .setPartitions(List.of(result.setPartition(PARTITION))));
    connection.toBroker(context, request);
    connection.toClient(context, response);
    return result;
  }
}
