// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.EvictionApprovalStore;
import dev.sluice.roller.kubernetes.coordination.EvictionApprovalStore.Versioned;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.kubernetes.observe.RolloutDetector;
import dev.sluice.roller.planner.pod.EvictionApprovals;
import dev.sluice.roller.planner.pod.EvictionApprovals.Approval;
import dev.sluice.roller.planner.pod.EvictionApprovals.Approver;
import dev.sluice.roller.planner.pod.EvictionPlanner;
import dev.sluice.roller.planner.pod.EvictionPlanner.PodState;
import dev.sluice.roller.planner.pod.PodReplacementRules;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.PartitionTable;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Allows or denies pod evictions for the admission webhook.
 *
 * <p>Before it allows an eviction, the reviewer records an <em>approval</em> in a ConfigMap. The
 * node then counts as down in every later review, until the eviction has completed or was
 * abandoned. The write is conditional, so any number of webhook replicas can run at once.
 *
 * <p>Thread-safe. Observations and approvals run one at a time on the reviewer's own thread.
 */
public final class EvictionReviewer implements AutoCloseable {

  /** How long a review may take. The API server must wait longer than this for the webhook. */
  public static final Duration REVIEW_TIMEOUT = Duration.ofSeconds(12);

  /**
   * An observation is reused for as long as it took, up to this limit. If it takes longer than a
   * review, the client's next attempt gets the result.
   */
  private static final Duration MAX_REUSE = Duration.ofSeconds(10);

  private static final Duration SELECTOR_CHECK_INTERVAL = Duration.ofMinutes(5);

  private static final int MAX_QUEUED_REVIEWS = 256;

  private static final Logger LOG = LoggerFactory.getLogger(EvictionReviewer.class);

  /** Observes the Kafka cluster. Called on the reviewer's thread. */
  @FunctionalInterface
  public interface KafkaObserver {
    /** Returns a new snapshot that includes the partitions. */
    ClusterSnapshot observe() throws IOException, InterruptedException;
  }

  /**
   * A request to evict a pod.
   *
   * @param annotations those of the Eviction object, not of the pod
   */
  public record Request(
      String namespace, String podName, Map<String, String> annotations, boolean dryRun) {}

  /**
   * The result of a review.
   *
   * @param reason a clause that explains it
   */
  public record Decision(boolean allowed, String reason) {
    static Decision allow(String reason) {
      return new Decision(true, reason);
    }

    static Decision deny(String reason) {
      return new Decision(false, reason);
    }
  }

  private record Cluster(
      EvictionApprovalStore store,
      ReplacementRulesReader rules,
      KafkaObserver observer,
      RollPolicy policy) {}

  /**
   * The state on which decisions are based.
   *
   * @param stored the approvals as of the start of the observation, or this reviewer's last write
   * @param pending the stored approvals whose evictions have neither completed nor been abandoned
   */
  private record Observation(
      Versioned stored,
      EvictionApprovals pending,
      PodSetSnapshot pods,
      ClusterSnapshot snapshot,
      long reusableUntilNanos) {

    Observation withApprovals(Versioned written) {
      return new Observation(written, written.approvals(), pods, snapshot, reusableUntilNanos);
    }
  }

  private final NamespacedApi api;
  private final PodSnapshotReader reader;
  private final InstantSource clock;
  private final LongSupplier nanoTime;
  private final Duration reviewTimeout;
  private final ThreadPoolExecutor executor =
      new ThreadPoolExecutor(
          1,
          1,
          0,
          TimeUnit.SECONDS,
          new ArrayBlockingQueue<>(MAX_QUEUED_REVIEWS),
          Thread.ofPlatform().daemon().name("eviction-reviewer").factory());

  /** Approvals age by this process's clock, so the clocks of the replicas need not agree. */
  private final Map<String, Long> firstSeenNanosByToken = new HashMap<>();

  private volatile @Nullable Cluster cluster;
  private volatile Optional<String> selectorProblem = Optional.empty();
  private @Nullable Observation latest;
  private long nextSelectorCheckNanos;

  EvictionReviewer(
      NamespacedApi api,
      PodRollSettings settings,
      InstantSource clock,
      LongSupplier nanoTime,
      Duration reviewTimeout) {
    this.api = api;
    // Budgets apply to a drain even if a roll deletes its pods.
    this.reader =
        new PodSnapshotReader(api, settings.withAction(PodRollSettings.RestartMethod.EVICT));
    this.clock = clock;
    this.nanoTime = nanoTime;
    this.reviewTimeout = reviewTimeout;
    this.nextSelectorCheckNanos = nanoTime.getAsLong();
  }

  /**
   * Supplies the Kafka cluster. Until then, evictions of Kafka pods are denied.
   *
   * @param rolls whether this Sluice also rolls the cluster
   */
  public void onConnected(
      String clusterId, KafkaObserver observer, RollPolicy policy, boolean rolls) {
    var rules = new ReplacementRulesReader(api, clusterId, rolls);
    cluster = new Cluster(new EvictionApprovalStore(api, clusterId), rules, observer, policy);
  }

  /** Decides on an eviction. Denies it if the checks fail or exceed {@link #REVIEW_TIMEOUT}. */
  public Decision review(Request request) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + reviewTimeout.toNanos();
    Decision decision;
    try {
      boolean inOwnNamespace = request.namespace().equals(api.namespace());
      Optional<PodInfo> pod = inOwnNamespace ? reader.readPod(request.podName()) : Optional.empty();
      if (pod.isEmpty()) {
        return Decision.allow("it does not exist in namespace " + api.namespace());
      }
      decision = reviewPod(request, pod.get(), deadlineNanos);
    } catch (IOException e) {
      decision = Decision.deny("the safety checks failed: " + e.getMessage());
    }
    LOG.atInfo()
        .addKeyValue("dryRun", request.dryRun())
        .log(
            "{} the eviction of pod {}: {}",
            decision.allowed() ? "Allowed" : "Denied",
            request.podName(),
            decision.reason());
    return decision;
  }

  private Decision reviewPod(Request request, PodInfo pod, long deadlineNanos)
      throws IOException, InterruptedException {
    if (pod.deletionRequestedAt().isPresent()) {
      return Decision.allow("it is already terminating");
    }
    if (skipsChecks(pod)) {
      return Decision.allow("the annotation " + Annotations.ALLOW_EVICTION + " skips the checks");
    }
    if (!reader.isSelected(pod)) {
      return reviewUnselectedPod();
    }
    Cluster connected = cluster;
    if (connected == null) {
      return Decision.deny("Sluice has not connected to Kafka yet; its log has the reason");
    }
    String token = request.annotations().get(Annotations.APPROVAL);
    if (token != null && connected.store().read().approvals().contains(pod.uid(), token)) {
      return Decision.allow("a roll is restarting it");
    }
    return decideOnReviewerThread(connected, pod, request.dryRun(), deadlineNanos);
  }

  /** Queues the decision behind those of other evictions, and waits for it until the deadline. */
  private Decision decideOnReviewerThread(
      Cluster connected, PodInfo pod, boolean dryRun, long deadlineNanos)
      throws IOException, InterruptedException {
    Future<Decision> decision;
    try {
      decision = executor.submit(() -> decide(connected, pod, dryRun, deadlineNanos));
    } catch (RejectedExecutionException _) {
      return Decision.deny("too many evictions are waiting for a decision");
    }
    try {
      return decision.get(deadlineNanos - System.nanoTime(), TimeUnit.NANOSECONDS);
    } catch (TimeoutException _) {
      decision.cancel(false); // An observation in progress continues for the next attempt.
      return timedOut();
    } catch (ExecutionException e) {
      throw toIoException(e);
    }
  }

  /**
   * Allows the eviction of a pod that is not Kafka's, unless the label selectors seem to be wrong.
   * A mistake in the selectors must not leave Kafka's pods unchecked.
   */
  private Decision reviewUnselectedPod() throws IOException, InterruptedException {
    if (reader.read().nodes().isEmpty()) {
      return Decision.deny("it may be a Kafka pod, because platform.kubernetes selects no pod");
    }
    Optional<String> problem = selectorProblem;
    if (problem.isPresent()) {
      return Decision.deny("it may be a Kafka pod, because " + problem.get());
    }
    return Decision.allow("platform.kubernetes does not select it as a Kafka pod");
  }

  /** Describes the voters and brokers that Kafka reports but that no selected pod runs, if any. */
  private static Optional<String> findSelectorProblem(ClusterSnapshot snapshot, RollPolicy policy) {
    var nodeIds = new TreeSet<Integer>();
    if (snapshot.quorum() instanceof Known<QuorumStatus>(var quorum, _)) {
      quorum.voters().forEach(voter -> nodeIds.add(voter.id()));
    }
    if (snapshot.partitions() instanceof Known<PartitionTable>(var partitions, _)) {
      Arrays.stream(partitions.nodeIds()).forEach(nodeIds::add);
    }
    nodeIds.removeAll(snapshot.nodes().keySet());
    nodeIds.removeAll(policy.skippedNodes());
    if (nodeIds.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "Kafka nodes "
            + nodeIds
            + " have no pod; check the labels and node IDs in platform.kubernetes");
  }

  private static Decision timedOut() {
    return Decision.deny("Sluice is still checking the Kafka cluster");
  }

  private static boolean skipsChecks(PodInfo pod) {
    return "true".equals(pod.annotations().get(Annotations.ALLOW_EVICTION));
  }

  /**
   * Runs the safety checks, and records an approval if they pass. Starts over if another replica or
   * a roll has changed the approvals meanwhile.
   */
  private Decision decide(Cluster connected, PodInfo pod, boolean dryRun, long deadlineNanos)
      throws IOException, InterruptedException {
    while (System.nanoTime() - deadlineNanos < 0) {
      Observation observation = observe(connected);
      boolean podObserved =
          observation.pods().pods().stream().anyMatch(known -> known.uid().equals(pod.uid()));
      if (!podObserved) {
        latest = null;
        return Decision.deny("the pod changed while Sluice was checking the Kafka cluster");
      }
      Optional<Integer> nodeId = observation.pods().nodeIdOf(pod);
      if (nodeId.isEmpty()) {
        return Decision.deny("its Kafka node ID is unknown; check platform.kubernetes.pods");
      }
      Optional<String> reason = findDenialReason(connected, observation, nodeId.get(), pod);
      if (reason.isPresent()) {
        return Decision.deny(reason.get());
      }
      if (System.nanoTime() - deadlineNanos >= 0) {
        break; // An approval that nobody waits for would only delay other evictions.
      }
      EvictionApprovals updated = observation.pending().with(newApproval(nodeId.get(), pod));
      if (dryRun || tryWriteApprovals(connected, observation, updated)) {
        return Decision.allow("node " + nodeId.get() + " can be stopped safely");
      }
    }
    return timedOut();
  }

  /** Returns why the node must not stop now, or empty if it can stop safely. */
  private Optional<String> findDenialReason(
      Cluster connected, Observation observation, int nodeId, PodInfo pod)
      throws IOException, InterruptedException {
    RollPolicy policy = connected.policy();
    // A revision or a budget may have changed since the observation of Kafka began.
    PodSetSnapshot pods = readFreshPods();
    Optional<String> rollout = pod.isRunning() ? RolloutDetector.detect(pods) : Optional.empty();
    if (rollout.isPresent()) {
      return rollout;
    }
    // A pod that skips the checks can be evicted at any time, so it counts as down.
    EvictionApprovals approvals = observation.pending();
    var notes = new StringBuilder();
    for (PodInfo other : pods.pods()) {
      if (!skipsChecks(other)) {
        continue;
      }
      Optional<Integer> otherId = pods.nodeIdOf(other);
      if (otherId.isPresent()) {
        approvals = approvals.with(newApproval(otherId.get(), other));
      }
      notes.append(
          ". Pod %s counts as down because it has the annotation %s"
              .formatted(other.name(), Annotations.ALLOW_EVICTION));
    }
    Instant cutoff = clock.instant().minus(policy.timeouts().maxObservationAge());
    ClusterSnapshot snapshot = observation.snapshot().expireBefore(cutoff);
    PodReplacementRules rules = connected.rules().read(pods, reader::firstSeen);
    return EvictionPlanner.findReasonToDeny(nodeId, approvals, snapshot, rules, policy)
        .map(reason -> reason + notes);
  }

  private static Approval newApproval(int nodeId, PodInfo pod) {
    return new Approval(
        nodeId, pod.name(), pod.uid(), Approver.WEBHOOK, UUID.randomUUID().toString());
  }

  /**
   * Releases the approvals of completed and abandoned evictions, so that a roll can continue. Call
   * it every few seconds. While no eviction is in progress, it observes Kafka only every few
   * minutes.
   *
   * @throws IOException if the check fails, or Kafka has nodes that no selected pod runs
   */
  public void releaseApprovals() throws IOException, InterruptedException {
    Cluster connected = cluster;
    if (connected == null) {
      return;
    }
    Callable<@Nullable Void> task =
        () -> {
          releaseFinishedEvictions(connected);
          return null;
        };
    try {
      executor.submit(task).get();
    } catch (RejectedExecutionException _) {
      // The queued reviews release approvals too.
    } catch (ExecutionException e) {
      throw toIoException(e);
    }
    Optional<String> problem = selectorProblem;
    if (problem.isPresent()) {
      throw new IOException(problem.get());
    }
  }

  private void releaseFinishedEvictions(Cluster connected)
      throws IOException, InterruptedException {
    boolean selectorCheckDue = nanoTime.getAsLong() - nextSelectorCheckNanos >= 0;
    if (selectorCheckDue) {
      var _ = observe(connected); // Every new observation also checks the selectors.
    }
    List<Approval> evictions = readApprovals(connected).approvals().evictions();
    if (evictions.isEmpty()) {
      return;
    }
    PodSetSnapshot pods = readFreshPods();
    if (evictions.stream().allMatch(eviction -> isAwaitingPod(eviction, pods))) {
      return; // Replacing a pod can take hours, and observing Kafka all that time is expensive.
    }
    Observation observation = observe(connected);
    boolean anyFinished = !observation.pending().equals(observation.stored().approvals());
    if (anyFinished) {
      // After a conflicting write, the next call tries again.
      boolean _ = tryWriteApprovals(connected, observation, observation.pending());
    }
  }

  /** Returns whether the evicted pod is still terminating or its replacement is unready. */
  private static boolean isAwaitingPod(Approval eviction, PodSetSnapshot pods) {
    for (PodInfo pod : pods.pods()) {
      if (!pod.name().equals(eviction.podName())) {
        continue;
      }
      boolean isReplacement = !pod.uid().equals(eviction.podUid());
      boolean awaited = isReplacement ? !pod.ready() : pod.deletionRequestedAt().isPresent();
      if (awaited) {
        return true;
      }
    }
    return false;
  }

  /** Returns the latest observation if it can be reused, and otherwise observes the cluster. */
  private Observation observe(Cluster connected) throws IOException, InterruptedException {
    long startNanos = nanoTime.getAsLong();
    Observation cached = latest;
    reader.invalidate();
    if (cached != null && canReuse(cached, startNanos)) {
      return cached;
    }
    latest = null;

    // The approvals are read first, so that any approval during the observation fails the write.
    Versioned stored = readApprovals(connected);
    Set<String> expiredTokens = expiredTokens(startNanos);
    PodSetSnapshot pods = readFreshPods();
    ClusterSnapshot snapshot = connected.observer().observe();
    long endNanos = nanoTime.getAsLong();
    updateSelectorProblem(snapshot, connected.policy(), endNanos);

    EvictionApprovals pending =
        EvictionPlanner.release(
            stored.approvals(), podStatesByUid(pods), expiredTokens, snapshot, connected.policy());
    long reusableUntilNanos = endNanos + Math.min(endNanos - startNanos, MAX_REUSE.toNanos());
    var observation = new Observation(stored, pending, pods, snapshot, reusableUntilNanos);
    latest = observation;
    return observation;
  }

  /**
   * Returns whether the observation is recent, and every pod that was ready then is still ready.
   */
  private boolean canReuse(Observation observation, long nowNanos)
      throws IOException, InterruptedException {
    boolean recent = nowNanos - observation.reusableUntilNanos() < 0;
    return recent && readyPodUids(reader.read()).containsAll(readyPodUids(observation.pods()));
  }

  private PodSetSnapshot readFreshPods() throws IOException, InterruptedException {
    reader.invalidate();
    return reader.read();
  }

  /** Returns the tokens of the approvals that are older than the approval timeout. */
  private Set<String> expiredTokens(long nowNanos) {
    Set<String> tokens = new HashSet<>();
    for (var firstSeen : firstSeenNanosByToken.entrySet()) {
      long ageNanos = nowNanos - firstSeen.getValue();
      if (ageNanos >= EvictionPlanner.APPROVAL_TIMEOUT.toNanos()) {
        tokens.add(firstSeen.getKey());
      }
    }
    return tokens;
  }

  private void updateSelectorProblem(ClusterSnapshot snapshot, RollPolicy policy, long nowNanos) {
    Optional<String> problem = findSelectorProblem(snapshot, policy);
    boolean complete =
        snapshot.quorum() instanceof Known<?> && snapshot.partitions() instanceof Known<?>;
    // An incomplete snapshot can reveal a problem, but cannot show that a problem is gone.
    if (complete || problem.isPresent()) {
      selectorProblem = problem;
      nextSelectorCheckNanos = nowNanos + SELECTOR_CHECK_INTERVAL.toNanos();
    }
  }

  private static Map<String, PodState> podStatesByUid(PodSetSnapshot pods) {
    Map<String, PodState> states = new HashMap<>();
    for (PodInfo pod : pods.pods()) {
      boolean terminating = pod.deletionRequestedAt().isPresent();
      states.put(pod.uid(), terminating ? PodState.TERMINATING : PodState.ACTIVE);
    }
    return states;
  }

  private static Set<String> readyPodUids(PodSetSnapshot pods) {
    return pods.pods().stream()
        .filter(pod -> pod.isRunning() && pod.ready())
        .map(PodInfo::uid)
        .collect(Collectors.toSet());
  }

  /** Reads the approvals, and notes when this reviewer first saw each of them. */
  private Versioned readApprovals(Cluster connected) throws IOException {
    Versioned stored = connected.store().read();
    Set<String> tokens =
        stored.approvals().approvals().stream().map(Approval::token).collect(Collectors.toSet());
    firstSeenNanosByToken.keySet().retainAll(tokens);
    tokens.forEach(token -> firstSeenNanosByToken.putIfAbsent(token, nanoTime.getAsLong()));
    return stored;
  }

  /** Returns false if another process has changed the approvals since the observation began. */
  private boolean tryWriteApprovals(
      Cluster connected, Observation observation, EvictionApprovals updated) throws IOException {
    latest = null; // The observation must not be reused if the write fails.
    Optional<Versioned> written = connected.store().compareAndSet(observation.stored(), updated);
    if (written.isPresent()) {
      latest = observation.withApprovals(written.get());
    }
    return written.isPresent();
  }

  private static IOException toIoException(ExecutionException failure) {
    if (failure.getCause() instanceof IOException cause) {
      return cause;
    }
    LOG.atError().setCause(failure.getCause()).log("Unexpected error while checking an eviction");
    return new IOException("an unexpected error occurred; see Sluice's log", failure);
  }

  @Override
  public void close() {
    executor.shutdownNow();
  }
}
