// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.LeaseGuard;
import dev.sluice.roller.kubernetes.model.ContainerInfo;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.kubernetes.model.PodRollSettings;
import dev.sluice.roller.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.observe.PodLogReader;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.kubernetes.observe.PodStateMapper;
import dev.sluice.roller.kubernetes.observe.PodStorageReader;
import dev.sluice.roller.kubernetes.observe.WarningEventReader;
import dev.sluice.roller.kubernetes.restart.PodEvictor;
import dev.sluice.roller.kubernetes.restart.RestartApprover;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.Platform;
import dev.sluice.roller.runtime.platform.Platform.ProcessExit;
import dev.sluice.roller.runtime.platform.ProcessExits;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Observes and restarts Kafka nodes that run as pods. */
final class KubernetesPlatform implements Platform {

  /**
   * How long a restart waits for the replacement pod. Graceful termination can take longer, in
   * which case later observations track it.
   */
  static final Duration REPLACEMENT_TIMEOUT = Duration.ofSeconds(25);

  /** Short, because a pod without a grace period is replaced immediately. */
  private static final Duration INITIAL_BACKOFF = Duration.ofMillis(200);

  private static final Duration MAX_BACKOFF = Duration.ofSeconds(1);

  private final PodSnapshotReader reader;
  private final NamespacedApi api;
  private final PodRollSettings settings;
  private final PodEvictor evictor;
  private final PodLogReader logReader;
  private final PodStorageReader storageReader;
  private final WarningEventReader warningReader;
  private final ProcessExits exits = new ProcessExits();
  private final LeaseGuard leaseGuard;
  private final Clock clock;
  private final Map<Integer, Instant> absentSince = new ConcurrentHashMap<>();

  /** Null until the cluster is known and its lease is held. */
  private volatile @Nullable RestartApprover approver;

  KubernetesPlatform(
      NamespacedApi api,
      PodSnapshotReader reader,
      PodRollSettings settings,
      LeaseGuard leaseGuard,
      Clock clock) {
    this.api = api;
    this.reader = reader;
    this.settings = settings;
    this.evictor = new PodEvictor(api, leaseGuard);
    this.logReader = new PodLogReader(api, settings.container());
    this.storageReader = new PodStorageReader(api);
    this.warningReader = new WarningEventReader(api, clock);
    this.leaseGuard = leaseGuard;
    this.clock = clock;
  }

  /** Makes restarts wait for the evictions that the webhook has approved. */
  void setApprover(RestartApprover newApprover) {
    approver = newApprover;
  }

  @Override
  public String name() {
    List<String> selectors =
        settings.selections().stream().map(PodNodeMapping::labelSelector).toList();
    String method =
        switch (settings.action()) {
          case EVICT -> "restarted by eviction";
          case DELETE -> "restarted by deletion (ignores PodDisruptionBudgets)";
        };
    return "pods in namespace %s with %s, %s"
        .formatted(api.namespace(), String.join(" or ", selectors), method);
  }

  @Override
  public PlatformStatus status(RollNode node) throws IOException, InterruptedException {
    PodSetSnapshot snapshot = reader.read();
    PlatformStatus status = withLatestWarning(node, toStatus(node, snapshot), snapshot);
    RestartApprover currentApprover = approver;
    if (currentApprover == null) {
      return status;
    }
    Optional<String> conflict = currentApprover.findEvictionConflict(node.id(), snapshot);
    // While another pod is being evicted, a running node must not restart. A node that is already
    // down may, because its restart does not reduce availability.
    if (conflict.isPresent() && status.isRunning()) {
      return status.withForbiddenReason(conflict.get());
    }
    return status;
  }

  private PlatformStatus withLatestWarning(
      RollNode node, PlatformStatus status, PodSetSnapshot snapshot) throws IOException {
    Optional<PodInfo> pod = snapshot.podOf(node.id());
    Optional<String> warning =
        pod.isPresent()
            ? warningReader.quote(pod.get(), status)
            : snapshot
                .ownerOf(node.id())
                .flatMap(owner -> warningReader.quote(owner, status.since()));
    if (warning.isEmpty()) {
      return status;
    }
    return status.withPod(status.pod().orElseThrow().withLatestWarning(warning.get()));
  }

  private PlatformStatus toStatus(RollNode node, PodSetSnapshot snapshot) throws IOException {
    PodInfo pod = snapshot.podOf(node.id()).orElse(null);
    if (pod == null) {
      Instant since = absentSince.computeIfAbsent(node.id(), _ -> clock.instant());
      return PodStateMapper.absent(node.id(), snapshot, since);
    }
    absentSince.remove(node.id());
    recordExits(pod);
    return PodStateMapper.toStatus(pod, snapshot, reader::firstSeen);
  }

  /** Remembers how a pod's Kafka containers have ended, which is lost when the pod is deleted. */
  void recordExits(PodInfo pod) {
    Optional<Integer> nodeId = PodSetSnapshot.nodeIdOf(settings.selections(), pod);
    if (nodeId.isEmpty()) {
      return;
    }
    ContainerInfo container = pod.kafkaContainer();
    container.lastTermination().ifPresent(previous -> recordExit(nodeId.get(), previous));
    if (container.state() instanceof ContainerInfo.State.Terminated(var current)) {
      recordExit(nodeId.get(), current);
    }
  }

  private void recordExit(int nodeId, ContainerInfo.Termination termination) {
    boolean containerLost =
        !termination.startedAt().isAfter(Instant.EPOCH)
            || termination.reason().equals("ContainerStatusUnknown");
    if (containerLost) {
      return; // The kubelet makes up exit code 137 for a container that it cannot find.
    }
    ProcessExit exit =
        termination.reason().equals("OOMKilled")
            ? new ProcessExit(true, "it was killed for lack of memory (OOMKilled)")
            : ProcessExits.fromStatus(termination.exitCode());
    exits.record(nodeId, termination.startedAt(), exit);
  }

  @Override
  public void discardCachedStatus() throws InterruptedException {
    reader.invalidate();
  }

  @Override
  public Optional<ProcessExit> exitOf(RollNode node, Instant processStartedAt) {
    return exits.find(node.id(), processStartedAt);
  }

  @Override
  public Map<String, String> storageIds(RollNode node, List<String> logDirs)
      throws IOException, InterruptedException {
    PodInfo pod =
        reader.read().podOf(node.id()).orElseThrow(() -> new IOException("the node has no pod"));
    Map<String, String> ids = new HashMap<>();
    for (String logDir : logDirs) {
      storageReader.storageId(pod, logDir).ifPresent(id -> ids.put(logDir, id));
    }
    return ids;
  }

  @Override
  public boolean identifiesOnlyVolumes() {
    return true;
  }

  @Override
  public StepExecutor stepExecutor(List<RollNode> nodes) {
    return new PodStepExecutor(this, nodes);
  }

  /**
   * Evicts or deletes a node's pod, and waits a short time for its replacement.
   *
   * @param expectedSince the start time of the process or state on which the decision was based. If
   *     the node has restarted since, the call does nothing, which makes retries safe.
   */
  void restart(RollNode node, Optional<Instant> expectedSince)
      throws IOException, InterruptedException {
    PodSetSnapshot snapshot = reader.read();
    Optional<PodInfo> currentPod = snapshot.podOf(node.id());
    if (currentPod.isEmpty()) {
      return; // The owner will recreate the pod.
    }
    PodInfo pod = currentPod.get();
    PlatformStatus status = toStatus(node, snapshot);
    if (expectedSince.isPresent() && wasRestarted(pod, status, expectedSince.get())) {
      return;
    }
    if (pod.deletionRequestedAt().isEmpty()) {
      terminate(node, pod, status);
    }
    awaitReplacement(node, pod);
  }

  /** Returns whether the pod or its container was restarted after the decision to restart it. */
  private static boolean wasRestarted(PodInfo pod, PlatformStatus status, Instant expectedSince) {
    boolean podReplaced = pod.createdAt().isAfter(expectedSince);
    if (podReplaced) {
      return true;
    }
    // If the pod was not running when the restart was decided, expectedSince is its creation time.
    // A container that runs now may only be between two crashes, so still replace the pod.
    boolean wasNotRunning = expectedSince.equals(pod.createdAt());
    if (wasNotRunning) {
      return false;
    }
    return status.processState() == ProcessState.RUNNING && status.since().isAfter(expectedSince);
  }

  /** Announces the restart to the eviction webhook, and then evicts or deletes the pod. */
  private void terminate(RollNode node, PodInfo pod, PlatformStatus status)
      throws IOException, InterruptedException {
    if (status.forbiddenReason().isPresent()) {
      throw new IOException(status.forbiddenReason().get());
    }
    RestartApprover currentApprover = approver;
    String approvalToken = currentApprover == null ? "" : currentApprover.approve(node.id(), pod);
    if (!leaseGuard.isHeld()) {
      throw new IOException("Did not restart pod " + pod.name() + " because the lease was lost");
    }
    try {
      if (settings.action() == RestartMethod.EVICT) {
        evictor.evict(pod, approvalToken);
      } else {
        api.deletePod(pod);
      }
    } catch (KubernetesApiException e) {
      // A conflict means that the UID precondition failed, because the pod was replaced.
      boolean alreadyGone =
          e.statusCode() == KubernetesApiException.NOT_FOUND
              || e.statusCode() == KubernetesApiException.CONFLICT;
      if (!alreadyGone) {
        throw e;
      }
    } finally {
      reader.invalidate();
    }
  }

  /**
   * Waits until the node has a new pod. A timeout is no error; see {@link #REPLACEMENT_TIMEOUT}.
   */
  private void awaitReplacement(RollNode node, PodInfo oldPod)
      throws IOException, InterruptedException {
    long deadlineNanos = System.nanoTime() + REPLACEMENT_TIMEOUT.toNanos();
    Duration backoff = INITIAL_BACKOFF;
    while (System.nanoTime() < deadlineNanos) {
      Optional<PodInfo> pod = reader.read().podOf(node.id());
      if (pod.isPresent() && !pod.get().uid().equals(oldPod.uid())) {
        return;
      }
      Thread.sleep(backoff);
      Duration doubled = backoff.multipliedBy(2);
      backoff = doubled.compareTo(MAX_BACKOFF) < 0 ? doubled : MAX_BACKOFF;
    }
  }

  @Override
  public List<String> logTail(RollNode node, int maxLines) {
    try {
      Optional<PodInfo> pod = reader.read().podOf(node.id());
      return pod.isEmpty() ? List.of() : new ArrayList<>(logReader.logTail(pod.get(), maxLines));
    } catch (IOException e) {
      return List.of("(failed to read the pod: " + e.getMessage() + ")");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }
}
