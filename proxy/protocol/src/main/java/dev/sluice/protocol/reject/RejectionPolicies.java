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
      new ForwardOrClose("nobody is known to take an error for it quietly");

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
        new ForwardOrClose("there is no response: what is not forwarded is lost"));
    addDefault(
        error(
            Errors.NOT_LEADER_OR_FOLLOWER,
            "retried by every client; it reorders what is not idempotent, hence a last resort"),
        ApiKeys.PRODUCE);
    addDefault(
        new RespondEmpty("quiet in all clients, as long as the fetch session keeps its id"),
        ApiKeys.FETCH);
    addDefault(
        error(Errors.NOT_LEADER_OR_FOLLOWER, "metadata is looked up again, and the leader asked"),
        ApiKeys.LIST_OFFSETS,
        ApiKeys.OFFSET_FOR_LEADER_EPOCH,
        ApiKeys.DELETE_RECORDS,
        ApiKeys.DESCRIBE_PRODUCERS);
  }

  private void addDiscoveryRules() {
    addDefault(
        new ForwardOrClose("short, and its answer says where and how to go on"),
        ApiKeys.METADATA,
        ApiKeys.API_VERSIONS,
        ApiKeys.DESCRIBE_CLUSTER);
    addDefault(
        new ForwardOrError(
            Errors.COORDINATOR_NOT_AVAILABLE.code(),
            "looked up again; NOT_COORDINATOR would be fatal in Java's admin client"),
        ApiKeys.FIND_COORDINATOR);
    addDefault(
        new ForwardOrClose("an error would be fatal: complete, or close before it starts"),
        ApiKeys.SASL_HANDSHAKE,
        ApiKeys.SASL_AUTHENTICATE);
    addDefault(
        new ForwardOrClose("telemetry: losing a push is silent"),
        ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS,
        ApiKeys.PUSH_TELEMETRY);
  }

  private void addGroupRules() {
    addDefault(
        new ForwardOrError(
            Errors.NOT_COORDINATOR.code(), "short, and a commit that is done need not be repeated"),
        ApiKeys.OFFSET_COMMIT);
    addUpToVersion(
        1,
        new ForwardOrClose("version 1 has no place for an error of the group"),
        ApiKeys.OFFSET_FETCH);
    addDefault(notCoordinator("the coordinator is looked up, and asked"), ApiKeys.OFFSET_FETCH);
    addDefault(
        notCoordinator(
            "the coordinator is looked up; COORDINATOR_LOAD_IN_PROGRESS is an exception in Java,"
                + " COORDINATOR_NOT_AVAILABLE makes sarama give up"),
        ApiKeys.JOIN_GROUP,
        ApiKeys.SYNC_GROUP);
    addDefault(
        new ForwardOrClose(
            "any error ends the session in sarama; Java logs an error for LeaveGroup"),
        ApiKeys.HEARTBEAT,
        ApiKeys.LEAVE_GROUP);
    addDefault(
        new ForwardOrError(
            Errors.NOT_COORDINATOR.code(), "short; a code that is not expected is fatal"),
        ApiKeys.CONSUMER_GROUP_HEARTBEAT,
        ApiKeys.SHARE_GROUP_HEARTBEAT,
        ApiKeys.STREAMS_GROUP_HEARTBEAT);
    addDefault(
        notCoordinator("Java's admin client looks the coordinator up, and asks again"),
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
        error(Errors.COORDINATOR_NOT_AVAILABLE, "Java's admin client asks that broker again"),
        ApiKeys.LIST_GROUPS,
        ApiKeys.LIST_TRANSACTIONS);
  }

  private void addShareGroupRules() {
    addForTrait(
        ApiKeys.SHARE_FETCH,
        RequestTrait.ACKNOWLEDGING,
        new ForwardOrClose("only the broker can take acknowledgements: the application waits"));
    addDefault(new RespondEmpty("quiet, and nothing is lost"), ApiKeys.SHARE_FETCH);
    addDefault(
        new ForwardOrError(
            Errors.COORDINATOR_NOT_AVAILABLE.code(), "only the broker can take acknowledgements"),
        ApiKeys.SHARE_ACKNOWLEDGE);
  }

  private void addAdminRules() {
    addDefault(
        error(
            Errors.NOT_CONTROLLER,
            "Java's admin client retries quietly; after a lost answer a repetition would fail"),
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
        new ForwardOrClose("no code is retried"),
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
        notCoordinator("the coordinator is looked up, and asked"));
    addDefault(
        error(
            Errors.COORDINATOR_LOAD_IN_PROGRESS,
            "asked again; NOT_COORDINATOR makes Java ask for the coordinator of null"),
        ApiKeys.INIT_PRODUCER_ID);
    addDefault(
        notCoordinator("the coordinator is looked up, and the request repeated"),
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
