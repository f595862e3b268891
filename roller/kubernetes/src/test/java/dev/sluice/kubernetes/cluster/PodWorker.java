package dev.sluice.kubernetes.cluster;

import io.fabric8.kubernetes.api.model.ContainerState;
import io.fabric8.kubernetes.api.model.ContainerStateBuilder;
import io.fabric8.kubernetes.api.model.ContainerStatusBuilder;
import io.fabric8.kubernetes.api.model.IntOrString;
import io.fabric8.kubernetes.api.model.Pod;
import io.fabric8.kubernetes.api.model.PodConditionBuilder;
import io.fabric8.kubernetes.api.model.PodStatus;
import io.fabric8.kubernetes.api.model.PodStatusBuilder;
import io.fabric8.kubernetes.client.KubernetesClient;
import io.fabric8.kubernetes.client.KubernetesClientException;
import io.fabric8.kubernetes.client.dsl.base.PatchContext;
import io.fabric8.kubernetes.client.dsl.base.PatchType;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Runs one pod from its binding to its deletion, and reports its status. {@link #run} has a thread
 * of its own; the other methods may be called from any thread.
 */
final class PodWorker {

  private static final long SYNC_INTERVAL_MS = 50;
  private static final Duration VOLUME_SYNC_INTERVAL = Duration.ofSeconds(1);
  private static final Duration RESTART_BACKOFF = Duration.ofSeconds(10);
  private static final int MAX_MESSAGE_CHARS = 2_048;

  private final KubernetesClient client;
  private final Function<String, @Nullable Image> images;
  private final io.fabric8.kubernetes.api.model.Container spec;
  private final String ip;
  private final PodSandbox sandbox;
  private final String startTime = now();
  private final CountDownLatch removed = new CountDownLatch(1);

  private volatile Pod pod;
  private volatile @Nullable Container container;
  private volatile boolean ready;

  private @Nullable Running running;
  private ContainerState lastState = new ContainerState();
  private int startCount;
  private Instant nextStart = Instant.MIN;
  private Instant nextVolumeSync = Instant.MIN;
  private String readyChangedAt = startTime;
  private @Nullable PodStatus reported;

  /** The current run of the container. */
  private static final class Running {
    final Container container;
    final Prober startup;
    final Prober readiness;
    final String since = now();
    boolean started;

    Running(Container container, Prober startup, Prober readiness) {
      this.container = container;
      this.startup = startup;
      this.readiness = readiness;
    }
  }

  PodWorker(
      KubernetesClient client,
      Function<String, @Nullable Image> images,
      Pod pod,
      String ip,
      Path dir) {
    this.client = client;
    this.images = images;
    this.pod = pod;
    this.spec = pod.getSpec().getContainers().getFirst();
    this.ip = ip;
    this.sandbox = new PodSandbox(client, pod, ip, dir);
  }

  Pod pod() {
    return pod;
  }

  void onUpdate(Pod updated) {
    pod = updated;
  }

  /** Ends the worker without a grace period, because the pod object is gone. */
  void onRemove() {
    removed.countDown();
  }

  /** Returns the most recently started container. */
  Optional<Container> container() {
    return Optional.ofNullable(container);
  }

  /** Returns whether a Service would send new connections to this pod. */
  boolean isEndpoint() {
    return ready && removed.getCount() > 0 && pod.getMetadata().getDeletionTimestamp() == null;
  }

  /** Resolves a container port, given by name or number. */
  InetSocketAddress address(IntOrString port) {
    int number =
        port.getIntVal() != null
            ? port.getIntVal()
            : spec.getPorts().stream()
                .filter(candidate -> port.getStrVal().equals(candidate.getName()))
                .findFirst()
                .orElseThrow(() -> new IllegalStateException("No port named " + port.getStrVal()))
                .getContainerPort();
    return container().orElseThrow().address(ip, number);
  }

  void run() throws InterruptedException {
    try {
      do {
        try {
          if (pod.getMetadata().getDeletionTimestamp() == null) {
            sync();
          } else {
            terminate();
            return;
          }
        } catch (KubernetesClientException e) {
          if (e.getCode() != HttpURLConnection.HTTP_NOT_FOUND && removed.getCount() > 0) {
            System.out.printf("Retrying pod %s: %s%n", pod.getMetadata().getName(), e);
          }
        }
      } while (!removed.await(SYNC_INTERVAL_MS, TimeUnit.MILLISECONDS));
    } finally {
      ready = false;
      if (running != null) {
        running.container.stop(Duration.ZERO);
      }
    }
  }

  private void sync() {
    if (running != null && running.container.exitCode().isPresent()) {
      lastState = terminated(running);
      running = null;
      // As in Kubernetes, only the first restart is immediate.
      nextStart = startCount == 1 ? Instant.MIN : Instant.now().plus(RESTART_BACKOFF);
      reportWaiting("CrashLoopBackOff", "back-off restarting failed container " + spec.getName());
    }
    if (running == null && Instant.now().isAfter(nextStart)) {
      start();
    }
    Running current = running;
    if (current == null) {
      return;
    }
    if (Instant.now().isAfter(nextVolumeSync)) {
      nextVolumeSync = Instant.now().plus(VOLUME_SYNC_INTERVAL);
      try {
        sandbox.syncVolumes();
      } catch (IOException | IllegalStateException _) {
        // A running pod keeps its files when their source is deleted.
      }
    }
    current.started = current.started || current.startup.poll();
    report(
        "Running",
        current.started && current.readiness.poll(),
        new ContainerStateBuilder().withNewRunning(current.since).build());
  }

  private void start() {
    nextStart = Instant.now().plus(VOLUME_SYNC_INTERVAL);
    Image image = images.apply(spec.getImage());
    if (image == null) {
      reportWaiting("ImagePullBackOff", "Back-off pulling image \"" + spec.getImage() + "\"");
      return;
    }
    try {
      Container started = image.start(sandbox.prepare());
      container = started;
      startCount++;
      running =
          new Running(
              started,
              new Prober(spec.getStartupProbe(), this::address),
              new Prober(spec.getReadinessProbe(), this::address));
    } catch (IOException | RuntimeException e) {
      reportWaiting("ContainerCreating", e.toString());
    }
  }

  private void terminate() throws InterruptedException {
    ContainerState state = lastState;
    if (running != null) {
      Instant deadline =
          Instant.now().plusSeconds(pod.getMetadata().getDeletionGracePeriodSeconds());
      if (removed.await(preStopSeconds(), TimeUnit.SECONDS)) {
        return;
      }
      Duration remaining = Duration.between(Instant.now(), deadline);
      running.container.stop(remaining.isNegative() ? Duration.ZERO : remaining);
      state = terminated(running);
    }
    boolean succeeded = state.getTerminated() != null && state.getTerminated().getExitCode() == 0;
    report(succeeded ? "Succeeded" : "Failed", false, state);
    var metadata = pod.getMetadata();
    client.raw(
        "/api/v1/namespaces/%s/pods/%s".formatted(metadata.getNamespace(), metadata.getName()),
        "DELETE",
        Map.of("gracePeriodSeconds", 0, "preconditions", Map.of("uid", metadata.getUid())));
  }

  /** Returns the duration of a preStop hook that sleeps. Other hooks are ignored. */
  private long preStopSeconds() {
    var hook = spec.getLifecycle() == null ? null : spec.getLifecycle().getPreStop();
    if (hook != null && hook.getSleep() != null) {
      return hook.getSleep().getSeconds();
    }
    List<String> command =
        hook == null || hook.getExec() == null ? List.of() : hook.getExec().getCommand();
    return command.contains("sleep") ? Long.parseLong(command.getLast()) : 0;
  }

  private ContainerState terminated(Running run) {
    int exitCode = run.container.exitCode().orElseThrow();
    String message = null;
    if (exitCode != 0 && "FallbackToLogsOnError".equals(spec.getTerminationMessagePolicy())) {
      String output = run.container.output();
      message = output.substring(Math.max(0, output.length() - MAX_MESSAGE_CHARS));
    }
    return new ContainerStateBuilder()
        .withNewTerminated()
        .withExitCode(exitCode)
        .withReason(exitCode == 0 ? "Completed" : "Error")
        .withMessage(message)
        .withStartedAt(run.since)
        .withFinishedAt(now())
        .endTerminated()
        .build();
  }

  private void reportWaiting(String reason, String message) {
    report(
        startCount == 0 ? "Pending" : "Running",
        false,
        new ContainerStateBuilder()
            .withNewWaiting()
            .withReason(reason)
            .withMessage(message)
            .endWaiting()
            .build());
  }

  private void report(String phase, boolean isReady, ContainerState state) {
    if (isReady != ready) {
      ready = isReady;
      readyChangedAt = now();
    }
    PodStatus status =
        new PodStatusBuilder()
            .withPhase(phase)
            .withPodIP(ip)
            .withStartTime(startTime)
            .addToConditions(
                new PodConditionBuilder()
                    .withType("Ready")
                    .withStatus(isReady ? "True" : "False")
                    .withLastTransitionTime(readyChangedAt)
                    .build())
            .addToContainerStatuses(
                new ContainerStatusBuilder()
                    .withName(spec.getName())
                    .withImage(spec.getImage())
                    .withImageID("")
                    .withReady(isReady)
                    .withRestartCount(Math.max(0, startCount - 1))
                    .withState(state)
                    .withLastState(lastState)
                    .build())
            .build();
    if (!status.equals(reported)) {
      // The UID keeps the patch from applying to a replacement with the same name.
      var patch = Map.of("metadata", Map.of("uid", pod.getMetadata().getUid()), "status", status);
      client
          .pods()
          .resource(pod)
          .subresource("status")
          .patch(
              PatchContext.of(PatchType.STRATEGIC_MERGE),
              client.getKubernetesSerialization().asJson(patch));
      reported = status;
    }
  }

  private static String now() {
    return Instant.now().truncatedTo(ChronoUnit.SECONDS).toString();
  }
}
