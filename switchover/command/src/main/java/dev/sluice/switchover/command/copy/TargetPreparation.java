package dev.sluice.switchover.command.copy;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.joining;

import dev.sluice.switchover.command.check.MoveSnapshot;
import dev.sluice.switchover.command.check.Preparation;
import dev.sluice.switchover.command.check.Refusals;
import dev.sluice.switchover.command.client.ControlTopic;
import dev.sluice.switchover.command.client.KafkaCluster;
import dev.sluice.switchover.command.client.MoveEndpoints;
import dev.sluice.switchover.command.client.MoveScope;
import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.command.client.Topology;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.CutoverState;
import dev.sluice.switchover.protocol.DeletionLease;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.map.RecordJson;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Gatherers;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.errors.InvalidPartitionsException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes the target and the mirror match the source's topics. It can be interrupted and repeated.
 *
 * <p>The mirror is stopped during the preparation, and its offsets for a topic are reset before the
 * topic gets a new copy. So no copy starts in the middle of the source's log, and the mirror writes
 * to no copy before the copy has its settings.
 */
public final class TargetPreparation {

  private static final Logger LOG = LoggerFactory.getLogger(TargetPreparation.class);
  private static final int IDS_PER_ROUND = 100;

  /** Keeps a request below the controller's limit on the metadata records of one operation. */
  private static final int TOPICS_PER_REQUEST = 10;

  private final MoveEndpoints endpoints;
  private final MoveSnapshot snapshot;
  private final MoveScope scope;
  private final ControlTopic<ControlLog> controlLog;
  private final ControlTopic<FenceLog> sourceLog;

  /**
   * Creates a preparation, which can be run once.
   *
   * @param snapshot a snapshot that {@link Refusals#ofCopy} accepts. Its leftovers will be deleted.
   */
  public TargetPreparation(MoveEndpoints endpoints, MoveSnapshot snapshot) {
    this.endpoints = endpoints;
    this.snapshot = snapshot;
    this.scope = snapshot.scope();
    this.controlLog = ControlTopic.controlLog(endpoints.target(), scope);
    this.sourceLog = ControlTopic.fenceLog(endpoints.source(), scope.prefix());
  }

  /**
   * Prepares everything, and returns once the mirror runs.
   *
   * @param again the topics whose copies to delete and make again
   */
  public void run(Set<String> again) throws IOException, InterruptedException {
    LOG.debug("Preparing: {}; again: {}", snapshot.findUnprepared(), again);
    var source = snapshot.source().topology();
    // Use up the producer IDs first, so that the mirror's next producer gets an ID that no client
    // has on the source.
    if (snapshot.lacksProducerIds()) {
      useUpProducerIds();
    }
    prepareLogs();

    endpoints.progress().accept("Configuring the mirror");
    var mirror = endpoints.mirror();
    if (snapshot.mirror().isEmpty()) {
      mirror.configure(snapshot.mirrorId(), Set.of());
    }
    requireNoAttempt();
    mirror.stop();
    var kept = snapshot.target().topology().only(name -> !again.contains(name));
    deleteTopics(again);
    mirror.resetOffsets(
        source.only(name -> !kept.topics().containsKey(name) || isNewCopy(name)).topics().keySet());

    var missing = new TreeMap<>(snapshot.source().settings());
    missing.keySet().removeAll(kept.topics().keySet());
    create(missing, source);
    addPartitions(kept);
    recordAndConfigure(missing.keySet());

    endpoints.progress().accept("Starting the mirror");
    mirror.configure(snapshot.mirrorId(), source.topics().keySet());
    requireNoAttempt();
    mirror.start();
  }

  private boolean isNewCopy(String topic) {
    return snapshot.ownSettingsOf(topic).isEmpty() && snapshot.isUnusedOnTarget(topic);
  }

  /**
   * Fails if another command has started an attempt, which then controls the mirror and the topics'
   * settings.
   */
  private void requireNoAttempt() throws IOException, InterruptedException {
    Refusals.requireNone(Refusals.ofControlLogs(controlLog.read(), sourceLog.read()));
  }

  private void prepareLogs() throws IOException, InterruptedException {
    if (!snapshot.sourceLog().virtualClusters().contains(endpoints.virtualCluster())) {
      var _ = endpoints.prepareFenceLog(sourceLog, scope.previousMap());
    }
    if (!controlLog.read().isPrepared()) {
      var _ = controlLog.create();
      record(snapshot.topics().preparation());
    }
    if (!snapshot.targetLog().isReceiving(scope.controlTopic())) {
      endpoints.announceMove(scope, snapshot.targetLog());
    }
  }

  private void record(Preparation preparation) throws IOException, InterruptedException {
    var _ = controlLog.append(ControlRecord.prepared(RecordJson.format(preparation)));
  }

  /** The leftovers of an earlier move are not copies, and so need no {@link DeletionLease}. */
  private void deleteTopics(Set<String> again) throws IOException, InterruptedException {
    endpoints
        .target()
        .deleteTopics(snapshot.topics().leftovers(), Instant.now().plus(Duration.ofMinutes(1)));
    var copies = snapshot.topics().staleCopies();
    snapshot
        .target()
        .topology()
        .only(again::contains)
        .topics()
        .forEach((name, topic) -> copies.put(name, topic.id()));
    if (!copies.isEmpty()) {
      var deadline = Instant.now().plus(CutoverState.LEASE);
      var control = controlLog.append(DeletionLease.RECORD);
      Refusals.requireNone(DeletionLease.findObstacle(control, sourceLog.read()).stream().toList());
      endpoints.target().deleteTopics(copies, deadline);
    }
  }

  private void addPartitions(Topology copies) throws IOException, InterruptedException {
    for (var name : copies.topics().keySet()) {
      int count = snapshot.source().topology().partitionCount(name);
      if (copies.partitionCount(name) < count) {
        // InvalidPartitionsException is expected if the mirror has already added the partitions.
        endpoints
            .target()
            .call(
                "add partitions to " + name,
                "Alter on the topics",
                admin ->
                    KafkaCluster.succeeds(
                        admin.createPartitions(Map.of(name, NewPartitions.increaseTo(count))).all(),
                        InvalidPartitionsException.class));
      }
    }
  }

  /**
   * Records in the control log the values that {@link TopicSettings#COPYING} replaces, and then
   * applies these settings to the copies.
   */
  private void recordAndConfigure(Set<String> created) throws IOException, InterruptedException {
    var source = snapshot.source().topology();
    var target = endpoints.target().awaitTopology(source);
    var settings = endpoints.target().awaitSettings(source.topics().keySet());
    var copies = new TreeMap<String, Preparation.Copy>();
    var changes = new TreeMap<String, Map<String, Optional<String>>>();
    for (var name : source.topics().keySet()) {
      var original = snapshot.source().settingsOf(name);
      var copy = requireNonNull(settings.get(name));
      var known = snapshot.topics().preparation().find(name, target);
      copies.put(
          name,
          new Preparation.Copy(
              source.idOf(name).toString(),
              target.idOf(name).toString(),
              source.partitionCount(name),
              created.contains(name) || known.filter(Preparation.Copy::created).isPresent(),
              copy.remember(known.map(Preparation.Copy::ownSettings))));

      var values = original.startCopying(copy);
      if (!values.isEmpty()) {
        changes.put(name, values);
      }
    }
    var preparation = new Preparation(source.clusterId(), copies);
    if (!preparation.equals(snapshot.topics().preparation())) {
      record(preparation);
    }
    requireNoAttempt();
    endpoints.target().alter(changes, new AlterConfigsOptions());
  }

  /**
   * A copy has as many replicas as the source's topic or the target's default, whichever is more,
   * but no more than the target has brokers.
   */
  private void create(SortedMap<String, TopicSettings> missing, Topology source)
      throws IOException, InterruptedException {
    if (missing.isEmpty()) {
      return;
    }
    endpoints.progress().accept("Creating topics on the target");
    int defaultReplicas =
        endpoints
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
                      : Short.MAX_VALUE;
                });
    // Count the brokers that are down too, because Kafka assigns replicas to them. The move is then
    // refused until these replicas are in sync.
    int brokers =
        endpoints.target().countBrokers(Math.max(defaultReplicas, snapshot.targetBrokers()));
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
      endpoints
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

  private void useUpProducerIds() throws IOException, InterruptedException {
    long goal = snapshot.source().highestProducerId() + MoveSnapshot.PRODUCER_ID_MARGIN;
    long reached = snapshot.target().producerIds().getMin();
    while (reached < goal) {
      endpoints
          .progress()
          .accept("Using up the target's producer IDs: %,d of %,d".formatted(reached, goal));
      reached = endpoints.target().takeProducerIds(IDS_PER_ROUND).getMin();
    }
  }
}
