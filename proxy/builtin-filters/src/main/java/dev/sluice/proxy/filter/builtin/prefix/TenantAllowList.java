// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import java.util.Set;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.DescribeAclsRequestData;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.ElectLeadersRequestData;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.ListConfigResourcesRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourceType;

/**
 * The APIs and resource types that a tenant may use. Whatever is not listed is denied, including
 * what later Kafka releases add.
 */
final class TenantAllowList {

  static final Set<ApiKeys> APIS =
      Set.of(
          // Connections
          ApiKeys.API_VERSIONS,
          ApiKeys.SASL_HANDSHAKE,
          ApiKeys.SASL_AUTHENTICATE,
          ApiKeys.METADATA,
          ApiKeys.DESCRIBE_CLUSTER,
          ApiKeys.FIND_COORDINATOR,
          ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS,
          ApiKeys.PUSH_TELEMETRY,
          // Records
          ApiKeys.PRODUCE,
          ApiKeys.FETCH,
          ApiKeys.LIST_OFFSETS,
          ApiKeys.OFFSET_FOR_LEADER_EPOCH,
          ApiKeys.DELETE_RECORDS,
          // Topics
          ApiKeys.CREATE_TOPICS,
          ApiKeys.DELETE_TOPICS,
          ApiKeys.CREATE_PARTITIONS,
          ApiKeys.DESCRIBE_TOPIC_PARTITIONS,
          ApiKeys.DESCRIBE_LOG_DIRS,
          ApiKeys.ELECT_LEADERS,
          ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
          ApiKeys.LIST_PARTITION_REASSIGNMENTS,
          // Transactions
          ApiKeys.INIT_PRODUCER_ID,
          ApiKeys.ADD_PARTITIONS_TO_TXN,
          ApiKeys.ADD_OFFSETS_TO_TXN,
          ApiKeys.TXN_OFFSET_COMMIT,
          ApiKeys.END_TXN,
          ApiKeys.DESCRIBE_PRODUCERS,
          ApiKeys.DESCRIBE_TRANSACTIONS,
          ApiKeys.LIST_TRANSACTIONS,
          // Groups
          ApiKeys.LIST_GROUPS,
          ApiKeys.DELETE_GROUPS,
          ApiKeys.OFFSET_COMMIT,
          ApiKeys.OFFSET_FETCH,
          ApiKeys.OFFSET_DELETE,
          ApiKeys.JOIN_GROUP,
          ApiKeys.SYNC_GROUP,
          ApiKeys.HEARTBEAT,
          ApiKeys.LEAVE_GROUP,
          ApiKeys.DESCRIBE_GROUPS,
          ApiKeys.CONSUMER_GROUP_HEARTBEAT,
          ApiKeys.CONSUMER_GROUP_DESCRIBE,
          ApiKeys.SHARE_GROUP_HEARTBEAT,
          ApiKeys.SHARE_GROUP_DESCRIBE,
          ApiKeys.SHARE_FETCH,
          ApiKeys.SHARE_ACKNOWLEDGE,
          ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
          ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
          ApiKeys.DELETE_SHARE_GROUP_OFFSETS,
          ApiKeys.STREAMS_GROUP_HEARTBEAT,
          ApiKeys.STREAMS_GROUP_DESCRIBE,
          ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE,
          // Configs and ACLs
          ApiKeys.DESCRIBE_CONFIGS,
          ApiKeys.ALTER_CONFIGS,
          ApiKeys.INCREMENTAL_ALTER_CONFIGS,
          ApiKeys.LIST_CONFIG_RESOURCES,
          ApiKeys.DESCRIBE_ACLS,
          ApiKeys.CREATE_ACLS,
          ApiKeys.DELETE_ACLS);

  /** The broker configs that a tenant may read: defaults and limits that applications adapt to. */
  static final Set<String> BROKER_CONFIGS =
      Set.of(
          "auto.create.topics.enable",
          "compression.type",
          "default.replication.factor",
          "delete.topic.enable",
          "group.max.session.timeout.ms",
          "group.min.session.timeout.ms",
          "inter.broker.protocol.version",
          "log.cleanup.policy",
          "log.message.format.version",
          "log.message.timestamp.type",
          "log.retention.bytes",
          "log.retention.hours",
          "log.retention.minutes",
          "log.retention.ms",
          "log.segment.bytes",
          "message.max.bytes",
          "min.insync.replicas",
          "num.partitions",
          "offsets.retention.minutes",
          "transaction.max.timeout.ms");

  /** Later versions of AddPartitionsToTxn are for brokers only. */
  static final int LAST_CLIENT_ADD_PARTITIONS_VERSION = 3;

  private static final byte BROKER_ENDPOINT_TYPE = 1;

  private TenantAllowList() {}

  /**
   * Returns false if the whole request is denied. {@link ConfigRewriter} and {@link AclRewriter}
   * check the requests that have a result for each resource.
   */
  static boolean allows(ApiMessage request, short version) {
    return switch (request) {
      case FetchRequestData fetch -> fetch.replicaId() < 0 && fetch.replicaState().replicaId() < 0;
      case AddPartitionsToTxnRequestData _ -> version <= LAST_CLIENT_ADD_PARTITIONS_VERSION;
      case FindCoordinatorRequestData find ->
          find.keyType() == CoordinatorType.GROUP.id()
              || find.keyType() == CoordinatorType.TRANSACTION.id();
      case DescribeClusterRequestData describe -> describe.endpointType() == BROKER_ENDPOINT_TYPE;
      // Null means every partition of every tenant.
      case ElectLeadersRequestData elect -> elect.topicPartitions() != null;
      case DescribeAclsRequestData describe ->
          isTenantAclType(describe.resourceTypeFilter())
              || describe.resourceTypeFilter() == ResourceType.ANY.code();
      // Version 0 lists client metrics subscriptions. No type means all types.
      case ListConfigResourcesRequestData list ->
          version > 0
              && (list.resourceTypes().isEmpty()
                  || list.resourceTypes().stream().anyMatch(TenantAllowList::isTenantConfigType));
      default -> APIS.contains(ApiKeys.forId(request.apiKey()));
    };
  }

  /** Returns whether config resources of this type belong to tenants, and so carry a prefix. */
  static boolean isTenantConfigType(byte type) {
    return type == ConfigResource.Type.TOPIC.id() || type == ConfigResource.Type.GROUP.id();
  }

  /** Returns whether ACL resources of this type belong to tenants, and so carry a prefix. */
  static boolean isTenantAclType(byte type) {
    return type == ResourceType.TOPIC.code()
        || type == ResourceType.GROUP.code()
        || type == ResourceType.TRANSACTIONAL_ID.code();
  }

  /** Excludes {@code MATCH}, which also finds patterns that are broader than the prefix. */
  static boolean isExactPatternType(byte type) {
    return type == PatternType.LITERAL.code()
        || type == PatternType.PREFIXED.code()
        || type == PatternType.ANY.code();
  }
}
