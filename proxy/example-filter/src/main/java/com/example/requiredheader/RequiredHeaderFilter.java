// SPDX-License-Identifier: Apache-2.0
package com.example.requiredheader;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.filter.api.ShortCircuit;
import dev.sluice.proxy.filter.api.TopicNames;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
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
import org.apache.kafka.common.record.internal.Record;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Rejects the batches for one topic in which a record lacks a header. Thread-safe.
 *
 * <p>A Produce request has batches for many partitions. The filter removes the rejected partitions
 * from the request, and adds their errors to the broker's response for the other partitions.
 */
final class RequiredHeaderFilter implements Filter {

  /** An estimate of the memory for a decompressor and one record. */
  private static final long DECOMPRESSION_BYTES = 4 << 20;

  private final String checkedTopic;
  private final String header;
  private final TopicNames topicNames = new TopicNames();

  RequiredHeaderFilter(String checkedTopic, String header) {
    this.checkedTopic = checkedTopic;
    this.header = header;
  }

  @Override
  public ApiSelector selector() {
    return ApiSelector.NONE.withRequests(ApiKeys.PRODUCE).withResponses(ApiKeys.PRODUCE);
  }

  /** If the lookup fails or a batch is corrupt, the stage fails and the connection closes. */
  @Override
  public CompletionStage<RequestFilterResult> onRequest(FilterContext context, ApiMessage request) {
    var produce = (ProduceRequestData) request;
    var ids = produce.topicData().stream().map(TopicProduceData::topicId).toList();
    // Reading records can mean decompressing them, so it runs on the executor for expensive work.
    var executor = context.executor();
    return topicNames
        .lookUp(context, ids)
        .thenCompose(
            names -> executor.submit(DECOMPRESSION_BYTES, () -> check(context, produce, names)));
  }

  private RequestFilterResult check(
      FilterContext context, ProduceRequestData request, Map<Uuid, String> names) {
    var errors = new ProduceResponseData();
    for (var topic : request.topicData()) {
      // Older clients send the topic's name, and current clients send only its ID.
      var name = topic.name().isEmpty() ? names.get(topic.topicId()) : topic.name();
      var accepted = new ArrayList<PartitionProduceData>();
      for (var partition : topic.partitionData()) {
        var error = findError(name, partition);
        if (error == null) {
          accepted.add(partition);
        } else {
          partitionsOf(errors, topic.name(), topic.topicId()).add(error);
        }
      }
      topic.setPartitionData(accepted);
    }

    if (errors.responses().isEmpty()) {
      context.skipResponse();
      return new Forward(request);
    }
    context.countRejection();
    if (request.topicData().stream().allMatch(topic -> topic.partitionData().isEmpty())) {
      return new ShortCircuit(errors);
    }
    context.attach(errors);
    return new Forward(request);
  }

  private @Nullable PartitionProduceResponse findError(
      @Nullable String topic, PartitionProduceData partition) {
    var error = new PartitionProduceResponse().setIndex(partition.index()).setBaseOffset(-1);
    if (topic == null) {
      // An unknown topic ID may belong to the topic that requires the header, if that topic is new.
      // Reject the records with an error that the producer retries.
      return error.setErrorCode(Errors.UNKNOWN_TOPIC_ID.code());
    }
    if (topic.equals(checkedTopic) && !areAllValid((MemoryRecords) partition.records())) {
      return error
          .setErrorCode(Errors.INVALID_RECORD.code())
          .setErrorMessage(
              "Every record for topic %s needs the header %s".formatted(topic, header));
    }
    return null;
  }

  private boolean areAllValid(MemoryRecords records) {
    for (var batch : records.batches()) {
      try (var iterator = batch.streamingIterator(BufferSupplier.NO_CACHING)) {
        while (iterator.hasNext()) {
          if (!isValid(iterator.next())) {
            return false;
          }
        }
      }
    }
    return true;
  }

  private boolean isValid(Record record) {
    return Arrays.stream(record.headers()).anyMatch(each -> each.key().equals(header));
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext context, ApiMessage response) {
    var errors = context.attachment(ProduceResponseData.class);
    if (errors != null) {
      for (var topic : errors.responses()) {
        partitionsOf((ProduceResponseData) response, topic.name(), topic.topicId())
            .addAll(topic.partitionResponses());
      }
    }
    return ResponseFilterResult.forward(response);
  }

  /** Returns a topic's partitions in a response, after adding the topic if it is missing. */
  private static List<PartitionProduceResponse> partitionsOf(
      ProduceResponseData response, String name, Uuid id) {
    var topic = response.responses().find(name, id);
    if (topic == null) {
      topic = new TopicProduceResponse().setName(name).setTopicId(id);
      response.responses().add(topic);
    }
    return topic.partitionResponses();
  }
}
