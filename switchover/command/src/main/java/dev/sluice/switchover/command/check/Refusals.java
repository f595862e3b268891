package dev.sluice.switchover.command.check;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import dev.sluice.switchover.command.check.GroupOffsets.Group;
import dev.sluice.switchover.command.client.ConnectMirror;
import dev.sluice.switchover.command.client.ProxyInstance.SwitchoverStatus;
import dev.sluice.switchover.command.client.TopicPatterns;
import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.command.client.Topology;
import dev.sluice.switchover.command.compare.LogComparison.Bounds;
import dev.sluice.switchover.command.compare.LogCursor;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import dev.sluice.switchover.protocol.map.TranslatedApis;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.NodeApiVersions;
import org.apache.kafka.clients.admin.TransactionDescription;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;
import org.slf4j.helpers.MessageFormatter;

/**
 * Decides why a switchover must not start. Each refusal names its object and the remedy. No I/O.
 */
public final class Refusals {

  /** More than the headers of a control record and of the batch that holds it. */
  private static final int BATCH_OVERHEAD_BYTES = 1_024;

  /** Matches the topics that MirrorMaker renames, or skips as internal. */
  private static final Pattern UNCOPYABLE =
      Pattern.compile("\\..*|.*heartbeats|mm2.*\\.internal|.*\\.checkpoints\\.internal");

  private static final Set<TransactionState> ENDED =
      Set.of(
          TransactionState.EMPTY,
          TransactionState.COMPLETE_COMMIT,
          TransactionState.COMPLETE_ABORT);

  private final Set<String> found = new LinkedHashSet<>();

  private Refusals() {}

  /** Checks what must hold before anything is changed on the target. */
  public static List<String> ofCopy(MoveSnapshot snapshot) {
    var refusals = new Refusals();
    refusals.found.addAll(snapshot.obstacles());
    refusals.checkInstances(snapshot);
    refusals.checkFenceLogs(snapshot);
    refusals.checkTopics(snapshot);
    refusals.refuseIf(
        snapshot.mirror().filter(mirror -> !mirror.id().equals(snapshot.mirrorId())).isPresent(),
        "The connector in mirror.connector is not this switchover's mirror. Choose another name, or delete the connector if the move that it belongs to has ended.");
    return List.copyOf(refusals.found);
  }

  /**
   * Checks the additional conditions for moving the clients. {@link #ofLogs} checks the records.
   */
  public static List<String> ofMove(MoveSnapshot snapshot, MoveOptions options) {
    var refusals = new Refusals();
    snapshot.mirror().flatMap(ConnectMirror.Status::failure).ifPresent(refusals.found::add);
    refusals.checkPartitions(snapshot);
    refusals.checkProducers(snapshot, options);
    refusals.refuseIf(
        snapshot.hiddenTopics().isEmpty(),
        "The source offers neither DescribeLogDirs nor ListConfigResources, so a topic that is hidden from the command's principal would stay behind unnoticed. Grant the principal Describe and DescribeConfigs on Cluster. ListConfigResources needs Kafka 4.1.");
    refusals.checkApis(snapshot);
    refusals.found.addAll(ofGroups(snapshot.source().groups(), snapshot.target().groups()));
    return List.copyOf(refusals.found);
  }

  /** Checks that no attempt is committed or unfinished. */
  public static List<String> ofControlLogs(ControlLog control, FenceLog fence) {
    if (control.isCommitted()) {
      return List.of("The virtual cluster has already moved. Run 'sluice switchover finish'.");
    }
    if (fence.state() == FenceLog.State.CLAIMED && !fence.attempt().equals(control.attempt())) {
      return List.of(
          "The virtual cluster may have moved already: the source has attempt %s, which the target's control log does not have. Check target.bootstrapServers."
              .formatted(fence.attempt()));
    }
    return control.isUnfinished() || fence.isUnfinished()
        ? List.of("An attempt is unfinished. Wait for it, or run 'sluice switchover abort'.")
        : List.of();
  }

  /** Checks that no topic is fenced. Call it only if neither log has an unfinished attempt. */
  public static List<String> ofFence(Map<String, TopicSettings> source) {
    return source.entrySet().stream()
        .filter(topic -> topic.getValue().isFenced())
        .map(
            topic ->
                "Topic %s is fenced on the source by max.message.bytes=%s, and no log of this switchover explains that. If its clients have moved to another cluster, the topic must stay fenced."
                    .formatted(topic.getKey(), topic.getValue().get(TopicSettings.MAX_BYTES)))
        .toList();
  }

  static boolean hasEnded(TransactionState state) {
    return ENDED.contains(state);
  }

  /**
   * Returns whether a transactional ID has completed its last transaction, and no partition that
   * moves has state for its producer.
   */
  static boolean hasNoRecords(TransactionDescription transaction, MoveSnapshot snapshot) {
    return hasEnded(transaction.state())
        && transaction.state() != TransactionState.EMPTY
        && snapshot.source().producers().values().stream()
            .flatMap(List::stream)
            .noneMatch(it -> it.producerId() == transaction.producerId());
  }

  /** Fails with the first refusal. */
  public static void requireNone(List<String> refusals) throws IOException {
    if (!refusals.isEmpty()) {
      throw new IOException(
          refusals.getFirst()
              + (refusals.size() > 1 ? " (" + (refusals.size() - 1) + " more)" : ""));
    }
  }

  private void refuseIf(boolean condition, String template, Object... arguments) {
    if (condition) {
      refuse(template, arguments);
    }
  }

  /** Adds a refusal, with the arguments in place of each {@code {}}. */
  private void refuse(String template, Object... arguments) {
    found.add(MessageFormatter.basicArrayFormat(template, arguments));
  }

  private void checkInstances(MoveSnapshot snapshot) {
    var sourceId = snapshot.source().topology().clusterId();
    var prefix = snapshot.scope().prefix();
    var targetId = snapshot.target().topology().clusterId();
    refuseIf(
        sourceId.equals(targetId),
        "The source and the target are the same Kafka cluster, {}. Correct their bootstrapServers.",
        sourceId);
    for (var instance : snapshot.instances()) {
      var name = instance.name();
      var status = instance.switchover();
      if (status.filter(SwitchoverStatus::hasMoved).isPresent()) {
        refuse(
            "The virtual cluster on instance {} has already moved. Run 'sluice switchover finish' for that move, and change targetCluster as it says.",
            name);
        continue;
      }
      refuseIf(
          !instance.identity().prefix().equals(prefix)
              || !instance.identity().map().equals(snapshot.scope().previousMap()),
          "Instance {} has another topic prefix or map than the first instance. Give all instances the same configuration.",
          name);
      instance
          .clusterId()
          .ifPresent(
              id ->
                  refuseIf(
                      !id.equals(sourceId),
                      "Instance {} serves Kafka cluster {}, but the source is {}. Correct source.bootstrapServers.",
                      name,
                      id,
                      sourceId));
      instance
          .neighbors()
          .forEach(
              (neighbor, other) ->
                  refuseIf(
                      other.startsWith(prefix) || prefix.startsWith(other),
                      "Virtual cluster {} on instance {} uses the same topics, and would stay on the fenced source. Drain it for good, or give the two virtual clusters TopicPrefix filters that do not overlap.",
                      neighbor,
                      name));
      if (status.isEmpty()) {
        refuse(
            "Instance {} has no 'switchover' in the virtual cluster's configuration. Add it, and reload.",
            name);
      } else if (status.get().error() != null) {
        refuse(
            "Instance {} cannot follow the switchover. {}",
            name,
            String.valueOf(status.get().error()));
      } else {
        refuseIf(
            !targetId.equals(status.get().targetClusterId()),
            "Instance {} has another Kafka cluster in switchover.to than the target, {}. Correct switchover.to or target.bootstrapServers.",
            name,
            targetId);
      }
    }
  }

  private void checkFenceLogs(MoveSnapshot snapshot) {
    var prefix = snapshot.scope().prefix();
    refuseIf(
        snapshot.sourceLog().isReceiving(),
        "The source is the target of a switchover that has not ended. Complete that switchover first, by running 'sluice switchover run' with its configuration file.");
    snapshot
        .targetLogs()
        .forEach(
            (other, log) -> {
              boolean own = other.equals(prefix);
              boolean usable =
                  own
                      ? isFreeFor(snapshot.virtualCluster(), log)
                      : !prefix.startsWith(other)
                          || !(log.isUnfinished() || log.state() == FenceLog.State.RETURNING);
              refuseIf(
                  !usable,
                  "The target's topics with the prefix '{}' belong to another switchover, of virtual cluster {}, according to its topic {}. Check target.bootstrapServers, or end the other move by running 'sluice switchover cancel' with its configuration file.",
                  other,
                  String.join(" or ", log.virtualClusters()),
                  FenceLog.TOPIC);
            });
    var topics = snapshot.topics();
    for (var topic : TopicInventory.findFenced(snapshot.targetLog(), topics.target()).keySet()) {
      refuseIf(
          !topics.leftovers().containsKey(topic),
          "Topic {} on the target was fenced by a switchover that these clients have not made, so it may be the only copy of its records. Check target.bootstrapServers.",
          topic);
    }
    for (var topic : snapshot.changedLeftovers()) {
      refuse(
          "Topic {} was left on the target by an earlier move, but has been unfenced since, so it may have records that are nowhere else. Save those records, and delete the topic on the target yourself.",
          topic);
    }
  }

  private static boolean isFreeFor(String virtualCluster, FenceLog log) {
    return switch (log.state()) {
      case EMPTY, CLAIMED -> true;
      case OPEN -> log.map().isEmpty();
      case INCOMING, RETURNING -> log.virtualClusters().contains(virtualCluster);
      case FENCED, REOPENING -> false;
    };
  }

  private void checkTopics(MoveSnapshot snapshot) {
    var source = snapshot.source().topology();
    var scope = snapshot.scope();
    var copies = snapshot.topics().preparation().copies();
    for (var topic : snapshot.hiddenTopics().orElse(Set.of())) {
      refuse(
          "Topic {} is hidden on the source. Grant the command's principal Describe, DescribeConfigs, AlterConfigs and Read on it.",
          topic);
    }
    found.addAll(ofFence(snapshot.source().settings()));
    refuseIf(
        source.topics().isEmpty(),
        "The source has no topic to move with the prefix '{}'. Change targetCluster with a reload instead.",
        scope.prefix());
    for (var topic : snapshot.topics().staleCopies().keySet()) {
      refuseIf(
          !requireNonNull(copies.get(topic)).created(),
          "Topic {} was deleted or excluded, but the target still has what the mirror has copied. The switchover has not created that topic, so delete it on the target yourself if nothing else uses it.",
          topic);
    }
    // When a whole cluster moves, the target may have unrelated topics.
    for (var topic : snapshot.topics().extraTopics()) {
      refuseIf(
          copies.containsKey(topic) || (!scope.prefix().isEmpty() && scope.moves(topic)),
          "Topic {} exists only on the target, where clients could read it. Find out what uses it there.",
          topic);
    }
    for (var topic : source.topics().keySet()) {
      refuseIf(
          UNCOPYABLE.matcher(topic).matches(),
          "Topic {} cannot move, because MirrorMaker renames or skips topics with such a name. Add it to excludedTopics.",
          topic);
      // An unrecorded topic with TopicSettings.COPYING is a copy whose control log was deleted.
      refuseIf(
          !copies.containsKey(topic)
              && !snapshot.isUnusedOnTarget(topic)
              && !snapshot.target().settingsOf(topic).isCopying(),
          "Topic {} had records on the target before this switchover, so it is not a copy of the source's topic. Find out what uses it there, such as a Connect worker or an earlier mirror, and give that application another topic. With excludedTopics, clients would get the target's records instead of the source's.",
          topic);
      int copied = snapshot.target().topology().partitionCount(topic);
      refuseIf(
          copied > source.partitionCount(topic),
          "Topic {} has {} partitions on the source and {} on the target. If nothing else uses it there, delete it on the target.",
          topic,
          source.partitionCount(topic),
          copied);
    }
  }

  private void checkPartitions(MoveSnapshot snapshot) {
    var source = snapshot.source();
    var target = snapshot.target();
    for (var partition : source.topology().partitions()) {
      boolean onSource = source.unavailable().contains(partition);
      refuseIf(
          onSource || target.unavailable().contains(partition),
          "Partition {} is offline, under-replicated or being reassigned on the {}. Wait until all its replicas are in sync and no reassignment is running.",
          partition,
          onSource ? "source" : "target");
    }
    for (var topic : target.topology().topics().keySet()) {
      int replicas = Math.min(source.topology().replicasOf(topic), snapshot.targetBrokers());
      refuseIf(
          target.topology().replicasOf(topic) < replicas,
          "Topic {} has a replication factor of {} on the target, and needs {}. Add replicas with kafka-reassign-partitions.sh, or use 'sluice switchover recopy {}'.",
          topic,
          target.topology().replicasOf(topic),
          replicas,
          topic);
    }
  }

  private void checkProducers(MoveSnapshot snapshot, MoveOptions options) {
    new TreeMap<>(snapshot.transactions())
        .forEach(
            (id, transaction) -> {
              refuseIf(
                  !hasEnded(transaction.state()),
                  "Transactional ID {} has an open transaction. Let its application complete the transaction, and then stop the application.",
                  id);
              refuseIf(
                  options.stoppedTransactionalIds().stream().noneMatch(id::startsWith)
                      && !hasNoRecords(transaction, snapshot),
                  "Transactional ID {} would fail after the move if its producer is running. Stop the producer for the move, and add the ID or a prefix of it to stoppedTransactionalIds.",
                  id);
              refuseIf(
                  snapshot.openOnTarget().contains(id),
                  "Transactional ID {} has an open transaction on the target, which the move would abort. Find out what uses it there.",
                  id);
            });
    int entries = snapshot.source().producers().values().stream().mapToInt(List::size).sum();
    found.addAll(ofProducerCount(entries));
  }

  public static List<String> ofProducerCount(int entries) {
    return entries <= ProducerTable.MAX_ENTRIES
        ? List.of()
        : List.of(
            "The source's partitions remember %,d producers, and the retries of only %,d can be recognized. Lower producer.id.expiration.ms on the source, but not below the producers' delivery.timeout.ms."
                .formatted(entries, ProducerTable.MAX_ENTRIES));
  }

  /**
   * Refuses a commit that the control log would reject, which would show only after the source is
   * claimed and the move can no longer be aborted.
   */
  public static List<String> ofCommitSize(String plan, String producers) {
    int bytes = (plan + producers).getBytes(UTF_8).length;
    return bytes <= ControlRecord.MAX_BYTES - BATCH_OVERHEAD_BYTES
        ? List.of()
        : List.of(
            "The list of the source's topics and producers takes %,d bytes, which exceeds the control log's limit of %,d. Lower producer.id.expiration.ms on the source, but not below the producers' delivery.timeout.ms."
                .formatted(bytes, ControlRecord.MAX_BYTES - BATCH_OVERHEAD_BYTES));
  }

  private void checkApis(MoveSnapshot snapshot) {
    var brokers = snapshot.target().apiVersions();
    for (var instance : snapshot.instances()) {
      for (var use : instance.switchover().map(SwitchoverStatus::apisInUse).orElse(List.of())) {
        boolean sasl =
            use.apiKey() == ApiKeys.SASL_HANDSHAKE.id
                || use.apiKey() == ApiKeys.SASL_AUTHENTICATE.id;
        // Every broker answers any version of ApiVersions. With logins, the proxy answers the SASL
        // requests itself.
        if (use.apiKey() != ApiKeys.API_VERSIONS.id && !(sasl && instance.mapsLogins())) {
          Optional<ApiKeys> api =
              ApiKeys.hasId(use.apiKey())
                  ? Optional.of(ApiKeys.forId(use.apiKey()))
                  : Optional.empty();
          boolean translated =
              api.filter(key -> TranslatedApis.contains(key, use.version())).isPresent();
          refuseIf(
              !translated
                  || !brokers.stream()
                      .allMatch(broker -> supports(broker, api.orElseThrow(), use.version())),
              "Client {} has used version {} of {}, which the {}. Stop or change the client, and then restart instance {} so that it forgets the client's requests.",
              use.clientId(),
              use.version(),
              api.map(key -> key.name).orElse("API " + use.apiKey()),
              translated ? "target does not support" : "map cannot translate",
              instance.name());
        }
      }
    }
    boolean newProtocol =
        brokers.stream()
            .allMatch(
                broker -> broker.finalizedFeatures().getOrDefault("group.version", (short) 0) > 0);
    snapshot
        .source()
        .groups()
        .forEach(
            (name, group) ->
                refuseIf(
                    group.type() == GroupType.CONSUMER && group.active() && !newProtocol,
                    "Group {} uses the consumer protocol, which is not enabled on the target. Upgrade the feature group.version there.",
                    name));
  }

  private static boolean supports(NodeApiVersions broker, ApiKeys api, short version) {
    var range = broker.apiVersion(api);
    return range != null && version >= range.minVersion() && version <= range.maxVersion();
  }

  /** Checks that the groups' offsets can be copied. The check is repeated during the pause. */
  static List<String> ofGroups(Map<String, Group> source, Map<String, Group> target) {
    var refusals = new Refusals();
    source.forEach(
        (name, group) -> {
          refusals.refuseIf(
              group.type() == GroupType.SHARE || group.type() == GroupType.STREAMS,
              "Group {} is a {} group, whose state cannot be copied. Stop its members and delete the group.",
              name,
              group.type());
          var copy = target.get(name);
          // An offset on the target was set by the operator, or while the partition was empty.
          group.assigned().stream()
              .filter(
                  it ->
                      !group.offsets().containsKey(it)
                          && (copy == null || !copy.offsets().containsKey(it)))
              .min(Comparator.comparing(TopicPartition::toString))
              .ifPresent(
                  partition ->
                      refusals.refuse(
                          "Group {} has no committed offset for its partition {}, so it would reset and could skip records. Let the group commit on that partition, or choose where it resumes: once the topic is copied, set its offset on the target with 'kafka-consumer-groups.sh --reset-offsets'.",
                          name,
                          partition));
        });
    target.forEach(
        (name, copy) -> {
          var group = source.get(name);
          refusals.refuseIf(
              copy.active() && group != null,
              "Group {} has members on the target, which the move would merge with the source's. Stop them, or give them another group.id. Members that an earlier move has disconnected expire after their session timeout.",
              name);
          if (!copy.active()) {
            copy.offsets().keySet().stream()
                .filter(
                    it ->
                        group == null
                            || !(group.offsets().containsKey(it) || group.assigned().contains(it)))
                .min(Comparator.comparing(TopicPartition::toString))
                .ifPresent(
                    partition ->
                        refusals.refuse(
                            "Group {} has an offset for {} only on the target, where a consumer would start from it. Delete the offset with 'kafka-consumer-groups.sh --delete-offsets'.",
                            name,
                            partition));
          }
        });
    return List.copyOf(refusals.found);
  }

  /**
   * Checks that the copies are complete, and have no unaccepted gaps. Repeated during the pause.
   */
  public static List<String> ofLogs(
      Map<TopicPartition, LogCursor> logs, TopicPatterns acceptedGaps) {
    var refusals = new Refusals();
    logs.forEach(
        (partition, log) -> {
          log.problem().ifPresent(refusals.found::add);
          if (log.problem().isEmpty()
              && log.isShifted()
              && !acceptedGaps.matches(partition.topic())) {
            refusals.found.add(ofGaps(partition.topic()));
          }
        });
    return List.copyOf(refusals.found);
  }

  static String ofGaps(String topic) {
    return "Topic %s has gaps on the source, from compaction or transactions, so the records before them get other offsets. Groups resume exactly, but a consumer that keeps its own position reads some records again. To accept that, add it to acceptGaps."
        .formatted(topic);
  }

  /** Checks that the target still has the source's first records. */
  public static List<String> ofStarts(Map<TopicPartition, Bounds> bounds) {
    var refusals = new Refusals();
    bounds.forEach(
        (partition, logs) ->
            refusals.refuseIf(
                logs.target().start() > logs.first(),
                "Partition {} lacks the source's records from offset {} on the target, which has deleted them. {}",
                partition,
                logs.source().start(),
                LogCursor.copyAgain(partition)));
    return List.copyOf(refusals.found);
  }

  /** Checks that both logs end where the comparison did. */
  public static List<String> ofEnds(
      Map<TopicPartition, Bounds> bounds, Map<TopicPartition, LogCursor> logs) {
    var refusals = new Refusals();
    bounds.forEach(
        (partition, ends) ->
            refusals.refuseIf(
                !requireNonNull(logs.get(partition))
                    .position()
                    .equals(new LogCursor.Offsets(ends.source().end(), ends.target().end())),
                "Partition {} was written to during the pause. Stop the producers that bypass the listed instances, on both clusters.",
                partition));
    return List.copyOf(refusals.found);
  }

  /** Checks, once the source is fenced, that the map still describes the topics that move. */
  public static List<String> ofTopology(Topology source, Topology target, SwitchoverMap map) {
    var refusals = new Refusals();
    Stream.concat(source.topics().keySet().stream(), map.topics().keySet().stream())
        .forEach(
            name -> {
              var mapped = map.topics().get(name);
              refusals.refuseIf(
                  mapped == null
                      || !matches(source.topics().get(name), mapped.sourceId(), mapped)
                      || !matches(target.topics().get(name), mapped.targetId(), mapped),
                  "Topic {} was created, deleted or given more partitions during the attempt.",
                  name);
            });
    refusals.refuseIf(
        source.maxLeaderEpoch() >= map.epochShift(),
        "A leader epoch of the source has reached the map's shift of {}. Try again.",
        map.epochShift());
    return List.copyOf(refusals.found);
  }

  private static boolean matches(
      Topology.@Nullable Topic topic, Uuid id, SwitchoverMap.Topic mapped) {
    return topic != null
        && topic.id().equals(id)
        && topic.partitions().size() == mapped.deltas().size();
  }
}
