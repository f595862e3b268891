package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterContext;
import org.apache.kafka.common.message.AlterPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.CreatePartitionsRequestData;
import org.apache.kafka.common.message.CreateTopicsRequestData;
import org.apache.kafka.common.message.DeleteRecordsRequestData;
import org.apache.kafka.common.message.DeleteTopicsRequestData;
import org.apache.kafka.common.message.DescribeLogDirsRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData;
import org.apache.kafka.common.message.DescribeTopicPartitionsRequestData.Cursor;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListPartitionReassignmentsRequestData;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.OffsetForLeaderEpochRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Adds the prefix to topic names in requests. */
final class TopicRequestRewriter {

  /** Later versions of Produce and Fetch use topic IDs. */
  static final int LAST_TOPIC_NAME_VERSION = 12;

  /** The first version of DeleteTopics that accepts topic IDs. */
  static final int FIRST_DELETE_BY_ID_VERSION = 6;

  private final TenantPrefix prefix;

  TopicRequestRewriter(TenantPrefix prefix) {
    this.prefix = prefix;
  }

  void addTo(RewriterTable table) {
    table
        .add(ApiKeys.PRODUCE, ProduceRequestData.class, this::produce)
        .add(ApiKeys.FETCH, FetchRequestData.class, 4, LAST_TOPIC_NAME_VERSION, this::fetch)
        .add(ApiKeys.LIST_OFFSETS, ListOffsetsRequestData.class, this::listOffsets)
        .add(ApiKeys.METADATA, MetadataRequestData.class, this::metadata)
        .add(ApiKeys.DELETE_RECORDS, DeleteRecordsRequestData.class, this::deleteRecords)
        .add(ApiKeys.CREATE_TOPICS, CreateTopicsRequestData.class, this::createTopics)
        .add(ApiKeys.DELETE_TOPICS, DeleteTopicsRequestData.class, this::deleteTopics)
        .add(ApiKeys.CREATE_PARTITIONS, CreatePartitionsRequestData.class, this::createPartitions)
        .add(
            ApiKeys.OFFSET_FOR_LEADER_EPOCH,
            OffsetForLeaderEpochRequestData.class,
            this::offsetForLeaderEpoch)
        .add(
            ApiKeys.DESCRIBE_PRODUCERS, DescribeProducersRequestData.class, this::describeProducers)
        .add(
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
            DescribeTopicPartitionsRequestData.class,
            this::describeTopicPartitions);
    addPlacementTo(table);
  }

  /** Registers the APIs for replica placement and leadership. */
  private void addPlacementTo(RewriterTable table) {
    table
        .add(ApiKeys.ELECT_LEADERS, ElectLeadersRequestData.class, this::electLeaders)
        .add(
            ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
            AlterPartitionReassignmentsRequestData.class,
            this::alterReassignments)
        .add(
            ApiKeys.LIST_PARTITION_REASSIGNMENTS,
            ListPartitionReassignmentsRequestData.class,
            this::listReassignments)
        .add(ApiKeys.DESCRIBE_LOG_DIRS, DescribeLogDirsRequestData.class, this::describeLogDirs);
  }

  private void produce(ProduceRequestData body, FilterContext context) {
    body.setTransactionalId(prefix.prependOrNull(body.transactionalId()));
    if (context.apiVersion() <= LAST_TOPIC_NAME_VERSION) {
      TenantPrefix.rename(
          body.topicData(), topic -> topic.setName(prefix.prependToTopic(topic.name())));
    }
  }

  private void fetch(FetchRequestData body, FilterContext context) {
    body.topics().forEach(topic -> topic.setTopic(prefix.prependToTopic(topic.topic())));
    body.forgottenTopicsData()
        .forEach(topic -> topic.setTopic(prefix.prependToTopic(topic.topic())));
  }

  private void listOffsets(ListOffsetsRequestData body, FilterContext context) {
    body.topics().forEach(topic -> topic.setName(prefix.prependToTopic(topic.name())));
  }

  private void metadata(MetadataRequestData body, FilterContext context) {
    if (body.topics() == null) {
      return;
    }
    for (var topic : body.topics()) {
      if (topic.name() != null && !topic.name().isEmpty()) {
        topic.setName(prefix.prependToNewTopic(topic.name()));
      }
    }
  }

  private void deleteRecords(DeleteRecordsRequestData body, FilterContext context) {
    body.topics().forEach(topic -> topic.setName(prefix.prependToTopic(topic.name())));
  }

  private void createTopics(CreateTopicsRequestData body, FilterContext context) {
    TenantPrefix.rename(
        body.topics(), topic -> topic.setName(prefix.prependToNewTopic(topic.name())));
  }

  private void deleteTopics(DeleteTopicsRequestData body, FilterContext context) {
    body.setTopicNames(prefix.prepend(body.topicNames()));
    body.topics().forEach(topic -> topic.setName(prefix.prependToTopic(topic.name())));
  }

  private void createPartitions(CreatePartitionsRequestData body, FilterContext context) {
    TenantPrefix.rename(body.topics(), topic -> topic.setName(prefix.prependToTopic(topic.name())));
  }

  private void offsetForLeaderEpoch(OffsetForLeaderEpochRequestData body, FilterContext context) {
    TenantPrefix.rename(
        body.topics(), topic -> topic.setTopic(prefix.prependToTopic(topic.topic())));
  }

  private void describeProducers(DescribeProducersRequestData body, FilterContext context) {
    TenantPrefix.rename(body.topics(), topic -> topic.setName(prefix.prependToTopic(topic.name())));
  }

  /** Brokers list topics in name order, so a request for all topics starts at the prefix. */
  private void describeTopicPartitions(
      DescribeTopicPartitionsRequestData body, FilterContext context) {
    body.topics().forEach(topic -> topic.setName(prefix.prependToTopic(topic.name())));
    if (body.cursor() != null) {
      body.cursor().setTopicName(prefix.prepend(body.cursor().topicName()));
    } else if (body.topics().isEmpty()) {
      body.setCursor(new Cursor().setTopicName(prefix.value()));
    }
  }

  private void electLeaders(ElectLeadersRequestData body, FilterContext context) {
    TenantPrefix.rename(
        body.topicPartitions(), topic -> topic.setTopic(prefix.prependToTopic(topic.topic())));
  }

  private void alterReassignments(
      AlterPartitionReassignmentsRequestData body, FilterContext context) {
    body.topics().forEach(topic -> topic.setName(prefix.prependToTopic(topic.name())));
  }

  private void listReassignments(
      ListPartitionReassignmentsRequestData body, FilterContext context) {
    if (body.topics() != null) {
      body.topics().forEach(topic -> topic.setName(prefix.prependToTopic(topic.name())));
    }
  }

  private void describeLogDirs(DescribeLogDirsRequestData body, FilterContext context) {
    TenantPrefix.rename(
        body.topics(), topic -> topic.setTopic(prefix.prependToTopic(topic.topic())));
  }
}
