package dev.sluice.switchover.proxy.filter;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.InlineFilter;
import dev.sluice.filter.RequestFilterResult;
import dev.sluice.filter.ResponseFilterResult;
import dev.sluice.filters.message.MessageArrays;
import java.util.concurrent.CompletionStage;
import java.util.stream.Stream;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * Keeps clients from changing the topics of the control log and the fence log. It removes those
 * topics from metadata, so that clients cannot learn their IDs. It disconnects a client that tries
 * to write to, create, alter or delete such a topic by name. Thread-safe.
 */
record ControlTopicFilter(String prefix) implements InlineFilter {

  @Override
  public ApiSelector selector() {
    return ApiSelector.NONE
        .withRequests(ApiKeys.PRODUCE)
        .withRequests(ApiKeys.DELETE_RECORDS)
        .withRequests(ApiKeys.CREATE_TOPICS)
        .withRequests(ApiKeys.DELETE_TOPICS)
        .withRequests(ApiKeys.CREATE_PARTITIONS)
        .withRequests(ApiKeys.ALTER_CONFIGS)
        .withRequests(ApiKeys.INCREMENTAL_ALTER_CONFIGS)
        .withResponses(ApiKeys.METADATA)
        .withResponses(ApiKeys.DESCRIBE_TOPIC_PARTITIONS);
  }

  @Override
  public boolean tryFilterRequest(FilterContext context, ApiMessage request) {
    Stream<@Nullable String> names =
        switch (request) {
          case ProduceRequestData m -> m.topicData().stream().map(t -> t.name());
          case DeleteRecordsRequestData m -> m.topics().stream().map(t -> t.name());
          case CreateTopicsRequestData m -> m.topics().stream().map(t -> t.name());
          case DeleteTopicsRequestData m ->
              Stream.concat(m.topicNames().stream(), m.topics().stream().map(t -> t.name()));
          case CreatePartitionsRequestData m -> m.topics().stream().map(t -> t.name());
          case AlterConfigsRequestData m -> m.resources().stream().map(t -> t.resourceName());
          case IncrementalAlterConfigsRequestData m ->
              m.resources().stream().map(t -> t.resourceName());
          default -> Stream.empty();
        };
    return names.noneMatch(this::isControlTopic);
  }

  private boolean isControlTopic(@Nullable String name) {
    return name != null && name.startsWith(prefix);
  }

  @Override
  public CompletionStage<RequestFilterResult> onRequest(FilterContext context, ApiMessage request) {
    return tryFilterRequest(context, request)
        ? RequestFilterResult.forward(request)
        : RequestFilterResult.close("clients must not change the topics with the prefix " + prefix);
  }

  @Override
  public boolean tryFilterResponse(FilterContext context, ApiMessage response) {
    if (response instanceof MetadataResponseData metadata) {
      MessageArrays.retain(metadata.topics(), topic -> !isControlTopic(topic.name()));
    } else if (response instanceof DescribeTopicPartitionsResponseData description) {
      MessageArrays.retain(description.topics(), topic -> !isControlTopic(topic.name()));
    }
    return true;
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext context, ApiMessage response) {
    var _ = tryFilterResponse(context, response);
    return ResponseFilterResult.forward(response);
  }
}
