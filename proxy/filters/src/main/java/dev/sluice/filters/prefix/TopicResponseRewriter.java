package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterContext;
import org.apache.kafka.common.message.AlterPartitionReassignmentsResponseData;
import org.apache.kafka.common.message.AlterReplicaLogDirsResponseData;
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

  private final Prefix prefix;

  TopicResponseRewriter(Prefix prefix) {
    this.prefix = prefix;
  }

  void addTo(RewriterTable rows) {
    int byName = TopicRequestRewriter.LAST_BY_NAME;
    rows.add(ApiKeys.PRODUCE, ProduceResponseData.class, 3, byName, this::produce)
        .add(ApiKeys.FETCH, FetchResponseData.class, 4, byName, this::fetch)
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
        .add(ApiKeys.DESCRIBE_PRODUCERS, DescribeProducersResponseData.class, this::producers)
        .add(
            ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
            DescribeTopicPartitionsResponseData.class,
            this::describeTopicPartitions);
    addPlacementTo(rows);
  }

  /** Registers the APIs for replica placement and leadership. */
  private void addPlacementTo(RewriterTable rows) {
    rows.add(ApiKeys.ELECT_LEADERS, ElectLeadersResponseData.class, this::electLeaders)
        .add(
            ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
            AlterPartitionReassignmentsResponseData.class,
            this::reassign)
        .add(
            ApiKeys.LIST_PARTITION_REASSIGNMENTS,
            ListPartitionReassignmentsResponseData.class,
            this::listReassignments)
        .add(
            ApiKeys.ALTER_REPLICA_LOG_DIRS,
            AlterReplicaLogDirsResponseData.class,
            this::alterLogDirs)
        .add(ApiKeys.DESCRIBE_LOG_DIRS, DescribeLogDirsResponseData.class, this::logDirs);
  }

  private void produce(ProduceResponseData body, FilterContext exchange) {
    Prefix.rename(body.responses(), topic -> topic.setName(prefix.in(topic.name())));
  }

  private void fetch(FetchResponseData body, FilterContext exchange) {
    body.responses().forEach(topic -> topic.setTopic(prefix.in(topic.topic())));
  }

  private void listOffsets(ListOffsetsResponseData body, FilterContext exchange) {
    body.topics().forEach(topic -> topic.setName(prefix.in(topic.name())));
  }

  private void metadata(MetadataResponseData body, FilterContext exchange) {
    // A topic that was requested by an unknown ID has no name.
    Prefix.rename(
        body.topics(),
        topic -> topic.setName(topic.name() == null ? null : prefix.in(topic.name())));
  }

  private void deleteRecords(DeleteRecordsResponseData body, FilterContext exchange) {
    Prefix.rename(body.topics(), topic -> topic.setName(prefix.in(topic.name())));
  }

  private void createTopics(CreateTopicsResponseData body, FilterContext exchange) {
    Prefix.rename(body.topics(), topic -> topic.setName(prefix.in(topic.name())));
  }

  /** A topic that was requested by an unknown ID has no name. */
  private void deleteTopics(DeleteTopicsResponseData body, FilterContext exchange) {
    boolean byIds = exchange.apiVersion() >= TopicRequestRewriter.FIRST_DELETE_BY_ID;
    Prefix.rename(
        body.responses(),
        topic -> topic.setName(byIds ? prefix.inOrNull(topic.name()) : prefix.in(topic.name())));
  }

  private void createPartitions(CreatePartitionsResponseData body, FilterContext exchange) {
    body.results().forEach(topic -> topic.setName(prefix.in(topic.name())));
  }

  private void offsetForLeaderEpoch(OffsetForLeaderEpochResponseData body, FilterContext exchange) {
    Prefix.rename(body.topics(), topic -> topic.setTopic(prefix.in(topic.topic())));
  }

  private void producers(DescribeProducersResponseData body, FilterContext exchange) {
    body.topics().forEach(topic -> topic.setName(prefix.in(topic.name())));
  }

  /** Ends the pagination when the cursor reaches another tenant's topic. */
  private void describeTopicPartitions(
      DescribeTopicPartitionsResponseData body, FilterContext exchange) {
    Prefix.retain(body.topics(), topic -> topic.name() == null || isNamed(topic.name()));
    Prefix.rename(body.topics(), topic -> topic.setName(prefix.inOrNull(topic.name())));
    var next = body.nextCursor();
    if (next != null) {
      body.setNextCursor(
          prefix.owns(next.topicName()) ? next.setTopicName(prefix.in(next.topicName())) : null);
    }
  }

  /** Excludes the bare prefix, which is only the initial cursor of a listing. */
  private boolean isNamed(String name) {
    return prefix.owns(name) && !name.equals(prefix.text());
  }

  private void electLeaders(ElectLeadersResponseData body, FilterContext exchange) {
    body.setReplicaElectionResults(
        prefix.own(body.replicaElectionResults(), ReplicaElectionResult::topic));
    body.replicaElectionResults().forEach(topic -> topic.setTopic(prefix.in(topic.topic())));
  }

  private void reassign(AlterPartitionReassignmentsResponseData body, FilterContext exchange) {
    body.responses().forEach(topic -> topic.setName(prefix.in(topic.name())));
  }

  private void listReassignments(
      ListPartitionReassignmentsResponseData body, FilterContext exchange) {
    body.setTopics(prefix.own(body.topics(), OngoingTopicReassignment::name));
    body.topics().forEach(topic -> topic.setName(prefix.in(topic.name())));
  }

  private void alterLogDirs(AlterReplicaLogDirsResponseData body, FilterContext exchange) {
    body.results().forEach(topic -> topic.setTopicName(prefix.in(topic.topicName())));
  }

  private void logDirs(DescribeLogDirsResponseData body, FilterContext exchange) {
    for (var dir : body.results()) {
      dir.setTopics(prefix.own(dir.topics(), DescribeLogDirsTopic::name));
      dir.topics().forEach(topic -> topic.setName(prefix.in(topic.name())));
    }
  }
}
