package dev.sluice.switchover;

import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.lifecycle.switchover.CutoverState;
import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.lifecycle.switchover.Markers.Attempt;
import dev.sluice.switchover.LogComparison.Hint;
import dev.sluice.switchover.Refusals.Intent;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiFunction;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.internals.Topic;

/**
 * Observes everything, compares the logs and asks for the {@link Refusals}, for both {@code plan}
 * and {@code run}. Changes nothing in Kafka, except that it takes a producer ID from each broker.
 * Not thread-safe.
 */
public final class Preflight {

  private final SwitchoverParties parties;
  private final LogComparison logs;

  /**
   * The result of the checks.
   *
   * @param plan present unless there are refusals
   * @param warnings what the operator should know about the move
   */
  public record Verdict(
      List<String> refusals,
      Optional<SwitchoverPlan> plan,
      List<String> warnings,
      int groups,
      long comparedRecords) {

    static Verdict refused(List<String> refusals) {
      return new Verdict(refusals, Optional.empty(), List.of(), 0, 0);
    }
  }

  /**
   * Compares the logs of a situation that was not refused, and returns the plan if they are equal.
   */
  private interface Comparer {
    Optional<SwitchoverPlan> compare(Situation situation) throws IOException, InterruptedException;
  }

  public Preflight(SwitchoverParties parties) {
    this.parties = parties;
    this.logs =
        new LogComparison(
            new KafkaLogReader(parties.source()),
            new KafkaLogReader(parties.target()),
            CutoverState.FENCE_LIMIT,
            parties.progress());
  }

  LogComparison logs() {
    return logs;
  }

  /**
   * Makes a plan. Call it once.
   *
   * @param earlier the map of an earlier plan, which is kept if it is still right
   * @param since limits the comparison to later records, and to those that a group has yet to read
   */
  public Verdict plan(Optional<SwitchoverMap> earlier, Optional<Instant> since, boolean allowGaps)
      throws InterruptedException {
    return judge(
        new Intent(Optional.empty(), false, allowGaps, Map.of()),
        situation -> {
          var hints =
              hints(
                  situation,
                  (partition, compacted) -> {
                    var delta =
                        earlier.map(map -> map.topics().get(partition.topic())).stream()
                            .mapToLong(topic -> topic.delta(partition.partition()))
                            .findAny();
                    long oldestCommit =
                        situation.source().groups().values().stream()
                            .flatMap(group -> Stream.ofNullable(group.offsets().get(partition)))
                            .mapToLong(OffsetAndMetadata::offset)
                            .min()
                            .orElse(Long.MAX_VALUE);
                    return new Hint(compacted, delta, oldestCommit);
                  });
          logs.findDeltas(hints, since.map(time -> Math.max(0, time.toEpochMilli())).orElse(0L));
          return Refusals.ofLogs(logs.cursors(), Optional.empty()).isEmpty()
              ? Optional.of(
                  SwitchoverPlan.of(
                      situation.source(),
                      situation.target(),
                      situation.prefix(),
                      logs.cursors(),
                      earlier))
              : Optional.empty();
        });
  }

  /** Checks that a plan can be carried out now, and compares what has arrived since. */
  Verdict check(SwitchoverPlan plan) throws InterruptedException {
    return judge(
        new Intent(Optional.of(plan), true, false, Map.of()),
        situation -> {
          logs.resume(
              hints(
                  situation,
                  (partition, compacted) ->
                      new Hint(
                          compacted,
                          OptionalLong.of(plan.delta(partition)),
                          plan.topic(partition.topic())
                              .comparedUntil()
                              .get(partition.partition()))));
          logs.approachPresent();
          return Optional.of(plan);
        });
  }

  private static Map<TopicPartition, Hint> hints(
      Situation situation, BiFunction<TopicPartition, Boolean, Hint> hint) {
    var hints = new LinkedHashMap<TopicPartition, Hint>();
    for (var partition : situation.source().topology().partitions()) {
      hints.put(
          partition,
          hint.apply(partition, situation.source().settingsOf(partition.topic()).isCompacted()));
    }
    return hints;
  }

  /**
   * The comparison can take hours, so everything else is checked both before and after it. What
   * cannot be observed is a refusal too.
   */
  private Verdict judge(Intent intent, Comparer comparer) throws InterruptedException {
    try {
      var before = observe();
      var refusals = Refusals.of(before, intent);
      if (!refusals.isEmpty()) {
        return Verdict.refused(refusals);
      }
      var plan = comparer.compare(before);
      var after = observe();
      refusals =
          Refusals.of(
              after, new Intent(plan, intent.starting(), intent.allowGaps(), logs.cursors()));
      if (!refusals.isEmpty()) {
        return Verdict.refused(refusals);
      }
      long records = logs.cursors().values().stream().mapToLong(LogCursor::matched).sum();
      return new Verdict(List.of(), plan, warnings(after), after.source().groups().size(), records);
    } catch (IOException e) {
      return Verdict.refused(List.of(String.valueOf(e.getMessage())));
    }
  }

  private List<String> warnings(Situation situation) throws IOException, InterruptedException {
    var warnings = new ArrayList<String>();
    parties.source().topology().topics().keySet().stream()
        .filter(
            topic ->
                topic.startsWith(situation.prefix()) && !Topology.moves(topic, situation.prefix()))
        .filter(topic -> !Topic.isInternal(topic) && !topic.startsWith(Markers.PREFIX))
        .forEach(
            topic ->
                warnings.add(
                    "Topic " + topic + " does not move, because its name marks it as internal."));
    logs.cursors()
        .forEach(
            (partition, log) -> {
              if (log.isShifted()) {
                warnings.add(
                    "Partition "
                        + partition
                        + " has gaps. A consumer before them will read some records again.");
              }
            });
    warnings.addAll(Refusals.warningsOf(situation, logs.cursors()));
    return warnings;
  }

  private Situation observe() throws IOException, InterruptedException {
    parties.progress().accept("Checking the instances and both clusters");
    var instances = parties.onInstances(instance -> instance::describe);
    var prefix = instances.getFirst().prefix();
    var topologies = Tasks.both(parties.source()::topology, parties.target()::topology);
    var source = topologies.getFirst().moving(prefix);
    var target = topologies.getLast().moving(prefix);
    var extra = new TreeSet<>(target.topics().keySet());
    extra.removeAll(source.topics().keySet());
    target.topics().keySet().retainAll(source.topics().keySet());
    var facts =
        Tasks.both(
            () -> ClusterFacts.read(parties.source(), source, prefix),
            () -> ClusterFacts.read(parties.target(), target, prefix));
    var stored = ClusterFacts.readStoredTopics(parties.source(), source);
    var hidden = new TreeSet<>(stored);
    hidden.removeIf(topic -> !Topology.moves(topic, prefix) || source.topics().containsKey(topic));
    // Looking for a transaction coordinator would create its topic.
    var transactions =
        stored.contains(Topic.TRANSACTION_STATE_TOPIC_NAME)
            ? ClusterFacts.readTransactions(parties.source(), prefix)
            : Map.<String, TransactionDescription>of();
    // Whichever map has started or committed an attempt, it is a reason to refuse.
    var markers =
        parties.markersOf(new SwitchoverMap(source.clusterId(), "any", prefix, 1, new TreeMap<>()));
    markers.requireVisible();
    var attempt = markers.interpret(topologies.getLast());
    var obstacles = findObstacles(facts.getFirst(), markers, attempt);
    return new Situation(
        Instant.now(),
        prefix,
        instances,
        facts.getFirst(),
        facts.getLast(),
        hidden,
        extra,
        transactions,
        attempt,
        obstacles);
  }

  /** Rehearses the changes of a switchover, which also opens the connections that they need. */
  private List<String> findObstacles(ClusterFacts source, MarkerTopics markers, Attempt attempt)
      throws InterruptedException {
    var topics = source.topology().topics().keySet();
    var stamped =
        topics.stream().filter(topic -> source.settingsOf(topic).hasLogAppendTime()).toList();
    var validate = new AlterConfigsOptions().validateOnly(true);
    var rehearsals =
        List.<Tasks.Action>of(
            () ->
                parties
                    .source()
                    .alter(
                        TopicSettings.MAX_BYTES, topics, TopicSettings.FENCES.getLast(), validate),
            () ->
                parties
                    .target()
                    .alter(
                        TopicSettings.TIMESTAMP_TYPE,
                        stamped,
                        TopicSettings.LOG_APPEND_TIME,
                        validate),
            () ->
                markers.create(
                    markers.markers().decisionMarker(attempt.number()),
                    Markers.COMMITTED_PARTITIONS,
                    new CreateTopicsOptions().validateOnly(true)),
            () -> {
              if (!parties.mirror().isRunning().orElse(true)) {
                throw new IOException(
                    "The mirror's connector or one of its tasks is not running. Start or repair it.");
              }
            });
    var obstacles = new ArrayList<String>();
    for (var rehearsal : rehearsals) {
      try {
        rehearsal.run();
      } catch (IOException e) {
        obstacles.add(String.valueOf(e.getMessage()));
      }
    }
    return obstacles;
  }
}
