package dev.sluice.switchover.command.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.switchover.command.check.GroupOffsets.Group;
import dev.sluice.switchover.command.client.ConnectMirror;
import dev.sluice.switchover.command.client.MoveScope;
import dev.sluice.switchover.command.client.ProxyInstance;
import dev.sluice.switchover.command.client.ProxyInstance.SwitchoverStatus;
import dev.sluice.switchover.command.client.TopicPatterns;
import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.command.client.Topology;
import dev.sluice.switchover.command.compare.InMemoryLog;
import dev.sluice.switchover.command.compare.LogComparison;
import dev.sluice.switchover.command.compare.LogCursor;
import dev.sluice.switchover.command.compare.LogCursor.Hint;
import dev.sluice.switchover.command.compare.LogRange;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.LoginReport;
import dev.sluice.switchover.protocol.map.ClientMap;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.RecordJson;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import dev.sluice.switchover.protocol.map.SwitchoverPlan;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.NodeApiVersions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.quota.ClientQuotaEntity;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class RefusalsTest {

  private static final String TOPIC = "orders";
  private static final TopicPartition PARTITION = InMemoryLog.PARTITION;
  private static final Node BROKER = new Node(1, "broker", 9092);

  /** A cluster that a test can change. */
  private static final class Side {
    final String id;
    final TreeMap<String, Topology.Topic> topics = new TreeMap<>();
    final Map<String, String> settings = new HashMap<>(TopicSettings.COPYING);
    final Set<String> overridden = new HashSet<>();
    final List<ProducerState> producers = new ArrayList<>();
    final Set<TopicPartition> unavailable = new HashSet<>();
    final Map<String, Group> groups = new TreeMap<>();
    final Set<AclBinding> acls = new HashSet<>();
    final Map<String, Set<ScramMechanism>> users = new HashMap<>();
    final LongSummaryStatistics producerIds = new LongSummaryStatistics();
    NodeApiVersions versions = NodeApiVersions.create();
    LogRange log = new LogRange(0, 4);
    boolean listsAccess = true;
    final Map<String, String> broker =
        new HashMap<>(Map.of("authorizer.class.name", "Standard", "super.users", ""));
    final Map<ClientQuotaEntity, Map<String, Double>> quotas = new HashMap<>();
    final Map<String, Map<String, String>> groupSettings = new HashMap<>();
    Optional<Long> size = Optional.of(100L);

    Side(String id, long producerId) {
      this.id = id;
      producerIds.accept(producerId);
      topics.put(TOPIC, topic(Uuid.randomUuid(), 1, 6));
    }

    Uuid topicId() {
      return topics.firstEntry().getValue().id();
    }

    void changeTopic(int partitions, int epoch) {
      topics.computeIfPresent(TOPIC, (_, old) -> topic(old.id(), partitions, epoch));
    }

    void setReplicas(int count) {
      topics.computeIfPresent(
          TOPIC,
          (_, old) ->
              new Topology.Topic(
                  old.id(), List.of(new Topology.Partition(Optional.of(BROKER), 6, count, count))));
    }

    Topology topology() {
      return new Topology(id, List.of(BROKER), topics);
    }

    ClusterFacts facts(Topology topology) {
      return new ClusterFacts(
          topology,
          topology.topics().containsKey(TOPIC)
              ? Map.of(TOPIC, new TopicSettings(settings, overridden))
              : Map.of(),
          unavailable,
          Map.of(PARTITION, log),
          Map.of(PARTITION, producers),
          groups,
          listsAccess ? Optional.of(acls) : Optional.empty(),
          listsAccess ? Optional.of(users) : Optional.empty(),
          List.of(versions),
          producerIds,
          size.map(bytes -> Map.of(PARTITION, bytes)),
          new ClusterSettings(
              Optional.of(List.of(broker)).filter(_ -> listsAccess),
              Optional.of(quotas).filter(_ -> listsAccess),
              Optional.of(groupSettings)));
    }
  }

  private final Side source = new Side("source", 5_000);
  private final Side target = new Side("target", 15_000);
  private final Set<String> hidden = new HashSet<>();
  private final Map<String, TransactionDescription> transactions = new HashMap<>();
  private final Map<String, String> neighbors = new HashMap<>();
  private final List<ProxyInstance.ApiInUse> apis = new ArrayList<>();
  private final List<String> obstacles = new ArrayList<>();

  private String prefix = "";
  private Map<TopicPartition, LogCursor> logs =
      compare(new InMemoryLog(1_000, 9).append(0, 4), new InMemoryLog(0, 9).append(0, 4)).cursors();
  private final SwitchoverMap map =
      new SwitchoverMap(
          "source",
          "target",
          "",
          20_000,
          new TreeMap<>(
              Map.of(
                  TOPIC,
                  new SwitchoverMap.Topic(source.topicId(), target.topicId(), List.of(1_000L)))));
  private Optional<SwitchoverStatus> status = status("ready", "target", null);
  private final Map<String, Preparation.Copy> copies = new HashMap<>();
  private final List<String> excluded = new ArrayList<>();
  private final Set<String> unfenced = new HashSet<>();
  private final Set<String> openOnTarget = new HashSet<>();
  private final Map<String, FenceLog> targetLogs = new HashMap<>();
  private Optional<ClientMap> served = Optional.empty();
  private Optional<ConnectMirror.Status> mirror = mirror("source>target::", true);
  private final List<String> stoppedIds = new ArrayList<>();
  private String servedCluster = "source";

  private boolean allowGaps;
  private int targetBrokers = 1;
  private final List<String> acceptedNames = new ArrayList<>();
  private boolean listsLogDirs = true;

  private boolean mapsLogins;
  private final Map<String, LoginReport> reports = new HashMap<>();

  RefusalsTest() {
    target.overridden.addAll(TopicSettings.COPYING.keySet());
    recordCopy(true);
    targetLogs.put("", fenceLog("incoming " + ControlLog.topicFor("", "") + " 0 orders"));
  }

  record Case(String expected, Consumer<RefusalsTest> change) {
    @Override
    public String toString() {
      return expected;
    }
  }

  static Stream<Case> refused() {
    return Stream.of(
        new Case(
            "instance proxy-1 has already moved",
            test -> test.status = test.status("moved", "other", null)),
        new Case("Instance proxy-1 has no 'switchover'", test -> test.status = Optional.empty()),
        new Case(
            "Instance proxy-1 cannot follow",
            test -> test.status = test.status("ready", "target", "no markers")),
        new Case(
            "Instance proxy-1 serves Kafka cluster third", test -> test.servedCluster = "third"),
        new Case(
            "another Kafka cluster in switchover.to",
            test -> test.status = test.status("ready", "third", null)),
        new Case(
            "had records on the target before",
            test -> {
              test.copies.clear();
              test.target.overridden.clear();
            }),
        new Case(
            "has not created that topic",
            test -> {
              test.recordCopy(false);
              test.source.topics.put(TOPIC, topic(Uuid.randomUuid(), 1, 0));
            }),
        new Case("is not this switchover's mirror", test -> test.mirror = mirror("other", true)),
        new Case(
            "belong to another switchover",
            test -> test.targetLogs.put("", fenceLog("incoming move 0 billing"))),
        new Case(
            "belong to another switchover",
            test -> test.targetLogs.put("", fenceLog("prepared map 0 orders"))),
        new Case(
            "belong to another switchover",
            test -> {
              test.prefix = "ord";
              test.leaveTarget("map");
            }),
        new Case(
            "a switchover that these clients have not made",
            test -> {
              test.served = Optional.of(ClientMap.first(test.map));
              test.leaveTarget("another");
            }),
        new Case("has been unfenced since", test -> test.unfenced.add(TOPIC)),
        new Case(
            "has an open transaction on the target",
            test -> {
              test.transaction(TransactionState.EMPTY);
              test.openOnTarget.add("payments");
            }),
        new Case("neither DescribeLogDirs nor", test -> test.listsLogDirs = false),
        new Case("proxy-1: rejected", test -> test.report(LoginReport.refused("rejected"))),
        new Case(
            "has tried no logins",
            test -> test.report(new LoginReport(List.of(), List.of(), List.of()))),
        new Case(
            "User:alice loses access",
            test -> {
              test.mapAliceTo("alice");
              test.source.acls.add(acl(ResourceType.GROUP, "g", "alice"));
            }),
        new Case(
            "does not list its SCRAM users",
            test -> {
              test.source.users.put("alice", Set.of(ScramMechanism.SCRAM_SHA_512));
              test.target.listsAccess = false;
            }),
        new Case("Topic .dot cannot move", test -> test.addTopic(".dot")),
        new Case(
            "Topic dr.checkpoints.internal cannot move",
            test -> test.addTopic("dr.checkpoints.internal")),
        new Case("ID payments would fail", test -> test.transaction(TransactionState.EMPTY)),
        new Case(
            "User:eve gains access, because only the target has the ACL ALLOW READ",
            test -> test.target.acls.add(acl(ResourceType.TOPIC, TOPIC, "eve"))),
        new Case(
            "User:eve gains access",
            test -> {
              test.mapAliceTo("key");
              test.target.acls.add(acl(ResourceType.TOPIC, "*", "eve"));
            }),
        new Case(
            "User:eve gains access, because only the source has the ACL DENY",
            test -> test.source.acls.add(denial("eve"))),
        new Case(
            "--remove --deny-principal 'User:alice' --deny-host '*' --operation Read --topic 'ord' --resource-pattern-type prefixed",
            test -> test.target.acls.add(denial("alice"))),
        new Case(
            "target may have allow.everyone.if.no.acl.found=true",
            test -> test.target.broker.put("allow.everyone.if.no.acl.found", "")),
        new Case("add 'allow.everyone.if.no.acl.found'", test -> test.source.listsAccess = false),
        new Case(
            "Only the source has an authorizer",
            test -> test.target.broker.put("authorizer.class.name", "")),
        new Case(
            "INVALID_SESSION_TIMEOUT",
            test -> test.setBrokers("group.max.session.timeout.ms", "1800000", "30000")),
        new Case(
            "add 'group.min.session.timeout.ms'",
            test -> test.setBrokers("group.min.session.timeout.ms", "6000", "60000")),
        new Case(
            "log.retention.ms=3600000, and the source log.retention.ms=-1",
            test -> test.setBrokers("log.retention.hours", "-1", "1")),
        new Case(
            "--entity-type users --entity-name 'alice' --delete-config producer_byte_rate",
            test ->
                test.target.quotas.put(
                    new ClientQuotaEntity(Map.of("user", "alice")),
                    Map.of("producer_byte_rate", 1e6))),
        new Case(
            "add 'group:g'",
            test ->
                test.source.groupSettings.put("g", Map.of("consumer.session.timeout.ms", "60000"))),
        new Case("add 'replication.factor'", test -> test.source.setReplicas(3)),
        new Case(
            "replication factor of 2 on the target, and needs 3",
            test -> {
              test.source.setReplicas(3);
              test.target.setReplicas(2);
              test.targetBrokers = 3;
              test.acceptedNames.add("replication.factor");
            }),
        new Case(
            "remember 50,001 producers",
            test ->
                test.source.producers.addAll(
                    Collections.nCopies(ProducerTable.MAX_ENTRIES + 1, producer(1)))),
        new Case("Virtual cluster billing", test -> test.neighbors.put("billing", "billing.")),
        new Case(
            "Cannot control the mirror", test -> test.obstacles.add("Cannot control the mirror")),
        new Case("Topic secret is hidden", test -> test.hidden.add("secret")),
        new Case(
            "Topic ord.gone exists only on the target",
            test -> {
              test.prefix = "ord";
              test.target.topics.put("ord.gone", topic(Uuid.randomUuid(), 1, 0));
            }),
        new Case(
            "Topic heartbeats cannot move",
            test -> test.source.topics.put("heartbeats", topic(Uuid.randomUuid(), 1, 0))),
        new Case(
            "Topic orders has 1 partitions on the source and 2",
            test -> test.target.changeTopic(2, 0)),
        new Case(
            "Topic orders is fenced", test -> test.source.settings.put("max.message.bytes", "1")),
        new Case(
            "Topic orders was created, deleted",
            test -> test.source.topics.put(TOPIC, topic(Uuid.randomUuid(), 1, 0))),
        new Case(
            "Topic new was created, deleted",
            test -> test.source.topics.put("new", topic(Uuid.randomUuid(), 1, 0))),
        new Case("map's shift of 20000", test -> test.source.changeTopic(1, 20_000)),
        new Case(
            "orders-0 is offline, under-replicated or being reassigned on the target",
            test -> test.target.unavailable.add(PARTITION)),
        new Case("ID payments has an open", test -> test.transaction(TransactionState.ONGOING)),
        new Case(
            "User alice is connected",
            test -> test.source.users.put("alice", Set.of(ScramMechanism.SCRAM_SHA_512))),
        new Case(
            "User:bob loses access, because only the source has the ACL ALLOW READ from host * on LITERAL TOPIC orders",
            test -> test.source.acls.add(acl(ResourceType.TOPIC, TOPIC, "bob"))),
        new Case(
            "--add --allow-principal 'User:alice' --allow-host '*' --operation Read --cluster",
            test -> test.source.acls.add(acl(ResourceType.CLUSTER, "kafka-cluster", "alice"))),
        new Case(
            "User:eve gains access",
            test -> test.target.acls.add(acl(ResourceType.CLUSTER, "kafka-cluster", "eve"))),
        new Case(
            "on LITERAL TOPIC created-later",
            test -> test.target.acls.add(acl(ResourceType.TOPIC, "created-later", "eve"))),
        new Case(
            "Client app has used version 99 of Fetch, which the map",
            test -> test.use(ApiKeys.FETCH, 99)),
        new Case(
            "version 12 of Fetch, which the target",
            test -> {
              test.use(ApiKeys.FETCH, 12);
              test.target.versions =
                  NodeApiVersions.create(ApiKeys.FETCH.id, (short) 4, (short) 11);
            }),
        new Case(
            "Group g is a Share group",
            test ->
                test.source.groups.put("g", new Group(GroupType.SHARE, false, Set.of(), Map.of()))),
        new Case(
            "Group g is a Streams group",
            test ->
                test.source.groups.put(
                    "g", new Group(GroupType.STREAMS, false, Set.of(), Map.of()))),
        new Case(
            "Group g uses the consumer protocol",
            test ->
                test.source.groups.put(
                    "g", new Group(GroupType.CONSUMER, true, Set.of(), Map.of()))),
        new Case(
            "Group g has no committed offset for its partition orders-0",
            test ->
                test.source.groups.put(
                    "g", new Group(GroupType.CLASSIC, true, Set.of(PARTITION), Map.of()))),
        new Case(
            "Group g has members on the target",
            test -> {
              test.source.groups.put("g", group(false, 1_002));
              test.target.groups.put("g", group(true, 2));
            }),
        new Case(
            "Group g has an offset for orders-0 only on the target",
            test -> test.target.groups.put("g", group(false, 2))),
        new Case(
            "Partition orders-0 differs",
            test ->
                test.logs =
                    compare(
                            new InMemoryLog(1_000, 9).append(0, 4),
                            new InMemoryLog(0, 9).append(0, 3).append(2, 3))
                        .cursors()),
        new Case("add it to acceptGaps", test -> test.planWithGap(false)));
  }

  static Stream<Case> accepted() {
    return Stream.of(
        new Case("nothing changed", _ -> {}),
        new Case(
            "a mirror whose producer ID the source has handed out too",
            test -> test.target.producers.add(producer(12))),
        new Case(
            "transactional ID whose topics are gone",
            test -> test.transaction(TransactionState.COMPLETE_COMMIT)),
        new Case(
            "accepted difference",
            test -> {
              test.target.acls.add(acl(ResourceType.TOPIC, TOPIC, "mirror"));
              test.acceptedNames.add("acls:User:mirror");
            }),
        new Case(
            "ACL that a wider one implies",
            test -> {
              test.source.acls.addAll(
                  List.of(
                      acl(ResourceType.TOPIC, "*", "bob"), acl(ResourceType.TOPIC, TOPIC, "bob")));
              test.target.acls.add(acl(ResourceType.TOPIC, "*", "bob"));
            }),
        new Case(
            "more generous broker",
            test -> test.setBrokers("group.max.session.timeout.ms", "30000", "1800000")),
        new Case(
            "assignors by another name",
            test ->
                test.setBrokers(
                    "group.consumer.assignors",
                    "org.apache.kafka.coordinator.group.assignor.UniformAssignor",
                    "uniform,range")),
        new Case(
            "stopped transactional producer",
            test -> {
              test.transaction(TransactionState.COMPLETE_COMMIT);
              test.stoppedIds.add("pay");
            }),
        new Case(
            "ACLs, credentials and SASL versions of a user with another login",
            test -> {
              test.mapAliceTo("key");
              test.source.acls.add(acl(ResourceType.TOPIC, TOPIC, "alice"));
              test.source.users.put("alice", Set.of(ScramMechanism.SCRAM_SHA_512));
              test.use(ApiKeys.SASL_HANDSHAKE, 0);
              test.target.versions =
                  NodeApiVersions.create(ApiKeys.SASL_HANDSHAKE.id, (short) 1, (short) 1);
            }),
        new Case("allowed gaps", test -> test.planWithGap(true)),
        new Case(
            "excluded topics",
            test -> {
              test.addTopic("mm2-offset-syncs.dr.internal");
              test.excluded.add("mm2-*.internal");
            }),
        new Case(
            "group without a commit on an empty partition",
            test -> {
              test.source.log = new LogRange(7, 7);
              test.source.groups.put(
                  "g", new Group(GroupType.CLASSIC, true, Set.of(PARTITION), Map.of()));
            }),
        new Case(
            "group whose position is known on the target",
            test -> {
              test.source.groups.put(
                  "g", new Group(GroupType.CLASSIC, true, Set.of(PARTITION), Map.of()));
              test.target.groups.put("g", group(false, 2));
            }),
        new Case("supported version", test -> test.use(ApiKeys.FETCH, 12)),
        new Case(
            "offsets of an aborted attempt",
            test -> {
              test.source.groups.put("g", group(true, 1_003));
              test.target.groups.put("g", group(false, 2));
            }),
        new Case(
            "other tenant",
            test -> {
              test.prefix = "ord";
              test.mirror = mirror("source>target:ord:", true);
              test.neighbors.put("billing", "billing.");
              test.source.acls.add(acl(ResourceType.TOPIC, "billing.invoices", "bob"));
            }));
  }

  static Stream<Case> unprepared() {
    return Stream.of(
        new Case("The clusters are not prepared", test -> test.targetLogs.clear()),
        new Case("Topic orders is not prepared", test -> test.target.topics.clear()),
        new Case("Topic orders is not prepared", test -> test.copies.clear()),
        new Case(
            "Topic orders is not prepared",
            test -> test.target.settings.put("retention.ms", "604800000")),
        new Case(
            "Topic orders is not prepared",
            test -> test.source.settings.put("min.insync.replicas", "2")),
        new Case("Topic orders is not prepared", test -> test.source.changeTopic(2, 6)),
        new Case(
            "Topic orders is not prepared",
            test -> {
              test.source.changeTopic(2, 6);
              test.target.changeTopic(2, 6);
            }),
        new Case("Topic orders is not prepared", test -> test.mirror = Optional.empty()),
        new Case(
            "Topic orders is not prepared", test -> test.mirror = mirror("source>target::", false)),
        new Case("Topic new is not prepared", test -> test.addTopic("new")),
        new Case(
            "has topics to delete",
            test -> test.source.topics.put(TOPIC, topic(Uuid.randomUuid(), 1, 0))),
        new Case("producer IDs", test -> test.target.producerIds.accept(5_900)));
  }

  @ParameterizedTest
  @MethodSource("unprepared")
  void shouldPrepareInsteadOfRefusing(Case change) {
    assertThat(snapshot().findUnprepared()).isEmpty();

    change.change().accept(this);

    assertThat(Refusals.ofCopy(snapshot())).isEmpty();
    assertThat(snapshot().findUnprepared().orElseThrow()).contains(change.expected());
  }

  @Test
  void shouldDeleteOnlyTopicsThatTheseClientsHaveLeft() {
    var first = ClientMap.first(map);
    served =
        Optional.of(first.andThen(new SwitchoverMap("target", "source", "", 1, new TreeMap<>())));
    copies.clear();
    leaveTarget(first.id());
    target.topics.put("unrelated", topic(Uuid.randomUuid(), 1, 0));

    assertThat(snapshot().topics().leftovers()).containsOnlyKeys(TOPIC);
    assertThat(Refusals.ofCopy(snapshot())).isEmpty();
    var log = snapshot().targetLog();
    assertThat(TopicInventory.findGrown(log, Map.of(PARTITION, new LogRange(2, 4)))).isEmpty();
    assertThat(TopicInventory.findGrown(log, Map.of(PARTITION, new LogRange(2, 5))))
        .containsOnly(TOPIC);

    target.topics.put(TOPIC, topic(Uuid.randomUuid(), 1, 0));
    assertThat(snapshot().topics().leftovers()).as("after it was replaced").isEmpty();
  }

  @ParameterizedTest
  @MethodSource("refused")
  void shouldRefuse(Case refusal) {
    refusal.change().accept(this);

    assertThat(refusals()).anyMatch(message -> message.contains(refusal.expected()));
  }

  @ParameterizedTest
  @MethodSource("accepted")
  void shouldAccept(Case harmless) {
    harmless.change().accept(this);

    assertThat(refusals()).isEmpty();
  }

  @Test
  void shouldResumeGroupAtFirstUncommittedRecordWithoutLeaderEpoch() throws Exception {
    var original = new InMemoryLog(0, 9);
    IntStream.range(0, 100).forEach(i -> original.appendTransaction(i, ControlRecordType.COMMIT));
    var comparison = compare(original, new InMemoryLog(0, 9).append(0, 100));

    assertThat(GroupOffsets.translate(Map.of("g", group(false, 119)), comparison))
        .containsEntry("g", Map.of(PARTITION, new OffsetAndMetadata(60, "note")));
  }

  @Test
  void shouldWarnOfWhatMoveWillChange() {
    assertThat(warnings()).isEmpty();
    target.topics.put("own", topic(Uuid.randomUuid(), 1, 0));
    addTopic("heartbeats");
    excluded.add("heartbeats");
    source.groups.put("mailer", group(true, 1));
    source.groups.put("stopped", group(false, 1));
    source.settings.put("retention.ms", "1");
    setBrokers("log.retention.ms", "1000", "1000");
    source.overridden.add("retention.ms");
    source.topics.put("counter-counts-changelog", topic(Uuid.randomUuid(), 1, 0));
    source.groups.put("counter", group(true, 1));
    var everything = new ResourcePattern(ResourceType.TOPIC, "*", PatternType.LITERAL);
    target.acls.add(
        new AclBinding(
            everything,
            new AccessControlEntry("User:*", "*", AclOperation.ALL, AclPermissionType.ALLOW)));

    assertThat(warnings())
        .satisfiesExactly(
            warning -> assertThat(warning).contains("Streams application counter"),
            warning -> assertThat(warning).contains("as after a crash: mailer. If"),
            warning ->
                assertThat(warning).contains("heartbeats stays", "UNKNOWN_TOPIC_OR_PARTITION"),
            warning -> assertThat(warning).contains("Topic own exists only on the target"),
            warning -> assertThat(warning).contains("retention.ms=1 on the source"),
            warning -> assertThat(warning).contains("User:* may write to topic"));
  }

  @ParameterizedTest
  @CsvSource({
    "600, 500,",
    "3000, 4500, 6000",
    "600, 15000, 19000",
    "9000, 9000, 9000",
    "600, , -1"
  })
  void shouldRaiseSizeLimitOfCopyThatIsLarger(
      long original, @Nullable Long copy, @Nullable Long expected) {
    source.settings.put("retention.bytes", "4000");
    source.size = Optional.of(original);
    target.size = Optional.ofNullable(copy);

    assertThat(RetentionLimits.findRaised(snapshot(), TOPIC))
        .isEqualTo(expected == null ? OptionalLong.empty() : OptionalLong.of(expected));
    assertThat(warnings())
        .hasSize(expected == null ? 0 : 1)
        .allMatch(it -> it.contains("retention.bytes=" + expected + " instead of 4000"));
  }

  @Test
  void shouldWarnOfHowCopiedRecordsDiffer() {
    source.settings.putAll(
        Map.of("cleanup.policy", "compact", "message.timestamp.type", "LogAppendTime"));
    addTopic("__mirror_offsets");

    assertThat(warnings())
        .satisfiesExactly(
            it -> assertThat(it).contains("compacted away: orders"),
            it -> assertThat(it).contains("instead of LogAppendTime: orders"));
  }

  @Test
  void shouldResumeOnlyRunningGroupAtFirstRecordIfItsOffsetIsDeleted() {
    var bounds =
        Map.of(
            PARTITION, new LogComparison.Bounds(new LogRange(110, 120), new LogRange(0, 20), 10));
    var deleted = Map.of(PARTITION, new OffsetAndMetadata(5, "note"));
    var first = Map.of(PARTITION, new OffsetAndMetadata(10, "note"));
    var neverCommitted = new Group(GroupType.CLASSIC, true, Set.of(PARTITION), Map.of());

    assertThat(GroupOffsets.resumeWithinLog(group(true, 105), deleted, Optional.empty(), bounds))
        .isEqualTo(first);
    var rebalancing = new Group(GroupType.CLASSIC, true, Set.of(), group(true, 105).offsets());
    assertThat(GroupOffsets.resumeWithinLog(rebalancing, deleted, Optional.empty(), bounds))
        .isEqualTo(first);
    assertThat(
            GroupOffsets.resumeWithinLog(
                neverCommitted, Map.of(), Optional.of(group(false, 0)), bounds))
        .isEqualTo(first);
    assertThat(GroupOffsets.resumeWithinLog(group(false, 105), deleted, Optional.empty(), bounds))
        .isEmpty();
  }

  @Test
  void shouldRestoreStrongerOfEachSettingAfterMove() {
    var defaults = new HashMap<>(TopicSettings.COPYING);
    defaults.putAll(Map.of("retention.ms", "7", "max.message.bytes", "1000"));
    var values = new HashMap<>(defaults);
    values.putAll(
        Map.of("retention.ms", "30", "max.message.bytes", "500", "cleanup.policy", "compact"));
    var original = new TopicSettings(values, Set.of());
    var own = new TopicSettings(defaults, Set.of()).remember(Optional.empty());
    var copying = new TopicSettings(TopicSettings.COPYING, TopicSettings.COPYING.keySet());

    assertThat(original.afterMove(copying.remember(Optional.of(own)).inheriting(defaults)))
        .isEqualTo(Map.of("retention.ms", "30", "cleanup.policy", "compact"));
    assertThat(
            new TopicSettings(Map.of("min.insync.replicas", "1"), Set.of("min.insync.replicas"))
                .forTarget())
        .isEmpty();
  }

  @Test
  void shouldReadPreparationAsItWasWritten() {
    var preparation = new Preparation("source", copies);

    assertThat(RecordJson.parse(RecordJson.format(preparation), Preparation.class))
        .isEqualTo(preparation);
  }

  @Test
  void shouldShowMirrorFailureWithoutConfiguration() {
    var trace =
        "org.apache.kafka.connect.errors.ConnectException: Unrecoverable\n\tat a\nCaused by: ";

    assertThat(
            ConnectMirror.rootCause(
                trace
                    + "org.apache.kafka.common.errors.RecordTooLargeException: Too large.\n\tat b"))
        .isEqualTo("RecordTooLargeException: Too large");
    assertThat(ConnectMirror.rootCause(trace + "java.lang.IllegalArgumentException: key 'hunter2'"))
        .isEqualTo("java.lang.IllegalArgumentException");
  }

  @Test
  void shouldSayWhatIsNotVerified() {
    target.listsAccess = false;
    assertThat(String.join("\n", new AccessCheck(snapshot(), reports, acceptedNames).warnings()))
        .contains("ACLs, which the target does not list", "passwords", "PLAIN and OAuth", "quotas");
  }

  @Test
  void shouldTellInstancesWhatMovesAndWhichAclsApply() {
    prefix = "ord";
    source.groups.put("ord-readers", group(false, 1));
    transaction(TransactionState.EMPTY);
    Stream.of("*", TOPIC, "billing")
        .forEach(it -> source.acls.add(acl(ResourceType.TOPIC, it, "bob")));

    var request = AccessCheck.toRequest(snapshot(), true, List.of());

    assertThat(request.topics()).containsExactly(TOPIC);
    assertThat(request.groups()).containsExactly("ord-readers");
    assertThat(request.transactionalIds()).containsExactly("payments");
    assertThat(request.acls()).extracting(LoginReport.Acl::name).containsOnly("*", TOPIC);
  }

  private void mapAliceTo(String name) {
    var login = new LoginReport.Login(name, name.equals("alice"), 1, 1);
    report(new LoginReport(List.of(), List.of(), List.of(login)));
  }

  private void report(LoginReport report) {
    mapsLogins = true;
    status = status("ready", "target", null);
    reports.put("proxy-1", report);
  }

  private List<String> refusals() {
    var snapshot = snapshot();
    var gaps = new TopicPatterns(allowGaps ? List.of("ord*") : List.of("other"));
    return Stream.of(
            Refusals.ofCopy(snapshot),
            Refusals.ofMove(snapshot, options(gaps)),
            new AccessCheck(snapshot, reports, acceptedNames).refusals(),
            Refusals.ofLogs(logs, gaps),
            Refusals.ofTopology(snapshot.source().topology(), snapshot.target().topology(), map))
        .flatMap(List::stream)
        .toList();
  }

  private MoveOptions options(TopicPatterns gaps) {
    return new MoveOptions(Optional.empty(), gaps, stoppedIds, List.of(), acceptedNames);
  }

  private List<String> warnings() {
    return MoveWarnings.of(snapshot(), logs, options(new TopicPatterns(List.of())));
  }

  private void setBrokers(String key, String onSource, String onTarget) {
    source.broker.put(key, onSource);
    target.broker.put(key, onTarget);
  }

  private static AclBinding denial(String user) {
    return new AclBinding(
        new ResourcePattern(ResourceType.TOPIC, "ord", PatternType.PREFIXED),
        new AccessControlEntry("User:" + user, "*", AclOperation.READ, AclPermissionType.DENY));
  }

  private MoveSnapshot snapshot() {
    var instance =
        new ProxyInstance.Description(
            "proxy-1",
            new ProxyInstance.Identity(prefix, "", true),
            Optional.of(servedCluster),
            status,
            Set.of("alice"),
            neighbors);
    var topics =
        new TopicInventory(
            new MoveScope(prefix, "", new TopicPatterns(excluded)),
            source.topology(),
            target.topology(),
            new Preparation("source", copies),
            TopicInventory.findLeftovers(
                targetLogs.getOrDefault(prefix, FenceLog.empty("")), served, target.topology()));
    return new MoveSnapshot(
        "orders",
        List.of(instance),
        topics,
        source.facts(topics.moving()).withEmptyPartitionsCommitted(),
        target.facts(topics.copies()),
        targetBrokers,
        listsLogDirs ? Optional.of(hidden) : Optional.empty(),
        unfenced,
        transactions,
        openOnTarget,
        fenceLog("prepared - 0 orders"),
        targetLogs,
        mirror,
        obstacles);
  }

  private void addTopic(String name) {
    source.topics.put(name, topic(Uuid.randomUuid(), 1, 0));
  }

  private void recordCopy(boolean created) {
    copies.put(
        TOPIC,
        new Preparation.Copy(
            source.topicId().toString(),
            target.topicId().toString(),
            1,
            created,
            new TopicSettings(TopicSettings.COPYING, Set.of())));
  }

  /** Makes the target the source of an earlier move, with that map. */
  private void leaveTarget(String mapId) {
    var topic = new SwitchoverPlan.FencedTopic(target.topicId().toString(), "", 4);
    var fenced = RecordJson.format(new SwitchoverPlan.Fenced(mapId, Map.of(TOPIC, topic)));
    targetLogs.put("", fenceLog("prepared - 0 orders", "fenced a 0 " + fenced, "claimed a 0 "));
  }

  private static FenceLog fenceLog(String... records) {
    var log = FenceLog.empty("id");
    for (var record : records) {
      log = log.apply(record);
    }
    return log;
  }

  private static Optional<ConnectMirror.Status> mirror(String id, boolean running) {
    return Optional.of(
        new ConnectMirror.Status(id, Set.of(TOPIC), true, running, Optional.empty()));
  }

  private void planWithGap(boolean allowed) {
    allowGaps = allowed;
    var original =
        new InMemoryLog(1_000, 9).appendTransaction(0, ControlRecordType.COMMIT).append(1, 4);
    logs = compare(original, new InMemoryLog(0, 9).append(0, 4)).cursors();
  }

  private Optional<SwitchoverStatus> status(String phase, String targetId, @Nullable String error) {
    return Optional.of(new SwitchoverStatus(phase, targetId, null, 0, apis, mapsLogins, error));
  }

  private static ProducerState producer(long id) {
    return new ProducerState(id, 0, 0, 0, OptionalInt.empty(), OptionalLong.empty());
  }

  private void use(ApiKeys api, int version) {
    apis.add(new ProxyInstance.ApiInUse(api.id, (short) version, "app"));
  }

  private void transaction(TransactionState transactionState) {
    transactions.put(
        "payments",
        new TransactionDescription(
            1, transactionState, 1, 0, 60_000, OptionalLong.of(0), Set.of()));
  }

  private static LogComparison compare(InMemoryLog original, InMemoryLog copy) {
    var comparison = new LogComparison(original, copy, Duration.ZERO, _ -> {});
    try {
      comparison.add(Map.of(PARTITION, new Hint(false, 0, Set.of(), 0)));
      comparison.catchUp();
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
    return comparison;
  }

  private static Topology.Topic topic(Uuid id, int partitions, int epoch) {
    return new Topology.Topic(
        id,
        Collections.nCopies(partitions, new Topology.Partition(Optional.of(BROKER), epoch, 1, 1)));
  }

  private static Group group(boolean active, long offset) {
    return new Group(
        GroupType.CLASSIC,
        active,
        active ? Set.of(PARTITION) : Set.of(),
        Map.of(PARTITION, new OffsetAndMetadata(offset, Optional.of(6), "note")));
  }

  private static AclBinding acl(ResourceType type, String name, String user) {
    return new AclBinding(
        new ResourcePattern(type, name, PatternType.LITERAL),
        new AccessControlEntry("User:" + user, "*", AclOperation.READ, AclPermissionType.ALLOW));
  }

  @Test
  void shouldRefuseCommitOfProducersWhoseEntriesAreTooLong() {
    var batch = new ProducerTable.Batch(1_000_000_000, 1_000_000_001, 10_000_000_000L);
    var entry =
        new ProducerTable.Entry(
            0, batch.lastSequence(), Collections.nCopies(ProducerTable.RETAINED_BATCHES, batch));
    var entries = new HashMap<ProducerTable.Key, ProducerTable.Entry>();
    for (int id = 0; id < ProducerTable.MAX_ENTRIES; id++) {
      entries.put(new ProducerTable.Key("orders", 0, id), entry);
    }
    var table = new ProducerTable(Instant.EPOCH, entries);

    assertThat(Refusals.ofProducerCount(table.size())).isEmpty();
    assertThat(Refusals.ofCommitSize("", table.format()))
        .singleElement()
        .asString()
        .contains("exceeds the control log's limit");
    assertThat(Refusals.ofCommitSize("", "0")).isEmpty();
  }
}
