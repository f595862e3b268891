package dev.sluice.kubernetes;

import dev.sluice.kubernetes.client.NamespacedApi;
import dev.sluice.kubernetes.coordination.EvictionApprovalStore;
import dev.sluice.kubernetes.coordination.EvictionApprovalStore.Versioned;
import dev.sluice.kubernetes.model.Annotations;
import dev.sluice.kubernetes.model.PodInfo;
import dev.sluice.kubernetes.model.PodRollSettings;
import dev.sluice.kubernetes.model.PodSetSnapshot;
import dev.sluice.kubernetes.observe.PodSnapshotReader;
import dev.sluice.kubernetes.observe.RolloutDetector;
import dev.sluice.planner.EvictionPlanner;
import dev.sluice.planner.EvictionPlanner.PodState;
import dev.sluice.planner.journal.EvictionApprovals;
import dev.sluice.planner.journal.EvictionApprovals.Approval;
import dev.sluice.planner.journal.EvictionApprovals.Approver;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.PartitionTable;
import dev.sluice.planner.observe.QuorumStatus;
import dev.sluice.planner.policy.RollPolicy;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.ArrayBlockingQueue;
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
 * Allows or denies pod evictions for the admission webhook. Any number of replicas can run at once,
 * because each records an approval by a conditional write before it allows an eviction.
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

  private record Cluster(EvictionApprovalStore store, KafkaObserver observer, RollPolicy policy) {}

  /**
   * The state on which decisions are based.
   *
   * @param stored the approvals as of the start of the observation, or this reviewer's last write
   * @param pending the stored approvals that the observation does not release
   */
  private record Observation(
      Versioned stored,
      EvictionApprovals pending,
      PodSetSnapshot pods,
      ClusterSnapshot snapshot,
      long reusableUntilNanos) {}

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
    this.reader = new PodSnapshotReader(api, settings);
    this.clock = clock;
    this.nanoTime = nanoTime;
    this.reviewTimeout = reviewTimeout;
    this.nextSelectorCheckNanos = nanoTime.getAsLong();
  }

  /** Supplies the Kafka cluster. Until then, evictions of Kafka pods are denied. */
  public void onConnected(String clusterId, KafkaObserver observer, RollPolicy policy) {
    cluster = new Cluster(new EvictionApprovalStore(api, clusterId), observer, policy);
  }

  /** Decides on an eviction. Denies it if the checks fail or exceed {@link #REVIEW_TIMEOUT}. */
  public Decision review(Request request) throws InterruptedException {
    long deadlineNanos = System.nanoTime() + reviewTimeout.toNanos();
    Decision decision;
    try {
      Optional<PodInfo> pod =
          request.namespace().equals(api.namespace())
              ? reader.readPod(request.podName())
              : Optional.empty();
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
    if (allowsEviction(pod)) {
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
    Future<Decision> decision;
    try {
      decision = executor.submit(() -> decide(connected, pod, request.dryRun(), deadlineNanos));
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

  /** A mistake in the selectors must not leave Kafka's pods unchecked. */
  private Decision reviewUnselectedPod() throws IOException, InterruptedException {
    Optional<String> problem =
        reader.read().nodes().isEmpty()
            ? Optional.of("platform.kubernetes selects no pod")
            : selectorProblem;
    return problem
        .map(reason -> Decision.deny("it may be a Kafka pod, because " + reason))
        .orElse(Decision.allow("platform.kubernetes does not select it as a Kafka pod"));
  }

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
    return nodeIds.isEmpty()
        ? Optional.empty()
        : Optional.of(
            "Kafka nodes "
                + nodeIds
                + " have no pod; check the labels and node IDs in platform.kubernetes");
  }

  private static Decision timedOut() {
    return Decision.deny("Sluice is still checking the Kafka cluster");
  }

  private static boolean allowsEviction(PodInfo pod) {
    return "true".equals(pod.annotations().get(Annotations.ALLOW_EVICTION));
  }

  private Decision decide(Cluster connected, PodInfo pod, boolean dryRun, long deadlineNanos)
      throws IOException, InterruptedException {
    while (System.nanoTime() - deadlineNanos < 0) {
      Observation observation = observe(connected);
      if (observation.pods().pods().stream().noneMatch(known -> known.uid().equals(pod.uid()))) {
        latest = null;
        return Decision.deny("the pod changed while Sluice was checking the Kafka cluster");
      }
      Optional<Integer> nodeId = observation.pods().nodeIdOf(pod);
      if (nodeId.isEmpty()) {
        return Decision.deny("its Kafka node ID is unknown; check platform.kubernetes.pods");
      }
      Optional<String> reason = check(connected.policy(), observation, nodeId.get(), pod);
      if (reason.isPresent()) {
        return Decision.deny(reason.get());
      }
      if (System.nanoTime() - deadlineNanos >= 0) {
        break; // An approval that nobody waits for would only delay other evictions.
      }
      if (dryRun
          || write(
              connected, observation, observation.pending().with(approve(nodeId.get(), pod)))) {
        return Decision.allow("node " + nodeId.get() + " can be stopped safely");
      }
    }
    return timedOut();
  }

  private Optional<String> check(
      RollPolicy policy, Observation observation, int nodeId, PodInfo pod) {
    PodSetSnapshot pods = observation.pods();
    Optional<String> rollout = pod.isRunning() ? RolloutDetector.detect(pods) : Optional.empty();
    if (rollout.isPresent()) {
      return rollout;
    }
    // A pod that skips the checks can be evicted at any time, so it counts as down.
    EvictionApprovals approvals = observation.pending();
    for (PodInfo other : pods.pods()) {
      Optional<Integer> otherId = pods.nodeIdOf(other);
      if (allowsEviction(other) && otherId.isPresent()) {
        approvals = approvals.with(approve(otherId.get(), other));
      }
    }
    var cutoff = clock.instant().minus(policy.timeouts().maxObservationAge());
    String annotated =
        pods.pods().stream()
            .filter(EvictionReviewer::allowsEviction)
            .map(
                other ->
                    ". Pod %s counts as down because it has the annotation %s"
                        .formatted(other.name(), Annotations.ALLOW_EVICTION))
            .collect(Collectors.joining());
    return EvictionPlanner.check(
            nodeId, approvals, observation.snapshot().expireBefore(cutoff), policy)
        .map(reason -> reason + annotated);
  }

  private static Approval approve(int nodeId, PodInfo pod) {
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
    try {
      executor.submit(() -> release(connected)).get();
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

  private boolean release(Cluster connected) throws IOException, InterruptedException {
    if (nanoTime.getAsLong() - nextSelectorCheckNanos >= 0) {
      var _ = observe(connected);
    }
    List<Approval> evictions = read(connected).approvals().evictions();
    if (evictions.isEmpty()) {
      return false;
    }
    reader.invalidate();
    PodSetSnapshot pods = reader.read();
    if (evictions.stream().allMatch(eviction -> isAwaitingPod(eviction, pods))) {
      return false; // That can take hours, and describing the partitions is expensive.
    }
    Observation observation = observe(connected);
    return !observation.pending().equals(observation.stored().approvals())
        && write(connected, observation, observation.pending());
  }

  /** Returns whether the evicted pod is still terminating or its replacement is unready. */
  private static boolean isAwaitingPod(Approval eviction, PodSetSnapshot pods) {
    return pods.pods().stream()
        .filter(pod -> pod.name().equals(eviction.podName()))
        .anyMatch(
            pod ->
                pod.uid().equals(eviction.podUid())
                    ? pod.deletionRequestedAt().isPresent()
                    : !pod.ready());
  }

  private Observation observe(Cluster connected) throws IOException, InterruptedException {
    long startNanos = nanoTime.getAsLong();
    Observation observation = latest;
    reader.invalidate();
    if (observation != null
        && startNanos - observation.reusableUntilNanos() < 0
        && readyPodUids(reader.read()).containsAll(readyPodUids(observation.pods()))) {
      return observation;
    }
    latest = null;
    Versioned stored = read(connected);
    Set<String> expiredTokens =
        firstSeenNanosByToken.entrySet().stream()
            .filter(
                seen -> startNanos - seen.getValue() >= EvictionPlanner.APPROVAL_TIMEOUT.toNanos())
            .map(Map.Entry::getKey)
            .collect(Collectors.toSet());
    reader.invalidate();
    PodSetSnapshot pods = reader.read();
    ClusterSnapshot snapshot = connected.observer().observe();
    var podStates = new HashMap<String, PodState>();
    for (PodInfo pod : pods.pods()) {
      podStates.put(
          pod.uid(),
          pod.deletionRequestedAt().isPresent() ? PodState.TERMINATING : PodState.ACTIVE);
    }
    long endNanos = nanoTime.getAsLong();
    Optional<String> problem = findSelectorProblem(snapshot, connected.policy());
    boolean complete =
        snapshot.quorum() instanceof Known<?> && snapshot.partitions() instanceof Known<?>;
    if (complete || problem.isPresent()) {
      selectorProblem = problem;
      nextSelectorCheckNanos = endNanos + SELECTOR_CHECK_INTERVAL.toNanos();
    }
    observation =
        new Observation(
            stored,
            EvictionPlanner.release(
                stored.approvals(), podStates, expiredTokens, snapshot, connected.policy()),
            pods,
            snapshot,
            endNanos + Math.min(endNanos - startNanos, MAX_REUSE.toNanos()));
    latest = observation;
    return observation;
  }

  private static Set<String> readyPodUids(PodSetSnapshot pods) {
    return pods.pods().stream()
        .filter(pod -> pod.isRunning() && pod.ready())
        .map(PodInfo::uid)
        .collect(Collectors.toSet());
  }

  private Versioned read(Cluster connected) throws IOException {
    Versioned stored = connected.store().read();
    Set<String> tokens =
        stored.approvals().approvals().stream().map(Approval::token).collect(Collectors.toSet());
    firstSeenNanosByToken.keySet().retainAll(tokens);
    tokens.forEach(token -> firstSeenNanosByToken.putIfAbsent(token, nanoTime.getAsLong()));
    return stored;
  }

  /** Returns false if another process has changed the approvals since the observation began. */
  private boolean write(Cluster connected, Observation observation, EvictionApprovals updated)
      throws IOException {
    latest = null;
    Optional<Versioned> written = connected.store().compareAndSet(observation.stored(), updated);
    written.ifPresent(
        stored ->
            latest =
                new Observation(
                    stored,
                    updated,
                    observation.pods(),
                    observation.snapshot(),
                    observation.reusableUntilNanos()));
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
