// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Identifies config changes that can delete data, or weaken durability or security. */
final class DestructiveConfigs {

  /** Configs for which neither another node's value nor the default says what a node uses now. */
  static final Set<String> NODE_SPECIFIC_KEYS =
      Set.of("log.dirs", "metadata.log.dir", "node.id", "broker.id", "process.roles");

  private DestructiveConfigs() {}

  /**
   * Returns whether a change between two different values is destructive. A value that is null or
   * cannot be parsed is assumed to be the worst case.
   *
   * @param key the primary name of the setting
   */
  static boolean isDestructive(String key, @Nullable String from, @Nullable String to) {
    return switch (key) {
      case "log.retention.ms",
          "log.retention.bytes",
          "log.local.retention.ms",
          "log.local.retention.bytes" ->
          mayShortenRetention(from, to);
      case "min.insync.replicas",
          "transaction.state.log.min.isr",
          "share.coordinator.state.topic.min.isr",
          "default.replication.factor",
          "offsets.topic.replication.factor",
          "transaction.state.log.replication.factor",
          "share.coordinator.state.topic.replication.factor",
          "offsets.retention.minutes",
          "producer.id.expiration.ms",
          "transactional.id.expiration.ms",
          "log.cleaner.delete.retention.ms",
          "log.cleaner.min.compaction.lag.ms",
          "log.cleaner.max.compaction.lag.ms" ->
          !isAtLeast(to, from);
      case "log.flush.interval.messages", "log.flush.interval.ms" -> !isAtLeast(from, to);
      case "unclean.leader.election.enable", "log.cleaner.enable" -> !"false".equalsIgnoreCase(to);
      case "remote.log.storage.system.enable", "transaction.partition.verification.enable" ->
          !"true".equalsIgnoreCase(to);
      // Placeholders are common here, and Kafka does not start with another node's data.
      case "node.id", "broker.id" -> to != null;
      case "process.roles" -> to != null && (from == null || !elements(to).equals(elements(from)));
      case "log.dirs" -> from == null || to == null || !elements(to).containsAll(elements(from));
      case "log.cleanup.policy", "log.message.timestamp.type", "metadata.log.dir" -> true;
      case SecurityConfigs.AUTHORIZER, SecurityConfigs.CLIENT_AUTH ->
          from != null && SecurityConfigs.weakens(key, from, Objects.toString(to, ""));
      default -> false;
    };
  }

  private static boolean mayShortenRetention(@Nullable String from, @Nullable String to) {
    if (isUnlimited(to)) {
      return false;
    }
    return isUnlimited(from) || !isAtLeast(to, from);
  }

  /** A negative retention sets no limit. */
  private static boolean isUnlimited(@Nullable String retention) {
    return isAtLeast("-1", retention);
  }

  /** Compares two numbers, and returns false if either is unknown or malformed. */
  private static boolean isAtLeast(@Nullable String value, @Nullable String minimum) {
    try {
      return value != null && minimum != null && Long.parseLong(value) >= Long.parseLong(minimum);
    } catch (NumberFormatException _) {
      return false;
    }
  }

  private static Set<String> elements(String list) {
    return Arrays.stream(list.split(",", -1)).map(String::strip).collect(Collectors.toSet());
  }
}
