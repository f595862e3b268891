// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.tenant;

import dev.sluice.integration.tenant.FuzzConnection.Exchange;
import java.util.List;
import java.util.function.Supplier;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ConsumerProtocolAssignment;
import org.apache.kafka.common.message.ConsumerProtocolSubscription;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;

/**
 * Provides field values that a broker accepts, and sends the requests that create the members and
 * transactions to which other requests refer.
 */
final class ValidRequests {

  /** The requests for denied APIs are valid too, so they would take effect if they were allowed. */
  static final FieldValues DEFAULTS =
      FieldValues.of("Acks", -1, "ReplicaId", -1, "Timestamp", -1, "ForgottenTopicsData", List.of())
          .withEach(1 << 20, "MaxBytes", "PartitionMaxBytes")
          .withEach(10_000, "TimeoutMs", "timeoutMs", "TransactionTimeoutMs")
          .withEach(1, "NumPartitions", "ReplicationFactor", "Replicas", "BrokerIds", "BrokerId")
          .with(
              "Count",
              2,
              "Records",
              records(MemoryRecords.withRecords(Compression.NONE, record("own"))))
          .with("Mechanism", "PLAIN", "AuthBytes", FuzzConnection.SASL_TOKEN)
          .with("ClientSoftwareName", "fuzzer", "ClientSoftwareVersion", "1")
          // Groups. Short timeouts limit how long a JoinGroup waits for abandoned members.
          .with("SessionTimeoutMs", 500, "RebalanceTimeoutMs", 20, "ProtocolType", "consumer")
          .withEach("range", "Protocols.Name", "ProtocolName")
          .withEach(10, "MaxRecords", "BatchSize")
          .withEmpty("StatesFilter", "TypesFilter", "StateFilters", "ProducerIdFilters")
          .withEmpty("AcknowledgementBatches", "ActiveTasks", "StandbyTasks", "WarmupTasks")
          .with("SubtopologyId", "0", "ProcessId", "process", "NodeType", 1, "Nodes.Name", "source")
          .withEmpty("SourceTopicRegex", "StateChangelogTopics", "RepartitionSinkTopics")
          .withEmpty("RepartitionSourceTopics", "CopartitionGroups", "GlobalStores")
          .withEmpty("Stores", "Successors")
          // Configs and ACLs
          .withEach(2, "ResourceType", "ResourceTypeFilter", "ResourceTypes")
          .withAll(config("retention.ms", "86400000"))
          .withNull("ConfigurationKeys")
          .withEach(3, "ResourcePatternType", "PatternTypeFilter", "Operation", "PermissionType")
          .with("Principal", "User:app", "Host", "*")
          .withNull("PrincipalFilter", "HostFilter")
          // Denied APIs
          .with("EntityType", "user", "Ops.Key", "producer_byte_rate", "Ops.Value", 1e9)
          .withEach("app", "EntityName", "Upsertions.Name", "Deletions.Name", "Users.Name")
          .with("Upsertions.Mechanism", 1, "Iterations", 4096, "Salt", "s", "SaltedPassword", "p")
          .withEmpty("Deletions", "Components", "Renewers")
          .withNull("Users", "Owners", "OwnerPrincipalType", "OwnerPrincipalName")
          .with("Feature", "group.version", "UpgradeType", 2, "AllowDowngrade", true);

  /** Sends one step of a preparation. */
  interface Sender {
    Exchange send(ApiKeys api, int version, FieldValues values);
  }

  private final Sender sender;
  private final Supplier<String> memberIds;

  ValidRequests(Sender sender, Supplier<String> memberIds) {
    this.sender = sender;
    this.memberIds = memberIds;
  }

  static FieldValues topic(String name, Uuid id) {
    var partitions =
        new ConsumerProtocolAssignment.TopicPartition().setTopic(name).setPartitions(List.of(0));
    var assignment = new ConsumerProtocolAssignment();
    assignment.assignedPartitions().add(partitions);
    var subscription = new ConsumerProtocolSubscription().setTopics(List.of(name));
    return FieldValues.of("TopicId", id)
        .withEach(name, "topicName", "ResourceName", "ResourceNameFilter")
        .with("Metadata", MessageUtil.toVersionPrefixedBytes((short) 1, subscription))
        .with("Assignment", MessageUtil.toVersionPrefixedBytes((short) 1, assignment));
  }

  static FieldValues config(String name, String value) {
    return FieldValues.of("Configs.Name", name, "Configs.Value", value);
  }

  static SimpleRecord record(String value) {
    return new SimpleRecord(Utils.utf8(value));
  }

  static byte[] records(MemoryRecords records) {
    return Utils.toArray(records.buffer());
  }

  /** Returns the values that refer to the new topic. */
  FieldValues createTopic(String name, FieldValues values) {
    var created =
        sender.send(
            ApiKeys.CREATE_TOPICS, 7, values.with("topicName", name).withEmpty("Assignments"));
    return topic(name, uuid(created, "topicId"));
  }

  /** Joins as the only member, and returns the values with the member's ID and generation. */
  FieldValues joinClassicGroup(FieldValues values) {
    var joined = sender.send(ApiKeys.JOIN_GROUP, 3, values);
    return values
        .with("MemberId", joined.get("memberId").asText())
        .withEach(joined.get("generationId").asInt(), "GenerationId", "GenerationIdOrMemberEpoch");
  }

  FieldValues syncClassicGroup(FieldValues values) {
    var member = joinClassicGroup(values);
    sender.send(ApiKeys.SYNC_GROUP, 3, member);
    return member;
  }

  /** Returns the values for the first heartbeat of a consumer, share or streams group member. */
  FieldValues newMember(FieldValues values) {
    return values
        .with("MemberId", memberIds.get(), "Topology", FieldValues.NONE)
        .withEmpty("TopicPartitions");
  }

  /** Sends a heartbeat, and returns the values for the next one. */
  FieldValues heartbeat(ApiKeys api, FieldValues member) {
    var response = sender.send(api, api.latestVersion(false), member);
    return member
        .withEach(response.get("memberEpoch").asInt(), "MemberEpoch", "GenerationIdOrMemberEpoch")
        .with("TopicPartitions", FieldValues.NONE)
        .withNull("Topology", "ActiveTasks", "StandbyTasks", "WarmupTasks");
  }

  FieldValues initProducer(FieldValues values) {
    var producer = sender.send(ApiKeys.INIT_PRODUCER_ID, 2, values);
    return values.withAll(
        producer(producer.get("producerId").asLong(), producer.get("producerEpoch").asInt()));
  }

  static FieldValues producer(long id, int epoch) {
    return FieldValues.of("producerId", id)
        .withEach(epoch, "ProducerEpoch", "V3AndBelowProducerEpoch");
  }

  FieldValues beginTransaction(FieldValues values) {
    var producer = initProducer(values);
    sender.send(ApiKeys.ADD_PARTITIONS_TO_TXN, 3, producer);
    sender.send(ApiKeys.ADD_OFFSETS_TO_TXN, 3, producer);
    return producer;
  }

  /** Returns the values with a batch of the transaction that they describe. */
  static FieldValues withTransactionalRecord(FieldValues producer, String value) {
    long id = producer.values().get("producerId") instanceof Long known ? known : 0;
    int epoch = producer.values().get("ProducerEpoch") instanceof Integer known ? known : 0;
    return producer.with(
        "Records",
        records(
            MemoryRecords.withTransactionalRecords(
                Compression.NONE, Math.max(0, id), (short) Math.max(0, epoch), 0, record(value))));
  }

  static Uuid uuid(Exchange exchange, String field) {
    var text = exchange.get(field).asText();
    return text.isEmpty() ? Uuid.ZERO_UUID : Uuid.fromString(text);
  }
}
