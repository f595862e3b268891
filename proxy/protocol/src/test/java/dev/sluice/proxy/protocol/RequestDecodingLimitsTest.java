// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.JoinGroupRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ShareFetchRequestData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RequestDecodingLimitsTest {
  @ParameterizedTest
  @ValueSource(shorts = {11, 13})
  void shouldLimitElementsAcrossNestedArrays(short version) {
    var topic = new FetchRequestData.ForgottenTopic().setPartitions(Collections.nCopies(1000, 1));
    var body = new FetchRequestData().setForgottenTopicsData(Collections.nCopies(300, topic));
    assertThatThrownBy(() -> roundTrip(body, version)).hasMessageContaining("too many");
  }

  @Test
  void shouldCountTaggedFieldsAsElements() {
    var topic = new FetchRequestData.ForgottenTopic();
    topic.unknownTaggedFields().add(new RawTaggedField(7, new byte[0]));
    var body = new FetchRequestData().setForgottenTopicsData(Collections.nCopies(150_000, topic));
    assertThatThrownBy(() -> roundTrip(body, 13)).hasMessageContaining("too many");
  }

  @Test
  void shouldApplyLowerLimitToHashedCollections() throws Exception {
    assertThat(roundTrip(createTopics(10_000), 7)).isEqualTo(createTopics(10_000));
    assertThatThrownBy(() -> roundTrip(createTopics(13_000), 7)).hasMessageContaining("too many");
  }

  @ParameterizedTest
  @ValueSource(shorts = {3, 9})
  void shouldNotCountBytesAsElements(short version) throws Exception {
    var bytes = new byte[1 << 20];
    var join = new JoinGroupRequestData().setGroupId("g".repeat(30_000));
    join.protocols().add(new JoinGroupRequestData.JoinGroupRequestProtocol().setMetadata(bytes));
    assertThat(roundTrip(join, version)).isEqualTo(join);
    var produce = new ProduceRequestData();
    produce
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setPartitionData(
                    List.of(
                        new ProduceRequestData.PartitionProduceData()
                            .setRecords(MemoryRecords.readableRecords(ByteBuffer.wrap(bytes))))));
    assertThat(roundTrip(produce, version)).isInstanceOf(ProduceRequestData.class);
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 4000})
  @Timeout(value = 60, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
  @Tag("integration")
  void shouldRejectCollidingKeysInBoundedTime(int distinct) {
    var topics = new CreateTopicsRequestData.CreatableTopicCollection(10_000);
    for (int i = 0; i < 9000; i++) {
      topics.add(
          new CreateTopicsRequestData.CreatableTopic().setName(Math.min(i, distinct) + "-topic"));
    }
    assertThatThrownBy(() -> roundTrip(new CreateTopicsRequestData().setTopics(topics), 7))
        .hasMessageContaining("colliding keys");
  }

  @Test
  void shouldDecodeSequentialTopicNames() throws Exception {
    var body = new CreateTopicsRequestData();
    for (int i = 0; i < 3000; i++) {
      body.topics().add(new CreateTopicsRequestData.CreatableTopic().setName("topic-" + i));
    }
    assertThat(roundTrip(body, 7)).isEqualTo(body);
  }

  @Test
  void shouldDecodeNestedHashedAndPlainArrays() throws Exception {
    var body = new ShareFetchRequestData();
    for (int i = 0; i < 50; i++) {
      var topic = new ShareFetchRequestData.FetchTopic().setTopicId(new Uuid(1, i));
      for (int partition = 0; partition < 50; partition++) {
        topic
            .partitions()
            .add(new ShareFetchRequestData.FetchPartition().setPartitionIndex(partition));
      }
      body.topics().add(topic);
      body.forgottenTopicsData()
          .add(new ShareFetchRequestData.ForgottenTopic().setPartitions(List.of(i, -1)));
    }
    assertThat(roundTrip(body, 1)).isEqualTo(body);
  }

  private static CreateTopicsRequestData createTopics(int count) {
    var body = new CreateTopicsRequestData();
    for (int i = 0; i < count; i++) {
      body.topics().add(new CreateTopicsRequestData.CreatableTopic().setName(i + "-topic"));
    }
    return body;
  }

  private static ApiMessage roundTrip(ApiMessage body, int version) throws MalformedFrameException {
    var header =
        new RequestHeaderData()
            .setRequestApiKey(body.apiKey())
            .setRequestApiVersion((short) version);
    return DecodedRequest.decode(
            new DecodedRequest(header, body).encode(new UnpooledByteBufAllocator(false)))
        .body();
  }
}
