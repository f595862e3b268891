// SPDX-License-Identifier: Apache-2.0
package com.example.requiredheader;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.filter.api.ShortCircuit;
import java.net.InetSocketAddress;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;

class RequiredHeaderFilterTest {

  private static final Uuid ORDERS = new Uuid(1, 1);
  private static final Uuid LOGS = new Uuid(2, 2);
  private static final Header TRACE_ID = new RecordHeader("trace-id", new byte[1]);

  private final Filter filter = createFilter();
  private FilterContext context = createContext(13);

  @Test
  void shouldForwardRecordWithHeaderAndRecordOfOtherTopic() {
    var request = request(batch(TRACE_ID).setTopicId(ORDERS), batch().setTopicId(LOGS));
    var unchanged = request.duplicate();

    assertThat(send(request)).isEqualTo(new Forward(unchanged));
  }

  @Test
  void shouldRejectRecordOfClientThatSendsTopicId() {
    var result = (ShortCircuit) send(request(batch().setTopicId(ORDERS)));

    assertThat(errors(result.response())).containsExactly(Errors.INVALID_RECORD);
  }

  @Test
  void shouldRejectRecordOfClientThatSendsTopicName() {
    context = createContext(12);

    var result = (ShortCircuit) send(request(batch().setName("orders")));

    assertThat(errors(result.response())).containsExactly(Errors.INVALID_RECORD);
  }

  @Test
  void shouldNotForwardTopicWhoseNameIsUnknown() {
    var result = (ShortCircuit) send(request(batch().setTopicId(Uuid.randomUuid())));

    assertThat(errors(result.response())).containsExactly(Errors.UNKNOWN_TOPIC_ID);
  }

  @Test
  void shouldForwardRestOfRequestAndAddErrorToResponse() {
    var orders = batch().setTopicId(ORDERS);
    var logs = batch().setTopicId(LOGS);

    assertThat(send(request(orders, logs))).isInstanceOf(Forward.class);
    assertThat(orders.partitionData()).isEmpty();
    assertThat(logs.partitionData()).hasSize(1);

    var written = new TopicProduceResponse().setTopicId(LOGS);
    written.partitionResponses().add(new PartitionProduceResponse());
    var response = new ProduceResponseData();
    response.responses().add(written);
    filter.onResponse(context, response).toCompletableFuture().join();
    assertThat(errors(response)).containsExactly(Errors.NONE, Errors.INVALID_RECORD);
  }

  /** Loads the factory as the proxy does, so that a wrong entry in META-INF/services fails here. */
  private static Filter createFilter() {
    var factory = ServiceLoader.load(FilterFactory.class).findFirst().orElseThrow();
    var settings = Settings.of(factory.settings(), Map.of("topic", "orders", "header", "trace-id"));
    return factory.create(
        settings, new FilterFactoryContext("traced", "shop", 1, FilterKafkaClient.UNAVAILABLE));
  }

  /** Returns the context of a Produce request, with a broker that knows two topics. */
  private static FilterContext createContext(int version) {
    var metadata = new MetadataResponseData();
    metadata.topics().add(new MetadataResponseTopic().setName("orders").setTopicId(ORDERS));
    metadata.topics().add(new MetadataResponseTopic().setName("logs").setTopicId(LOGS));
    FilterKafkaClient broker = (_, _) -> CompletableFuture.completedStage(metadata);
    var header = new RequestHeader(ApiKeys.PRODUCE.id, (short) version, 1, "a-producer");
    return new FilterContext(header, InetSocketAddress.createUnresolved("client", 1), broker);
  }

  private static TopicProduceData batch(Header... headers) {
    var record = new SimpleRecord(0, new byte[1], new byte[1], headers);
    var records = MemoryRecords.withRecords(Compression.gzip().build(), record);
    return new TopicProduceData()
        .setPartitionData(List.of(new PartitionProduceData().setRecords(records)));
  }

  private static ProduceRequestData request(TopicProduceData... topics) {
    var request = new ProduceRequestData().setAcks((short) -1);
    request.topicData().addAll(List.of(topics));
    return request;
  }

  private RequestFilterResult send(ProduceRequestData request) {
    return filter.onRequest(context, request).toCompletableFuture().join();
  }

  private static List<Errors> errors(ApiMessage response) {
    var errors = new ArrayList<Errors>();
    for (var topic : ((ProduceResponseData) response).responses()) {
      topic.partitionResponses().forEach(each -> errors.add(Errors.forCode(each.errorCode())));
    }
    return errors;
  }
}
