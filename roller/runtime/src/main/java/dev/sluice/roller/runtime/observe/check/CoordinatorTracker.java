// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.model.PlannerMessageFormat;
import dev.sluice.roller.planner.snapshot.CoordinatorReport;
import dev.sluice.roller.planner.snapshot.CoordinatorReport.Fault;
import dev.sluice.roller.planner.snapshot.VerificationGap;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Denied;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Leader;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.NotCoordinator;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Partition;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Producer;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.Serving;
import dev.sluice.roller.runtime.observe.check.CoordinatorReading.State;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Compares the brokers' readings of their coordinators with a baseline, which is kept only in
 * memory. It does no I/O. Not thread-safe.
 */
final class CoordinatorTracker {

  private static final int MAX_PARTITIONS_IN_MESSAGE = 5;

  private static final VerificationGap SHARE_LIMIT =
      VerificationGap.limit(
          "Sluice checks share coordinators only from Kafka 4.1, and with the ACL ClusterAction");

  /** The partitions whose leader had failed to load them before any change of this run. */
  private final Set<Partition> failedBefore = new HashSet<>();

  /** The partitions that had no serving leader before the latest change. */
  private final Set<Partition> offlineBefore = new HashSet<>();

  private final Map<Partition, Sample> samples = new HashMap<>();

  /** For each partition that has lost its sample, the leader that lacks it. */
  private final Map<Partition, Leader> losses = new HashMap<>();

  /**
   * The faults of the previous readings, and those since the baseline that were seen twice in a
   * row.
   */
  private List<Fault> previousFaults = List.of();

  private final Set<Fault> lastingFaults = new LinkedHashSet<>();

  /**
   * For each node that failed this check in an earlier run, whether it restarted before this run.
   */
  private final Map<Integer, Boolean> restartedAfterFailure = new HashMap<>();

  private boolean hasBaseline;

  // The latest readings, merged.
  private final SortedMap<Partition, Leader> leaders =
      new TreeMap<>(
          Comparator.comparing(Partition::coordinator).thenComparingInt(Partition::index));
  private final Map<Partition, State> states = new HashMap<>();
  private final Set<String> hiddenTopics = new TreeSet<>();

  /** The IDs that a partition had when it was last seen intact, and its leader at that time. */
  private record Sample(Leader leader, Map<String, Producer> ids) {}

  /**
   * Takes the readings from just before a change as the baseline.
   *
   * @param servingIds the brokers that serve, whether or not they have answered
   */
  void setBaseline(Map<Integer, CoordinatorReading> readings, Set<Integer> servingIds) {
    merge(readings);
    hasBaseline = !readings.isEmpty() || hasBaseline;
    restartedAfterFailure.clear();
    previousFaults = List.of();
    lastingFaults.clear();
    losses.clear();
    offlineBefore.clear();
    for (var entry : leaders.entrySet()) {
      Partition partition = entry.getKey();
      State state = states.get(partition);
      if (!servingIds.contains(entry.getValue().id())) {
        offlineBefore.add(partition);
      } else if (state instanceof NotCoordinator) {
        failedBefore.add(partition);
      } else if (state instanceof Serving(Map<String, Producer> ids)) {
        samples.put(partition, new Sample(entry.getValue(), ids));
      }
    }
  }

  /**
   * Returns whether the readings are fit for a baseline. Otherwise a partition may just be moving,
   * and later readings would show it in its usual state.
   */
  boolean areSettled(Map<Integer, CoordinatorReading> readings) {
    for (var reading : readings.entrySet()) {
      for (var leader : reading.getValue().leaders().entrySet()) {
        Partition partition = leader.getKey();
        State state = reading.getValue().states().get(partition);
        boolean newlyFailed = state instanceof NotCoordinator && !failedBefore.contains(partition);
        if (leader.getValue().id() == reading.getKey() && (state == null || newlyFailed)) {
          return false;
        }
      }
    }
    return true;
  }

  /**
   * Notes that a node has failed this check. If an earlier run found that, its baseline is gone,
   * and running the command again must not turn the failure into a warning.
   *
   * @param restarted whether the process that failed is gone. Only the first call for a node
   *     counts, because a later restart is the roll's own, and repairs no damaged log.
   */
  void onNodeFailed(int nodeId, boolean restarted) {
    if (!hasBaseline) {
      restartedAfterFailure.putIfAbsent(nodeId, restarted);
    }
  }

  /** Returns the IDs that the next readings must look for. */
  Map<Partition, Set<String>> sampledIds() {
    Map<Partition, Set<String>> ids = new HashMap<>();
    samples.forEach((partition, sample) -> ids.put(partition, Set.copyOf(sample.ids().keySet())));
    return ids;
  }

  void update(Map<Integer, CoordinatorReading> readings) {
    merge(readings);
    for (var entry : leaders.entrySet()) {
      if (states.get(entry.getKey()) instanceof Serving(Map<String, Producer> ids)) {
        compareSample(entry.getKey(), entry.getValue(), ids);
      }
    }
    // A single reading can catch a new leader just before it begins to load.
    List<Fault> faults = findFaults();
    faults.stream().filter(previousFaults::contains).forEach(lastingFaults::add);
    previousFaults = faults;
  }

  private void compareSample(Partition partition, Leader leader, Map<String, Producer> ids) {
    Sample before = samples.get(partition);
    // A loss stands until the next load, although clients may meanwhile create their IDs again.
    if (before == null || leader.equals(losses.get(partition))) {
      return;
    }
    // Without a new leader epoch there was no load (BrokerMetadataPublisher.onMetadataUpdate), so a
    // missing ID was deleted or has expired.
    boolean mayHaveLoaded = !leader.equals(before.leader());
    if (mayHaveLoaded && isLost(before.ids(), ids)) {
      losses.put(partition, leader);
    } else {
      losses.remove(partition);
      samples.put(partition, new Sample(leader, ids));
    }
  }

  /**
   * Returns whether a coordinator has lost state: a producer's epoch has fallen, which Kafka never
   * does (TransactionMetadata.prepareIncrementProducerEpoch), or at least half of the sampled IDs
   * are gone. Fewer IDs may simply have been deleted while the leadership moved.
   */
  private static boolean isLost(Map<String, Producer> before, Map<String, Producer> after) {
    int missing = 0;
    for (var entry : before.entrySet()) {
      Producer earlier = entry.getValue();
      Producer current = after.get(entry.getKey());
      if (current == null) {
        missing++;
      } else if (current.id() == earlier.id() && current.epoch() < earlier.epoch()) {
        return true;
      }
    }
    return missing > 0 && 2 * missing >= before.size();
  }

  /** Keeps, for each partition, the newest leader that any broker knows, and that leader's word. */
  private void merge(Map<Integer, CoordinatorReading> readings) {
    leaders.clear();
    states.clear();
    hiddenTopics.clear();
    for (CoordinatorReading reading : readings.values()) {
      hiddenTopics.addAll(reading.hiddenTopics());
      for (var entry : reading.leaders().entrySet()) {
        Leader known = leaders.get(entry.getKey());
        if (known == null || known.epoch() < entry.getValue().epoch()) {
          leaders.put(entry.getKey(), entry.getValue());
        }
      }
    }
    for (CoordinatorReading reading : readings.values()) {
      for (var entry : reading.states().entrySet()) {
        Partition partition = entry.getKey();
        Leader leader = reading.leaders().get(partition);
        if (leader != null && leader.equals(leaders.get(partition))) {
          states.put(partition, entry.getValue());
        }
      }
    }
  }

  /** Returns whether the broker has answered for every partition that it leads. */
  boolean hasAnswered(int brokerId) {
    for (var entry : leaders.entrySet()) {
      if (entry.getValue().id() == brokerId && !states.containsKey(entry.getKey())) {
        return false;
      }
    }
    return true;
  }

  CoordinatorReport report() {
    return new CoordinatorReport(findFaults(), findUnrepaired(), findGap());
  }

  private List<Fault> findFaults() {
    List<Fault> faults = new ArrayList<>();
    for (var entry : leaders.entrySet()) {
      Partition partition = entry.getKey();
      Leader leader = entry.getValue();
      if (states.get(partition) instanceof NotCoordinator) {
        if (!isExcused(partition)) {
          faults.add(new Fault(partition.name(), leader.id(), CoordinatorReport.Type.FAILED_LOAD));
        }
      } else if (leader.equals(losses.get(partition))) {
        faults.add(new Fault(partition.name(), leader.id(), lossType(partition)));
      }
    }
    return faults;
  }

  /** Without the earlier run's sample, a partition that has lost its state looks healthy. */
  private Set<Integer> findUnrepaired() {
    Set<Integer> ids = new HashSet<>();
    for (var entry : leaders.entrySet()) {
      int leaderId = entry.getValue().id();
      boolean mayBeRepaired = restartedAfterFailure.getOrDefault(leaderId, true);
      if (!mayBeRepaired && states.get(entry.getKey()) instanceof Serving) {
        ids.add(leaderId);
      }
    }
    return ids;
  }

  private boolean isExcused(Partition partition) {
    if (!hasBaseline) {
      return restartedAfterFailure.isEmpty();
    }
    return failedBefore.contains(partition) || offlineBefore.contains(partition);
  }

  private static CoordinatorReport.Type lossType(Partition partition) {
    if (partition.coordinator() == Coordinator.GROUP) {
      return CoordinatorReport.Type.LOST_GROUPS;
    }
    return CoordinatorReport.Type.LOST_TRANSACTIONS;
  }

  private Optional<VerificationGap> findGap() {
    List<String> excused = new ArrayList<>();
    for (Partition partition : leaders.keySet()) {
      if (states.get(partition) instanceof NotCoordinator && isExcused(partition)) {
        excused.add(partition.name());
      }
    }
    List<String> reasons = new ArrayList<>();
    if (!hasBaseline && !leaders.isEmpty()) {
      reasons.add("the coordinators' earlier state is unknown, as in any resumed roll");
    }
    if (!excused.isEmpty()) {
      String names =
          PlannerMessageFormat.firstOf(excused, ", ", MAX_PARTITIONS_IN_MESSAGE, excused.size());
      String remark = hasBaseline ? " did not work before the roll changed the node, and" : "";
      reasons.add(names + remark + " failed to load");
    }
    // A broker that led a partition only during the restart keeps its damaged copy.
    List<String> failedLoads = new ArrayList<>();
    for (Fault fault : lastingFaults) {
      failedLoads.add("node " + fault.leaderId() + " did not load all of " + fault.partition());
    }
    if (!failedLoads.isEmpty()) {
      String list =
          PlannerMessageFormat.firstOf(
              failedLoads, ", ", MAX_PARTITIONS_IN_MESSAGE, failedLoads.size());
      reasons.add("during the change, " + list);
    }
    List<String> resources = deniedResources();
    if (!resources.isEmpty()) {
      // Kafka allows everyone only while a resource has no ACL at all
      // (StandardAuthorizerData.findAclRule).
      reasons.add(
          "Sluice lacks the ACL Describe on "
              + String.join(", ", resources)
              + " (do not add it while clients rely on allow.everyone.if.no.acl.found)");
    }
    if (reasons.isEmpty()) {
      return findLimit();
    }
    return Optional.of(VerificationGap.warning(String.join(", and ", reasons)));
  }

  private List<String> deniedResources() {
    List<String> resources = new ArrayList<>();
    if (isDenied(Coordinator.GROUP)) {
      resources.add("Group *");
    }
    if (isDenied(Coordinator.TRANSACTION)) {
      resources.add("TransactionalId *");
    }
    hiddenTopics.forEach(topic -> resources.add("Topic " + topic));
    return resources;
  }

  /** ClusterAction lets its holder act as a broker, so no warning asks for that ACL. */
  Optional<VerificationGap> findLimit() {
    return isDenied(Coordinator.SHARE) ? Optional.of(SHARE_LIMIT) : Optional.empty();
  }

  private boolean isDenied(Coordinator coordinator) {
    for (var entry : states.entrySet()) {
      if (entry.getKey().coordinator() == coordinator && entry.getValue() instanceof Denied) {
        return true;
      }
    }
    return false;
  }
}
