package dev.sluice.protocol.reject;

import dev.sluice.protocol.reject.RejectionPolicy.ForwardOrClose;
import dev.sluice.protocol.reject.RejectionPolicy.ForwardOrError;
import dev.sluice.protocol.reject.RejectionPolicy.RespondEmpty;
import dev.sluice.protocol.reject.RejectionPolicy.RespondWithError;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/**
 * The rejection policy of each API. The rules reflect the observed behavior of the Java client,
 * librdkafka, sarama, franz-go and kafkajs. The first matching rule applies.
 */
final class RejectionPolicies {

  /**
   * Selects a policy by version and trait.
   *
   * @param maxVersion the highest matching version, or {@link Short#MAX_VALUE} for all
   * @param trait the required trait, or null for any
   */
  record Rule(short maxVersion, @Nullable RequestTrait trait, RejectionPolicy policy) {

    boolean matches(short version, RequestTrait requestTrait) {
      return version <= maxVersion && (trait == null || trait == requestTrait);
    }
  }

  private static final RejectionPolicy DEFAULT_POLICY =
      new ForwardOrClose("no error is known that clients retry silently");

  private final Map<ApiKeys, List<Rule>> rules = new EnumMap<>(ApiKeys.class);

  RejectionPolicies() {
    addRecordRules();
    addDiscoveryRules();
    addGroupRules();
    addShareGroupRules();
    addAdminRules();
    addTransactionRules();
  }

  /** Returns the rules in evaluation order. The last one matches every request. */
  List<Rule> rules(ApiKeys key) {
    return rules.getOrDefault(key, List.of(new Rule(Short.MAX_VALUE, null, DEFAULT_POLICY)));
  }

  private void addRecordRules() {
    addForTrait(
        ApiKeys.PRODUCE,
        RequestTrait.ACKS_ZERO,
        new ForwardOrClose("there is no response, so a request that is not forwarded is lost"));
    addDefault(
        error(
            Errors.NOT_LEADER_OR_FOLLOWER,
            "all clients retry; a last resort, because non-idempotent writes may be reordered"),
        ApiKeys.PRODUCE);
    addDefault(
        new RespondEmpty("all clients accept it silently if the fetch session ID is preserved"),
        ApiKeys.FETCH);
    addDefault(
        error(Errors.NOT_LEADER_OR_FOLLOWER, "clients refresh their metadata and retry"),
        ApiKeys.LIST_OFFSETS,
        ApiKeys.OFFSET_FOR_LEADER_EPOCH,
        ApiKeys.DELETE_RECORDS,
        ApiKeys.DESCRIBE_PRODUCERS);
  }

  private void addDiscoveryRules() {
    addDefault(
        new ForwardOrClose("completes quickly, and clients need the response to reconnect"),
        ApiKeys.METADATA,
        ApiKeys.API_VERSIONS,
        ApiKeys.DESCRIBE_CLUSTER);
    addDefault(
        new ForwardOrError(
            Errors.COORDINATOR_NOT_AVAILABLE.code(),
            "clients retry; NOT_COORDINATOR is fatal in the Java admin client"),
        ApiKeys.FIND_COORDINATOR);
    addDefault(
        new ForwardOrClose("authentication errors are fatal"),
        ApiKeys.SASL_HANDSHAKE,
        ApiKeys.SASL_AUTHENTICATE);
    addDefault(
        new ForwardOrClose("clients ignore lost telemetry"),
        ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS,
        ApiKeys.PUSH_TELEMETRY);
  }

  private void addGroupRules() {
    addDefault(
        new ForwardOrError(
            Errors.NOT_COORDINATOR.code(),
            "completes quickly, and forwarding avoids a repeated commit"),
        ApiKeys.OFFSET_COMMIT);
    addUpToVersion(
        1, new ForwardOrClose("version 1 has no group-level error code"), ApiKeys.OFFSET_FETCH);
    addDefault(
        notCoordinator("clients rediscover the coordinator and retry"), ApiKeys.OFFSET_FETCH);
    addDefault(
        notCoordinator(
            "clients rediscover the coordinator; COORDINATOR_LOAD_IN_PROGRESS throws in the Java client, and sarama gives up on COORDINATOR_NOT_AVAILABLE"),
        ApiKeys.JOIN_GROUP,
        ApiKeys.SYNC_GROUP);
    addDefault(
        new ForwardOrClose(
            "any error ends the session in sarama; Java logs an error for LeaveGroup"),
        ApiKeys.HEARTBEAT,
        ApiKeys.LEAVE_GROUP);
    addDefault(
        new ForwardOrError(
            Errors.NOT_COORDINATOR.code(),
            "completes quickly, and unexpected error codes are fatal"),
        ApiKeys.CONSUMER_GROUP_HEARTBEAT,
        ApiKeys.SHARE_GROUP_HEARTBEAT,
        ApiKeys.STREAMS_GROUP_HEARTBEAT);
    addDefault(
        notCoordinator("the Java admin client rediscovers the coordinator and retries"),
        ApiKeys.DESCRIBE_GROUPS,
        ApiKeys.DELETE_GROUPS,
        ApiKeys.OFFSET_DELETE,
        ApiKeys.CONSUMER_GROUP_DESCRIBE,
        ApiKeys.SHARE_GROUP_DESCRIBE,
        ApiKeys.STREAMS_GROUP_DESCRIBE,
        ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS,
        ApiKeys.ALTER_SHARE_GROUP_OFFSETS,
        ApiKeys.DELETE_SHARE_GROUP_OFFSETS);
    addDefault(
        error(Errors.COORDINATOR_NOT_AVAILABLE, "the Java admin client retries on the same broker"),
        ApiKeys.LIST_GROUPS,
        ApiKeys.LIST_TRANSACTIONS);
  }

  private void addShareGroupRules() {
    addForTrait(
        ApiKeys.SHARE_FETCH,
        RequestTrait.ACKNOWLEDGING,
        new ForwardOrClose(
            "only the broker can process acknowledgements, and the application waits for the result"));
    addDefault(
        new RespondEmpty("clients accept it silently and no records are lost"),
        ApiKeys.SHARE_FETCH);
    addDefault(
        new ForwardOrError(
            Errors.COORDINATOR_NOT_AVAILABLE.code(),
            "only the broker can process acknowledgements"),
        ApiKeys.SHARE_ACKNOWLEDGE);
  }

  private void addAdminRules() {
    addDefault(
        error(
            Errors.NOT_CONTROLLER,
            "the Java admin client retries silently, whereas a retry after a lost response would fail"),
        ApiKeys.CREATE_TOPICS,
        ApiKeys.DELETE_TOPICS,
        ApiKeys.CREATE_ACLS,
        ApiKeys.DELETE_ACLS,
        ApiKeys.CREATE_PARTITIONS,
        ApiKeys.INCREMENTAL_ALTER_CONFIGS,
        ApiKeys.ALTER_PARTITION_REASSIGNMENTS,
        ApiKeys.LIST_PARTITION_REASSIGNMENTS,
        ApiKeys.ALTER_USER_SCRAM_CREDENTIALS,
        ApiKeys.UPDATE_FEATURES);
    addDefault(
        new ForwardOrClose("clients do not retry any error code"),
        ApiKeys.ALTER_CONFIGS,
        ApiKeys.CREATE_DELEGATION_TOKEN,
        ApiKeys.RENEW_DELEGATION_TOKEN,
        ApiKeys.EXPIRE_DELEGATION_TOKEN,
        ApiKeys.DESCRIBE_DELEGATION_TOKEN,
        ApiKeys.ELECT_LEADERS,
        ApiKeys.DESCRIBE_CLIENT_QUOTAS,
        ApiKeys.ALTER_CLIENT_QUOTAS,
        ApiKeys.UNREGISTER_BROKER,
        ApiKeys.DESCRIBE_ACLS,
        ApiKeys.DESCRIBE_CONFIGS,
        ApiKeys.ALTER_REPLICA_LOG_DIRS,
        ApiKeys.DESCRIBE_LOG_DIRS,
        ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS,
        ApiKeys.DESCRIBE_QUORUM,
        ApiKeys.ADD_RAFT_VOTER,
        ApiKeys.REMOVE_RAFT_VOTER,
        ApiKeys.DESCRIBE_TRANSACTIONS,
        ApiKeys.DESCRIBE_TOPIC_PARTITIONS);
  }

  private void addTransactionRules() {
    addForTrait(
        ApiKeys.INIT_PRODUCER_ID,
        RequestTrait.TRANSACTIONAL,
        notCoordinator("clients rediscover the coordinator and retry"));
    addDefault(
        error(
            Errors.COORDINATOR_LOAD_IN_PROGRESS,
            "clients retry; NOT_COORDINATOR makes the Java client look up a null transactional ID"),
        ApiKeys.INIT_PRODUCER_ID);
    addDefault(
        notCoordinator("clients rediscover the coordinator and retry"),
        ApiKeys.ADD_PARTITIONS_TO_TXN,
        ApiKeys.ADD_OFFSETS_TO_TXN,
        ApiKeys.END_TXN,
        ApiKeys.TXN_OFFSET_COMMIT);
  }

  private static RejectionPolicy notCoordinator(String reason) {
    return error(Errors.NOT_COORDINATOR, reason);
  }

  private static RejectionPolicy error(Errors error, String reason) {
    return new RespondWithError(error.code(), reason);
  }

  private void addForTrait(ApiKeys key, RequestTrait trait, RejectionPolicy policy) {
    add(key, new Rule(Short.MAX_VALUE, trait, policy));
  }

  private void addUpToVersion(int maxVersion, RejectionPolicy policy, ApiKeys key) {
    add(key, new Rule((short) maxVersion, null, policy));
  }

  private void addDefault(RejectionPolicy policy, ApiKeys... keys) {
    for (var key : keys) {
      add(key, new Rule(Short.MAX_VALUE, null, policy));
    }
  }

  private void add(ApiKeys key, Rule rule) {
    rules.computeIfAbsent(key, _ -> new ArrayList<>()).add(rule);
  }
}
