package dev.sluice.switchover;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import dev.sluice.lifecycle.switchover.ControlRecord;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;

/** Makes the target ready for the mirror. It can be repeated. */
public final class TargetPreparation {

  /** The producers that may start on the source before the target must be prepared again. */
  private static final long PRODUCER_ID_MARGIN = 10 * Refusals.PRODUCER_ID_BLOCK;

  private static final int IDS_PER_ROUND = 100;

  /** A controller limits the metadata records of one request. */
  private static final int TOPICS_PER_REQUEST = 10;

  private TargetPreparation() {}

  /**
   * What was prepared.
   *
   * @param prefix that of the topics that move
   * @param mirrorId see {@link Mirror#ID_KEY}
   * @param nextProducerId the lowest that a broker of the target can still hand out
   */
  public record Prepared(
      String prefix, String mirrorId, List<String> createdTopics, long nextProducerId) {}

  /**
   * Creates both logs and the missing topics, gives the copies the settings for copying, and uses
   * up the producer IDs that the source's clients may have.
   */
  public static Prepared prepare(SwitchoverParties parties)
      throws IOException, InterruptedException {
    var prefix = parties.instances().getFirst().prefix();
    var source = parties.source().topology().moving(prefix);
    var target = parties.target().topology().moving(prefix);
    if (source.clusterId().equals(target.clusterId())) {
      throw new IOException(Refusals.sameCluster(source.clusterId()));
    }
    var controlLog = ControlTopic.onTarget(parties.target(), prefix);
    var fenceLog = ControlTopic.onSource(parties.source(), prefix);
    var control = controlLog.read();
    Refusals.requireNone(Refusals.ofControlLogs(control, fenceLog.read()));
    var originals = parties.source().settings(source.topics().keySet());
    Refusals.requireNone(Refusals.ofFence(originals));
    var known = Preparation.find(control, source.clusterId());
    var earlier =
        known.isPresent()
            ? known.get()
            : findForeignTopics(parties.target(), target, source.clusterId());
    Refusals.requireNone(Refusals.ofForeignTopics(target.only(originals.keySet()), earlier));

    // First, so that a mirror that starts too early cannot get a low ID and then a topic.
    long nextProducerId = useUpProducerIds(parties);
    var _ = parties.prepareFenceLog(fenceLog);
    var _ = controlLog.create();
    var missing = new TreeMap<>(originals);
    missing.keySet().removeAll(target.topics().keySet());
    create(parties, missing, source, target.brokers().size());

    var copies = parties.target().awaitSettings(originals.keySet());
    var remembered = new TreeMap<>(earlier.copies());
    var changes = new TreeMap<String, Map<String, Optional<String>>>();
    for (var topic : parties.target().awaitTopology(originals.keySet()).topics().entrySet()) {
      var id = topic.getValue().id();
      var original = requireNonNull(originals.get(topic.getKey()));
      var copy = requireNonNull(copies.get(topic.getKey()));
      remembered.put(id.toString(), copy.remember(earlier.settingsOf(id)));
      var values = new TreeMap<String, Optional<String>>();
      TopicSettings.COPYING.forEach((key, value) -> values.put(key, Optional.of(value)));
      values.keySet().removeIf(copy::isCopying);
      original.findLackingIn(copy).forEach(key -> values.put(key, Optional.of(original.get(key))));
      if (!values.isEmpty()) {
        changes.put(topic.getKey(), values);
      }
    }
    var preparation = new Preparation(source.clusterId(), earlier.foreignTopicIds(), remembered);
    if (!known.equals(Optional.of(preparation))) {
      control = controlLog.append(ControlRecord.prepared(Payloads.format(preparation)));
    } else {
      control = controlLog.read();
    }
    // An attempt that has begun meanwhile is going to replace the settings for copying.
    Refusals.requireNone(Refusals.ofControlLogs(control, fenceLog.read()));
    parties.target().alter(changes, new AlterConfigsOptions());
    return new Prepared(
        prefix,
        Mirror.id(source.clusterId(), target.clusterId(), prefix),
        List.copyOf(missing.keySet()),
        nextProducerId);
  }

  /** A topic with the settings for copying was prepared before its control log was deleted. */
  private static Preparation findForeignTopics(
      KafkaCluster cluster, Topology target, String sourceId)
      throws IOException, InterruptedException {
    var foreign = new TreeSet<String>();
    var logs = new KafkaLogReader(cluster).ranges(target.partitions());
    var used =
        logs.entrySet().stream()
            .filter(log -> log.getValue().end() > 0)
            .map(log -> log.getKey().topic())
            .collect(Collectors.toSet());
    var settings = cluster.settings(used);
    for (var name : used) {
      if (!settings.containsKey(name) || !settings.get(name).isCopying()) {
        foreign.add(requireNonNull(target.topics().get(name)).id().toString());
      }
    }
    return new Preparation(sourceId, foreign, Map.of());
  }

  /**
   * A copy has as many replicas as the source's topic or the target's default, whichever is more.
   */
  private static void create(
      SwitchoverParties parties,
      SortedMap<String, TopicSettings> missing,
      Topology source,
      int brokers)
      throws IOException, InterruptedException {
    if (missing.isEmpty()) {
      return;
    }
    parties.progress().accept("Creating topics on the target");
    int defaultReplicas =
        parties
            .target()
            .call(
                "find the default replication factor",
                "Create and DescribeConfigs on the topics",
                admin -> {
                  var probe = new NewTopic(missing.firstKey(), Optional.of(1), Optional.empty());
                  var replicas =
                      admin
                          .createTopics(
                              List.of(probe), new CreateTopicsOptions().validateOnly(true))
                          .replicationFactor(probe.name());
                  return KafkaCluster.succeeds(replicas, InvalidReplicationFactorException.class)
                      ? replicas.get()
                      : brokers;
                });
    var topics = new ArrayList<NewTopic>();
    missing.forEach(
        (name, settings) -> {
          var partitions = requireNonNull(source.topics().get(name)).partitions();
          int replicas =
              Math.min(Math.max(partitions.getFirst().replicas(), defaultReplicas), brokers);
          topics.add(
              new NewTopic(name, partitions.size(), (short) replicas)
                  .configs(settings.forTarget()));
        });
    for (var batch : topics.stream().gather(Gatherers.windowFixed(TOPICS_PER_REQUEST)).toList()) {
      var names = batch.stream().map(NewTopic::name).collect(joining(", "));
      parties
          .target()
          .call(
              "create " + names,
              "Create on the topics",
              admin -> {
                admin.createTopics(batch).all().get();
                return true;
              });
    }
  }

  private static long useUpProducerIds(SwitchoverParties parties)
      throws IOException, InterruptedException {
    long goal = parties.source().takeProducerIds(1).getMax() + PRODUCER_ID_MARGIN;
    long reached = parties.target().takeProducerIds(1).getMin();
    while (reached < goal) {
      parties
          .progress()
          .accept("Using up the target's producer IDs: %,d of %,d".formatted(reached, goal));
      reached = parties.target().takeProducerIds(IDS_PER_ROUND).getMin();
    }
    return reached + 1;
  }
}
