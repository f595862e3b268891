package com.example.topiclimit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.filter.FilterContext;
import dev.sluice.filter.FilterFactory;
import dev.sluice.filter.FilterFactoryContext;
import dev.sluice.filter.FilterKafkaClient;
import dev.sluice.filter.Forward;
import dev.sluice.filter.RequestFilterResult;
import dev.sluice.filter.RequestHeader;
import dev.sluice.filter.Settings;
import dev.sluice.filter.ShortCircuit;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Map;
import java.util.ServiceLoader;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData.CreatableTopic;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class TopicLimitFilterTest {

  private static final short VERSION = 7;
  private static final FilterFactory FACTORY =
      ServiceLoader.load(FilterFactory.class).findFirst().orElseThrow();

  @Test
  void shouldForwardRequestWithinLimit() {
    assertThat(createTopic(1)).isInstanceOf(Forward.class);
  }

  @Test
  void shouldRejectTopicOverLimit() {
    var response = (CreateTopicsResponseData) ((ShortCircuit) createTopic(2)).response();
    var topic = response.topics().find("new");
    assertThat(topic.errorCode()).isEqualTo(Errors.POLICY_VIOLATION.code());
    assertThat(topic.errorMessage())
        .isEqualTo("Topic limit exceeded: maxTopics is 2 and the cluster already has 2");
  }

  @Test
  void shouldSelectOnlyCreateTopicsRequests() {
    var selector = new TopicLimitFilter(2, FilterKafkaClient.UNAVAILABLE).selector();
    assertThat(selector.matchesRequest(ApiKeys.CREATE_TOPICS.id, VERSION)).isTrue();
    assertThat(selector.matchesResponse(ApiKeys.CREATE_TOPICS.id, VERSION)).isFalse();
    assertThat(selector.matchesRequest(ApiKeys.PRODUCE.id, VERSION)).isFalse();
  }

  @Test
  void shouldRejectNegativeLimit() {
    assertThatThrownBy(() -> Settings.of(FACTORY.settings(), Map.of("maxTopics", -1L)))
        .hasMessageContaining("must be at least 0");
  }

  /** Passes a request for one new topic to a filter that allows two topics. */
  private static RequestFilterResult createTopic(int existingTopics) {
    var settings = Settings.of(FACTORY.settings(), Map.of("maxTopics", 2L));
    FilterKafkaClient kafkaClient =
        (_, _) -> CompletableFuture.completedStage(metadata(existingTopics));
    try (var filter =
        FACTORY.create(settings, new FilterFactoryContext("limit", "orders", 1, kafkaClient))) {
      var context =
          new FilterContext(
              new RequestHeader(ApiKeys.CREATE_TOPICS.id, VERSION, 1, "an-admin"),
              new InetSocketAddress(InetAddress.getLoopbackAddress(), 1));
      var request = new CreateTopicsRequestData();
      request.topics().add(new CreatableTopic().setName("new"));
      return filter.onRequest(context, request).toCompletableFuture().join();
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  private static MetadataResponseData metadata(int topics) {
    var metadata = new MetadataResponseData();
    metadata.topics().add(new MetadataResponseTopic().setName("__offsets").setIsInternal(true));
    for (int i = 0; i < topics; i++) {
      metadata.topics().add(new MetadataResponseTopic().setName("t" + i));
    }
    return metadata;
  }
}
