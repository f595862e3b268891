package dev.sluice.planner;

import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.snapshot.ClusterSnapshot;
import dev.sluice.planner.snapshot.NodeStatus;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PartitionTable;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.PlatformStatus.Asked;
import dev.sluice.planner.snapshot.PlatformStatus.Kind;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.planner.snapshot.QuorumStatus;
import dev.sluice.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.planner.snapshot.Reassignments;
import dev.sluice.planner.snapshot.RecoveryStatus;
import dev.sluice.planner.snapshot.Role;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/** A mutable cluster fixture in which actions take effect immediately. */
final class SimCluster {

  static final Instant START = Instant.parse("2026-03-01T00:00:00Z");
  static final Duration FETCH_TIMEOUT = Duration.ofSeconds(2);

  private static final class Server {
    int id;
    Set<Role> roles = EnumSet.noneOf(Role.class);
    ProcessState phase = ProcessState.RUNNING;
    Instant since = START.minus(Duration.ofDays(1));
    boolean ready = true;
    boolean neverReady;
    boolean stuckAtStart;
    boolean keepsRevision;
    String why = "";
    String running = "1";
    String desired = "1";
    final List<Asked> asked = new ArrayList<>();
    Optional<RecoveryStatus> recovery = Optional.of(RecoveryStatus.NOT_RECOVERING);
    boolean platformSilent;
    boolean answers = true;
    boolean fenced;
    boolean configurationUnreadable;
    boolean refusesChanges;
    List<ConfigOperation> operations = List.of();
    List<String> readOnly = List.of();
  }

  private record Topic(
      String name,
      int minimum,
      List<Integer> replicas,
      TreeSet<Integer> inSync,
      List<Integer> eligible) {}

  private final SortedMap<Integer, Server> servers = new TreeMap<>();
  private final SortedMap<Integer, ConfigDiff> differences = new TreeMap<>();
  private final SortedMap<Integer, Long> lag = new TreeMap<>();
  private final List<Topic> topics = new ArrayList<>();
  private final SortedMap<Integer, String> reassigned = new TreeMap<>();
  private int active = -1;
  private boolean quorumSilent;
  private Optional<String> another = Optional.empty();
  private Optional<QuorumStatus> quorum = Optional.empty();
  private boolean partitionsSilent;
  Instant now = START;

  static SimCluster of() {
    return new SimCluster();
  }

  SimCluster brokers(int... ids) {
    return add(EnumSet.of(Role.BROKER), ids);
  }

  SimCluster controllers(int... ids) {
    return add(EnumSet.of(Role.CONTROLLER), ids);
  }

  SimCluster combined(int... ids) {
    return add(EnumSet.of(Role.BROKER, Role.CONTROLLER), ids);
  }

  private SimCluster add(Set<Role> roles, int... ids) {
    for (int id : ids) {
      Server server = new Server();
      server.id = id;
      server.roles = roles;
      servers.put(id, server);
      if (roles.contains(Role.CONTROLLER)) {
        lag.put(id, 0L);
        active = active < 0 ? id : active;
      }
    }
    return this;
  }

  SimCluster active(int id) {
    active = id;
    return this;
  }

  SimCluster noLeader() {
    active = -1;
    return this;
  }

  SimCluster quorumSilent(boolean silent) {
    quorumSilent = silent;
    return this;
  }

  SimCluster quorum(QuorumStatus reading) {
    quorum = Optional.of(reading);
    return this;
  }

  /** Sets the lag of a voter. A negative value means unknown. */
  SimCluster behind(int id, long millis) {
    lag.put(id, millis);
    return this;
  }

  SimCluster allOutdated() {
    servers.values().forEach(server -> server.desired = "2");
    return this;
  }

  SimCluster outdated(int... ids) {
    each(ids, server -> server.desired = "2");
    return this;
  }

  SimCluster current(int... ids) {
    each(ids, server -> server.desired = server.running);
    return this;
  }

  SimCluster desired(String revision) {
    servers.values().forEach(server -> server.desired = revision);
    return this;
  }

  SimCluster asked(String why, int... ids) {
    each(ids, server -> server.asked.add(new Asked(Kind.BY_HAND, why, now)));
    return this;
  }

  SimCluster notReady(int... ids) {
    each(ids, server -> server.ready = false);
    return this;
  }

  SimCluster neverReadyAgain(int... ids) {
    each(ids, server -> server.neverReady = true);
    return this;
  }

  SimCluster readyAgain(int... ids) {
    each(
        ids,
        server -> {
          server.neverReady = false;
          server.ready = true;
          server.phase = ProcessState.RUNNING;
          server.stuckAtStart = false;
          server.platformSilent = false;
          server.recovery = Optional.of(RecoveryStatus.NOT_RECOVERING);
        });
    return this;
  }

  SimCluster notRunning(String why, int... ids) {
    each(
        ids,
        server -> {
          server.phase = why.isEmpty() ? ProcessState.ABSENT : ProcessState.CANNOT_START;
          server.ready = false;
          server.why = why;
        });
    return this;
  }

  SimCluster staysDown(int... ids) {
    each(ids, server -> server.stuckAtStart = true);
    return this;
  }

  SimCluster keepsRevision(int... ids) {
    each(ids, server -> server.keepsRevision = true);
    return this;
  }

  SimCluster recovering(int id, int logs, int segments) {
    server(id).recovery = Optional.of(new RecoveryStatus(true, logs, segments));
    server(id).ready = false;
    return this;
  }

  SimCluster recovered(int id) {
    server(id).recovery = Optional.of(RecoveryStatus.NOT_RECOVERING);
    server(id).ready = true;
    return this;
  }

  SimCluster probeSilent(int... ids) {
    each(ids, server -> server.recovery = Optional.empty());
    return this;
  }

  SimCluster platformSilent(int... ids) {
    each(ids, server -> server.platformSilent = true);
    return this;
  }

  SimCluster unanswering(int... ids) {
    each(ids, server -> server.answers = false);
    return this;
  }

  SimCluster fenced(boolean fenced, int... ids) {
    each(ids, server -> server.fenced = fenced);
    return this;
  }

  SimCluster startedNow(int... ids) {
    each(ids, server -> server.since = now);
    return this;
  }

  SimCluster configurationUnreadable(boolean unreadable, int... ids) {
    each(ids, server -> server.configurationUnreadable = unreadable);
    return this;
  }

  SimCluster changes(int id, ConfigOperation... operations) {
    server(id).operations = List.of(operations);
    return this;
  }

  SimCluster differs(int id, ConfigDiff config) {
    differences.put(id, config);
    return this;
  }

  SimCluster readOnlyKeys(int id, String... keys) {
    server(id).readOnly = List.of(keys);
    return this;
  }

  SimCluster refusesChanges(int... ids) {
    each(ids, server -> server.refusesChanges = true);
    return this;
  }

  SimCluster topic(String name, int minimum, int[] replicas, int... inSync) {
    TreeSet<Integer> in = new TreeSet<>();
    for (int each : inSync) {
      in.add(each);
    }
    topics.add(new Topic(name, minimum, listed(replicas), in, List.of()));
    return this;
  }

  SimCluster topicWithEligible(
      String name, int minimum, int[] replicas, int[] inSync, int... eligible) {
    topic(name, minimum, replicas, inSync);
    topics.set(
        topics.size() - 1,
        new Topic(name, minimum, listed(replicas), topics.getLast().inSync(), listed(eligible)));
    return this;
  }

  SimCluster inSyncAgain(String topic, int server) {
    topics.stream()
        .filter(each -> each.name().equals(topic))
        .forEach(each -> each.inSync().add(server));
    return this;
  }

  SimCluster leavesSync(String topic, int server) {
    topics.stream()
        .filter(each -> each.name().equals(topic))
        .forEach(each -> each.inSync().remove((Integer) server));
    return this;
  }

  SimCluster reassigning(int server, String what) {
    reassigned.put(server, what);
    return this;
  }

  SimCluster nothingReassigned() {
    reassigned.clear();
    return this;
  }

  SimCluster partitionsSilent(boolean silent) {
    partitionsSilent = silent;
    return this;
  }

  SimCluster anotherRoll(String who) {
    another = Optional.of(who);
    return this;
  }

  SimCluster after(Duration time) {
    now = now.plus(time);
    return this;
  }

  static int[] on(int... servers) {
    return servers;
  }

  ClusterSnapshot view() {
    SortedMap<Integer, NodeStatus> readings = new TreeMap<>();
    servers.forEach((id, server) -> readings.put(id, reading(server)));
    return new ClusterSnapshot(
        now,
        readings,
        quorumSilent
            ? Observed.missing("no controller answered within 10s")
            : Observed.known(quorumReading(), now),
        partitionsSilent
            ? Observed.missing("the listing of topics failed")
            : Observed.known(partitions(), now),
        Observed.known(new Reassignments(reassigned), now),
        another);
  }

  void perform(RollDecision.Act act) {
    for (Map.Entry<Integer, RequiredAction> target : act.targets().entrySet()) {
      switch (target.getValue()) {
        case RequiredAction.Restart _ -> restart(server(target.getKey()));
        case RequiredAction.Reconfigure _ when !server(target.getKey()).refusesChanges ->
            server(target.getKey()).operations = List.of();
        case RequiredAction.Reconfigure _,
            RequiredAction.Nothing _,
            RequiredAction.Undetermined _ -> {}
      }
    }
  }

  private void restart(Server server) {
    server.since = now.plusMillis(1);
    server.running = server.keepsRevision ? server.running : server.desired;
    server.readOnly = server.keepsRevision ? server.readOnly : List.of();
    server.phase = server.stuckAtStart ? ProcessState.CANNOT_START : ProcessState.RUNNING;
    server.ready =
        !server.neverReady
            && !server.stuckAtStart
            && !server.recovery.map(RecoveryStatus::recovering).orElse(false);
    server.answers = true;
    server.fenced = false;
  }

  private NodeStatus reading(Server server) {
    return new NodeStatus(
        server.id,
        server.roles,
        server.platformSilent
            ? Observed.missing("no answer within 10s")
            : Observed.known(
                new PlatformStatus(
                    server.phase,
                    server.since,
                    server.ready,
                    server.why,
                    server.running,
                    server.desired,
                    server.asked),
                now),
        server
            .recovery
            .map(reading -> Observed.known(reading, now))
            .orElseGet(() -> Observed.missing("the agent is silent")),
        Observed.known(server.answers, now),
        Observed.known(server.fenced, now),
        server.configurationUnreadable
            ? Observed.missing("describing it failed")
            : Observed.known(
                differences.getOrDefault(
                    server.id, ConfigDiff.of(server.operations, server.readOnly)),
                now));
  }

  private QuorumStatus quorumReading() {
    if (quorum.isPresent()) {
      return quorum.get();
    }
    long leading = now.toEpochMilli();
    List<Replica> voters =
        lag.entrySet().stream()
            .map(
                each ->
                    new Replica(
                        each.getKey(),
                        QuorumStatus.ANY_DIRECTORY,
                        each.getValue() < 0 ? QuorumStatus.NEVER : leading - each.getValue()))
            .toList();
    // A cluster with only brokers has its controllers outside the snapshot.
    boolean elsewhere = voters.isEmpty();
    return new QuorumStatus(
        elsewhere ? OptionalInt.of(-2) : active < 0 ? OptionalInt.empty() : OptionalInt.of(active),
        elsewhere ? List.of(new Replica(-2, new UUID(0, 0), leading)) : voters,
        List.of(),
        FETCH_TIMEOUT);
  }

  private PartitionTable partitions() {
    PartitionTable.Builder builder = PartitionTable.builder();
    for (Topic topic : topics) {
      builder.topic(topic.name(), topic.minimum());
      builder.partition(0, ids(topic.replicas()), ids(topic.inSync()), ids(topic.eligible()));
    }
    return builder.build();
  }

  private Server server(int id) {
    Server server = servers.get(id);
    if (server == null) {
      throw new IllegalArgumentException("expected one of " + servers.keySet() + ", found " + id);
    }
    return server;
  }

  private void each(int[] ids, java.util.function.Consumer<Server> change) {
    for (int id : ids) {
      change.accept(server(id));
    }
  }

  private static List<Integer> listed(int... ids) {
    return java.util.Arrays.stream(ids).boxed().toList();
  }

  private static int[] ids(java.util.Collection<Integer> ids) {
    return ids.stream().mapToInt(Integer::intValue).toArray();
  }
}
