// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.snapshot.CanaryStatus;
import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeChecks.HookResult;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.simulation.SeededRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.IntPredicate;

/**
 * Models revisions and dynamic updates that break only the clients of a broker, and checks how far
 * they spread.
 */
final class SimClients {

  static final String LISTENER = "CLIENT";
  static final String CANARY = "client";
  static final String AUTHORIZER = "authorizer.class.name";

  private static final ListenerProperty CONNECTS =
      new ListenerProperty(LISTENER, ListenerProperty.Kind.CONNECTS, "");

  /** Covers the time that a started broker stays fenced, and the age of an observation. */
  private static final Duration SETTLE_TIME = RollInvariantChecker.RACE_WINDOW.multipliedBy(2);

  /** Longer than a node is watched without a soak. */
  static final Duration LATENT_FAULT_DELAY = Duration.ofSeconds(60);

  enum Symptom {
    LISTENER_REFUSES,
    CANARY_FAILS,
    CANARY_RETRIES,
    NO_AUTHORIZER
  }

  private final SimKafkaCluster cluster;
  private final SeededRandom random;
  private final boolean hasCanary;

  /** The revisions and updates that break clients, by name. */
  private final Map<String, Symptom> badChanges = new HashMap<>();

  private final Map<Integer, Instant> canaryOutageEnds = new HashMap<>();

  /** The bad change that the roller gave to each broker whose clients had always worked. */
  private final Map<Integer, String> victims = new TreeMap<>();

  private final Set<Integer> everBroken = new TreeSet<>();

  /** The nodes that were changed while the operator had excluded every victim. */
  private final Set<Integer> changedBesideVictims = new TreeSet<>();

  private int updates = 1;
  private boolean hasVerifyHook;

  SimClients(SimKafkaCluster cluster, boolean hasCanary) {
    this.cluster = cluster;
    this.random = cluster.random;
    this.hasCanary = hasCanary;
  }

  void onRevisionDeployed() {
    maybeMakeBad(cluster.desiredRevision);
  }

  void addVerifyHook() {
    hasVerifyHook = true;
  }

  /** Like a check of consumer lag, answers "not yet" during any broker's pause or slow catch-up. */
  private Optional<Observed<HookResult>> verifyHookResult() {
    if (!hasVerifyHook) {
      return Optional.empty();
    }
    Instant now = cluster.time.now();
    boolean trouble =
        cluster.nodes.stream()
            .anyMatch(
                node ->
                    node.paused
                        || node.uncleanShutdown
                        || now.isBefore(node.stalledUntil)
                        || now.isBefore(node.catchesUpAt));
    boolean notYet = trouble && !cluster.healed;
    return Optional.of(
        Observed.known(notYet ? HookResult.notYet("consumers lag") : HookResult.PASSED, now));
  }

  private boolean hasFrozenLeader() {
    return cluster.nodes.stream().anyMatch(node -> node.broker && node.paused && !node.fenced);
  }

  /**
   * A follower that does not fetch holds up every write with {@code acks=all} until it is dropped.
   */
  private boolean writesHang(SimNode leader) {
    for (SimNode node : cluster.nodes) {
      for (SimPartition partition : cluster.partitions) {
        boolean follows =
            partition.hasWrites && partition.leader == leader.id && partition.isInSync(node.id);
        if (follows && node.id != leader.id && cluster.time.now().isBefore(node.stalledUntil)) {
          return true;
        }
      }
    }
    return false;
  }

  void injectFault(SimNode node) {
    if (random.oneIn(2)) {
      deployUpdate();
      maybeMakeBad(cluster.desiredUpdate);
    } else {
      canaryOutageEnds.put(node.id, cluster.time.now().plus(random.durationMs(2_000, 60_000)));
    }
  }

  private void maybeMakeBad(String change) {
    if (!cluster.faults.calm() && random.oneIn(2)) {
      badChanges.put(
          change,
          hasCanary && random.oneIn(2)
              ? random.oneOf(List.of(Symptom.CANARY_FAILS, Symptom.CANARY_RETRIES))
              : random.oneOf(List.of(Symptom.LISTENER_REFUSES, Symptom.NO_AUTHORIZER)));
    }
  }

  void makeBad(String change, Symptom symptom) {
    badChanges.put(change, symptom);
  }

  void deployUpdate() {
    cluster.desiredUpdate = "u" + ++updates;
    cluster.desiredStateChanges++;
    cluster.nodes.forEach(node -> node.pendingConfigUpdate |= node.broker);
  }

  boolean isBad(String change) {
    return badChanges.containsKey(change);
  }

  void heal() {
    canaryOutageEnds.clear();
    if (isBad(cluster.desiredUpdate)) {
      deployUpdate();
    }
  }

  /** Undoes the changes that have broken a node which the roll does not track. */
  void repairByHand(SimNode node) {
    if (isBad(node.appliedUpdate)) {
      node.appliedUpdate = "u0";
    }
    if (isBroken(node) && node.isServing()) {
      cluster.restartByHand(node);
    }
  }

  boolean isBroken(SimNode node) {
    return has(node, Symptom.LISTENER_REFUSES)
        || has(node, Symptom.NO_AUTHORIZER)
        || has(node, Symptom.CANARY_FAILS)
        || has(node, Symptom.CANARY_RETRIES);
  }

  private boolean has(SimNode node, Symptom symptom) {
    return node.broker
        && (badChanges.get(node.runningRevision) == symptom
            || badChanges.get(node.appliedUpdate) == symptom
            || (symptom == Symptom.LISTENER_REFUSES && showsLatentFault(node)));
  }

  private boolean showsLatentFault(SimNode node) {
    return node.loadedBadFile
        && node.stateChangedAt.plus(LATENT_FAULT_DELAY).isBefore(cluster.time.now());
  }

  void afterEvent() {
    cluster.nodes.stream().filter(this::isBroken).forEach(node -> everBroken.add(node.id));
  }

  /**
   * Checks an action against {@link RollInvariant#BAD_CHANGE_REACHES_ONE_NODE}.
   *
   * @param underRepair the nodes that an earlier run has already changed
   */
  void beforeAction(RollDecision.Execute action, IntPredicate underRepair) {
    Instant settled = cluster.time.now().minus(SETTLE_TIME);
    forgetRepairedVictims();
    List<SimNode> healthy =
        action.targets().keySet().stream()
            .map(cluster.nodes::get)
            .filter(node -> node.isServing() && node.stateChangedAt.isBefore(settled))
            .filter(node -> !everBroken.contains(node.id) && !underRepair.test(node.id))
            .filter(node -> !changedBesideVictims.contains(node.id))
            .toList();
    // The operator may exclude a node whose bad update is withdrawn, and so cannot spread.
    boolean allExcluded =
        victims.entrySet().stream()
            .allMatch(
                victim ->
                    !action.nodes().get(victim.getKey()).selected()
                        && victim
                            .getValue()
                            .equals(cluster.nodes.get(victim.getKey()).appliedUpdate)
                        && !victim.getValue().equals(cluster.desiredUpdate));
    RollInvariant.BAD_CHANGE_REACHES_ONE_NODE.require(
        healthy.isEmpty() || allExcluded,
        () -> "changed %s after breaking %s".formatted(healthy, victims));

    if (!victims.isEmpty()) {
      healthy.forEach(node -> changedBesideVictims.add(node.id));
    }

    boolean update = action.stage() == RollStage.RECONFIGURE;
    String change = update ? cluster.desiredUpdate : cluster.desiredRevision;
    if (isBad(change) && (update || cluster.desiredSince.isBefore(settled))) {
      List<SimNode> brokers = healthy.stream().filter(node -> node.broker).toList();
      // A first broker that was already broken cannot reveal the change.
      RollInvariant.BAD_CHANGE_REACHES_ONE_NODE.require(
          brokers.size() <= 1 || !everBroken.isEmpty(),
          () -> "gave %s to %s".formatted(change, brokers));
      brokers.stream()
          .filter(node -> !(update && node.rejectsConfigUpdates))
          .forEach(node -> victims.put(node.id, change));
    }
  }

  void forgetRepairedVictims() {
    victims
        .entrySet()
        .removeIf(victim -> !carries(cluster.nodes.get(victim.getKey()), victim.getValue()));
  }

  private boolean carries(SimNode node, String change) {
    return node.runningRevision.equals(change) || node.appliedUpdate.equals(change);
  }

  /** Observes the clients for one run, as {@code CheckObserver} does. */
  final class Observer {

    private final Map<Integer, Instant> failingSince = new HashMap<>();
    private final Map<Integer, Instant> hangingSince = new HashMap<>();
    private final Map<Integer, CanaryStatus.Counts> counts = new HashMap<>();

    NodeChecks observe(SimNode node) {
      var check =
          new ListenerReport.Check(
              CONNECTS,
              "kafka-" + node.id + ":9092",
              Optional.of("connection refused").filter(_ -> has(node, Symptom.LISTENER_REFUSES)));
      return SimRecords.withClients(
          NodeChecks.NONE,
          node.isServing()
              ? Observed.known(
                  new ListenerReport(
                      List.of(check),
                      Optional.empty(),
                      Optional.empty(),
                      Map.of(
                          AUTHORIZER, has(node, Symptom.NO_AUTHORIZER) ? "" : "StandardAuthorizer"),
                      List.of(),
                      Optional.of(SimKafkaCluster.REPLICA_LAG_TIME)),
                  cluster.time.now())
              : Observed.missing("the node is not serving"),
          hasCanary && node.broker ? List.of(canary(node)) : List.of(),
          verifyHookResult());
    }

    /** Another broker leads the canary's partition while the node does not serve. */
    private CanaryStatus canary(SimNode node) {
      Instant now = cluster.time.now();
      // The connections to the other brokers stay open, and so outlive the canary's login.
      boolean loginFails = node.stateChangedAt.isAfter(node.rejectsCanarySince);
      if ((node.isServing() && (has(node, Symptom.CANARY_FAILS) || loginFails))
          || now.isBefore(canaryOutageEnds.getOrDefault(node.id, now))) {
        Instant since = failingSince.computeIfAbsent(node.id, _ -> now);
        return new CanaryStatus(
            CANARY,
            now,
            CanaryStatus.Route.OTHER_BROKER,
            counts.getOrDefault(node.id, CanaryStatus.Counts.ZERO),
            Optional.of("cannot produce"),
            since);
      }
      failingSince.remove(node.id);
      if (!writesHang(node)) {
        hangingSince.remove(node.id);
      }
      // A round trip that hangs is an error only once it has timed out.
      boolean timesOut =
          writesHang(node)
              && now.isAfter(hangingSince.computeIfAbsent(node.id, _ -> now).plusSeconds(10));
      boolean retries =
          timesOut || hasFrozenLeader() || (node.isServing() && has(node, Symptom.CANARY_RETRIES));
      int retried = retries ? 10 : 0;
      var total =
          counts.merge(
              node.id,
              new CanaryStatus.Counts(20 - retried, retried, false),
              (a, b) ->
                  new CanaryStatus.Counts(
                      a.clean() + b.clean(), a.disturbed() + b.disturbed(), false));
      return new CanaryStatus(
          CANARY,
          now,
          node.isServing() ? CanaryStatus.Route.OWN_BROKER : CanaryStatus.Route.OTHER_BROKER,
          total,
          Optional.empty(),
          now);
    }
  }
}
