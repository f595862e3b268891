// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.produce;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.InlineFilter;
import dev.sluice.proxy.filter.api.RecordsView;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.filter.builtin.message.OncePerMinute;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Rejects the partitions of a Produce request that contain invalid records. Thread-safe. */
final class ProduceValidationFilter implements InlineFilter {

  private static final long NO_OFFSET = -1;
  private static final Logger LOG = LoggerFactory.getLogger(ProduceValidationFilter.class);

  private final String virtualCluster;
  private final RecordRules rules;

  // Separate, so that errors which producers see cannot hide the losses which they do not.
  private final OncePerMinute rejectLog = new OncePerMinute();
  private final OncePerMinute dropLog = new OncePerMinute();

  ProduceValidationFilter(String virtualCluster, RecordRules rules) {
    this.virtualCluster = virtualCluster;
    this.rules = rules;
  }

  /** The errors to merge into the broker's response. */
  private record RejectedPartitions(List<TopicProduceResponse> topics) {}

  @Override
  public ApiSelector selector() {
    return ApiSelector.NONE.withRequests(ApiKeys.PRODUCE).withResponses(ApiKeys.PRODUCE);
  }

  /** Accepts only requests whose records are all uncompressed and valid. */
  @Override
  public boolean tryFilterRequest(FilterContext context, ApiMessage request) {
    var validator = new RecordValidator(rules);
    for (var topic : ((ProduceRequestData) request).topicData()) {
      for (var partition : topic.partitionData()) {
        if (!(partition.records() instanceof RecordsView records)
            || !validator.isUncompressedAndValid(records)) {
          return false;
        }
      }
    }
    return true;
  }

  @Override
  public boolean tryFilterResponse(FilterContext context, ApiMessage response) {
    return context.attachment(RejectedPartitions.class) == null;
  }

  @Override
  public CompletionStage<RequestFilterResult> onRequest(FilterContext context, ApiMessage request) {
    var body = (ProduceRequestData) request;
    long memoryBytes = 0;
    for (var topic : body.topicData()) {
      for (var partition : topic.partitionData()) {
        memoryBytes =
            Math.max(memoryBytes, RecordValidator.decompressionMemory(partition.records(), rules));
      }
    }
    return memoryBytes == 0
        ? validate(context, body)
        : context
            .executor()
            .submit(memoryBytes, () -> validate(context, body))
            .thenCompose(result -> result);
  }

  private CompletionStage<RequestFilterResult> validate(
      FilterContext context, ProduceRequestData body) {
    var rejected = new ArrayList<TopicProduceResponse>();
    var validator = new RecordValidator(rules);
    for (var topic : body.topicData()) {
      var partitions = removeInvalidPartitions(topic, validator);
      if (!partitions.isEmpty()) {
        rejected.add(
            new TopicProduceResponse()
                .setName(topic.name())
                .setTopicId(topic.topicId())
                .setPartitionResponses(partitions));
      }
    }
    if (rejected.isEmpty()) {
      return RequestFilterResult.forward(body);
    }
    context.countRejection();
    maybeLog(context, rejected.getFirst(), body.acks() == 0);
    // Kafka's hashed collections take cubic time to shrink or grow if names collide, so this class
    // only fills new ones that have room to spare.
    var accepted = new ProduceRequestData.TopicProduceDataCollection(body.topicData().size() + 1);
    body.topicData().stream()
        .filter(topic -> !topic.partitionData().isEmpty())
        .forEach(topic -> accepted.add(topic.duplicate()));
    body.setTopicData(accepted);
    if (accepted.isEmpty()) {
      return RequestFilterResult.shortCircuit(merge(new ProduceResponseData(), rejected));
    }
    context.attach(new RejectedPartitions(rejected));
    return RequestFilterResult.forward(body);
  }

  private void maybeLog(FilterContext context, TopicProduceResponse topic, boolean acksZero) {
    var limit = acksZero ? dropLog : rejectLog;
    if (!limit.tryAcquire()) {
      return;
    }
    var partition = topic.partitionResponses().getFirst();
    boolean hasTopicId = !topic.topicId().equals(Uuid.ZERO_UUID);
    LOG.atWarn()
        .addKeyValue("virtualCluster", virtualCluster)
        .addKeyValue("client", context.clientAddress())
        .addKeyValue("clientId", context.header().clientId())
        .addKeyValue(hasTopicId ? "topicId" : "topic", hasTopicId ? topic.topicId() : topic.name())
        .addKeyValue("partition", partition.index())
        .addKeyValue("cause", partition.errorMessage())
        .log(
            acksZero
                ? "ProduceValidation dropped a batch with an invalid record. The producer uses acks=0 and is not notified. This is logged at most once a minute."
                : "ProduceValidation rejected a batch with an invalid record. This is logged at most once a minute.");
  }

  /** Removes a topic's invalid partitions and returns their error responses. */
  private static List<PartitionProduceResponse> removeInvalidPartitions(
      TopicProduceData topic, RecordValidator validator) {
    var rejected = new ArrayList<PartitionProduceResponse>();
    var valid = new ArrayList<ProduceRequestData.PartitionProduceData>();
    for (var partition : topic.partitionData()) {
      var errors = validator.validate(partition.records());
      if (errors.isEmpty()) {
        valid.add(partition);
      } else {
        rejected.add(errorResponse(partition.index(), errors));
      }
    }
    if (!rejected.isEmpty()) {
      topic.setPartitionData(valid);
    }
    return rejected;
  }

  private static PartitionProduceResponse errorResponse(
      int partition, List<BatchIndexAndErrorMessage> errors) {
    return new PartitionProduceResponse()
        .setIndex(partition)
        .setErrorCode(Errors.INVALID_RECORD.code())
        .setBaseOffset(NO_OFFSET)
        .setRecordErrors(errors)
        .setErrorMessage(errors.getFirst().batchIndexErrorMessage());
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext context, ApiMessage response) {
    var rejected = context.attachment(RejectedPartitions.class);
    if (rejected != null) {
      merge((ProduceResponseData) response, rejected.topics());
    }
    return ResponseFilterResult.forward(response);
  }

  private static ProduceResponseData merge(
      ProduceResponseData body, List<TopicProduceResponse> rejected) {
    var topics =
        new ProduceResponseData.TopicProduceResponseCollection(
            body.responses().size() + rejected.size() + 1);
    body.responses().forEach(topic -> topics.add(topic.duplicate()));
    for (var topic : rejected) {
      var existing = topics.find(topic);
      if (existing == null) {
        topics.add(topic);
      } else {
        existing.partitionResponses().addAll(topic.partitionResponses());
      }
    }
    return body.setResponses(topics);
  }
}
