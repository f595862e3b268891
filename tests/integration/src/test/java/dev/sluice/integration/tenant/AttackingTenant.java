// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.tenant;

import static dev.sluice.integration.tenant.ValidRequests.DEFAULTS;
import static org.apache.kafka.common.protocol.ApiKeys.ALTER_SHARE_GROUP_OFFSETS;
import static org.apache.kafka.common.protocol.ApiKeys.CONSUMER_GROUP_HEARTBEAT;
import static org.apache.kafka.common.protocol.ApiKeys.CREATE_PARTITIONS;
import static org.apache.kafka.common.protocol.ApiKeys.CREATE_TOPICS;
import static org.apache.kafka.common.protocol.ApiKeys.DELETE_TOPICS;
import static org.apache.kafka.common.protocol.ApiKeys.FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS;
import static org.apache.kafka.common.protocol.ApiKeys.OFFSET_COMMIT;
import static org.apache.kafka.common.protocol.ApiKeys.PRODUCE;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_GROUP_HEARTBEAT;
import static org.apache.kafka.common.protocol.ApiKeys.STREAMS_GROUP_HEARTBEAT;

import dev.sluice.integration.tenant.FuzzConnection.Exchange;
import dev.sluice.integration.tenant.RequestGenerator.Mutator;
import java.util.List;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;

/** Acts as tenant a: prepares the state that a request needs, and then sends the request. */
final class AttackingTenant {
  static final String PREFIX = "a.";

  private final FuzzConnection connection;
  private final boolean kafka4;
  private final FieldValues own;
  private final FieldValues scratch;
  private final FieldValues shareMember;

  /**
   * Creates the tenant's long-lived topics and share group.
   *
   * @param run distinguishes their names from those of other runs on the same broker
   */
  AttackingTenant(FuzzConnection connection, boolean kafka4, String run) {
    this.connection = connection;
    this.kafka4 = kafka4;
    var requests =
        new ValidRequests(connection::sendUntilSuccess, () -> Uuid.randomUuid().toString());
    scratch = requests.createTopic("scratch-" + run, DEFAULTS);
    own = DEFAULTS.withAll(requests.createTopic("own-" + run, DEFAULTS));
    connection.sendUntilSuccess(PRODUCE, 9, own);
    shareMember = requests.newMember(own.with("groupId", "share-" + run));
    if (kafka4) {
      requests.heartbeat(SHARE_GROUP_HEARTBEAT, shareMember);
      FuzzConnection.await(
          () -> {
            requests.heartbeat(SHARE_GROUP_HEARTBEAT, shareMember);
            return connection.send(SHARE_FETCH, 1, shareMember);
          },
          Exchange::succeeded);
    }
  }

  /** Sends one request, which succeeds for an allowed API unless it is mutated. */
  Exchange attack(ApiKeys api, short version, RandomGenerator random, Mutator mutator) {
    // A mutated preparation leaves hostile state behind, which the request may then reveal.
    var requests =
        new ValidRequests(
            (step, stepVersion, values) ->
                connection.send(
                    step, stepVersion, values, random.nextInt(4) == 0 ? mutator : Mutator.NONE),
            () -> new Uuid(random.nextLong(), random.nextLong()).toString());
    var name = "n" + Long.toHexString(random.nextLong());
    var values = own.withEach(name, "groupId", "transactionalId", "Key", "CoordinatorKeys");
    var exchange =
        connection.send(
            api, version, prepare(api, version, name, values, requests, random), mutator);
    if (List.of(CREATE_TOPICS, CREATE_PARTITIONS, DELETE_TOPICS).contains(api)) {
      connection.send(DELETE_TOPICS, 5, values.with("topicName", name));
    }
    return exchange;
  }

  private FieldValues prepare(
      ApiKeys api,
      short version,
      String name,
      FieldValues values,
      ValidRequests requests,
      RandomGenerator random) {
    boolean variant = random.nextBoolean();
    return switch (api) {
      case PRODUCE ->
          variant
              ? values.withNull("transactionalId")
              : ValidRequests.withTransactionalRecord(requests.beginTransaction(values), "own");
      case FETCH -> variant || version < 7 ? values : openFetchSession(version, values);
      case METADATA -> byNameOrId(values, variant && version >= 12);
      case CREATE_TOPICS -> values.with("topicName", name).withEmpty("Assignments");
      case CREATE_PARTITIONS -> values.withAll(createTopic(name));
      case DELETE_TOPICS -> byNameOrId(values.withAll(createTopic(name)), variant && version >= 6);
      case DELETE_RECORDS, ALTER_CONFIGS, INCREMENTAL_ALTER_CONFIGS -> values.withAll(scratch);
      case LIST_PARTITION_REASSIGNMENTS -> values.with("Topics", FieldValues.NONE);
      case DESCRIBE_QUORUM -> values.with("topicName", "__cluster_metadata");
      case PUSH_TELEMETRY -> subscribeToTelemetry(values);

      case ADD_PARTITIONS_TO_TXN, ADD_OFFSETS_TO_TXN -> requests.initProducer(values);
      case END_TXN, TXN_OFFSET_COMMIT, DESCRIBE_TRANSACTIONS, WRITE_TXN_MARKERS ->
          requests.beginTransaction(values);

      // A classic member can join a consumer group, and a consumer can convert a classic group.
      case JOIN_GROUP -> {
        if (variant && kafka4) {
          requests.heartbeat(CONSUMER_GROUP_HEARTBEAT, requests.newMember(values));
        }
        yield version < 4
            ? values
            : values.with(
                "MemberId", connection.send(api, version, values).get("memberId").asText());
      }
      case CONSUMER_GROUP_HEARTBEAT, CONSUMER_GROUP_DESCRIBE -> {
        if (random.nextBoolean()) {
          requests.syncClassicGroup(values);
        }
        var member = requests.newMember(values);
        yield variant && api == CONSUMER_GROUP_HEARTBEAT
            ? member
            : requests.heartbeat(CONSUMER_GROUP_HEARTBEAT, member);
      }
      case SYNC_GROUP -> requests.joinClassicGroup(values);
      case HEARTBEAT, LEAVE_GROUP, DESCRIBE_GROUPS -> requests.syncClassicGroup(values);
      case OFFSET_COMMIT -> variant ? values : requests.syncClassicGroup(values);
      case OFFSET_FETCH, OFFSET_DELETE, DELETE_GROUPS -> {
        connection.send(OFFSET_COMMIT, 8, values);
        yield values;
      }

      case SHARE_GROUP_HEARTBEAT, STREAMS_GROUP_HEARTBEAT ->
          variant
              ? requests.newMember(values)
              : requests.heartbeat(api, requests.newMember(values));
      case SHARE_GROUP_DESCRIBE ->
          requests.heartbeat(SHARE_GROUP_HEARTBEAT, requests.newMember(values));
      case STREAMS_GROUP_DESCRIBE, STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE ->
          requests.heartbeat(STREAMS_GROUP_HEARTBEAT, requests.newMember(values));
      case SHARE_FETCH, DESCRIBE_SHARE_GROUP_OFFSETS -> shareMember;
      case SHARE_ACKNOWLEDGE -> {
        connection.send(SHARE_FETCH, 1, shareMember);
        yield shareMember.with("ShareSessionEpoch", 1);
      }
      case DELETE_SHARE_GROUP_OFFSETS -> {
        connection.send(ALTER_SHARE_GROUP_OFFSETS, 0, values);
        yield values;
      }
      default -> values;
    };
  }

  private FieldValues createTopic(String name) {
    return new ValidRequests(connection::send, () -> "").createTopic(name, DEFAULTS);
  }

  /** Brokers reject a topic that has both. */
  private static FieldValues byNameOrId(FieldValues values, boolean byId) {
    return byId ? values.withNull("topicName") : values.with("TopicId", Uuid.ZERO_UUID);
  }

  private FieldValues openFetchSession(short version, FieldValues values) {
    var full = connection.send(FETCH, version, values.with("SessionEpoch", 0));
    return values.with("SessionId", full.get("sessionId").asInt(), "SessionEpoch", 1);
  }

  private FieldValues subscribeToTelemetry(FieldValues values) {
    var subscription = connection.send(GET_TELEMETRY_SUBSCRIPTIONS, 0, values);
    return values
        .with("ClientInstanceId", ValidRequests.uuid(subscription, "clientInstanceId"))
        .with("SubscriptionId", subscription.get("subscriptionId").asInt());
  }
}
