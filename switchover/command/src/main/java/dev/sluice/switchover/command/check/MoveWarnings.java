package dev.sluice.switchover.command.check;

import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.command.compare.LogCursor;
import dev.sluice.switchover.protocol.ControlRecord;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.internals.Topic;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;

/** Finds what the operator should know about a move, although it does not prevent it. No I/O. */
final class MoveWarnings {

  /** The prefix of the Connect worker's internal topics in {@code docs/proxy/switchover.md}. */
  private static final String WORKER_TOPIC_PREFIX = "__mirror_";

  private MoveWarnings() {}

  /** Returns the warnings, with those about applications first. */
  static List<String> of(
      MoveSnapshot snapshot, Map<TopicPartition, LogCursor> logs, MoveOptions options) {
    var warnings = new ArrayList<String>();
    addGroups(snapshot, warnings);
    addTransactions(snapshot, options, warnings);
    addTopics(snapshot, warnings);
    var shifts = new TreeMap<String, Long>();
    logs.forEach(
        (partition, log) -> {
          if (log.problem().isEmpty() && log.isShifted()) {
            shifts.merge(partition.topic(), log.shift(), Math::max);
          }
        });
    logs.values().stream()
        .filter(LogCursor::lacksTimestamps)
        .map(log -> log.partition().topic())
        .distinct()
        .forEach(
            topic ->
                warnings.add(
                    "Topic %s has records without a timestamp, which get the time at which the mirror copied them."
                        .formatted(topic)));
    shifts.forEach(
        (topic, shift) ->
            warnings.add(
                "Topic %s has gaps. A consumer that does not resume from its group's commit goes back by up to %d records in a partition."
                    .formatted(topic, shift)));
    addRecordChanges(snapshot, warnings);
    addSettings(snapshot, warnings);
    addWriters(snapshot, warnings);
    return warnings;
  }

  private static void addGroups(MoveSnapshot snapshot, List<String> warnings) {
    var source = snapshot.source();
    var running = new ArrayList<String>();
    new TreeMap<>(source.groups())
        .forEach(
            (name, group) -> {
              if (!group.active() || (group.assigned().isEmpty() && group.offsets().isEmpty())) {
                return;
              }
              if (source.topology().topics().keySet().stream()
                  .anyMatch(topic -> isStreamsTopic(name, topic))) {
                warnings.add(
                    "Kafka Streams application %s processes its uncommitted records again after the move, so its counts and sums can stay too high. To avoid that, stop it for the move."
                        .formatted(name));
              } else {
                running.add(name);
              }
            });
    if (!running.isEmpty()) {
      warnings.add(
          "These groups process their uncommitted records again after the move, as after a crash: %s. If that matters to a group, stop its consumers for the move."
              .formatted(String.join(", ", running)));
    }
  }

  private static boolean isStreamsTopic(String application, String topic) {
    return topic.startsWith(application + "-")
        && (topic.endsWith("-changelog") || topic.endsWith("-repartition"));
  }

  private static void addTopics(MoveSnapshot snapshot, List<String> warnings) {
    var topics = snapshot.topics();
    var scope = snapshot.scope();
    var extra = new TreeSet<>(topics.extraTopics());
    if (!topics.leftovers().isEmpty()) {
      warnings.add(
          "The target still has %d fenced topics that these clients have left in an earlier move. 'run' asks before it deletes them. It then copies the source's current topics, unless they are excluded."
              .formatted(topics.leftovers().size()));
    }
    for (var topic : topics.source().topics().keySet()) {
      if (topic.startsWith(scope.prefix())
          && !scope.moves(topic)
          && !Topic.isInternal(topic)
          && !topic.startsWith(ControlRecord.TOPIC_PREFIX)
          && !topic.startsWith(WORKER_TOPIC_PREFIX)) {
        warnings.add(
            "Topic %s stays on the source, because %s. After the move, its clients %s."
                .formatted(
                    topic,
                    scope.covers(topic) ? "it is excluded" : "its name marks it as internal",
                    extra.remove(topic)
                            || (!scope.covers(topic) && topics.target().topics().containsKey(topic))
                        ? "get the target's topic of that name, with other records and offsets"
                        : "get UNKNOWN_TOPIC_OR_PARTITION, or an empty topic if the target creates topics automatically"));
      }
    }
    for (var topic : extra) {
      warnings.add(
          "Topic %s exists only on the target, where clients can read it.".formatted(topic));
    }
  }

  private static void addTransactions(
      MoveSnapshot snapshot, MoveOptions options, List<String> warnings) {
    var ids = new TreeMap<>(snapshot.transactions());
    ids.entrySet()
        .removeIf(
            id ->
                !Refusals.hasNoRecords(id.getValue(), snapshot)
                    || options.stoppedTransactionalIds().stream()
                        .anyMatch(id.getKey()::startsWith));
    if (!ids.isEmpty()) {
      warnings.add(
          "These transactional IDs have not written to a topic that moves lately: %s. A producer that is still running with such an ID fails after the move and must be restarted."
              .formatted(String.join(", ", ids.keySet())));
    }
  }

  /** Lists the ways in which a copy differs from its original. */
  private static void addRecordChanges(MoveSnapshot snapshot, List<String> warnings) {
    var compacted = new ArrayList<String>();
    var stamped = new ArrayList<String>();
    snapshot
        .source()
        .settings()
        .forEach(
            (topic, settings) -> {
              if (settings.isCompacted()) {
                compacted.add(topic);
              }
              if (settings
                  .get(TopicSettings.TIMESTAMP_TYPE)
                  .equals(TopicSettings.LOG_APPEND_TIME)) {
                stamped.add(topic);
              }
              RetentionLimits.findRaised(snapshot, topic)
                  .ifPresent(
                      limit ->
                          warnings.add(
                              "Topic %s gets retention.bytes=%d instead of %d, because %s. You can lower the limit again once the groups have read the copied records, or new records have replaced them."
                                  .formatted(
                                      topic,
                                      limit,
                                      settings.retentionBytes().orElseThrow(),
                                      limit < 0
                                          ? "the target does not report the size of its copy"
                                          : "its copy is larger than the original")));
            });
    if (!compacted.isEmpty()) {
      warnings.add(
          "Until the target has compacted these topics, consumers can read values there that the source has compacted away: %s."
              .formatted(String.join(", ", compacted)));
    }
    if (!stamped.isEmpty()) {
      warnings.add(
          "The copied records of these topics keep their timestamps, but consumers see the type CreateTime instead of LogAppendTime: %s."
              .formatted(String.join(", ", stamped)));
    }
  }

  private static void addSettings(MoveSnapshot snapshot, List<String> warnings) {
    snapshot
        .source()
        .settings()
        .forEach(
            (topic, settings) -> {
              var keys =
                  snapshot
                      .ownSettingsOf(topic)
                      .map(
                          own ->
                              settings.findOverridesMissingIn(
                                  snapshot.target().settingsOf(topic), own))
                      .orElse(List.of());
              for (var key : keys) {
                warnings.add(
                    "Topic %s has %s=%s on the source, but will have another value on the target. To keep the source's value, set it on the target after the move."
                        .formatted(topic, key, settings.get(key)));
              }
            });
  }

  private static void addWriters(MoveSnapshot snapshot, List<String> warnings) {
    var controlTopic = snapshot.scope().controlTopic();
    var writers =
        snapshot.target().acls().orElse(Set.of()).stream()
            .filter(acl -> allowsWriting(acl, controlTopic))
            .map(acl -> acl.entry().principal())
            .collect(Collectors.toCollection(TreeSet::new));
    if (writers.size() > 1 || writers.contains("User:*")) {
      warnings.add(
          "%s may write to topic %s on the target, and so move the clients. Only this command's principal needs Write on that topic."
              .formatted(String.join(", ", writers), controlTopic));
    }
  }

  private static boolean allowsWriting(AclBinding acl, String topic) {
    return acl.entry().permissionType() == AclPermissionType.ALLOW
        && Set.of(AclOperation.WRITE, AclOperation.ALL).contains(acl.entry().operation())
        && new ResourcePatternFilter(ResourceType.TOPIC, topic, PatternType.MATCH)
            .matches(acl.pattern());
  }
}
