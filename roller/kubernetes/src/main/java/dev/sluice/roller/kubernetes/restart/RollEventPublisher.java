// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.restart;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodPlacement;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.model.TextExcerpts;
import dev.sluice.roller.kubernetes.model.UnavailableNode;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.UnverifiedChecks;
import dev.sluice.roller.planner.model.WaitReason;
import dev.sluice.roller.planner.snapshot.Pause;
import dev.sluice.roller.planner.snapshot.PodStatus;
import dev.sluice.roller.runtime.RollListener;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollOutcome;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes a Kubernetes event for each restart, halt, finish, long wait and dead node, and removes
 * completed restart annotations. Failures are logged and never stop a roll.
 */
public final class RollEventPublisher implements RollListener, AutoCloseable {

  /** The API server's size limit for an event message. */
  public static final int MAX_MESSAGE_BYTES = 1_024;

  /** Longer than the restart of a small broker, so that an ordinary roll reports no wait. */
  private static final Duration LONG_WAIT = Duration.ofMinutes(2);

  private static final long CLOSE_TIMEOUT_SECONDS = 10;
  private static final String COMPONENT = "sluice";
  private static final Logger LOG = LoggerFactory.getLogger(RollEventPublisher.class);

  private final NamespacedApi api;
  private final PodSnapshotReader reader;
  private final RestartAnnotationCleaner annotationCleaner;
  private final Clock clock;
  private final ExecutorService executor =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().name("roll-events").factory());
  private final AtomicLong sequence = new AtomicLong();
  private String lastHalt = "";
  private boolean paused;

  /** When each kind of wait was first seen since the last batch. */
  private final Map<Class<?>, Instant> waitStarts = new HashMap<>();

  private final Set<Class<?>> reportedWaits = new HashSet<>();
  private Set<String> reportedDeadNodes = Set.of();

  public RollEventPublisher(NamespacedApi api, PodSnapshotReader reader, Clock clock) {
    this.api = api;
    this.reader = reader;
    this.annotationCleaner = new RestartAnnotationCleaner(api, reader);
    this.clock = clock;
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    if (!paused
        && decision instanceof RollDecision.Wait(_, _, WaitReason.Paused(var howToResume))) {
      paused = true;
      publishOnOwners("Normal", "RollPaused", "The roll is paused. " + howToResume);
    } else if (paused && observation.snapshot().obstacles().pause() instanceof Pause.None) {
      paused = false;
      publishOnOwners("Normal", "RollResumed", "The roll is no longer paused.");
    }
    if (decision instanceof RollDecision.Wait wait) {
      reportLongWait(wait);
    } else if (!(decision instanceof RollDecision.Execute)) {
      forgetWaits();
    }
    reportDeadNodes(decision);
  }

  private void reportLongWait(RollDecision.Wait wait) {
    Class<?> kind = wait.reason().getClass();
    Instant since = waitStarts.computeIfAbsent(kind, _ -> wait.time());
    boolean isLong = !wait.time().isBefore(since.plus(LONG_WAIT));
    if (isLong && !(wait.reason() instanceof WaitReason.Paused) && reportedWaits.add(kind)) {
      boolean isPlanned =
          wait.reason() instanceof WaitReason.OutOfWindow
              || wait.reason() instanceof WaitReason.RestartInProgress;
      publishOnOwners(
          isPlanned ? "Normal" : "Warning",
          "RollWaiting",
          "Waiting since %s: %s".formatted(since.truncatedTo(ChronoUnit.SECONDS), wait.cause()));
    }
  }

  private void forgetWaits() {
    waitStarts.clear();
    reportedWaits.clear();
  }

  /** Reports each failure of a Kubernetes node once, on the owner of one of its pods. */
  private void reportDeadNodes(RollDecision decision) {
    Set<String> failures = new HashSet<>();
    try {
      for (NodeAssessment node : decision.nodes()) {
        Optional<String> problem = node.pod().flatMap(PodStatus::unreadyNode);
        if (problem.isPresent()) {
          reportDeadNode(node.nodeId(), problem.get(), failures);
        }
      }
      reportedDeadNodes = failures;
    } catch (IOException e) {
      logFailure("events", e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private void reportDeadNode(int nodeId, String problem, Set<String> failures)
      throws IOException, InterruptedException {
    PodSetSnapshot snapshot = reader.read();
    Optional<PodInfo> pod = snapshot.podOf(nodeId);
    Optional<PodOwnerInfo> owner = pod.flatMap(snapshot::ownerOf);
    Optional<UnavailableNode> dead =
        pod.map(it -> snapshot.placements().get(it.uid())).flatMap(PodPlacement::deadNode);
    if (owner.isEmpty() || dead.isEmpty()) {
      return;
    }
    String failure = dead.get().describe(); // Includes the time at which the node failed.
    if (failures.add(failure) && !reportedDeadNodes.contains(failure)) {
      Event event = newEvent("Warning", "RollNodeDead", problem + ".", reference(owner.get()));
      // The next holder of the lease chooses the same name, so the API server rejects a repeat.
      event
          .getMetadata()
          .setName(owner.get().name() + "." + Integer.toHexString(failure.hashCode()));
      publish(event);
    }
  }

  @Override
  public void onBatchStarted(RollDecision.Execute batch) {
    forgetWaits();
    List<Event> events = new ArrayList<>();
    try {
      PodSetSnapshot snapshot = reader.read();
      for (var target : batch.targets().entrySet()) {
        if (target.getValue() instanceof RequiredAction.Restart restart) {
          lastHalt = "";
          int nodeId = target.getKey();
          Optional<PodInfo> pod = snapshot.podOf(nodeId);
          if (pod.isPresent()) {
            events.addAll(restartEvents(nodeId, restart, pod.get(), snapshot));
          }
        }
      }
    } catch (IOException e) {
      logFailure("events", e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    events.forEach(this::publish);
  }

  @Override
  public void onUnverifiedPod(Instant time, String message) {
    warnOwners("RollNotVerified", "Not verified: " + message);
  }

  @Override
  public void onRollEnded(RollOutcome outcome) {
    switch (outcome) {
      case RollOutcome.Halted halted -> onHalted(halted);
      case RollOutcome.Finished finished -> onFinished(finished);
      case RollOutcome.Stopped _ -> {}
    }
  }

  private void onHalted(RollOutcome.Halted halted) {
    // The controller may run into the same halt repeatedly, and one event is enough.
    if (halted.message().equals(lastHalt)) {
      return;
    }
    lastHalt = halted.message();
    // Shorten the problem rather than the remedy, which the operator needs to copy.
    int room = MAX_MESSAGE_BYTES - halted.remedy().getBytes(StandardCharsets.UTF_8).length - 1;
    String problem =
        TextExcerpts.truncateMiddle(halted.problem(), Math.max(room, MAX_MESSAGE_BYTES / 4));
    warnOwners("RollHalted", problem + " " + halted.remedy());
  }

  private void onFinished(RollOutcome.Finished finished) {
    RollDecision.Done done = finished.done();
    lastHalt = "";
    List<String> waived = new ArrayList<>();
    if (!done.waivers().isEmpty()) {
      waived.add(done.message());
    }
    for (String failure : NodeAssessment.describeToleratedFailures(done.nodes())) {
      String warning = "Failed, but waived or exempt: " + failure;
      LOG.warn("{}", warning);
      waived.add(warning);
    }
    if (!waived.isEmpty()) {
      warnOwners("RollWaived", String.join("; ", waived));
    }
    List<String> unverified = UnverifiedChecks.skippedCheckWarnings(done.nodes());
    unverified.forEach(clause -> LOG.warn("Not verified: {}", clause));
    if (!unverified.isEmpty()) {
      warnOwners(
          "RollNotVerified",
          "The roll is done, but these were not verified: " + String.join("; ", unverified));
    }
    publishOnOwners("Normal", "RollFinished", "The roll is " + finished.message() + ".");
    annotationCleaner.removeCompleted();
  }

  private void warnOwners(String reason, String message) {
    publishOnOwners("Warning", reason, message);
  }

  private void publishOnOwners(String type, String reason, String message) {
    try {
      PodSetSnapshot snapshot = reader.read();
      snapshot.pods().stream()
          .flatMap(pod -> snapshot.ownerOf(pod).stream())
          .distinct()
          .forEach(owner -> publish(newEvent(type, reason, message, reference(owner))));
    } catch (IOException e) {
      logFailure("events", e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private List<Event> restartEvents(
      int nodeId, RequiredAction.Restart restart, PodInfo pod, PodSetSnapshot snapshot) {
    String message = "Kafka node %d: %s".formatted(nodeId, restart.message());
    List<Event> events = new ArrayList<>();
    events.add(
        newEvent(
            "Normal", "RollRestart", message, new Reference("v1", "Pod", pod.name(), pod.uid())));
    snapshot
        .ownerOf(pod)
        .ifPresent(
            owner -> events.add(newEvent("Normal", "RollRestart", message, reference(owner))));
    return events;
  }

  private record Reference(String apiVersion, String kind, String name, String uid) {}

  private static Reference reference(PodOwnerInfo owner) {
    return new Reference(owner.apiVersion(), owner.kind(), owner.name(), owner.uid());
  }

  private Event newEvent(String type, String reason, String message, Reference involvedObject) {
    String timestamp = clock.instant().truncatedTo(ChronoUnit.SECONDS).toString();
    String suffix =
        Long.toHexString(clock.instant().toEpochMilli())
            + Long.toHexString(sequence.getAndIncrement());
    return new EventBuilder()
        .withNewMetadata()
        .withName(involvedObject.name() + "." + suffix)
        .withNamespace(api.namespace())
        .endMetadata()
        .withNewInvolvedObject()
        .withApiVersion(involvedObject.apiVersion())
        .withKind(involvedObject.kind())
        .withName(involvedObject.name())
        .withNamespace(api.namespace())
        .withUid(involvedObject.uid())
        .endInvolvedObject()
        .withType(type)
        .withReason(reason)
        .withMessage(TextExcerpts.truncateMiddle(message, MAX_MESSAGE_BYTES))
        .withFirstTimestamp(timestamp)
        .withLastTimestamp(timestamp)
        .withCount(1)
        .withNewSource()
        .withComponent(COMPONENT)
        .endSource()
        .build();
  }

  private void publish(Event event) {
    executor.execute(
        () -> {
          try {
            api.create(event);
          } catch (KubernetesApiException e) {
            if (e.statusCode() != KubernetesApiException.CONFLICT) {
              logFailure("event", e);
            }
          }
        });
  }

  private static void logFailure(String resource, IOException e) {
    LOG.atWarn()
        .addKeyValue("resource", resource)
        .addKeyValue("reason", e.getMessage())
        .log("Failed to publish a Kubernetes event");
  }

  /** Waits a bounded time for pending events to be published. */
  @Override
  public void close() {
    executor.shutdown();
    try {
      boolean _ = executor.awaitTermination(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
