// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import static dev.sluice.proxy.filter.builtin.message.MessageArrays.rename;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.builtin.message.MessageArrays;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.Cursor;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseTopic;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** Rewrites the topic names in the APIs for records and topics. */
record TopicRewriter(TenantPrefix prefix) implements NameRewriter {

  /** Later versions of Produce and Fetch use topic IDs. */
  static final int LAST_TOPIC_NAME_VERSION = 12;

  /** The first version of DeleteTopics that accepts topic IDs. */
  private static final int FIRST_DELETE_BY_ID_VERSION = 6;

  @Override
  public @Nullable ApiMessage rewriteRequest(ApiMessage request, FilterContext context) {
    short version = context.apiVersion();
    switch (request) {
      case ProduceRequestData m -> {
        m.setTransactionalId(prefix.prependOrNull(m.transactionalId()));
        if (version <= LAST_TOPIC_NAME_VERSION) {
          rename(m.topicData(), t -> t.setName(prefix.prependToTopic(t.name())));
        }
      }
      case FetchRequestData m when version <= LAST_TOPIC_NAME_VERSION -> {
        rename(m.topics(), t -> t.setTopic(prefix.prependToTopic(t.topic())));
        rename(m.forgottenTopicsData(), t -> t.setTopic(prefix.prependToTopic(t.topic())));
      }
      case ListOffsetsRequestData m ->
          rename(m.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
      case MetadataRequestData m -> rename(m.topics(), this::prependInMetadata);
      case DeleteRecordsRequestData m ->
          rename(m.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
      case CreateTopicsRequestData m ->
          rename(m.topics(), t -> t.setName(prefix.prependToNewTopic(t.name())));
      case DeleteTopicsRequestData m -> {
        m.setTopicNames(prefix.prepend(m.topicNames()));
        rename(m.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
      }
      case CreatePartitionsRequestData m ->
          rename(m.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
      case OffsetForLeaderEpochRequestData m ->
          rename(m.topics(), t -> t.setTopic(prefix.prependToTopic(t.topic())));
      case DescribeProducersRequestData m ->
          rename(m.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
      case DescribeTopicPartitionsRequestData m -> describeTopicPartitions(m);
      case ElectLeadersRequestData m ->
          rename(m.topicPartitions(), t -> t.setTopic(prefix.prependToTopic(t.topic())));
      case AlterPartitionReassignmentsRequestData m ->
          rename(m.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
      case ListPartitionReassignmentsRequestData m ->
          rename(m.topics(), t -> t.setName(prefix.prependToTopic(t.name())));
      case DescribeLogDirsRequestData m ->
          rename(m.topics(), t -> t.setTopic(prefix.prependToTopic(t.topic())));
      default -> {}
    }
    return null;
  }

  @Override
  public void rewriteResponse(ApiMessage response, FilterContext context) {
    short version = context.apiVersion();
    switch (response) {
      case ProduceResponseData m when version <= LAST_TOPIC_NAME_VERSION ->
          rename(m.responses(), t -> t.setName(prefix.strip(t.name())));
      case FetchResponseData m when version <= LAST_TOPIC_NAME_VERSION ->
          rename(m.responses(), t -> t.setTopic(prefix.strip(t.topic())));
      case ListOffsetsResponseData m -> rename(m.topics(), t -> t.setName(prefix.strip(t.name())));
      case MetadataResponseData m -> rename(m.topics(), this::stripInMetadata);
      case DeleteRecordsResponseData m ->
          rename(m.topics(), t -> t.setName(prefix.strip(t.name())));
      case CreateTopicsResponseData m ->
          rename(m.topics(), t -> t.setName(prefix.stripFromNewTopic(t.name())));
      // A topic that was requested by an unknown ID has no name.
      case DeleteTopicsResponseData m when version >= FIRST_DELETE_BY_ID_VERSION ->
          rename(m.responses(), t -> t.setName(prefix.stripOrNull(t.name())));
      case DeleteTopicsResponseData m ->
          rename(m.responses(), t -> t.setName(prefix.strip(t.name())));
      case CreatePartitionsResponseData m ->
          rename(m.results(), t -> t.setName(prefix.strip(t.name())));
      case OffsetForLeaderEpochResponseData m ->
          rename(m.topics(), t -> t.setTopic(prefix.strip(t.topic())));
      case DescribeProducersResponseData m ->
          rename(m.topics(), t -> t.setName(prefix.strip(t.name())));
      case DescribeTopicPartitionsResponseData m -> describeTopicPartitions(m);
      case ElectLeadersResponseData m ->
          m.setReplicaElectionResults(
              prefix.stripOwned(
                  m.replicaElectionResults(), t -> t.topic(), (t, name) -> t.setTopic(name)));
      case AlterPartitionReassignmentsResponseData m ->
          rename(m.responses(), t -> t.setName(prefix.strip(t.name())));
      case ListPartitionReassignmentsResponseData m ->
          m.setTopics(prefix.stripOwned(m.topics(), t -> t.name(), (t, name) -> t.setName(name)));
      case DescribeLogDirsResponseData m -> {
        for (var dir : m.results()) {
          dir.setTopics(
              prefix.stripOwned(dir.topics(), t -> t.name(), (t, name) -> t.setName(name)));
        }
      }
      default -> {}
    }
  }

  private void prependInMetadata(MetadataRequestTopic topic) {
    if (topic.name() != null && !topic.name().isEmpty()) {
      topic.setName(prefix.prependToNewTopic(topic.name()));
    }
  }

  /** A topic that was requested by an unknown ID has no name. */
  private void stripInMetadata(MetadataResponseTopic topic) {
    topic.setName(topic.name() == null ? null : prefix.stripFromNewTopic(topic.name()));
  }

  /** Brokers list topics in name order, so a request for all topics starts at the prefix. */
  private void describeTopicPartitions(DescribeTopicPartitionsRequestData body) {
    body.topics().forEach(topic -> topic.setName(prefix.prependToTopic(topic.name())));
    if (body.cursor() != null) {
      body.cursor().setTopicName(prefix.prepend(body.cursor().topicName()));
    } else if (body.topics().isEmpty()) {
      body.setCursor(new Cursor().setTopicName(prefix.value()));
    }
  }

  /** Ends the pagination when the cursor reaches another tenant's topic. */
  private void describeTopicPartitions(DescribeTopicPartitionsResponseData body) {
    MessageArrays.retain(
        body.topics(), topic -> topic.name() == null || isTenantTopic(topic.name()));
    rename(body.topics(), topic -> topic.setName(prefix.stripOrNull(topic.name())));
    var next = body.nextCursor();
    if (next != null) {
      body.setNextCursor(
          prefix.owns(next.topicName()) ? next.setTopicName(prefix.strip(next.topicName())) : null);
    }
  }

  /** Excludes the bare prefix, which is only the initial cursor of a listing. */
  private boolean isTenantTopic(String name) {
    return prefix.owns(name) && !name.equals(prefix.value());
  }
}
