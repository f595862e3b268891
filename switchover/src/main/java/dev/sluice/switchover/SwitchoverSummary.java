package dev.sluice.switchover;

import static java.util.Objects.requireNonNull;

import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.lifecycle.switchover.Markers;
import java.io.IOException;
import java.util.Locale;
import org.jspecify.annotations.Nullable;

/**
 * The state of a switchover in Kafka.
 *
 * @param phase {@code not_started}, {@code undecided}, {@code aborted}, {@code committed} or {@code
 *     committed_with_other_map}
 * @param attempt the latest one, or 0
 * @param fencedTopics absent if the source cannot be read
 * @param mirrorLag the records that the target lacks; absent if unknown, and after the move
 * @param error why something is absent
 */
public record SwitchoverSummary(
    String phase,
    int attempt,
    String mapHash,
    @Nullable Long fencedTopics,
    @Nullable Long mirrorLag,
    @Nullable String error) {

  /** Reads the state. Only the target must be reachable. */
  public static SwitchoverSummary read(SwitchoverParties parties, SwitchoverMap map)
      throws IOException, InterruptedException {
    var markers = parties.markersOf(map);
    markers.requireVisible();
    var attempt = markers.interpret(parties.target().topology(map.targetClusterId()));
    boolean idle = attempt.state() == Markers.State.NOT_STARTED;
    int latest = idle ? attempt.number() - 1 : attempt.number();
    var phase = idle && latest > 0 ? "aborted" : attempt.state().name().toLowerCase(Locale.ROOT);
    try {
      var partitions =
          parties.source().topology(map.sourceClusterId()).partitions().stream()
              .filter(partition -> map.topics().containsKey(partition.topic()))
              .toList();
      long fenced =
          parties.source().settings(map.topics().keySet()).values().stream()
              .filter(TopicSettings::isFenced)
              .count();
      Long lag = null;
      if (idle || attempt.state() == Markers.State.UNDECIDED) {
        var copies = new KafkaLogReader(parties.target()).ranges(partitions);
        lag =
            new KafkaLogReader(parties.source())
                .ranges(partitions).entrySet().stream()
                    .mapToLong(
                        log ->
                            log.getValue().end()
                                - requireNonNull(copies.get(log.getKey())).end()
                                - requireNonNull(map.topics().get(log.getKey().topic()))
                                    .delta(log.getKey().partition()))
                    .filter(behind -> behind > 0)
                    .sum();
      }
      return new SwitchoverSummary(phase, latest, map.hash(), fenced, lag, null);
    } catch (IOException e) {
      return new SwitchoverSummary(phase, latest, map.hash(), null, null, e.getMessage());
    }
  }
}
