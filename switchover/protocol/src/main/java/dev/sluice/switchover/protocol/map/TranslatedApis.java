package dev.sluice.switchover.protocol.map;

import dev.sluice.filter.ApiSelector;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * The API versions that clients may use after a switchover. Whatever is not listed is withheld,
 * including what later Kafka releases add. {@code MapCoverageTest} checks the listed versions
 * against Kafka's specifications.
 */
public final class TranslatedApis {

  private static final int WITHHELD = -1;

  /**
   * The messages that the proxy decodes in order to translate them. Fetch responses are patched
   * instead of decoded.
   */
  private static final ApiSelector DECODED =
      ApiSelector.NONE
          .or(both(ApiKeys.PRODUCE))
          .withRequests(ApiKeys.FETCH)
          .or(requestsFrom(ApiKeys.LIST_OFFSETS, 4).withResponses(ApiKeys.LIST_OFFSETS))
          .or(requestsFrom(ApiKeys.METADATA, 10).or(responsesFrom(ApiKeys.METADATA, 7)))
          .or(responsesFrom(ApiKeys.OFFSET_COMMIT, 10).withRequests(ApiKeys.OFFSET_COMMIT))
          .or(requestsFrom(ApiKeys.OFFSET_FETCH, 10).withResponses(ApiKeys.OFFSET_FETCH))
          .or(responsesFrom(ApiKeys.TXN_OFFSET_COMMIT, 6).withRequests(ApiKeys.TXN_OFFSET_COMMIT))
          .or(requestsFrom(ApiKeys.API_VERSIONS, 5).withResponses(ApiKeys.API_VERSIONS))
          .or(responsesFrom(ApiKeys.CREATE_TOPICS, 7))
          .or(requestsFrom(ApiKeys.DELETE_TOPICS, 6).withResponses(ApiKeys.DELETE_TOPICS))
          .or(both(ApiKeys.DELETE_RECORDS))
          .or(both(ApiKeys.OFFSET_FOR_LEADER_EPOCH))
          .or(both(ApiKeys.CONSUMER_GROUP_HEARTBEAT))
          .withResponses(ApiKeys.CONSUMER_GROUP_DESCRIBE)
          .withResponses(ApiKeys.DESCRIBE_PRODUCERS)
          .withResponses(ApiKeys.DESCRIBE_TOPIC_PARTITIONS);

  private TranslatedApis() {}

  private static ApiSelector requestsFrom(ApiKeys api, int version) {
    return ApiSelector.NONE.withRequests(api, version, api.latestVersion());
  }

  private static ApiSelector responsesFrom(ApiKeys api, int version) {
    return ApiSelector.NONE.withResponses(api, version, api.latestVersion());
  }

  private static ApiSelector both(ApiKeys api) {
    return ApiSelector.NONE.withRequests(api).withResponses(api);
  }

  /** Selects the messages that must be translated, and the requests that must be rejected. */
  public static ApiSelector selector() {
    var selector = DECODED;
    for (var api : ApiKeys.values()) {
      if (api.hasValidVersion() && lastVersion(api) < api.latestVersion()) {
        selector = selector.or(requestsFrom(api, lastVersion(api) + 1));
      }
    }
    return selector;
  }

  public static boolean contains(ApiKeys api, short version) {
    // If an API must be decoded, the proxy itself withholds the versions that are too old for
    // Kafka's message classes.
    short oldest = api.oldestVersion();
    boolean decoded =
        DECODED.matchesRequest(api.id, oldest) || DECODED.matchesResponse(api.id, oldest);
    return version >= (decoded ? oldest : 0) && version <= lastVersion(api);
  }

  /**
   * Removes the unlisted APIs from the response, and lowers the maximum versions to the listed
   * ones. Minimum versions are left to the proxy, which keeps listing Produce v0 for librdkafka.
   */
  public static void withholdOthers(ApiVersionsResponseData response) {
    for (var range : response.apiKeys()) {
      int last =
          ApiKeys.hasId(range.apiKey()) ? lastVersion(ApiKeys.forId(range.apiKey())) : WITHHELD;
      range.setMaxVersion((short) Math.min(range.maxVersion(), last));
    }
    response.apiKeys().removeIf(range -> range.minVersion() > range.maxVersion());
  }

  /** Share groups and Streams-protocol groups are withheld. */
  private static int lastVersion(ApiKeys api) {
    return switch (api) {
      case FETCH -> 18;
      case PRODUCE, METADATA -> 13;
      case LIST_OFFSETS -> 11;
      case OFFSET_COMMIT, OFFSET_FETCH -> 10;
      case JOIN_GROUP -> 9;
      case CREATE_TOPICS -> 7;
      case FIND_COORDINATOR, DESCRIBE_GROUPS, DELETE_TOPICS, TXN_OFFSET_COMMIT -> 6;
      case LEAVE_GROUP,
          SYNC_GROUP,
          LIST_GROUPS,
          API_VERSIONS,
          INIT_PRODUCER_ID,
          ADD_PARTITIONS_TO_TXN,
          END_TXN,
          DESCRIBE_LOG_DIRS ->
          5;
      case HEARTBEAT, OFFSET_FOR_LEADER_EPOCH, ADD_OFFSETS_TO_TXN, DESCRIBE_CONFIGS -> 4;
      case DESCRIBE_ACLS,
          CREATE_ACLS,
          DELETE_ACLS,
          CREATE_PARTITIONS,
          CREATE_DELEGATION_TOKEN,
          DESCRIBE_DELEGATION_TOKEN,
          DELETE_GROUPS ->
          3;
      case DELETE_RECORDS,
          WRITE_TXN_MARKERS,
          ALTER_CONFIGS,
          ALTER_REPLICA_LOG_DIRS,
          SASL_AUTHENTICATE,
          RENEW_DELEGATION_TOKEN,
          EXPIRE_DELEGATION_TOKEN,
          ELECT_LEADERS,
          DESCRIBE_QUORUM,
          UPDATE_FEATURES,
          DESCRIBE_CLUSTER,
          LIST_TRANSACTIONS ->
          2;
      case SASL_HANDSHAKE,
          INCREMENTAL_ALTER_CONFIGS,
          ALTER_PARTITION_REASSIGNMENTS,
          DESCRIBE_CLIENT_QUOTAS,
          ALTER_CLIENT_QUOTAS,
          CONSUMER_GROUP_HEARTBEAT,
          CONSUMER_GROUP_DESCRIBE,
          LIST_CONFIG_RESOURCES,
          ADD_RAFT_VOTER ->
          1;
      case LIST_PARTITION_REASSIGNMENTS,
          OFFSET_DELETE,
          DESCRIBE_USER_SCRAM_CREDENTIALS,
          ALTER_USER_SCRAM_CREDENTIALS,
          DESCRIBE_PRODUCERS,
          UNREGISTER_BROKER,
          DESCRIBE_TRANSACTIONS,
          GET_TELEMETRY_SUBSCRIPTIONS,
          PUSH_TELEMETRY,
          DESCRIBE_TOPIC_PARTITIONS,
          REMOVE_RAFT_VOTER,
          UNREGISTER_CONTROLLER ->
          0;
      default -> WITHHELD;
    };
  }
}
