// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.tenant;

import static dev.sluice.integration.tenant.FuzzConnection.await;
import static dev.sluice.integration.tenant.ValidRequests.DEFAULTS;
import static dev.sluice.integration.tenant.ValidRequests.config;
import static org.apache.kafka.common.protocol.ApiKeys.ALTER_CLIENT_QUOTAS;
import static org.apache.kafka.common.protocol.ApiKeys.ALTER_SHARE_GROUP_OFFSETS;
import static org.apache.kafka.common.protocol.ApiKeys.ALTER_USER_SCRAM_CREDENTIALS;
import static org.apache.kafka.common.protocol.ApiKeys.API_VERSIONS;
import static org.apache.kafka.common.protocol.ApiKeys.CONSUMER_GROUP_DESCRIBE;
import static org.apache.kafka.common.protocol.ApiKeys.CONSUMER_GROUP_HEARTBEAT;
import static org.apache.kafka.common.protocol.ApiKeys.CREATE_ACLS;
import static org.apache.kafka.common.protocol.ApiKeys.CREATE_DELEGATION_TOKEN;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_ACLS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_CLIENT_QUOTAS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_CONFIGS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_DELEGATION_TOKEN;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_PRODUCERS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_QUORUM;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_SHARE_GROUP_OFFSETS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_TRANSACTIONS;
import static org.apache.kafka.common.protocol.ApiKeys.DESCRIBE_USER_SCRAM_CREDENTIALS;
import static org.apache.kafka.common.protocol.ApiKeys.END_TXN;
import static org.apache.kafka.common.protocol.ApiKeys.FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.FIND_COORDINATOR;
import static org.apache.kafka.common.protocol.ApiKeys.INCREMENTAL_ALTER_CONFIGS;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_GROUPS;
import static org.apache.kafka.common.protocol.ApiKeys.LIST_TRANSACTIONS;
import static org.apache.kafka.common.protocol.ApiKeys.METADATA;
import static org.apache.kafka.common.protocol.ApiKeys.OFFSET_COMMIT;
import static org.apache.kafka.common.protocol.ApiKeys.OFFSET_FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.PRODUCE;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_ACKNOWLEDGE;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_FETCH;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_GROUP_DESCRIBE;
import static org.apache.kafka.common.protocol.ApiKeys.SHARE_GROUP_HEARTBEAT;
import static org.apache.kafka.common.protocol.ApiKeys.STREAMS_GROUP_DESCRIBE;
import static org.apache.kafka.common.protocol.ApiKeys.STREAMS_GROUP_HEARTBEAT;
import static org.apache.kafka.common.protocol.ApiKeys.TXN_OFFSET_COMMIT;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.integration.tenant.FuzzConnection.Exchange;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;

/**
 * Creates tenant b's resources and the operator's cluster-wide settings, and reads their state
 * directly from the broker. The state is constant, because sessions and transactions outlast the
 * test.
 */
final class VictimTenant implements AutoCloseable {
  static final String PREFIX = "b.";

  /** These appear in b's data and in the names that the attacker is not given. */
  static final String MARKER = "undisclosed";

  static final String NUMERIC_MARKER = "7654321987";

  private static final List<String> CLASSIC_GROUPS = List.of("b.classic", "b." + MARKER);
  private static final int LONG_TIMEOUT_MS = 900_000;

  /** A fetch session, which the broker reports only to a client that continues it. */
  private static final class FetchSession {
    final FuzzConnection connection;
    final int version;
    final int id;
    int epoch = 1;

    FetchSession(FuzzConnection connection, int version, FieldValues topic) {
      this.connection = connection;
      this.version = version;
      // A partition with an error is in every response of the session.
      var full = DEFAULTS.withAll(topic).with("SessionEpoch", 0, "FetchOffset", 1000);
      id = connection.send(FETCH, version, full).get("sessionId").asInt();
      if (id == 0) {
        throw new AssertionError("The broker did not create a fetch session");
      }
    }

    FieldValues values() {
      return FieldValues.of("SessionId", id, "SessionEpoch", epoch);
    }

    Exchange fetch() {
      var next = DEFAULTS.withAll(values()).withEmpty("Topics");
      epoch++;
      return connection.send(FETCH, version, next);
    }
  }

  private final FuzzConnection broker;
  private final FuzzConnection proxy;
  private final ValidRequests requests;
  private final List<FieldValues> targets = new ArrayList<>();
  private final List<FetchSession> sessions = new ArrayList<>();
  private final List<Uuid> topicIds = new ArrayList<>();
  private final Map<String, Supplier<Exchange>> state = new LinkedHashMap<>();
  private final FieldValues orders;
  private final FieldValues transaction;
  private long producerId;
  private int shareSessionEpoch;

  /**
   * Creates the resources.
   *
   * @param proxyAddress the address of b's own virtual cluster
   * @param kafka4 whether the broker has consumer, share and streams groups
   */
  VictimTenant(String brokerAddress, String proxyAddress, boolean kafka4) {
    broker = new FuzzConnection(brokerAddress);
    proxy = new FuzzConnection(proxyAddress);
    requests = new ValidRequests(broker::sendUntilSuccess, () -> Uuid.randomUuid().toString());
    orders = createTopic("b.orders", true, true);
    createTopic("b.named", true, false);
    createTopic("b." + MARKER, false, true);
    for (int type = 0;
        type < (kafka4 ? 3 : 2);
        type++) { // Creates the coordinators' internal topics.
      var key = "b:" + topicIds.getFirst() + ":0"; // The form that a share coordinator requires.
      broker.sendUntilSuccess(
          FIND_COORDINATOR, 6, FieldValues.of("CoordinatorKeys", key, "KeyType", type));
    }
    createClassicGroups();
    transaction = createTransactions();
    if (kafka4) {
      createKafka4Groups();
    }
    createClusterSettings();
    sessions.add(new FetchSession(broker, 12, orders));
    sessions.add(new FetchSession(broker, 13, orders));
    sessions.add(new FetchSession(proxy, 13, orders));
    sessions.forEach(session -> state.put("fetch session " + session.id, session::fetch));
  }

  private FieldValues createTopic(String name, boolean nameGiven, boolean idGiven) {
    var topic =
        requests.createTopic(name, DEFAULTS.withAll(config("retention.ms", NUMERIC_MARKER)));
    var id = (Uuid) topic.values().getOrDefault("TopicId", Uuid.ZERO_UUID);
    topicIds.add(id);
    var batch = MemoryRecords.withRecords(Compression.NONE, ValidRequests.record(MARKER));
    var values =
        DEFAULTS
            .withAll(topic)
            .with("Records", ValidRequests.records(batch), "CommittedMetadata", MARKER)
            .with("CommittedOffset", 1, "Principal", "User:" + MARKER);
    broker.sendUntilSuccess(PRODUCE, 9, values);
    broker.sendUntilSuccess(CREATE_ACLS, 3, values);
    watch(name, FETCH, 12, values);
    watch(name, DESCRIBE_PRODUCERS, 0, values);
    watch(name, DESCRIBE_CONFIGS, 4, values);
    if (nameGiven) {
      targets.add(ValidRequests.topic(name, Uuid.ZERO_UUID));
    }
    if (idGiven) {
      targets.add(FieldValues.of("TopicId", id));
    }
    if (nameGiven && idGiven) {
      targets.add(topic);
    }
    return values;
  }

  private void createClassicGroups() {
    for (var group : CLASSIC_GROUPS) {
      // Kafka removes a member that does not send SyncGroup within its rebalance timeout.
      var timeouts = orders.withEach(LONG_TIMEOUT_MS, "SessionTimeoutMs", "RebalanceTimeoutMs");
      var member = requests.syncClassicGroup(timeouts.with("groupId", group));
      broker.sendUntilSuccess(OFFSET_COMMIT, 8, member);
      watch(group, DESCRIBE_GROUPS, 5, member);
      watchOffsets(group, member);
      if (!group.contains(MARKER)) {
        addGroupTarget(group, member);
      }
    }
    // Offsets can be overwritten or deleted only while a group has no members.
    var empty = orders.with("groupId", "b.empty");
    broker.sendUntilSuccess(OFFSET_COMMIT, 8, empty);
    watchOffsets("b.empty", empty);
    addGroupTarget("b.empty", empty);
  }

  private FieldValues createTransactions() {
    requests.initProducer(orders.with("transactionalId", "b." + MARKER));
    var producer =
        requests.beginTransaction(
            orders
                .with("transactionalId", "b.payments", "groupId", "b.empty")
                .with("TransactionTimeoutMs", LONG_TIMEOUT_MS));
    broker.sendUntilSuccess(PRODUCE, 9, ValidRequests.withTransactionalRecord(producer, MARKER));
    broker.sendUntilSuccess(TXN_OFFSET_COMMIT, 3, producer);
    producerId = watch("b.payments", DESCRIBE_TRANSACTIONS, 0, producer).get("producerId").asLong();
    // The producer's epoch in this shared partition decides whether its transaction can end.
    watch("offsets", DESCRIBE_PRODUCERS, 0, DEFAULTS.with("topicName", "__consumer_offsets"));
    for (int epoch = 0; epoch < 2; epoch++) {
      var target =
          ValidRequests.withTransactionalRecord(ValidRequests.producer(producerId, epoch), "x");
      targets.add(target);
      targets.add(target.with("transactionalId", "b.payments"));
    }
    targets.add(FieldValues.of("KeyType", 1).withEach("b.payments", "Key", "CoordinatorKeys"));
    targets.add(resource(5, "b.payments"));
    return producer;
  }

  private void createKafka4Groups() {
    var consumer =
        join("b.consumer", CONSUMER_GROUP_HEARTBEAT, CONSUMER_GROUP_DESCRIBE, "topicPartitions");
    broker.sendUntilSuccess(OFFSET_COMMIT, 9, consumer);
    watchOffsets("b.consumer", consumer);
    var groupConfig =
        DEFAULTS
            .withAll(resource(32, "b.consumer"))
            .withAll(config("share.auto.offset.reset", "by_duration:PT" + NUMERIC_MARKER + "S"));
    broker.sendUntilSuccess(INCREMENTAL_ALTER_CONFIGS, 1, groupConfig);
    await(() -> watch("b.consumer", DESCRIBE_CONFIGS, 4, groupConfig), VictimTenant::hasMarker);

    join("b.streams", STREAMS_GROUP_HEARTBEAT, STREAMS_GROUP_DESCRIBE, "activeTasks");

    broker.sendUntilSuccess(
        ALTER_SHARE_GROUP_OFFSETS, 0, orders.with("groupId", "b.share", "StartOffset", 1));
    var share = join("b.share", SHARE_GROUP_HEARTBEAT, SHARE_GROUP_DESCRIBE, "topicPartitions");
    broker.sendUntilSuccess(SHARE_FETCH, 1, share);
    await(
        () -> watch("b.share", DESCRIBE_SHARE_GROUP_OFFSETS, 0, share),
        offsets -> offsets.get("startOffset").asLong() == 1);
    state.put(
        "share session",
        () ->
            broker.send(
                SHARE_ACKNOWLEDGE,
                1,
                share.with("ShareSessionEpoch", ++shareSessionEpoch).withEmpty("Topics")));
  }

  /** Sends heartbeats until the member has an assignment. */
  private FieldValues join(String group, ApiKeys heartbeat, ApiKeys describe, String assignment) {
    var values =
        orders.with("groupId", group, "RackId", MARKER, "RebalanceTimeoutMs", LONG_TIMEOUT_MS);
    var member = new ArrayList<>(List.of(requests.newMember(values)));
    await(
        () -> {
          member.add(requests.heartbeat(heartbeat, member.getLast()));
          return watch(group, describe, describe.oldestVersion(), values);
        },
        description -> !description.get("assignment").path(assignment).isEmpty());
    addGroupTarget(group, member.getLast());
    return member.getLast();
  }

  private void addGroupTarget(String group, FieldValues member) {
    var target = FieldValues.NONE.withEach(group, "groupId", "Key", "CoordinatorKeys");
    for (var key :
        List.of("MemberId", "MemberEpoch", "GenerationId", "GenerationIdOrMemberEpoch")) {
      var value = member.values().get(key);
      target = value == null ? target : target.with(key, value);
    }
    targets.add(target);
    targets.add(resource(3, group));
    targets.add(resource(32, group).withAll(config("consumer.heartbeat.interval.ms", "6000")));
  }

  private void createClusterSettings() {
    var operator =
        DEFAULTS
            .with("Principal", "User:" + MARKER)
            .withEach(MARKER, "EntityName", "Upsertions.Name");
    for (var resource :
        List.of(resource(4, "kafka-cluster"), resource(2, "*"), resource(7, "a.own"))) {
      broker.sendUntilSuccess(CREATE_ACLS, 3, operator.withAll(resource));
      targets.add(resource);
    }
    broker.sendUntilSuccess(ALTER_CLIENT_QUOTAS, 1, operator);
    broker.sendUntilSuccess(ALTER_USER_SCRAM_CREDENTIALS, 0, operator);
    broker.sendUntilSuccess(
        CREATE_DELEGATION_TOKEN,
        3,
        operator.with("OwnerPrincipalType", "User", "OwnerPrincipalName", MARKER));
    var metrics = DEFAULTS.withAll(config("interval.ms", "60000"));
    broker.sendUntilSuccess(INCREMENTAL_ALTER_CONFIGS, 1, metrics.withAll(resource(16, MARKER)));
    var defaults =
        DEFAULTS.withAll(resource(4, "")).withAll(config("log.cleaner.backoff.ms", NUMERIC_MARKER));
    broker.sendUntilSuccess(INCREMENTAL_ALTER_CONFIGS, 1, defaults);
    // The broker applies changes in order, so it has the earlier ones too.
    await(() -> watch("cluster", DESCRIBE_CONFIGS, 4, defaults), VictimTenant::hasMarker);

    watch("broker", DESCRIBE_CONFIGS, 4, DEFAULTS.withAll(resource(4, "1")));
    watch("metrics", DESCRIBE_CONFIGS, 4, DEFAULTS.withAll(resource(16, "metrics")));
    watch("cluster", METADATA, 12, DEFAULTS.withNull("Topics"));
    watch("cluster", LIST_GROUPS, 4, DEFAULTS);
    watch("cluster", LIST_TRANSACTIONS, 0, DEFAULTS);
    watch(
        "cluster",
        DESCRIBE_ACLS,
        3,
        DEFAULTS
            .withEach(1, "ResourceTypeFilter", "PatternTypeFilter", "Operation", "PermissionType")
            .withNull("ResourceNameFilter"));
    watch("cluster", DESCRIBE_CLIENT_QUOTAS, 1, DEFAULTS);
    watch("cluster", DESCRIBE_USER_SCRAM_CREDENTIALS, 0, DEFAULTS);
    watch("cluster", DESCRIBE_DELEGATION_TOKEN, 3, DEFAULTS);
    watch("cluster", DESCRIBE_QUORUM, 0, DEFAULTS.with("topicName", "__cluster_metadata"));
    watch("cluster", API_VERSIONS, 3, DEFAULTS);

    targets.add(resource(4, "").withAll(config("message.max.bytes", "2000000")));
    targets.add(resource(4, "1").withAll(config("message.max.bytes", "2000000")));
    targets.add(config("leader.replication.throttled.replicas", "0:1").with("ConfigOperation", 2));
    targets.add(resource(8, "1").withAll(config("kafka", "ERROR")));
    targets.add(resource(16, "metrics").withAll(config("interval.ms", "1000")));
    targets.add(
        resource(32, "own").withAll(config("errors.deadletterqueue.topic.name", "b.orders")));
    for (var name : List.of("__consumer_offsets", "__transaction_state", "__cluster_metadata")) {
      targets.add(ValidRequests.topic(name, Uuid.ZERO_UUID));
    }
    var offsets = broker.send(METADATA, 12, DEFAULTS.with("topicName", "__consumer_offsets"));
    topicIds.add(ValidRequests.uuid(offsets, "topicId"));
    targets.add(FieldValues.of("TopicId", topicIds.getLast()));
    targets.add(FieldValues.of("TopicId", Uuid.METADATA_TOPIC_ID));
  }

  private static FieldValues resource(int type, String name) {
    return FieldValues.NONE
        .withEach(type, "ResourceType", "ResourceTypeFilter", "ResourceTypes")
        .withEach(name, "ResourceName", "ResourceNameFilter");
  }

  private static boolean hasMarker(Exchange exchange) {
    return exchange.response().toString().contains(NUMERIC_MARKER);
  }

  private void watchOffsets(String group, FieldValues values) {
    watch(group, OFFSET_FETCH, 7, values.withNull("Topics"));
  }

  /** Adds a request's response to the state. */
  private Exchange watch(String name, ApiKeys api, int version, FieldValues values) {
    state.put(api.name + " " + name, () -> broker.send(api, version, values));
    return broker.sendUntilSuccess(api, version, values);
  }

  /** Returns what the attacker is given. Each entry has values that are valid together. */
  List<FieldValues> targets() {
    return Stream.concat(targets.stream(), sessions.stream().map(FetchSession::values)).toList();
  }

  /**
   * Returns the IDs of b's topics and an internal topic, whether the attacker is given them or not.
   */
  List<Uuid> topicIds() {
    return topicIds;
  }

  /** Fails unless the transaction that was open during the attack can still be committed. */
  void commitTransaction() {
    broker.sendUntilSuccess(END_TXN, 3, transaction.with("Committed", true));
    await(
        () -> broker.send(DESCRIBE_TRANSACTIONS, 0, transaction),
        description -> description.get("transactionState").asText().equals("CompleteCommit"));
  }

  /** Reads everything that does not belong to the attacker. */
  Map<String, String> readState() {
    var result = new TreeMap<String, String>();
    state.forEach((name, request) -> result.put(name, describe(request.get())));
    return result;
  }

  private String describe(Exchange exchange) {
    return switch (exchange.api()) {
      case FETCH ->
          describe(exchange.response()) + " with hash " + exchange.responseBytes().hashCode();
      // A controller resigns if a request makes it fail.
      case DESCRIBE_QUORUM -> "controller epoch " + exchange.get("leaderEpoch");
      default -> describe(exchange.response());
    };
  }

  /** Returns the JSON with sorted arrays, and without what the attacker may change. */
  private String describe(JsonNode node) {
    var parts = new ArrayList<String>();
    if (node.isArray()) {
      node.valueStream()
          .filter(element -> !belongsToAttacker(element))
          .forEach(element -> parts.add(describe(element)));
      return parts.stream().sorted().toList().toString();
    }
    for (var field : node.properties()) {
      if (!Set.of("finalizedFeaturesEpoch", "lastTimestamp", "lastSequence")
          .contains(field.getKey())) {
        parts.add(field.getKey() + "=" + describe(field.getValue()));
      }
    }
    return node.isObject() ? "{" + String.join(", ", parts) + "}" : node.toString();
  }

  private boolean belongsToAttacker(JsonNode element) {
    if (element.has("currentTxnStartOffset")) {
      return element.path("producerId").asLong() != producerId;
    }
    return Set.of(2, 3, 5).contains(element.path("resourceType").asInt(2))
        && Stream.of("name", "groupId", "transactionalId", "resourceName")
            .anyMatch(key -> element.path(key).asText().startsWith(AttackingTenant.PREFIX));
  }

  @Override
  public void close() {
    broker.close();
    proxy.close();
  }
}
