package dev.sluice.kubernetes;

import dev.sluice.kubernetes.client.KubernetesApiException;
import dev.sluice.kubernetes.client.NamespacedApi;
import dev.sluice.kubernetes.coordination.LeaseGuard;
import dev.sluice.kubernetes.model.ContainerInfo;
import dev.sluice.kubernetes.model.PodInfo;
import dev.sluice.kubernetes.model.PodNodeMapping;
import dev.sluice.kubernetes.model.PodRollSettings;
import dev.sluice.kubernetes.model.PodRollSettings.RestartMethod;
import dev.sluice.kubernetes.model.PodSetSnapshot;
import dev.sluice.kubernetes.observe.PodLogReader;
import dev.sluice.kubernetes.observe.PodSnapshotReader;
import dev.sluice.kubernetes.observe.PodStateMapper;
import dev.sluice.kubernetes.observe.PodStorageReader;
import dev.sluice.kubernetes.restart.PodEvictor;
import dev.sluice.kubernetes.restart.RestartApprover;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.ProcessState;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.StepExecutor;
import dev.sluice.roller.platform.ProcessExits;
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
    this.leaseGuard = leaseGuard;
    this.clock = clock;
  }

  /** Makes restarts wait for the evictions that the webhook has approved. */
  void setApprover(RestartApprover newApprover) {
    approver = newApprover;
  }

  @Override
  public String name() {
    return "pods in namespace %s with %s, %s"
        .formatted(
            api.namespace(),
            String.join(
                " or ", settings.selections().stream().map(PodNodeMapping::labelSelector).toList()),
            settings.action() == RestartMethod.EVICT
                ? "restarted by eviction"
                : "restarted by deletion (ignores PodDisruptionBudgets)");
  }

  @Override
  public PlatformStatus status(RollNode node) throws IOException, InterruptedException {
    PodSetSnapshot snapshot = reader.read();
    PlatformStatus status = toStatus(node, snapshot);
    RestartApprover current = approver;
    Optional<String> eviction =
        current == null ? Optional.empty() : current.observe(node.id(), snapshot);
    return eviction.isPresent() && status.isRunning()
        ? status.withForbiddenReason(eviction.get())
        : status;
  }

  private PlatformStatus toStatus(RollNode node, PodSetSnapshot snapshot) throws IOException {
    Optional<PodInfo> pod = snapshot.podOf(node.id());
    if (pod.isEmpty()) {
      Instant since = absentSince.computeIfAbsent(node.id(), _ -> clock.instant());
      return PodStateMapper.absent(since, absenceReason(node, snapshot));
    }
    absentSince.remove(node.id());
    recordExits(pod.get());
    return PodStateMapper.toStatus(
        pod.get(),
        snapshot.ownerOf(pod.get()),
        snapshot.budgets(),
        Optional.ofNullable(snapshot.notReadyNodes().get(pod.get().nodeName())),
        reader::firstSeen);
  }

  /** Remembers how a pod's Kafka containers have ended, which is lost when the pod is deleted. */
  void recordExits(PodInfo pod) {
    PodSetSnapshot.nodeIdOf(settings.selections(), pod)
        .ifPresent(
            nodeId -> {
              pod.kafkaContainer().lastTermination().ifPresent(last -> recordExit(nodeId, last));
              if (pod.kafkaContainer().state()
                  instanceof ContainerInfo.State.Terminated(var current)) {
                recordExit(nodeId, current);
              }
            });
  }

  private void recordExit(int nodeId, ContainerInfo.Termination termination) {
    // The kubelet reports exit code 137 for a container that it cannot find.
    if (termination.startedAt().isAfter(Instant.EPOCH)
        && !termination.reason().equals("ContainerStatusUnknown")) {
      exits.record(
          nodeId,
          termination.startedAt(),
          termination.reason().equals("OOMKilled")
              ? new ProcessExit(true, "it was killed for lack of memory (OOMKilled)")
              : ProcessExits.fromStatus(termination.exitCode()));
    }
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

  private static String absenceReason(RollNode node, PodSetSnapshot snapshot) {
    return snapshot
        .ownerOf(node.id())
        .map(owner -> "%s %s has not created the pod".formatted(owner.kind(), owner.name()))
        .orElse("the node has no pod and no known owner to create one");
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
    boolean containerRestarted =
        status.processState() == ProcessState.RUNNING
            && status.since().isAfter(expectedSince)
            && !expectedSince.equals(pod.createdAt());
    return pod.createdAt().isAfter(expectedSince) || containerRestarted;
  }

  private void terminate(RollNode node, PodInfo pod, PlatformStatus status)
      throws IOException, InterruptedException {
    if (status.forbiddenReason().isPresent()) {
      throw new IOException(status.forbiddenReason().get());
    }
    RestartApprover current = approver;
    String approvalToken = current == null ? "" : current.approve(node.id(), pod);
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
      boolean gone =
          e.statusCode() == KubernetesApiException.NOT_FOUND
              || e.statusCode() == KubernetesApiException.CONFLICT;
      if (!gone) {
        throw e; // A 404 or 409 means that the pod has already been removed.
      }
    } finally {
      reader.invalidate();
    }
  }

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
