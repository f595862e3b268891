package dev.sluice.kubernetes;

import dev.sluice.kubernetes.KubernetesSettings.Action;
import dev.sluice.kubernetes.NamespacedApi.Kind;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.Platform;
import io.fabric8.kubernetes.api.model.DeleteOptions;
import io.fabric8.kubernetes.api.model.DeleteOptionsBuilder;
import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Observes and restarts Kafka nodes that run as pods. */
final class KubernetesPlatform implements Platform {

  /**
   * How long a restart waits for the replacement pod. Graceful termination can take longer, in
   * which case later observations track it.
   */
  static final Duration REPLACEMENT_WAIT = Duration.ofSeconds(25);

  /** Short, because a pod without a grace period is replaced immediately. */
  private static final Duration FIRST_PAUSE = Duration.ofMillis(200);

  private static final Duration PAUSE_MAX = Duration.ofSeconds(1);

  private final SnapshotReader reader;
  private final NamespacedApi api;
  private final KubernetesSettings settings;
  private final PodEvictor eviction;
  private final PodLogReader words;
  private final LeaseGuard right;
  private final Clock clock;
  private final Map<Integer, Instant> absent = new ConcurrentHashMap<>();

  KubernetesPlatform(
      NamespacedApi api,
      SnapshotReader reader,
      KubernetesSettings settings,
      LeaseGuard right,
      Clock clock) {
    this.api = api;
    this.reader = reader;
    this.settings = settings;
    this.eviction = new PodEvictor(api, right);
    this.words = new PodLogReader(api, settings.container());
    this.right = right;
    this.clock = clock;
  }

  @Override
  public String name() {
    return "pods in namespace %s with %s, %s"
        .formatted(
            api.namespace(),
            String.join(
                " or ", settings.selections().stream().map(PodSelection::selector).toList()),
            settings.action() == Action.EVICT
                ? "evicted as disruption budgets allow"
                : "deleted, whatever disruption budgets say");
  }

  @Override
  public PlatformStatus look(NodeConfig server) throws IOException, InterruptedException {
    return reading(server, reader.read());
  }

  private PlatformStatus reading(NodeConfig server, PodSetSnapshot now) throws IOException {
    Optional<PodInfo> pod = now.podOf(server.id());
    if (pod.isEmpty()) {
      Instant since = absent.computeIfAbsent(server.id(), _ -> clock.instant());
      return PodStateMapper.absent(since, whyAbsent(server, now));
    }
    absent.remove(server.id());
    return PodStateMapper.of(
        pod.get(),
        now.ownerOf(pod.get()),
        now.budgets(),
        Optional.ofNullable(now.unwell().get(pod.get().node())),
        reader::firstSeen);
  }

  private static String whyAbsent(NodeConfig server, PodSetSnapshot now) {
    return now.ownerOf(server.id())
        .map(owner -> "%s %s has not made its pod".formatted(owner.kind(), owner.name()))
        .orElse("it has no pod, and nothing says who would make one");
  }

  @Override
  public void restart(NodeConfig server, Optional<Instant> process)
      throws IOException, InterruptedException {
    PodSetSnapshot now = reader.read();
    Optional<PodInfo> found = now.podOf(server.id());
    if (found.isEmpty()) {
      return; // The owner will recreate the pod.
    }
    PodInfo pod = found.get();
    PlatformStatus reading = reading(server, now);
    if (process.isPresent() && isAnother(pod, reading, process.get())) {
      return;
    }
    if (pod.deletion().isEmpty()) {
      end(pod, reading);
    }
    awaitReplacement(server, pod);
  }

  /** Returns whether the pod or its container was restarted after the decision to restart it. */
  private static boolean isAnother(PodInfo pod, PlatformStatus now, Instant process) {
    boolean inPlace =
        now.phase() == ProcessState.RUNNING
            && now.since().isAfter(process)
            && !process.equals(pod.created());
    return pod.created().isAfter(process) || inPlace;
  }

  private void end(PodInfo pod, PlatformStatus reading) throws IOException, InterruptedException {
    if (reading.forbidden().isPresent()) {
      throw new IOException(reading.forbidden().get());
    }
    if (!right.held()) {
      throw new IOException(
          "expected to hold the lease of this cluster, found that it is lost; nothing was done");
    }
    try {
      if (settings.action() == Action.EVICT) {
        eviction.of(pod);
      } else {
        api.delete(Kind.PODS, pod.name(), only(pod));
      }
    } catch (ApiException e) {
      boolean gone = e.code() == ApiException.NOT_FOUND || e.code() == ApiException.CONFLICT;
      if (!gone) {
        throw e; // A 404 or 409 means that the pod has already been removed.
      }
    } finally {
      reader.changed();
    }
  }

  /** Returns delete options that match this pod but not a replacement with the same name. */
  static DeleteOptions only(PodInfo pod) {
    return new DeleteOptionsBuilder()
        .withNewPreconditions()
        .withUid(pod.uid())
        .endPreconditions()
        .build();
  }

  private void awaitReplacement(NodeConfig server, PodInfo old)
      throws IOException, InterruptedException {
    long deadline = System.nanoTime() + REPLACEMENT_WAIT.toNanos();
    Duration pause = FIRST_PAUSE;
    while (System.nanoTime() < deadline) {
      Optional<PodInfo> pod = reader.read().podOf(server.id());
      if (pod.isPresent() && !pod.get().uid().equals(old.uid())) {
        return;
      }
      Thread.sleep(pause);
      Duration twice = pause.multipliedBy(2);
      pause = twice.compareTo(PAUSE_MAX) < 0 ? twice : PAUSE_MAX;
    }
  }

  @Override
  public List<String> lastWords(NodeConfig server, int most) {
    try {
      Optional<PodInfo> pod = reader.read().podOf(server.id());
      return pod.isEmpty() ? List.of() : new ArrayList<>(words.of(pod.get(), most));
    } catch (IOException e) {
      return List.of("(its pod could not be read: " + e.getMessage() + ")");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      return List.of();
    }
  }
}
