package dev.sluice.switchover.command.check;

import static java.util.Objects.requireNonNull;
import static java.util.stream.Collectors.toMap;
import static java.util.stream.Collectors.toSet;

import dev.sluice.switchover.command.client.KafkaCluster;
import dev.sluice.switchover.command.client.Tasks;
import dev.sluice.switchover.command.compare.KafkaLogReader;
import dev.sluice.switchover.command.compare.LogComparison;
import dev.sluice.switchover.command.compare.LogComparison.Bounds;
import dev.sluice.switchover.command.compare.LogComparison.PartitionOffset;
import dev.sluice.switchover.command.compare.LogRange;
import java.io.IOException;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsOptions;
import org.apache.kafka.clients.admin.ListConsumerGroupOffsetsSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;

/** Reads the groups of a cluster, and copies their offsets. */
public final class GroupOffsets {

  private GroupOffsets() {}

  /**
   * A group, with only its assignments and offsets in the topics that move.
   *
   * @param type {@code CLASSIC} if the broker is too old to tell
   * @param active whether it has members
   */
  public record Group(
      GroupType type,
      boolean active,
      Set<TopicPartition> assigned,
      Map<TopicPartition, OffsetAndMetadata> offsets) {}

  /** Reads the groups with the prefix. Without Describe on the cluster, Kafka hides some. */
  static SortedMap<String, Group> read(KafkaCluster cluster, String prefix, Set<String> topics)
      throws IOException, InterruptedException {
    return cluster.call(
        "read the groups",
        "Describe on the groups",
        admin -> {
          var listings =
              admin.listGroups().all().get().stream()
                  .filter(group -> group.groupId().startsWith(prefix))
                  .toList();
          var consumers =
              listings.stream()
                  .filter(
                      group -> group.protocol().isEmpty() || group.protocol().equals("consumer"))
                  .toList();
          var descriptions =
              admin.describeConsumerGroups(
                  consumers.stream()
                      .filter(GroupOffsets::isActive)
                      .map(GroupListing::groupId)
                      .toList());
          // A classic group of any protocol type can commit offsets.
          var offsets =
              list(
                  admin,
                  listings.stream()
                      .filter(
                          group ->
                              group
                                  .type()
                                  .filter(
                                      type -> type == GroupType.SHARE || type == GroupType.STREAMS)
                                  .isEmpty())
                      .map(GroupListing::groupId)
                      .toList());
          var described = descriptions.all().get();
          var groups = new TreeMap<String, Group>();
          for (var listing : listings) {
            var assigned =
                Optional.ofNullable(described.get(listing.groupId())).stream()
                    .flatMap(group -> group.members().stream())
                    .flatMap(member -> member.assignment().topicPartitions().stream())
                    .filter(partition -> topics.contains(partition.topic()))
                    .collect(toSet());
            var committed = new HashMap<>(offsets.getOrDefault(listing.groupId(), Map.of()));
            committed
                .entrySet()
                .removeIf(
                    entry -> entry.getValue() == null || !topics.contains(entry.getKey().topic()));
            groups.put(
                listing.groupId(),
                new Group(
                    listing.type().orElse(GroupType.CLASSIC),
                    isActive(listing),
                    assigned,
                    committed));
          }
          return groups;
        });
  }

  /**
   * Returns the groups as if they had committed the log end offset of each empty partition that is
   * assigned to them and has no committed offset. A member would otherwise apply {@code
   * auto.offset.reset} after the move, and could skip new records.
   */
  static Map<String, Group> commitEmptyPartitions(
      Map<String, Group> groups, Map<TopicPartition, LogRange> logs) {
    var completed = new TreeMap<>(groups);
    completed.replaceAll(
        (_, group) -> {
          var offsets = new HashMap<>(group.offsets());
          for (var partition : group.assigned()) {
            var log = logs.get(partition);
            if (log != null && log.start() == log.end()) {
              offsets.putIfAbsent(partition, new OffsetAndMetadata(log.end()));
            }
          }
          return new Group(group.type(), group.active(), group.assigned(), offsets);
        });
    return completed;
  }

  /** Returns the IDs of the groups with the prefix that use the consumer protocol (KIP-848). */
  static List<String> listConsumerProtocol(KafkaCluster cluster, String prefix)
      throws IOException, InterruptedException {
    return list(
        cluster,
        it -> it.groupId().startsWith(prefix) && it.type().equals(Optional.of(GroupType.CONSUMER)));
  }

  /** Returns the IDs of the groups that have members and have completed their rebalance. */
  public static List<String> listStable(KafkaCluster cluster)
      throws IOException, InterruptedException {
    return list(cluster, it -> it.groupState().equals(Optional.of(GroupState.STABLE)));
  }

  private static List<String> list(KafkaCluster cluster, Predicate<GroupListing> selected)
      throws IOException, InterruptedException {
    return cluster.call(
        "list the groups",
        "Describe on the groups",
        admin ->
            admin.listGroups().all().get().stream()
                .filter(selected)
                .map(GroupListing::groupId)
                .toList());
  }

  private static boolean isActive(GroupListing group) {
    return group
        .groupState()
        .filter(state -> state == GroupState.EMPTY || state == GroupState.DEAD)
        .isEmpty();
  }

  private static Map<String, Map<TopicPartition, OffsetAndMetadata>> list(
      Admin admin, Collection<String> groups) throws ExecutionException, InterruptedException {
    var specs =
        groups.stream().collect(toMap(group -> group, _ -> new ListConsumerGroupOffsetsSpec()));
    return admin
        .listConsumerGroupOffsets(specs, new ListConsumerGroupOffsetsOptions().requireStable(true))
        .all()
        .get();
  }

  /**
   * Translates each group's committed offsets to the target, so that the group resumes at the same
   * record. Drops the source's leader epochs, which mean nothing on the target.
   */
  public static SortedMap<String, Map<TopicPartition, OffsetAndMetadata>> translate(
      Map<String, Group> groups, LogComparison logs) throws IOException, InterruptedException {
    var located =
        logs.locate(
            groups.values().stream()
                .flatMap(group -> group.offsets().entrySet().stream())
                .filter(commit -> logs.cursors().containsKey(commit.getKey()))
                .map(commit -> new PartitionOffset(commit.getKey(), commit.getValue().offset()))
                .toList());
    var translated = new TreeMap<String, Map<TopicPartition, OffsetAndMetadata>>();
    groups.forEach(
        (name, group) -> {
          var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
          group
              .offsets()
              .forEach(
                  (partition, committed) -> {
                    var offset = located.get(new PartitionOffset(partition, committed.offset()));
                    if (offset != null) {
                      offsets.put(partition, new OffsetAndMetadata(offset, committed.metadata()));
                    }
                  });
          translated.put(name, offsets);
        });
    return translated;
  }

  /**
   * Decides where a group resumes if its committed offset is before the source's log start offset.
   *
   * <ul>
   *   <li>A running consumer may have read beyond its commit, and a reset would make it skip
   *       records. It resumes at the first record that the source still has.
   *   <li>Any other consumer would have been reset by the source, and so gets no offset.
   * </ul>
   *
   * @param translated see {@link #translate}
   * @param copy the group on the target, where the operator may have set an offset
   */
  static Map<TopicPartition, OffsetAndMetadata> resumeWithinLog(
      Group original,
      Map<TopicPartition, OffsetAndMetadata> translated,
      Optional<Group> copy,
      Map<TopicPartition, Bounds> bounds) {
    var existing = copy.map(Group::offsets).orElse(Map.of());
    var offsets = new HashMap<>(translated);
    // A classic group shows no assignments while it rebalances.
    var inUse = new HashSet<>(original.assigned());
    if (original.active()) {
      inUse.addAll(translated.keySet());
    }
    for (var partition : inUse) {
      var offset = offsets.getOrDefault(partition, existing.get(partition));
      if (offset != null) {
        offsets.put(
            partition,
            new OffsetAndMetadata(
                Math.max(
                    offset.offset(),
                    bounds.containsKey(partition) ? bounds.get(partition).first() : 0),
                offset.metadata()));
      }
    }
    original
        .offsets()
        .forEach(
            (partition, commit) -> {
              if (bounds.containsKey(partition)
                  && commit.offset() < bounds.get(partition).source().start()
                  && !inUse.contains(partition)
                  && !existing.containsKey(partition)) {
                offsets.remove(partition);
              }
            });
    return offsets;
  }

  /**
   * Commits the groups' translated offsets on the target, and reads the changed offsets back.
   *
   * @param bounds where the logs start. The target must not have deleted records beyond {@link
   *     Bounds#first}.
   */
  public static void copy(
      KafkaCluster source,
      KafkaCluster target,
      String prefix,
      LogComparison logs,
      Map<TopicPartition, Bounds> bounds)
      throws IOException, InterruptedException {
    var topics = logs.cursors().keySet().stream().map(TopicPartition::topic).collect(toSet());
    var groups = Tasks.both(() -> read(source, prefix, topics), () -> read(target, prefix, topics));
    var uncommitted =
        groups.getFirst().values().stream()
            .flatMap(
                group -> group.assigned().stream().filter(it -> !group.offsets().containsKey(it)))
            .collect(toSet());
    var originals =
        commitEmptyPartitions(groups.getFirst(), new KafkaLogReader(source).ranges(uncommitted));
    Refusals.requireNone(Refusals.ofGroups(originals, groups.getLast()));

    var changes = translate(originals, logs);
    changes.replaceAll(
        (name, offsets) ->
            resumeWithinLog(
                requireNonNull(originals.get(name)),
                offsets,
                Optional.ofNullable(groups.getLast().get(name)),
                bounds));
    groups
        .getLast()
        .forEach(
            (name, group) ->
                changes.computeIfPresent(
                    name,
                    (_, offsets) ->
                        group.offsets().entrySet().containsAll(offsets.entrySet())
                            ? null
                            : offsets));
    changes.values().removeIf(Map::isEmpty);
    var stored =
        target.call(
            "commit the groups' offsets",
            "Read on the groups and the topics",
            admin -> {
              var commits =
                  changes.entrySet().stream()
                      .map(
                          change ->
                              admin
                                  .alterConsumerGroupOffsets(change.getKey(), change.getValue())
                                  .all())
                      .toList();
              for (var commit : commits) {
                commit.get();
              }
              return list(admin, changes.keySet());
            });
    for (var change : changes.entrySet()) {
      if (!stored
          .getOrDefault(change.getKey(), Map.of())
          .entrySet()
          .containsAll(change.getValue().entrySet())) {
        throw new IOException(
            "Group "
                + change.getKey()
                + " has other offsets on the target than were copied. Stop the group's consumers on the target.");
      }
    }
  }
}
