// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.observe;

import static dev.sluice.roller.kubernetes.observe.ResourceMapper.nullToEmpty;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.TextExcerpts;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import io.fabric8.kubernetes.api.model.Event;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Quotes what Kubernetes says about a pod that is in trouble. No decision depends on a quote,
 * because Events expire and can be dropped. Thread-safe.
 */
public final class WarningEventReader {
  /** Every start has failed probes and takes a while, so a younger pod is not in trouble. */
  private static final Duration ORDINARY_START = Duration.ofSeconds(60);

  /** How long an exit or a warning may explain the present. It exceeds a crash loop's backoff. */
  private static final Duration RELEVANCE = Duration.ofMinutes(10);

  /** The API server reads all Events of the namespace for each request. */
  private static final Duration CACHE_TTL = Duration.ofSeconds(10);

  /** The reasons of the warnings that are over once the container has started. */
  private static final Set<String> BEFORE_START =
      Set.of("FailedScheduling", "FailedAttachVolume", "FailedMount", "FailedCreatePodSandBox");

  private static final Logger LOG = LoggerFactory.getLogger(WarningEventReader.class);

  private final NamespacedApi api;
  private final InstantSource clock;
  private final Map<CacheKey, CacheEntry> cache = new ConcurrentHashMap<>();

  /** A container's exit changes the key, because it often comes with a new warning. */
  private record CacheKey(String uid, Instant lastExit, boolean hasStarted) {}

  private record CacheEntry(Optional<Event> event, Instant readAt) {}

  public WarningEventReader(NamespacedApi api, InstantSource clock) {
    this.api = api;
    this.clock = clock;
  }

  /** Quotes a warning about the pod, unless it runs or starts as usual. */
  public Optional<String> quote(PodInfo pod, PlatformStatus status) {
    Instant now = clock.instant();
    Instant lastExit = pod.kafkaContainer().lastExitTime();
    boolean isLate = !pod.ready() && pod.createdAt().plus(ORDINARY_START).isBefore(now);
    boolean inTrouble = status.isStopped() || isLate || lastExit.plus(RELEVANCE).isAfter(now);
    if (pod.deletionRequestedAt().isPresent()) {
      inTrouble = pod.deletionRequestedAt().get().plus(RELEVANCE).isBefore(now);
    }
    if (!inTrouble) {
      return Optional.empty();
    }
    boolean hasStarted = pod.isRunning() || lastExit.isAfter(Instant.EPOCH);
    return read(new CacheKey(pod.uid(), lastExit, hasStarted))
        .map(event -> quote("pod " + pod.name(), event));
  }

  /** Quotes a warning about an owner that has not created one of its pods. */
  public Optional<String> quote(PodOwnerInfo owner, Instant podMissingSince) {
    return read(new CacheKey(owner.uid(), Instant.EPOCH, false))
        .filter(event -> lastSeen(event).plus(RELEVANCE).isAfter(podMissingSince))
        .map(event -> quote(owner.kind() + " " + owner.name(), event));
  }

  private static String quote(String subject, Event event) {
    return "Kubernetes warns about %s%s: \"%s\"."
        .formatted(
            subject,
            TextExcerpts.inParentheses(TextExcerpts.excerpt(nullToEmpty(event.getReason()))),
            TextExcerpts.excerpt(nullToEmpty(event.getMessage())));
  }

  private Optional<Event> read(CacheKey key) {
    Instant now = clock.instant();
    cache.values().removeIf(entry -> entry.readAt().plus(CACHE_TTL).isBefore(now));
    CacheEntry entry = cache.get(key);
    if (entry == null) {
      entry = new CacheEntry(fetch(key), now);
      cache.put(key, entry);
    }
    return entry.event();
  }

  private Optional<Event> fetch(CacheKey key) {
    try {
      List<Event> warnings = new ArrayList<>(api.listWarnings(key.uid()));
      warnings.removeIf(
          event -> key.hasStarted() && BEFORE_START.contains(nullToEmpty(event.getReason())));
      return chooseLatest(warnings);
    } catch (KubernetesApiException e) {
      LOG.debug("Cannot read the warning Events: {}", e.getMessage());
      return Optional.empty();
    }
  }

  /**
   * Returns the latest warning. A failed readiness probe or a backoff follows every other failure,
   * so a warning of another kind from shortly before goes first.
   */
  static Optional<Event> chooseLatest(List<Event> warnings) {
    List<Event> candidates = new ArrayList<>(warnings);
    candidates.removeIf(
        event -> event.getSource() != null && "sluice".equals(event.getSource().getComponent()));
    Instant latest =
        candidates.stream()
            .map(WarningEventReader::lastSeen)
            .max(Comparator.naturalOrder())
            .orElse(Instant.EPOCH);
    return candidates.stream()
        .filter(event -> lastSeen(event).plus(RELEVANCE).isAfter(latest))
        .max(
            Comparator.comparing((Event event) -> !isConsequence(event))
                .thenComparing(WarningEventReader::lastSeen));
  }

  /** The texts are the kubelet's. It may put a prefix before them (EventAggregator). */
  private static boolean isConsequence(Event event) {
    String message = nullToEmpty(event.getMessage());
    return "BackOff".equals(event.getReason())
        || message.contains("Readiness probe")
        || message.endsWith("Error: ImagePullBackOff")
        || message.endsWith("Error: ErrImagePull");
  }

  /** The scheduler uses the newer fields of an Event, and the kubelet the older ones. */
  private static Instant lastSeen(Event event) {
    if (event.getSeries() != null && event.getSeries().getLastObservedTime() != null) {
      return ResourceMapper.parseInstant(event.getSeries().getLastObservedTime().getTime())
          .orElse(Instant.EPOCH);
    }
    return ResourceMapper.parseInstant(event.getLastTimestamp())
        .or(() -> ResourceMapper.parseInstant(event.getMetadata().getCreationTimestamp()))
        .orElse(Instant.EPOCH);
  }
}
