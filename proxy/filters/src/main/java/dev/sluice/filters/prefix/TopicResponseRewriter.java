package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterContext;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.CreatePartitionsResponseData;
import org.apache.kafka.common.message.CreateTopicsResponseData;
import org.apache.kafka.common.message.DeleteRecordsResponseData;
import org.apache.kafka.common.message.DeleteTopicsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData;
import org.apache.kafka.common.message.DescribeLogDirsResponseData.DescribeLogDirsTopic;
import org.apache.kafka.common.message.DescribeProducersResponseData;
import org.apache.kafka.common.message.DescribeTopicPartitionsResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData;
import org.apache.kafka.common.message.ElectLeadersResponseData.ReplicaElectionResult;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.ListPartitionReassignmentsResponseData.OngoingTopicReassignment;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.OffsetForLeaderEpochResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/** Strips the prefix from topic names in responses and removes other tenants' topics. */
final class TopicResponseRewriter {

  private final TenantPrefix prefix;

  TopicResponseRewriter(TenantPrefix prefix) {
    this.prefix = prefix;
  }

  void addTo(RewriterTable table) {
    int maxVersion = TopicRequestRewriter.LAST_TOPIC_NAME_VERSION;
    table
        .add(ApiKeys.PRODUCE, ProduceResponseData.class, 3, maxVersion, this::produce)
        .add(ApiKeys.FETCH, FetchResponseData.class, 4, maxVersion, this::fetch)
        .add(ApiKeys.LIST_OFFSETS, ListOffsetsResponseData.class, this::listOffsets)
        .add(ApiKeys.METADATA, MetadataResponseData.class, this::metadata)
        .add(ApiKeys.DELETE_RECORDS, DeleteRecordsResponseData.class, this::deleteRecords)
        .add(ApiKeys.CREATE_TOPICS, CreateTopicsResponseData.class, this::createTopics)
        .add(ApiKeys.DELETE_TOPICS, DeleteTopicsResponseData.class, this::deleteTopics)
        .add(ApiKeys.CREATE_PARTITIONS, CreatePartitionsResponseData.class, this::createPartitions)
        .add(
            ApiKeys.OFFSET_FOR_LEADER_EPOCH,
            OffsetForLeaderEpochResponseData.class,
            this::offsetForLeaderEpoch)
        .add(
            ApiKeys.DESCRIBE_PRODUCERS,
            DescribeProducersResponseData.class,
            this::describeProducers)
        .add(
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
            DescribeTopicPartitionsResponseData.class,
            this::describeTopicPartitions);
    addPlacementTo(table);
  }

  /** Registers the APIs for replica placement and leadership. */
  private void addPlacementTo(RewriterTable table) {
    table
        .add(ApiKeys.ELECT_LEADERS, ElectLeadersResponseData.class, this::electLeaders)
        .add(
            ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
            AlterPartitionReassignmentsResponseData.class,
            this::alterReassignments)
        .add(
            ApiKeys.LIST_PARTITION_REASSIGNMENTS,
            ListPartitionReassignmentsResponseData.class,
            this::listReassignments)
        .add(ApiKeys.DESCRIBE_LOG_DIRS, DescribeLogDirsResponseData.class, this::describeLogDirs);
  }

  private void produce(ProduceResponseData body, FilterContext context) {
    TenantPrefix.rename(body.responses(), topic -> topic.setName(prefix.strip(topic.name())));
  }

  private void fetch(FetchResponseData body, FilterContext context) {
    body.responses().forEach(topic -> topic.setTopic(prefix.strip(topic.topic())));
  }

  private void listOffsets(ListOffsetsResponseData body, FilterContext context) {
    body.topics().forEach(topic -> topic.setName(prefix.strip(topic.name())));
  }

  private void metadata(MetadataResponseData body, FilterContext context) {
    // A topic that was requested by an unknown ID has no name.
    TenantPrefix.rename(
        body.topics(),
        topic ->
            topic.setName(topic.name() == null ? null : prefix.stripFromNewTopic(topic.name())));
  }

  private void deleteRecords(DeleteRecordsResponseData body, FilterContext context) {
    TenantPrefix.rename(body.topics(), topic -> topic.setName(prefix.strip(topic.name())));
  }

  private void createTopics(CreateTopicsResponseData body, FilterContext context) {
    TenantPrefix.rename(
        body.topics(), topic -> topic.setName(prefix.stripFromNewTopic(topic.name())));
  }

  /** A topic that was requested by an unknown ID has no name. */
  private void deleteTopics(DeleteTopicsResponseData body, FilterContext context) {
    boolean supportsIds = context.apiVersion() >= TopicRequestRewriter.FIRST_DELETE_BY_ID_VERSION;
    TenantPrefix.rename(
        body.responses(),
        topic ->
            topic.setName(
                supportsIds ? prefix.stripOrNull(topic.name()) : prefix.strip(topic.name())));
  }

  private void createPartitions(CreatePartitionsResponseData body, FilterContext context) {
    body.results().forEach(topic -> topic.setName(prefix.strip(topic.name())));
  }

  private void offsetForLeaderEpoch(OffsetForLeaderEpochResponseData body, FilterContext context) {
    TenantPrefix.rename(body.topics(), topic -> topic.setTopic(prefix.strip(topic.topic())));
  }

  private void describeProducers(DescribeProducersResponseData body, FilterContext context) {
    body.topics().forEach(topic -> topic.setName(prefix.strip(topic.name())));
  }

  /** Ends the pagination when the cursor reaches another tenant's topic. */
  private void describeTopicPartitions(
      DescribeTopicPartitionsResponseData body, FilterContext context) {
    TenantPrefix.retain(
        body.topics(), topic -> topic.name() == null || isTenantTopic(topic.name()));
    TenantPrefix.rename(body.topics(), topic -> topic.setName(prefix.stripOrNull(topic.name())));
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

  private void electLeaders(ElectLeadersResponseData body, FilterContext context) {
    body.setReplicaElectionResults(
        prefix.filterOwned(body.replicaElectionResults(), ReplicaElectionResult::topic));
    body.replicaElectionResults().forEach(topic -> topic.setTopic(prefix.strip(topic.topic())));
  }

  private void alterReassignments(
      AlterPartitionReassignmentsResponseData body, FilterContext context) {
    body.responses().forEach(topic -> topic.setName(prefix.strip(topic.name())));
  }

  private void listReassignments(
      ListPartitionReassignmentsResponseData body, FilterContext context) {
    body.setTopics(prefix.filterOwned(body.topics(), OngoingTopicReassignment::name));
    body.topics().forEach(topic -> topic.setName(prefix.strip(topic.name())));
  }

  private void describeLogDirs(DescribeLogDirsResponseData body, FilterContext context) {
    for (var dir : body.results()) {
      dir.setTopics(prefix.filterOwned(dir.topics(), DescribeLogDirsTopic::name));
      dir.topics().forEach(topic -> topic.setName(prefix.strip(topic.name())));
    }
  }
}
