package com.example.topiclimit;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.Filter;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.FilterKafkaClient;
import dev.sluice.filter.Forward;
import dev.sluice.filter.RequestFilterResult;
import dev.sluice.filter.ShortCircuit;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData.CreatableTopicResult;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Rejects CreateTopics requests that would exceed a maximum number of topics.
 *
 * <p>The filter queries the Kafka cluster for every request, so it is stateless and thread-safe.
 * Concurrent requests can together exceed the limit.
 */
final class TopicLimitFilter implements Filter {

  /** Supported by every broker since Kafka 2.8. */
  private static final short METADATA_VERSION = 11;

  private final long maxTopics;
  private final FilterKafkaClient kafkaClient;

  TopicLimitFilter(long maxTopics, FilterKafkaClient kafkaClient) {
    this.maxTopics = maxTopics;
    this.kafkaClient = kafkaClient;
  }

  /** Selects only CreateTopics requests, so the proxy decodes nothing else for this filter. */
  @Override
  public ApiSelector selector() {
    return ApiSelector.NONE.withRequests(ApiKeys.CREATE_TOPICS);
  }

  /**
   * Returns without blocking and completes when the metadata arrives. If the lookup fails, the
   * stage fails and the proxy closes the client's connection.
   */
  @Override
  public CompletionStage<RequestFilterResult> onRequest(FilterContext context, ApiMessage request) {
    var createRequest = (CreateTopicsRequestData) request;
    var allTopics = new MetadataRequestData().setTopics(null).setAllowAutoTopicCreation(false);
    return kafkaClient
        .send(allTopics, METADATA_VERSION)
        .thenApply(response -> checkLimit(createRequest, (MetadataResponseData) response));
  }

  private RequestFilterResult checkLimit(
      CreateTopicsRequestData createRequest, MetadataResponseData metadata) {
    long topicCount = metadata.topics().stream().filter(topic -> !topic.isInternal()).count();
    return topicCount + createRequest.topics().size() > maxTopics
        ? new ShortCircuit(errorResponse(createRequest, topicCount))
        : new Forward(createRequest);
  }

  private CreateTopicsResponseData errorResponse(
      CreateTopicsRequestData createRequest, long topicCount) {
    var response = new CreateTopicsResponseData();
    for (var topic : createRequest.topics()) {
      response
          .topics()
          .add(
              new CreatableTopicResult()
                  .setName(topic.name())
                  .setErrorCode(Errors.POLICY_VIOLATION.code())
                  .setErrorMessage(
                      "Topic limit exceeded: maxTopics is %d and the cluster already has %d"
                          .formatted(maxTopics, topicCount)));
    }
    return response;
  }
}
