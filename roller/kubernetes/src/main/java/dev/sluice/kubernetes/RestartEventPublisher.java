package dev.sluice.kubernetes;

import dev.sluice.kubernetes.NamespacedApi.Kind;
import dev.sluice.planner.RequiredAction;
import dev.sluice.planner.RollDecision;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOutcome;
import io.fabric8.kubernetes.api.model.Event;
import io.fabric8.kubernetes.api.model.EventBuilder;
import java.io.IOException;
import java.time.Clock;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Publishes a Kubernetes event on the pod and its owner for every restart, and removes completed
 * restart annotations. Failures are logged and never stop a roll.
 */
final class RestartEventPublisher implements RollListener, AutoCloseable {

  /** The API server's size limit for an event message. */
  static final int MESSAGE_MAX_BYTES = 1_024;

  private static final long CLOSE_SECONDS = 10;
  private static final String COMPONENT = "sluice";
  private static final Logger LOG = LoggerFactory.getLogger(RestartEventPublisher.class);

  private final NamespacedApi api;
  private final SnapshotReader reader;
  private final RestartAnnotationCleaner met;
  private final Clock clock;
  private final ExecutorService writer =
      Executors.newSingleThreadExecutor(Thread.ofVirtual().name("roll-events").factory());
  private final AtomicLong count = new AtomicLong();

  RestartEventPublisher(NamespacedApi api, SnapshotReader reader, Clock clock) {
    this.api = api;
    this.reader = reader;
    this.met = new RestartAnnotationCleaner(api, reader);
    this.clock = clock;
  }

  @Override
  public void acting(RollDecision.Act act) {
    List<Event> events = new ArrayList<>();
    try {
      PodSetSnapshot now = reader.read();
      for (var target : act.targets().entrySet()) {
        if (target.getValue() instanceof RequiredAction.Restart restart) {
          now.podOf(target.getKey())
              .ifPresent(pod -> events.addAll(restarts(target.getKey(), restart, pod, now)));
        }
      }
    } catch (IOException e) {
      said("events", e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    events.forEach(this::write);
  }

  @Override
  public void ended(RollOutcome outcome) {
    if (outcome instanceof RollOutcome.Halted halted) {
      try {
        PodSetSnapshot now = reader.read();
        now.pods().stream()
            .flatMap(pod -> now.ownerOf(pod).stream())
            .distinct()
            .forEach(
                owner ->
                    write(event("Warning", "RollHalted", halted.sentence(), reference(owner))));
      } catch (IOException e) {
        said("events", e);
      } catch (InterruptedException _) {
        Thread.currentThread().interrupt();
      }
    }
    if (outcome instanceof RollOutcome.Finished) {
      met.takeAway();
    }
  }

  private List<Event> restarts(
      int server, RequiredAction.Restart restart, PodInfo pod, PodSetSnapshot now) {
    String message = "server %d: %s".formatted(server, restart.sentence());
    List<Event> events = new ArrayList<>();
    events.add(
        event("Normal", "RollRestart", message, new Reference("v1", "Pod", pod.name(), pod.uid())));
    now.ownerOf(pod)
        .ifPresent(owner -> events.add(event("Normal", "RollRestart", message, reference(owner))));
    return events;
  }

  private record Reference(String apiVersion, String kind, String name, String uid) {}

  private static Reference reference(OwnerInfo owner) {
    return new Reference(owner.apiVersion(), owner.kind(), owner.name(), owner.uid());
  }

  private Event event(String type, String reason, String message, Reference about) {
    String now = clock.instant().truncatedTo(ChronoUnit.SECONDS).toString();
    String suffix =
        Long.toHexString(clock.instant().toEpochMilli())
            + Long.toHexString(count.getAndIncrement());
    return new EventBuilder()
        .withNewMetadata()
        .withName(about.name() + "." + suffix)
        .withNamespace(api.namespace())
        .endMetadata()
        .withNewInvolvedObject()
        .withApiVersion(about.apiVersion())
        .withKind(about.kind())
        .withName(about.name())
        .withNamespace(api.namespace())
        .withUid(about.uid())
        .endInvolvedObject()
        .withType(type)
        .withReason(reason)
        .withMessage(MessageFormats.cut(message, MESSAGE_MAX_BYTES))
        .withFirstTimestamp(now)
        .withLastTimestamp(now)
        .withCount(1)
        .withNewSource()
        .withComponent(COMPONENT)
        .endSource()
        .build();
  }

  private void write(Event event) {
    writer.execute(
        () -> {
          try {
            api.create(Kind.EVENTS, event, Event.class);
          } catch (ApiException e) {
            said("event", e);
          }
        });
  }

  private static void said(String what, IOException e) {
    LOG.atWarn().addKeyValue("what", what).addKeyValue("why", e.getMessage()).log("Not written");
  }

  /** Waits a bounded time for pending events to be published. */
  @Override
  public void close() {
    writer.shutdown();
    try {
      boolean _ = writer.awaitTermination(CLOSE_SECONDS, TimeUnit.SECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
