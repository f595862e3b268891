package dev.sluice.switchover;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toCollection;

import dev.sluice.filters.switchover.ProducerTable;
import dev.sluice.filters.switchover.SwitchoverFilterFactory;
import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.lifecycle.switchover.ControlLog;
import dev.sluice.lifecycle.switchover.FenceLog;
import dev.sluice.switchover.GroupOffsets.Group;
import dev.sluice.switchover.LogComparison.Bounds;
import dev.sluice.switchover.ProxyInstance.SwitchoverStatus;
import java.io.IOException;
import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.clients.NodeApiVersions;
import org.apache.kafka.clients.admin.TransactionState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;
import org.slf4j.helpers.MessageFormatter;

/**
 * Decides why a switchover must not start. Each refusal names its object and the remedy. No I/O.
 */
final class Refusals {

  /** The source's brokers can still hand out the rest of their blocks. */
  static final long PRODUCER_ID_BLOCK = 1_000;

  private static final String PREPARE = "Run 'sluice switchover prepare'.";
  private static final Set<TransactionState> ENDED =
      Set.of(
          TransactionState.EMPTY,
          TransactionState.COMPLETE_COMMIT,
          TransactionState.COMPLETE_ABORT);

  private final Set<String> found = new LinkedHashSet<>();

  private Refusals() {}

  /** Checks everything but the records. */
  static List<String> of(Situation situation, Preflight.Options options) {
    var refusals = new Refusals();
    refusals.found.addAll(situation.obstacles());
    refusals.checkInstances(situation);
    refusals.checkTopics(situation);
    refusals.checkProducers(situation, options);
    refusals.checkAccess(situation);
    refusals.checkApis(situation);
    refusals.found.addAll(ofGroups(situation.source().groups(), situation.target().groups()));
    return List.copyOf(refusals.found);
  }

  /** Checks that no attempt is committed or unfinished. */
  static List<String> ofControlLogs(ControlLog control, FenceLog fence) {
    if (control.isCommitted()) {
      return List.of("The virtual cluster has already moved. A second move is not supported.");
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

  /** Checks that no topic is fenced, when neither log has an attempt that would explain it. */
  static List<String> ofFence(Map<String, TopicSettings> source) {
    return source.entrySet().stream()
        .filter(topic -> topic.getValue().isFenced())
        .map(
            topic ->
                "Topic %s is fenced on the source by max.message.bytes=%s, and no log of this switchover explains that. If its clients have moved to another cluster, it must stay so."
                    .formatted(topic.getKey(), topic.getValue().get(TopicSettings.MAX_BYTES)))
        .toList();
  }

  /** Checks that the target's topics with the names of those that move are their copies. */
  static List<String> ofForeignTopics(Topology target, Preparation preparation) {
    return target.topics().entrySet().stream()
        .filter(topic -> preparation.isForeign(topic.getValue().id()))
        .map(
            topic ->
                "Topic %s had records on the target before 'prepare', so it is not this switchover's copy. Find out what uses it there, such as a Connect worker, and give that another topic."
                    .formatted(topic.getKey()))
        .toList();
  }

  static String sameCluster(String clusterId) {
    return "The source and the target are the same Kafka cluster, %s. Correct their bootstrapServers."
        .formatted(clusterId);
  }

  /** Returns what the operator should know about a move that is not refused. */
  static List<String> warningsOf(Situation situation, Map<TopicPartition, LogCursor> logs) {
    var warnings = new TreeSet<String>();
    var source = situation.source();
    for (var topic : situation.extraTopics().keySet()) {
      warnings.add(
          "Topic %s exists only on the target, where clients can read it.".formatted(topic));
    }
    source
        .settings()
        .forEach(
            (topic, settings) -> {
              var own = situation.ownSettingsOf(topic).orElseThrow();
              for (var key :
                  settings.findOverridesMissingIn(situation.target().settingsOf(topic), own)) {
                warnings.add(
                    "Topic %s has %s=%s on the source, but will have another value on the target. To keep it, set it there after the move."
                        .formatted(topic, key, settings.get(key)));
              }
            });
    logs.forEach(
        (partition, log) -> {
          if (log.isShifted()) {
            warnings.add(
                "Partition %s has gaps. A consumer that does not resume from its group's commit goes back by up to %d records."
                    .formatted(partition, log.shift()));
          }
        });
    source
        .groups()
        .forEach(
            (name, group) -> {
              if (group.active()
                  && source.topology().topics().keySet().stream()
                      .anyMatch(
                          topic -> topic.startsWith(name + "-") && topic.endsWith("-changelog"))) {
                warnings.add(
                    "Kafka Streams application %s processes its uncommitted records again after the move, so its counts and sums can stay too high. To avoid that, stop it for the move."
                        .formatted(name));
              }
            });
    var controlTopic = ControlLog.topicFor(situation.prefix());
    var writers =
        situation.target().acls().stream()
            .filter(acl -> allowsWriting(acl, controlTopic))
            .map(acl -> acl.entry().principal())
            .collect(toCollection(TreeSet::new));
    if (writers.size() > 1 || writers.contains("User:*")) {
      warnings.add(
          "%s may write to topic %s on the target, and so move the clients. Only this command's principal needs that."
              .formatted(String.join(", ", writers), controlTopic));
    }
    return List.copyOf(warnings);
  }

  private static boolean allowsWriting(AclBinding acl, String topic) {
    return acl.entry().permissionType() == AclPermissionType.ALLOW
        && Set.of(AclOperation.WRITE, AclOperation.ALL).contains(acl.entry().operation())
        && new ResourcePatternFilter(ResourceType.TOPIC, topic, PatternType.MATCH)
            .matches(acl.pattern());
  }

  /** Fails with the first refusal. */
  static void requireNone(List<String> refusals) throws IOException {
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

  private void checkInstances(Situation situation) {
    var sourceId = situation.source().topology().clusterId();
    var prefix = situation.prefix();
    var targetId = situation.target().topology().clusterId();
    if (sourceId.equals(targetId)) {
      found.add(sameCluster(sourceId));
    }
    for (var instance : situation.instances()) {
      var name = instance.name();
      var status = instance.switchover();
      if (status.filter(SwitchoverStatus::hasMoved).isPresent()) {
        refuse(
            "The virtual cluster on instance {} has already moved, and cannot move again.", name);
        continue;
      }
      refuseIf(
          !instance.prefix().equals(prefix),
          "Instance {} has the topic prefix '{}' instead of '{}'. Give all instances the same configuration.",
          name,
          instance.prefix(),
          prefix);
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
                      "Virtual cluster {} on instance {} uses the same topics, and would stay on the fenced source. Drain it for good, or give the two separate TopicPrefix filters.",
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
            "Instance {} has another Kafka cluster in switchover.to than the target, {}. Correct one of them.",
            name,
            targetId);
      }
    }
  }

  private void checkTopics(Situation situation) {
    var source = situation.source();
    var target = situation.target();
    situation
        .hiddenTopics()
        .forEach(
            topic ->
                refuse(
                    "Topic {} is hidden on the source. Grant the command's principal Describe, DescribeConfigs, AlterConfigs and Read on it.",
                    topic));
    refuseIf(situation.preparation().isEmpty(), "The switchover is not prepared. {}", PREPARE);
    found.addAll(ofFence(source.settings()));
    situation
        .preparation()
        .ifPresent(prepared -> found.addAll(ofForeignTopics(target.topology(), prepared)));
    // A whole cluster's target can have topics of its own, such as the mirror's.
    situation
        .extraTopics()
        .forEach(
            (topic, id) -> {
              if (situation
                  .preparation()
                  .flatMap(prepared -> prepared.settingsOf(id))
                  .isPresent()) {
                refuse(
                    "Topic {} was deleted on the source, but its copy is still on the target. Delete it there.",
                    topic);
              } else {
                refuseIf(
                    !situation.prefix().isEmpty(),
                    "Topic {} exists only on the target, where the tenant could read it. Find out what uses it there.",
                    topic);
              }
            });
    refuseIf(
        source.topology().topics().isEmpty(),
        "The source has no topic with the prefix '{}', so there is nothing to move. Change targetCluster with a reload instead.",
        situation.prefix());
    for (var topic : source.topology().topics().keySet()) {
      var settings = source.settingsOf(topic);
      var copy = target.settingsOf(topic);
      int partitions = source.topology().partitionCount(topic);
      int copied = target.topology().partitionCount(topic);
      refuseIf(
          topic.endsWith("heartbeats"),
          "Topic {} cannot move, because MirrorMaker renames topics that end in 'heartbeats'. Use another name.",
          topic);
      refuseIf(
          copied == 0,
          "Topic {} is missing or hidden on the target. Run 'sluice switchover prepare', and let the mirror copy it.",
          topic);
      if (copied > 0) {
        refuseIf(
            copied != partitions,
            "Topic {} has {} partitions on the source and {} on the target. Add the missing ones.",
            topic,
            partitions,
            copied);
        refuseIf(
            situation.preparation().isPresent()
                && (!copy.isCopying() || situation.ownSettingsOf(topic).isEmpty()),
            "Topic {} does not have the settings for copying on the target, so it could delete or reject records there. {}",
            topic,
            PREPARE);
        settings
            .findLackingIn(copy)
            .forEach(
                key ->
                    refuse(
                        "Topic {} has {}={} on the source, but {} on the target. {}",
                        topic,
                        key,
                        settings.get(key),
                        copy.get(key),
                        PREPARE));
      }
    }
    for (var partition : source.topology().partitions()) {
      boolean onSource = source.unavailable().contains(partition);
      refuseIf(
          onSource || target.unavailable().contains(partition),
          "Partition {} is offline, under-replicated or being reassigned on the {}. Wait until that has ended.",
          partition,
          onSource ? "source" : "target");
    }
  }

  private void checkProducers(Situation situation, Preflight.Options options) {
    new TreeMap<>(situation.transactions())
        .forEach(
            (id, transaction) -> {
              if (!ENDED.contains(transaction.state())) {
                refuse(
                    "Transactional ID {} has an open transaction. Let its application complete it, and then stop that.",
                    id);
              } else {
                refuseIf(
                    options.stoppedTransactionalIds().stream().noneMatch(id::startsWith),
                    "Transactional ID {} would fail after the move if its producer is running. Stop it, and add the ID or a prefix of it to stoppedTransactionalIds.",
                    id);
              }
            });
    int entries = situation.source().producers().values().stream().mapToInt(List::size).sum();
    found.addAll(ofProducerCount(entries));
    long used = situation.source().producerIds().getMax();
    long next = situation.target().producerIds().getMin();
    refuseIf(
        next <= used + PRODUCER_ID_BLOCK,
        "The source has reached producer ID {}, but the target hands out {}. Producers that share an ID lose records. Run 'sluice switchover prepare' again.",
        used,
        next);
    situation
        .target()
        .producers()
        .forEach(
            (partition, producers) ->
                refuseIf(
                    producers.stream()
                        .anyMatch(producer -> producer.producerId() <= used + PRODUCER_ID_BLOCK),
                    "Topic {} was written to on the target with a producer ID that a client may have too, which loses records. Run 'prepare', restart the mirror, and wait for the target's producer.id.expiration.ms.",
                    partition.topic()));
  }

  static List<String> ofProducerCount(int entries) {
    return entries <= ProducerTable.MAX_ENTRIES
        ? List.of()
        : List.of(
            "The source's partitions remember %,d producers, and the retries of only %,d can be recognized. Lower its producer.id.expiration.ms, but not below the producers' delivery.timeout.ms."
                .formatted(entries, ProducerTable.MAX_ENTRIES));
  }

  private void checkAccess(Situation situation) {
    var users =
        situation.instances().stream()
            .flatMap(instance -> instance.users().stream())
            .collect(toCollection(TreeSet::new));
    for (var user : users) {
      for (var mechanism : situation.source().scramUsers().getOrDefault(user, Set.of())) {
        refuseIf(
            !situation.target().scramUsers().getOrDefault(user, Set.of()).contains(mechanism),
            "User {} is connected, but has no {} credential on the target. Create it with the same password.",
            user,
            mechanism.mechanismName());
      }
    }
    situation.source().acls().stream()
        .filter(
            acl ->
                applies(acl, situation.prefix(), users) && !situation.target().acls().contains(acl))
        .sorted(Comparator.comparing(AclBinding::toString))
        .forEach(
            acl ->
                refuse(
                    "The target lacks the ACL {} {} for {} from host {} on {} {} {}. Create it there.",
                    acl.entry().permissionType(),
                    acl.entry().operation(),
                    acl.entry().principal(),
                    acl.entry().host(),
                    acl.pattern().patternType(),
                    acl.pattern().resourceType(),
                    acl.pattern().name()));
  }

  /** The ACLs of the cluster itself are also those of its brokers and operators. */
  private static boolean applies(AclBinding acl, String prefix, Set<String> users) {
    var name = acl.pattern().name();
    return switch (acl.pattern().resourceType()) {
      case TOPIC, GROUP, TRANSACTIONAL_ID ->
          Topology.moves(name, prefix)
              || (acl.pattern().patternType() == PatternType.PREFIXED
                  ? prefix.startsWith(name)
                  : name.equals("*"));
      default ->
          users.contains(acl.entry().principal().replaceFirst("^User:", ""))
              || acl.entry().principal().equals("User:*");
    };
  }

  private void checkApis(Situation situation) {
    var brokers = situation.target().apiVersions();
    for (var instance : situation.instances()) {
      for (var use : instance.switchover().map(SwitchoverStatus::apisInUse).orElse(List.of())) {
        // Every broker answers ApiVersions, whatever its version.
        if (use.apiKey() != ApiKeys.API_VERSIONS.id) {
          var api = Optional.of(use.apiKey()).filter(ApiKeys::hasId).map(ApiKeys::forId);
          boolean translated =
              api.filter(key -> SwitchoverFilterFactory.translates(key, use.version())).isPresent();
          refuseIf(
              !translated
                  || !brokers.stream()
                      .allMatch(broker -> supports(broker, api.orElseThrow(), use.version())),
              "Client {} has used version {} of {}, which the {}. Stop or change the client, and then restart instance {} so that it forgets this.",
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
    situation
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

  /** Checks the groups, which is repeated during the pause. */
  static List<String> ofGroups(Map<String, Group> source, Map<String, Group> target) {
    var refusals = new Refusals();
    source.forEach(
        (name, group) -> {
          refusals.refuseIf(
              group.type() == GroupType.SHARE || group.type() == GroupType.STREAMS,
              "Group {} is a {} group, whose state cannot be copied. Stop its members and delete it.",
              name,
              group.type());
          firstMissing(group.assigned(), group)
              .ifPresent(
                  partition ->
                      refusals.refuse(
                          "Group {} has no committed offset for its partition {}, so it would reset and could skip records. Let it commit there, or stop it and set the offset.",
                          name,
                          partition));
        });
    target.forEach(
        (name, copy) -> {
          var group = source.get(name);
          refusals.refuseIf(
              copy.active() && group != null,
              "Group {} has members on the target, so its offsets cannot be copied. Stop them.",
              name);
          if (!copy.active()) {
            (group == null
                    ? copy.offsets().keySet().stream().findAny()
                    : firstMissing(copy.offsets().keySet(), group))
                .ifPresent(
                    partition ->
                        refusals.refuse(
                            "Group {} has an offset for {} only on the target, where a consumer would start from it. Delete it with 'kafka-consumer-groups.sh --delete-offsets'.",
                            name,
                            partition));
          }
        });
    return List.copyOf(refusals.found);
  }

  private static Optional<TopicPartition> firstMissing(
      Set<TopicPartition> partitions, Group group) {
    return partitions.stream()
        .filter(partition -> !group.offsets().containsKey(partition))
        .min(Comparator.comparing(TopicPartition::toString));
  }

  /** Checks the comparison, which continues during the pause. */
  static List<String> ofLogs(Map<TopicPartition, LogCursor> logs, boolean allowGaps) {
    var refusals = new Refusals();
    logs.forEach(
        (partition, log) -> {
          log.problem().ifPresent(refusals.found::add);
          refusals.refuseIf(
              log.problem().isEmpty() && log.isShifted() && !allowGaps,
              "Partition {} has gaps on the source, from compaction or transactions, so the records before them get other offsets. Groups resume exactly, but a consumer that keeps its own position would go back by up to {} records. Accept that with --allow-gaps.",
              partition,
              log.shift());
        });
    return List.copyOf(refusals.found);
  }

  /** Checks that the target still has the source's first records. */
  static List<String> ofStarts(Map<TopicPartition, Bounds> bounds) {
    var refusals = new Refusals();
    bounds.forEach(
        (partition, logs) ->
            refusals.refuseIf(
                logs.target().start() > logs.first(),
                "Partition {} lacks the source's records from offset {} on the target, which has deleted them. {}",
                partition,
                logs.source().start(),
                LogCursor.COPY_AGAIN));
    return List.copyOf(refusals.found);
  }

  /** Checks that both logs end where the comparison did. */
  static List<String> ofEnds(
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

  /** Checks that the map describes the topics that move, which is repeated behind the fence. */
  static List<String> ofTopology(Topology source, Topology target, SwitchoverMap map) {
    var refusals = new Refusals();
    Stream.concat(source.topics().keySet().stream(), map.topics().keySet().stream())
        .forEach(
            name -> {
              var mapped = map.topics().get(name);
              refusals.refuseIf(
                  mapped == null
                      || !matches(source.topics().get(name), mapped.sourceId(), mapped)
                      || !matches(target.topics().get(name), mapped.targetId(), mapped),
                  "Topic {} was created, deleted or given more partitions meanwhile. Run 'prepare', and try again.",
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
