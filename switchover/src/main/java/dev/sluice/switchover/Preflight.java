package dev.sluice.switchover;

import static java.util.Objects.requireNonNull;

import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.lifecycle.switchover.ControlRecord;
import dev.sluice.lifecycle.switchover.CutoverState;
import dev.sluice.lifecycle.switchover.FenceLog;
import dev.sluice.switchover.LogComparison.Bounds;
import dev.sluice.switchover.LogCursor.Hint;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.ProducerState;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.internals.Topic;

/**
 * Observes everything, compares the logs and asks for the {@link Refusals}, for both {@code plan}
 * and {@code run}. Changes nothing in Kafka, except that it takes a producer ID from each broker.
 * Not thread-safe.
 */
public final class Preflight {

  /** The epoch shift is a multiple of this, so that it outlasts many leader elections. */
  private static final int EPOCH_ROOM = 10_000;

  private final SwitchoverParties parties;
  private final Options options;
  private final LogComparison logs;

  /** The situation whose topics are being compared. */
  private Optional<Situation> compared = Optional.empty();

  /**
   * What the operator has chosen.
   *
   * @param since earlier records are only counted, unless a group has yet to read them
   * @param stoppedTransactionalIds prefixes
   */
  public record Options(
      Optional<Instant> since, boolean allowGaps, List<String> stoppedTransactionalIds) {}

  /**
   * The result of the checks.
   *
   * @param plan present unless there are refusals
   * @param warnings what the operator should know about the move
   * @param copyBytes the disk space of the copies' replicas, which only grows until the commit
   * @param surplusOffsets those at the start of the copies that the source has deleted
   */
  public record Verdict(
      List<String> refusals,
      Optional<SwitchoverPlan> plan,
      List<String> warnings,
      int groups,
      long comparedRecords,
      long copyBytes,
      long surplusOffsets) {

    static Verdict refused(List<String> refusals) {
      return new Verdict(refusals, Optional.empty(), List.of(), 0, 0, 0, 0);
    }
  }

  public Preflight(SwitchoverParties parties, Options options) {
    this.parties = parties;
    this.options = options;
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
   * Checks whether the virtual cluster can move now. A later call compares only what has arrived
   * since.
   *
   * <p>The comparison can take hours, so everything else is checked both before and after it. What
   * cannot be observed is a refusal too.
   */
  public Verdict check() throws InterruptedException {
    try {
      var before = observe();
      var refusals = Refusals.of(before, options);
      if (!refusals.isEmpty()) {
        return Verdict.refused(refusals);
      }
      if (compared.isEmpty()) {
        logs.add(hints(before.source()));
        compared = Optional.of(before);
      }
      logs.approachPresent();
      var after = observe();
      refusals = new ArrayList<>(Refusals.of(after, options));
      refusals.addAll(Refusals.ofLogs(logs.cursors(), options.allowGaps()));
      return refusals.isEmpty() ? plan(after) : Verdict.refused(refusals);
    } catch (IOException e) {
      return Verdict.refused(List.of(String.valueOf(e.getMessage())));
    }
  }

  private Map<TopicPartition, Hint> hints(ClusterFacts source)
      throws IOException, InterruptedException {
    var partitions = source.topology().partitions();
    var recent =
        new KafkaLogReader(parties.source())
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

  private Verdict plan(Situation situation) throws IOException, InterruptedException {
    var bounds = logs.readBounds();
    var map = map(bounds);
    var refusals = new ArrayList<>(Refusals.ofStarts(bounds));
    refusals.addAll(
        Refusals.ofTopology(situation.source().topology(), situation.target().topology(), map));
    if (!refusals.isEmpty()) {
      return Verdict.refused(refusals);
    }
    var limits = new TreeMap<String, String>();
    var overrides = new TreeMap<String, Map<String, String>>();
    for (var topic : map.topics().keySet()) {
      var settings = situation.source().settingsOf(topic);
      limits.put(topic, settings.override(TopicSettings.MAX_BYTES).orElse(""));
      overrides.put(topic, settings.afterMove(situation.ownSettingsOf(topic).orElseThrow()));
    }
    var stored = ClusterFacts.readStoredTopics(parties.target(), situation.target().topology());
    return new Verdict(
        List.of(),
        Optional.of(new SwitchoverPlan(map, new SwitchoverPlan.Limits(limits), overrides)),
        warnings(situation),
        situation.source().groups().size(),
        logs.cursors().values().stream().mapToLong(LogCursor::matched).sum(),
        map.topics().keySet().stream().mapToLong(topic -> stored.getOrDefault(topic, 0L)).sum(),
        bounds.values().stream().mapToLong(log -> log.first() - log.target().start()).sum());
  }

  /** Returns the map for the logs as far as they have been compared, once the target is trimmed. */
  SwitchoverMap map(Map<TopicPartition, Bounds> bounds) {
    var situation = compared.orElseThrow();
    var source = situation.source().topology();
    var target = situation.target().topology();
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
                  name,
                  new SwitchoverMap.Topic(
                      topic.id(), requireNonNull(target.topics().get(name)).id(), deltas, floors));
            });
    int shift = (source.maxLeaderEpoch() / EPOCH_ROOM + 2) * EPOCH_ROOM;
    return new SwitchoverMap(
        source.clusterId(), target.clusterId(), situation.prefix(), shift, topics);
  }

  private List<String> warnings(Situation situation) throws IOException, InterruptedException {
    var warnings = new ArrayList<String>();
    parties.source().topology().topics().keySet().stream()
        .filter(
            topic ->
                topic.startsWith(situation.prefix()) && !Topology.moves(topic, situation.prefix()))
        .filter(topic -> !Topic.isInternal(topic) && !topic.startsWith(ControlRecord.TOPIC_PREFIX))
        .forEach(
            topic ->
                warnings.add(
                    "Topic " + topic + " does not move, because its name marks it as internal."));
    warnings.addAll(Refusals.warningsOf(situation, logs.cursors()));
    return warnings;
  }

  private Situation observe() throws IOException, InterruptedException {
    parties.progress().accept("Checking the instances and both clusters");
    var instances = parties.onInstances(instance -> instance::describe);
    var prefix = instances.getFirst().prefix();
    var control = ControlTopic.onTarget(parties.target(), prefix).read();
    // After a commit, the source may be gone.
    var fence =
        control.isCommitted()
            ? FenceLog.empty("")
            : ControlTopic.onSource(parties.source(), prefix).read();
    Refusals.requireNone(Refusals.ofControlLogs(control, fence));
    var topologies = Tasks.both(parties.source()::topology, parties.target()::topology);
    var source = topologies.getFirst().moving(prefix);
    var target = topologies.getLast().only(source.topics().keySet());
    var extra = new TreeMap<String, Uuid>();
    topologies
        .getLast()
        .moving(prefix)
        .topics()
        .forEach((name, topic) -> extra.put(name, topic.id()));
    extra.keySet().removeAll(source.topics().keySet());
    var facts =
        Tasks.both(
            () -> ClusterFacts.read(parties.source(), source, prefix),
            () -> ClusterFacts.read(parties.target(), target, prefix));
    var stored = ClusterFacts.readStoredTopics(parties.source(), source).keySet();
    var hidden = new TreeSet<>(stored);
    hidden.removeIf(topic -> !Topology.moves(topic, prefix) || source.topics().containsKey(topic));
    // Looking for a transaction coordinator would create its topic.
    var transactions =
        stored.contains(Topic.TRANSACTION_STATE_TOPIC_NAME)
            ? ClusterFacts.readTransactions(parties.source(), prefix)
            : Map.<String, TransactionDescription>of();
    return new Situation(
        prefix,
        instances,
        facts.getFirst(),
        facts.getLast(),
        hidden,
        extra,
        transactions,
        fence.state() == FenceLog.State.EMPTY
            ? Optional.empty()
            : Preparation.find(control, source.clusterId()),
        findObstacles(source, target, prefix));
  }

  /** Rehearses the changes of a switchover, which also opens the connections that they need. */
  private List<String> findObstacles(Topology source, Topology target, String prefix)
      throws InterruptedException {
    var validate = new AlterConfigsOptions().validateOnly(true);
    var rehearsals =
        List.<Tasks.Action>of(
            () ->
                parties
                    .source()
                    .alter(
                        TopicSettings.MAX_BYTES,
                        source.topics().keySet(),
                        TopicSettings.FENCES.getLast(),
                        validate),
            () ->
                parties
                    .target()
                    .alter(
                        TopicSettings.TIMESTAMP_TYPE,
                        target.topics().keySet(),
                        TopicSettings.CREATE_TIME,
                        validate),
            () -> {
              parties.mirror().requireId(Mirror.id(source.clusterId(), target.clusterId(), prefix));
              parties.mirror().requireRunning();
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
