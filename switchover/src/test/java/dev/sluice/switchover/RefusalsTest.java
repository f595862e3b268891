package dev.sluice.switchover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.lifecycle.switchover.Markers.Attempt;
import dev.sluice.switchover.GroupOffsets.Group;
import dev.sluice.switchover.LogComparison.Hint;
import dev.sluice.switchover.ProxyInstance.MapStatus;
import dev.sluice.switchover.Refusals.Intent;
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
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.NodeApiVersions;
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
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

class RefusalsTest {

  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final String TOPIC = "orders";
  private static final TopicPartition PARTITION = InMemoryLog.PARTITION;
  private static final Node BROKER = new Node(1, "broker", 9092);

  /** A cluster that a test can change. */
  private static final class Side {
    final String id;
    final TreeMap<String, Topology.Topic> topics = new TreeMap<>();
    final Map<String, String> settings =
        new HashMap<>(
            Map.of(
                "cleanup.policy", "delete", "retention.ms", "1000", "max.message.bytes", "5000"));
    final Set<String> overridden = new HashSet<>();
    final Set<TopicPartition> unavailable = new HashSet<>();
    final Map<String, Group> groups = new TreeMap<>();
    final Set<AclBinding> acls = new HashSet<>();
    final Map<String, Set<ScramMechanism>> users = new HashMap<>();
    final LongSummaryStatistics producerIds = new LongSummaryStatistics();
    NodeApiVersions versions = NodeApiVersions.create();
    LogRange log = new LogRange(0, 2_000);

    Side(String id, long producerId) {
      this.id = id;
      producerIds.accept(producerId);
      topics.put(TOPIC, topic(Uuid.randomUuid(), 1, 6));
    }

    void changeTopic(int partitions, int epoch) {
      topics.computeIfPresent(TOPIC, (_, old) -> topic(old.id(), partitions, epoch));
    }

    ClusterFacts facts() {
      return new ClusterFacts(
          new Topology(id, List.of(BROKER), topics),
          Map.of(TOPIC, new TopicSettings(settings, overridden)),
          unavailable,
          Map.of(PARTITION, log),
          groups,
          acls,
          users,
          List.of(versions),
          producerIds);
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
      compare(new InMemoryLog(1_000, 9).append(0, 4), new InMemoryLog(0, 9).append(0, 4));
  private SwitchoverPlan plan = plan(Optional.empty());
  private Optional<MapStatus> status = status("ready", plan.map().hash(), null);
  private Markers.State state = Markers.State.NOT_STARTED;
  private String servedCluster = "source";
  private boolean starting = true;
  private boolean allowGaps;
  private final Set<String> extra = new HashSet<>();

  record Case(String expected, Consumer<RefusalsTest> change) {
    @Override
    public String toString() {
      return expected;
    }
  }

  static Stream<Case> refused() {
    return Stream.of(
        new Case("Attempt 1 is unfinished", test -> test.state = Markers.State.UNDECIDED),
        new Case("has already moved", test -> test.state = Markers.State.COMMITTED_WITH_OTHER_MAP),
        new Case(
            "instance proxy-1 has already moved",
            test -> test.status = test.status("moved", "other", null)),
        new Case("Instance proxy-1 has no map", test -> test.status = Optional.empty()),
        new Case(
            "Instance proxy-1 has map other",
            test -> test.status = test.status("ready", "other", null)),
        new Case(
            "Instance proxy-1 cannot follow",
            test -> test.status = test.status("ready", test.plan.map().hash(), "no markers")),
        new Case(
            "Instance proxy-1 serves Kafka cluster third", test -> test.servedCluster = "third"),
        new Case("Virtual cluster billing", test -> test.neighbors.put("billing", "billing.")),
        new Case(
            "Cannot control the mirror", test -> test.obstacles.add("Cannot control the mirror")),
        new Case("Topic secret is hidden", test -> test.hidden.add("secret")),
        new Case(
            "Topic ord.gone exists only on the target",
            test -> {
              test.prefix = "ord";
              test.extra.add("ord.gone");
            }),
        new Case(
            "Topic heartbeats cannot move",
            test -> test.source.topics.put("heartbeats", topic(Uuid.randomUuid(), 1, 0))),
        new Case("Topic orders is missing", test -> test.target.topics.clear()),
        new Case(
            "Topic orders has 1 partitions on the source and 2",
            test -> test.target.changeTopic(2, 0)),
        new Case(
            "Topic orders is fenced", test -> test.source.settings.put("max.message.bytes", "1")),
        new Case(
            "Topic orders has LogAppendTime",
            test -> test.target.settings.put("message.timestamp.type", "LogAppendTime")),
        new Case(
            "retention.ms=-1 on the source, but 1000",
            test -> test.source.settings.put("retention.ms", "-1")),
        new Case(
            "cleanup.policy=compact on the source",
            test -> test.source.settings.put("cleanup.policy", "compact")),
        new Case(
            "Topic orders has changed its max.message.bytes",
            test -> test.source.overridden.add("max.message.bytes")),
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
        new Case(
            "ID payments has an open",
            test -> test.transaction(TransactionState.ONGOING, Duration.ofDays(1))),
        new Case(
            "ID payments was recently active",
            test -> test.transaction(TransactionState.COMPLETE_COMMIT, Duration.ofMinutes(14))),
        new Case(
            "producer ID 5000, but the target hands out 5900",
            test -> test.target.producerIds.accept(5_900)),
        new Case(
            "User alice is connected",
            test -> test.source.users.put("alice", Set.of(ScramMechanism.SCRAM_SHA_512))),
        new Case(
            "ALLOW READ for User:bob from host * on LITERAL TOPIC orders",
            test -> test.source.acls.add(acl(ResourceType.TOPIC, TOPIC, "bob"))),
        new Case(
            "User:alice from host * on LITERAL CLUSTER",
            test -> test.source.acls.add(acl(ResourceType.CLUSTER, "kafka-cluster", "alice"))),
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
            "Group g has yet to read records of orders-0",
            test -> {
              test.source.groups.put("g", group(false, 1_002));
              test.target.log = new LogRange(3, 4);
            }),
        new Case(
            "Partition orders-0 differs",
            test ->
                test.logs =
                    compare(
                        new InMemoryLog(1_000, 9).append(0, 4),
                        new InMemoryLog(0, 9).append(0, 3).append(2, 3))),
        new Case("changes its delta to 1001", test -> test.logs = logsWithGap()),
        new Case("Accept that with --allow-gaps", test -> test.planWithGap(false)),
        new Case(
            "would be sent before the start of the target's log",
            test -> {
              test.planWithGap(true);
              test.target.log = new LogRange(1, 4);
            }));
  }

  static Stream<Case> accepted() {
    return Stream.of(
        new Case("nothing changed", _ -> {}),
        new Case(
            "plan before the instance has a map",
            test -> {
              test.starting = false;
              test.status = Optional.empty();
            }),
        new Case("allowed gaps", test -> test.planWithGap(true)),
        new Case(
            "longer retention on the target",
            test -> test.target.settings.put("retention.ms", "-1")),
        new Case(
            "old transaction",
            test -> test.transaction(TransactionState.COMPLETE_COMMIT, Duration.ofMinutes(16))),
        new Case(
            "fenced transactional ID",
            test -> test.transaction(TransactionState.EMPTY, Duration.ZERO)),
        new Case(
            "cluster ACL of a broker",
            test -> test.source.acls.add(acl(ResourceType.CLUSTER, "kafka-cluster", "broker"))),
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
              test.plan = test.plan(Optional.empty());
              test.status = test.status("ready", test.plan.map().hash(), null);
              test.neighbors.put("billing", "billing.");
              test.source.acls.add(acl(ResourceType.TOPIC, "billing.invoices", "bob"));
            }));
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
  void shouldKeepMapWhileEpochsAreBelowItsShift() {
    source.changeTopic(1, plan.map().epochShift() - 1);
    assertThat(plan(Optional.of(plan.map())).map()).isEqualTo(plan.map());

    source.changeTopic(1, plan.map().epochShift());
    assertThat(plan(Optional.of(plan.map())).map().epochShift())
        .isGreaterThan(plan.map().epochShift());
  }

  @Test
  void shouldTranslateOffsetsWithoutLeaderEpoch() {
    assertThat(GroupOffsets.translate(group(false, 1_003), plan))
        .containsEntry(PARTITION, new OffsetAndMetadata(3, "note"));
    assertThat(GroupOffsets.translate(group(false, 7), plan))
        .containsEntry(PARTITION, new OffsetAndMetadata(0, "note"));
  }

  @Test
  void shouldWarnOfDeletionsAndSettingsThatWereNotMirrored() {
    assertThat(Refusals.warningsOf(situation(), logs)).isEmpty();

    extra.add("gone");
    source.log = new LogRange(1_003, 1_004);
    source.settings.put("retention.ms", "1");
    source.overridden.add("retention.ms");

    assertThat(Refusals.warningsOf(situation(), logs))
        .satisfiesExactly(
            warning -> assertThat(warning).contains("orders-0", "before offset 3"),
            warning -> assertThat(warning).contains("Topic gone exists only on the target"),
            warning -> assertThat(warning).contains("retention.ms=1 on the source"));
  }

  private List<String> refusals() {
    return Refusals.of(situation(), new Intent(Optional.of(plan), starting, allowGaps, logs));
  }

  private Situation situation() {
    var instance =
        new ProxyInstance.Description(
            "proxy-1", prefix, Optional.of(servedCluster), status, Set.of("alice"), neighbors);
    return new Situation(
        NOW,
        prefix,
        List.of(instance),
        source.facts(),
        target.facts(),
        hidden,
        extra,
        transactions,
        new Attempt(1, state),
        obstacles);
  }

  private SwitchoverPlan plan(Optional<SwitchoverMap> earlier) {
    return SwitchoverPlan.of(source.facts(), target.facts(), prefix, logs, earlier);
  }

  private void planWithGap(boolean allowed) {
    starting = false;
    allowGaps = allowed;
    logs = logsWithGap();
    plan = plan(Optional.empty());
  }

  private Optional<MapStatus> status(String phase, String hash, @Nullable String error) {
    return Optional.of(new MapStatus(phase, hash, 1, 0, apis, error));
  }

  private void use(ApiKeys api, int version) {
    apis.add(new ProxyInstance.ApiInUse(api.id, (short) version, "app"));
  }

  private void transaction(TransactionState transactionState, Duration age) {
    transactions.put(
        "payments",
        new TransactionDescription(
            1,
            transactionState,
            1,
            0,
            60_000,
            OptionalLong.of(NOW.minus(age).toEpochMilli()),
            Set.of()));
  }

  private static Map<TopicPartition, LogCursor> logsWithGap() {
    return compare(
        new InMemoryLog(1_000, 9).appendTransaction(0, ControlRecordType.COMMIT).append(1, 4),
        new InMemoryLog(0, 9).append(0, 4));
  }

  private static Map<TopicPartition, LogCursor> compare(InMemoryLog original, InMemoryLog copy) {
    var comparison = new LogComparison(original, copy, Duration.ZERO, _ -> {});
    try {
      comparison.findDeltas(Map.of(PARTITION, new Hint(false, OptionalLong.empty(), 0)), 0);
    } catch (IOException | InterruptedException e) {
      throw new AssertionError(e);
    }
    return comparison.cursors();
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
}
