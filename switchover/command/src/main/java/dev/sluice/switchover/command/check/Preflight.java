package dev.sluice.switchover.command.check;

import static java.util.Objects.requireNonNull;

import dev.sluice.switchover.command.client.MoveEndpoints;
import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.command.client.Topology;
import dev.sluice.switchover.command.compare.GapScan;
import dev.sluice.switchover.command.compare.KafkaLogReader;
import dev.sluice.switchover.command.compare.LogComparison;
import dev.sluice.switchover.command.compare.LogComparison.Bounds;
import dev.sluice.switchover.command.compare.LogCursor;
import dev.sluice.switchover.command.compare.LogCursor.Hint;
import dev.sluice.switchover.command.compare.LogRange;
import dev.sluice.switchover.protocol.CutoverState;
import dev.sluice.switchover.protocol.map.ClientMap;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import dev.sluice.switchover.protocol.map.SwitchoverPlan;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;

/**
 * Compares the logs and collects all {@link Refusals}, for both {@code plan} and {@code run}.
 * Changes nothing in Kafka. Not thread-safe.
 */
public final class Preflight {

  /**
   * The map adds a multiple of this number to the target's leader epochs. Rounding up keeps the
   * shift above the source's epochs, even after many more leader elections.
   */
  private static final int EPOCH_ROOM = 10_000;

  private final MoveEndpoints endpoints;
  private final MoveSnapshotReader reader;
  private final MoveOptions options;
  private final LogComparison logs;

  /** The IDs of each topic that is being compared, on the source and on the target. */
  private final Map<String, List<Uuid>> compared = new HashMap<>();

  /**
   * What a check has found.
   *
   * @param unprepared what {@link TargetPreparation} must do before the clients can move
   * @param ready the snapshot, if every partition has been compared and the clients can move now
   */
  public record Result(
      Verdict verdict, Optional<String> unprepared, Optional<MoveSnapshot> ready) {}

  public Preflight(MoveEndpoints endpoints, MoveSnapshotReader reader, MoveOptions options) {
    this.endpoints = endpoints;
    this.reader = reader;
    this.options = options;
    this.logs =
        new LogComparison(
            new KafkaLogReader(endpoints.source()),
            new KafkaLogReader(endpoints.target()),
            CutoverState.FENCE_LIMIT,
            endpoints.progress());
  }

  public LogComparison logs() {
    return logs;
  }

  /**
   * Checks whether the virtual cluster can move now. A later call compares only the records that
   * have arrived since. The comparison can take hours, so all other facts are read after it.
   *
   * @param scanning whether to look for gaps in the partitions that cannot be compared yet
   */
  public Result check(boolean scanning) throws IOException, InterruptedException {
    endpoints.progress().accept("Checking the instances and both clusters");
    var ofLogs = new LinkedHashSet<String>();
    var before = reader.readRecent();
    long surplus = 0;
    try {
      follow(before);
      logs.resume();
      logs.approachPresent();
      ofLogs.addAll(Refusals.ofLogs(logs.cursors(), options.acceptedGaps()));
      if (logs.cursors().values().stream().allMatch(log -> log.problem().isEmpty())) {
        var bounds = logs.readBounds();
        ofLogs.addAll(Refusals.ofStarts(bounds));
        surplus =
            bounds.values().stream().mapToLong(log -> log.first() - log.target().start()).sum();
      }
      if (scanning) {
        scan(before).forEach(topic -> ofLogs.add(Refusals.ofGaps(topic)));
      }
    } catch (IOException e) {
      ofLogs.add(String.valueOf(e.getMessage()));
    }

    var after = reader.read();
    var refusals = new LinkedHashSet<>(Refusals.ofCopy(after));
    refusals.addAll(Refusals.ofMove(after, options));
    var access = AccessCheck.run(endpoints, after, options);
    refusals.addAll(access.refusals());
    refusals.addAll(ofLogs);
    var warnings = new ArrayList<>(access.warnings());
    warnings.addAll(MoveWarnings.of(after, logs.cursors(), options));
    var source = after.source().topology();
    boolean replaced = forgetReplaced(after);
    int uncompared =
        (int) source.partitions().stream().filter(it -> !logs.cursors().containsKey(it)).count();
    var unprepared = after.findUnprepared();
    if (unprepared.isEmpty() && (replaced || (refusals.isEmpty() && uncompared > 0))) {
      unprepared = Optional.of("The topics have changed during the comparison.");
    }
    var sizes = after.source().sizes();
    var summary =
        new Verdict.Summary(
            source.clusterId(),
            after.target().topology().clusterId(),
            after.scope().prefix(),
            source.topics().size(),
            source.partitions().size(),
            after.source().groups().size(),
            sizes.isEmpty()
                ? -1
                : source.partitions().stream()
                    .mapToLong(it -> sizes.get().getOrDefault(it, 0L))
                    .sum(),
            logs.cursors().values().stream().mapToLong(LogCursor::matched).sum(),
            uncompared,
            surplus);
    return new Result(
        new Verdict(List.copyOf(refusals), warnings, access.logins(), Optional.of(summary)),
        unprepared,
        refusals.isEmpty() && unprepared.isEmpty() ? Optional.of(after) : Optional.empty());
  }

  /** Starts to compare the partitions that the mirror has begun to copy. */
  private void follow(MoveSnapshot snapshot) throws IOException, InterruptedException {
    var _ = forgetReplaced(snapshot);
    var added =
        snapshot.source().topology().only(snapshot::isMirrored).partitions().stream()
            .filter(
                it ->
                    !logs.contains(it)
                        && snapshot.source().logs().containsKey(it)
                        && snapshot.target().logs().containsKey(it))
            .toList();
    logs.add(hints(snapshot.source(), added));
    added.forEach(it -> compared.put(it.topic(), idsOf(it.topic(), snapshot)));
  }

  /**
   * Forgets the compared topics that were deleted or recreated on either cluster, and returns
   * whether there were any.
   */
  private boolean forgetReplaced(MoveSnapshot snapshot) {
    boolean replaced =
        compared
            .entrySet()
            .removeIf(topic -> !topic.getValue().equals(idsOf(topic.getKey(), snapshot)));
    logs.remove(topic -> !compared.containsKey(topic));
    return replaced;
  }

  private static List<Uuid> idsOf(String topic, MoveSnapshot snapshot) {
    return Stream.of(snapshot.source(), snapshot.target())
        .flatMap(facts -> Stream.ofNullable(facts.topology().topics().get(topic)))
        .map(Topology.Topic::id)
        .toList();
  }

  private Set<String> scan(MoveSnapshot snapshot) throws IOException, InterruptedException {
    var source = snapshot.source();
    var ranges = new HashMap<>(source.logs());
    ranges
        .keySet()
        .removeIf(
            partition ->
                options.acceptedGaps().matches(partition.topic())
                    || (logs.cursors().containsKey(partition)
                        && logs.cursors().get(partition).problem().isEmpty()));
    var hints = hints(source, List.copyOf(ranges.keySet()));
    ranges.replaceAll(
        (partition, log) -> {
          var hint = requireNonNull(hints.get(partition));
          return hint.compacted()
              ? log
              : new LogRange(Math.max(log.start(), hint.skipUntil()), log.end());
        });
    return GapScan.findTopics(new KafkaLogReader(endpoints.source()), ranges, endpoints.progress());
  }

  private Map<TopicPartition, Hint> hints(ClusterFacts source, List<TopicPartition> partitions)
      throws IOException, InterruptedException {
    var recent =
        new KafkaLogReader(endpoints.source())
            .lookUp(
                options.since().isPresent() ? partitions : List.of(),
                Math.max(0, options.since().orElse(Instant.EPOCH).toEpochMilli()));
    var hints = new LinkedHashMap<TopicPartition, Hint>();
    for (var partition : partitions) {
      var producers = source.producers().getOrDefault(partition, List.of());
      long end = requireNonNull(source.logs().get(partition)).end();
      long skipUntil = 0;
      if (options.since().isPresent()
          && producers.stream().allMatch(it -> it.coordinatorEpoch().isEmpty())) {
        skipUntil = recent.containsKey(partition) ? recent.get(partition).offset() : end - 1;
        for (var group : source.groups().values()) {
          var committed = group.offsets().get(partition);
          skipUntil = committed == null ? skipUntil : Math.min(skipUntil, committed.offset());
        }
      }
      var ids = producers.stream().map(ProducerState::producerId).collect(Collectors.toSet());
      hints.put(
          partition,
          new Hint(source.settingsOf(partition.topic()).isCompacted(), skipUntil, ids, end));
    }
    return hints;
  }

  /**
   * Returns the map from the source to the target, without earlier moves. The map describes the
   * logs as far as they have been compared, and assumes that the target's records before {@link
   * Bounds#first} will be deleted.
   *
   * @param snapshot see {@link Result#ready}
   */
  public SwitchoverMap measure(MoveSnapshot snapshot, Map<TopicPartition, Bounds> bounds) {
    var source = snapshot.source().topology();
    var target = snapshot.target().topology();
    var topics = new TreeMap<String, SwitchoverMap.Topic>();
    source
        .topics()
        .forEach(
            (name, topic) -> {
              var deltas = new ArrayList<Long>();
              var floors = new HashMap<Integer, Long>();
              for (int index = 0; index < topic.partitions().size(); index++) {
                var partition = new TopicPartition(name, index);
                var log = requireNonNull(bounds.get(partition));
                deltas.add(requireNonNull(logs.cursors().get(partition)).delta());
                if (log.first() > Math.max(0, log.source().start() - deltas.getLast())) {
                  floors.put(index, log.first());
                }
              }
              topics.put(
                  name, new SwitchoverMap.Topic(topic.id(), target.idOf(name), deltas, floors));
            });
    int shift = (source.maxLeaderEpoch() / EPOCH_ROOM + 2) * EPOCH_ROOM;
    return new SwitchoverMap(
        source.clusterId(), target.clusterId(), snapshot.scope().prefix(), shift, topics);
  }

  /** Returns the plan that an attempt writes to the control log when it starts. */
  public SwitchoverPlan plan(MoveSnapshot snapshot, SwitchoverMap measured)
      throws IOException, InterruptedException {
    var fenced = new TreeMap<String, SwitchoverPlan.FencedTopic>();
    var overrides = new TreeMap<String, Map<String, String>>();
    measured
        .topics()
        .forEach(
            (name, topic) -> {
              var settings = snapshot.source().settingsOf(name);
              fenced.put(
                  name,
                  new SwitchoverPlan.FencedTopic(
                      topic.sourceId().toString(),
                      settings.override(TopicSettings.MAX_BYTES).orElse(""),
                      0));
              var raised = RetentionLimits.findRaised(snapshot, name);
              var needed =
                  raised.isPresent() ? settings.withRetentionBytes(raised.getAsLong()) : settings;
              overrides.put(name, needed.afterMove(snapshot.ownSettingsOf(name).orElseThrow()));
            });
    var map =
        reader
            .previousMap()
            .map(previous -> previous.clientMap().andThen(measured))
            .orElseGet(() -> ClientMap.first(measured));
    return new SwitchoverPlan(map, new SwitchoverPlan.Fenced(map.id(), fenced), overrides);
  }
}
