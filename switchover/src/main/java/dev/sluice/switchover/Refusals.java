package dev.sluice.switchover;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toCollection;

import dev.sluice.filters.switchover.SwitchoverFilterFactory;
import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.switchover.GroupOffsets.Group;
import dev.sluice.switchover.ProxyInstance.MapStatus;
import java.io.IOException;
import java.time.Duration;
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
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.resource.PatternType;
import org.jspecify.annotations.Nullable;
import org.slf4j.helpers.MessageFormatter;

/**
 * Decides why a switchover must not start. Each refusal names its object and the remedy. No I/O.
 */
final class Refusals {

  /** The default of {@code transaction.max.timeout.ms}. */
  static final Duration RECENT_TRANSACTION = Duration.ofMinutes(15);

  /** The source's brokers can still hand out the rest of their blocks. */
  static final long PRODUCER_ID_BLOCK = 1_000;

  private static final String PLAN_AGAIN =
      "Run 'sluice switchover plan' again, and reload the instances if the map changes.";
  private static final Set<TransactionState> ENDED =
      Set.of(
          TransactionState.EMPTY,
          TransactionState.COMPLETE_COMMIT,
          TransactionState.COMPLETE_ABORT);

  private final Set<String> found = new LinkedHashSet<>();

  private Refusals() {}

  /**
   * What the command intends.
   *
   * @param plan empty until the logs have been found equal
   * @param starting whether the instances must have the plan's map
   * @param logs empty until they have been compared
   */
  record Intent(
      Optional<SwitchoverPlan> plan,
      boolean starting,
      boolean allowGaps,
      Map<TopicPartition, LogCursor> logs) {}

  static List<String> of(Situation situation, Intent intent) {
    var refusals = new Refusals();
    if (situation.attempt().state() != Markers.State.NOT_STARTED) {
      return List.of(
          situation.attempt().state() == Markers.State.UNDECIDED
              ? "Attempt "
                  + situation.attempt().number()
                  + " is unfinished. Wait for it, or run 'sluice switchover abort'."
              : "The virtual cluster has already moved. Keep its map file as it is; a second move is not supported.");
    }
    refusals.found.addAll(situation.obstacles());
    refusals.checkInstances(situation, intent);
    refusals.checkTopics(situation);
    refusals.checkProducers(situation);
    refusals.checkAccess(situation);
    refusals.checkApis(situation);
    refusals.found.addAll(ofGroups(situation.source().groups(), situation.target().groups()));
    refusals.found.addAll(ofLogs(intent.logs(), intent.plan()));
    refusals.checkGaps(situation, intent);
    intent.plan().ifPresent(plan -> refusals.checkPlan(situation, plan));
    return List.copyOf(refusals.found);
  }

  /** Returns what the mirror has not copied, and that may be intended: deletions and settings. */
  static List<String> warningsOf(Situation situation, Map<TopicPartition, LogCursor> logs) {
    var warnings = new TreeSet<String>();
    situation
        .extraTopics()
        .forEach(
            topic ->
                warnings.add(
                    "Topic %s exists only on the target, where clients can read it. Delete it if it was deleted on the source."
                        .formatted(topic)));
    situation
        .source()
        .settings()
        .forEach(
            (topic, settings) ->
                settings
                    .findOverridesMissingIn(situation.target().settingsOf(topic))
                    .forEach(
                        key ->
                            warnings.add(
                                "Topic %s has %s=%s on the source, but another value on the target. Set it there to keep it."
                                    .formatted(topic, key, settings.get(key)))));
    logs.forEach(
        (partition, log) -> {
          var original = situation.source().logs().get(partition);
          var copy = situation.target().logs().get(partition);
          if (original != null && copy != null && original.start() - log.delta() > copy.start()) {
            warnings.add(
                "Partition %s has records on the target that the source has deleted. To keep them unreadable, delete those before offset %d there."
                    .formatted(partition, original.start() - log.delta()));
          }
        });
    return List.copyOf(warnings);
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

  private void checkInstances(Situation situation, Intent intent) {
    var sourceId = situation.source().topology().clusterId();
    var prefix = situation.prefix();
    refuseIf(
        sourceId.equals(situation.target().topology().clusterId()),
        "The source and the target are the same Kafka cluster, {}. Correct their bootstrapServers.",
        sourceId);
    for (var instance : situation.instances()) {
      var name = instance.name();
      if (instance.map().filter(MapStatus::hasMoved).isPresent()) {
        refuse(
            "The virtual cluster on instance {} has already moved with a map, and cannot move again. Stop its clients, and point targetCluster to the current cluster without the map.",
            name);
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
                      "Virtual cluster {} on instance {} uses the same topics, and would stay on the fenced source. Remove it, or give both a TopicPrefix.",
                      neighbor,
                      name));
      if (intent.starting()) {
        var hash = intent.plan().orElseThrow().map().hash();
        refuseIf(
            instance.map().filter(map -> map.mapHash().equals(hash)).isEmpty(),
            "Instance {} has {} instead of map {}. Give it the map file, set 'switchover' in its configuration and reload it.",
            name,
            instance.map().map(map -> "map " + map.mapHash()).orElse("no map"),
            hash);
        instance
            .map()
            .map(MapStatus::error)
            .ifPresent(
                error ->
                    refuse(
                        "Instance {} cannot follow the switchover. Check its 'switchover.to' settings: {}",
                        name,
                        error));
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
    // A whole cluster's target can have topics of its own, such as the mirror's.
    situation
        .extraTopics()
        .forEach(
            topic ->
                refuseIf(
                    !situation.prefix().isEmpty(),
                    "Topic {} exists only on the target, where the tenant could read it. Delete it there.",
                    topic));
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
          settings.isFenced(),
          "Topic {} is fenced on the source. Run 'sluice switchover abort', or restore its max.message.bytes.",
          topic);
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
            copy.hasLogAppendTime(),
            "Topic {} has LogAppendTime on the target, which overwrites the mirrored timestamps. Set message.timestamp.type=CreateTime there; 'run' restores it.",
            topic);
        settings
            .findLackingIn(copy)
            .forEach(
                key ->
                    refuse(
                        "Topic {} has {}={} on the source, but {} on the target. Set the source's value there.",
                        topic,
                        key,
                        settings.get(key),
                        copy.get(key)));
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

  private void checkProducers(Situation situation) {
    long recentMs = situation.now().minus(RECENT_TRANSACTION).toEpochMilli();
    new TreeMap<>(situation.transactions())
        .forEach(
            (id, transaction) -> {
              boolean open = !ENDED.contains(transaction.state());
              // A fenced ID is empty, but Kafka 3.9 keeps the start time of its last transaction.
              boolean recent =
                  transaction.state() != TransactionState.EMPTY
                      && transaction.transactionStartTimeMs().orElse(0) > recentMs;
              refuseIf(
                  open || recent,
                  "Transactional ID {} {}, and a transactional producer would fail after the move. Stop it, and wait {} minutes or end it with 'kafka-transactions.sh forceTerminateTransaction'.",
                  id,
                  open ? "has an open transaction" : "was recently active",
                  RECENT_TRANSACTION.toMinutes());
            });
    long used = situation.source().producerIds().getMax();
    long next = situation.target().producerIds().getMin();
    refuseIf(
        next <= used + PRODUCER_ID_BLOCK,
        "The source has reached producer ID {}, but the target hands out {}. Producers that share an ID lose records. Run 'sluice switchover prepare' again.",
        used,
        next);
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
      for (var use : instance.map().map(MapStatus::apisInUse).orElse(List.of())) {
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
  static List<String> ofLogs(Map<TopicPartition, LogCursor> logs, Optional<SwitchoverPlan> plan) {
    var refusals = new Refusals();
    logs.forEach(
        (partition, log) -> {
          log.problem().ifPresent(refusals.found::add);
          refusals.refuseIf(
              log.problem().isEmpty()
                  && plan.isPresent()
                  && plan.get().delta(partition) != log.delta(),
              "Partition {} has got a gap on the source, which changes its delta to {}. {}",
              partition,
              log.delta(),
              PLAN_AGAIN);
        });
    return List.copyOf(refusals.found);
  }

  private void checkGaps(Situation situation, Intent intent) {
    intent
        .logs()
        .forEach(
            (partition, log) -> {
              long start =
                  situation.target().logs().getOrDefault(partition, new LogRange(0, 0)).start();
              if (log.problem().isEmpty() && log.isShifted()) {
                refuseIf(
                    !intent.allowGaps() && !intent.starting(),
                    "Partition {} has gaps on the source, from compaction or transactions, so the records before them get other offsets. Consumers there, and Kafka Streams stores that restore from it, would read some records again. Accept that with --allow-gaps.",
                    partition);
                refuseIf(
                    start > 0 && log.comparedFrom() - log.delta() < start,
                    "Partition {} has gaps, and a consumer at its offset {} would be sent before the start of the target's log and reset. If no consumer is that far behind, exclude older records with --since.",
                    partition,
                    log.comparedFrom());
              }
            });
  }

  private void checkPlan(Situation situation, SwitchoverPlan plan) {
    var source = situation.source();
    found.addAll(ofTopology(source.topology(), situation.target().topology(), plan));
    refuseIf(
        !plan.map().prefix().equals(situation.prefix()),
        "The map is for the topic prefix '{}'. {}",
        plan.map().prefix(),
        PLAN_AGAIN);
    source
        .settings()
        .forEach(
            (topic, settings) -> {
              var planned = plan.topics().get(topic);
              refuseIf(
                  planned != null
                      && !settings.isFenced()
                      && (planned.logAppendTime() != settings.hasLogAppendTime()
                          || !settings
                              .override(TopicSettings.MAX_BYTES)
                              .equals(Optional.ofNullable(planned.maxMessageBytes()))),
                  "Topic {} has changed its max.message.bytes or message.timestamp.type since the plan. {}",
                  topic,
                  PLAN_AGAIN);
            });
    source
        .groups()
        .forEach(
            (name, group) ->
                GroupOffsets.translate(group, plan)
                    .forEach(
                        (partition, translated) -> {
                          var log = source.logs().get(partition);
                          var copy = situation.target().logs().get(partition);
                          refuseIf(
                              log != null
                                  && copy != null
                                  && requireNonNull(group.offsets().get(partition)).offset()
                                      >= log.start()
                                  && translated.offset() < copy.start(),
                              "Group {} has yet to read records of {} that the target has deleted. Let it catch up.",
                              name,
                              partition);
                        }));
  }

  /** Checks that the map describes the topics that move, which is repeated behind the fence. */
  static List<String> ofTopology(Topology source, Topology target, SwitchoverPlan plan) {
    var refusals = new Refusals();
    var map = plan.map();
    Stream.concat(source.topics().keySet().stream(), map.topics().keySet().stream())
        .forEach(
            name -> {
              var mapped = map.topics().get(name);
              refusals.refuseIf(
                  mapped == null
                      || !matches(source.topics().get(name), mapped.sourceId(), mapped)
                      || !matches(target.topics().get(name), mapped.targetId(), mapped),
                  "Topic {} was created, deleted or given more partitions since the plan. {}",
                  name,
                  PLAN_AGAIN);
            });
    refusals.refuseIf(
        source.maxLeaderEpoch() >= map.epochShift(),
        "A leader epoch of the source has reached the map's shift of {}. {}",
        map.epochShift(),
        PLAN_AGAIN);
    return List.copyOf(refusals.found);
  }

  private static boolean matches(
      Topology.@Nullable Topic topic, Uuid id, SwitchoverMap.Topic mapped) {
    return topic != null
        && topic.id().equals(id)
        && topic.partitions().size() == mapped.deltas().size();
  }
}
