// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.Arrays;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Identifies config changes that can delete data, or weaken durability or security. */
public final class DestructiveConfigs {

  /** Configs for which neither another node's value nor the default says what a node uses now. */
  static final Set<String> NODE_SPECIFIC_KEYS =
      Set.of("log.dirs", "metadata.log.dir", "node.id", "broker.id", "process.roles");

  private static final String ALLOW_EVERYONE = "allow.everyone.if.no.acl.found";

  /** Kafka passes these keys to the plugin that stores tiered segments (KIP-405). */
  private static final String REMOTE_STORAGE_PREFIX = "rsm.config.";

  private DestructiveConfigs() {}

  /** Returns whether a change to this key can be destructive, although Kafka never reports it. */
  public static boolean isHiddenFromComparison(String key) {
    return key.equals(ALLOW_EVERYONE) || key.startsWith(REMOTE_STORAGE_PREFIX);
  }

  /**
   * Returns whether a change between two different values is destructive on a broker. A value that
   * is null or cannot be parsed counts as the worst case, except where removing a key is harmless.
   *
   * @param key the primary name of the setting, without a listener prefix
   */
  static boolean isDestructive(String key, @Nullable String from, @Nullable String to) {
    return endangersPartitions(key, from, to) || isDestructiveOnController(key, from, to);
  }

  /** Like {@link #isDestructive}, for a dedicated controller, which stores no partitions. */
  static boolean isDestructiveOnController(String key, @Nullable String from, @Nullable String to) {
    return switch (key) {
      case "min.insync.replicas", "default.replication.factor" -> !isAtLeast(to, from);
      case "unclean.leader.election.enable" -> !"false".equalsIgnoreCase(to);
      // Placeholders are common here, and Kafka does not start with another node's data
      // (MetaPropertiesEnsemble.verify).
      case "node.id", "broker.id" -> to != null;
      case "process.roles" -> to != null && (from == null || !elements(to).equals(elements(from)));
      case "log.dirs" -> from == null || to == null || !elements(to).containsAll(elements(from));
      case "metadata.log.dir" -> true;
      case ALLOW_EVERYONE -> to != null && !"false".equalsIgnoreCase(to);
      case SecurityConfigs.AUTHORIZER, SecurityConfigs.CLIENT_AUTH ->
          from != null && SecurityConfigs.weakens(key, from, Objects.toString(to, ""));
      default -> false;
    };
  }

  /**
   * Returns whether removing an override could do harm by bringing back a different value. This is
   * stricter than {@link #isDestructive}, because no check of a roll follows a removal by hand.
   */
  static boolean isHarmfulRemoval(String key, @Nullable String override, @Nullable String after) {
    boolean closesListeners = key.endsWith("listeners") || key.equals(SecurityConfigs.PROTOCOLS);
    boolean weakensSecurity =
        SecurityConfigs.isCompared(key)
            && SecurityConfigs.weakens(
                key, Objects.toString(override, ""), Objects.toString(after, ""));
    return closesListeners || weakensSecurity || isDestructive(key, override, after);
  }

  private static boolean endangersPartitions(
      String key, @Nullable String from, @Nullable String to) {
    return switch (key) {
      case "log.retention.ms",
          "log.retention.bytes",
          "log.local.retention.ms",
          "log.local.retention.bytes" ->
          mayShortenRetention(from, to);
      case "transaction.state.log.min.isr",
          "share.coordinator.state.topic.min.isr",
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
      case "log.flush.interval.messages",
          "log.flush.interval.ms",
          "log.flush.scheduler.interval.ms" ->
          !isAtLeast(from, to);
      case "log.cleaner.enable" -> !"false".equalsIgnoreCase(to);
      case "remote.log.storage.system.enable", "transaction.partition.verification.enable" ->
          !"true".equalsIgnoreCase(to);
      case "log.cleanup.policy",
          "log.message.timestamp.type",
          "remote.log.metadata.manager.class.name",
          "remote.log.metadata.manager.impl.prefix",
          "remote.log.storage.manager.class.name",
          "remote.log.storage.manager.impl.prefix" ->
          true;
      default -> key.startsWith(REMOTE_STORAGE_PREFIX);
    };
  }

  private static boolean mayShortenRetention(@Nullable String from, @Nullable String to) {
    if (isUnlimited(to)) {
      return false;
    }
    return isUnlimited(from) || !isAtLeast(to, from);
  }

  /** A negative retention sets no limit (UnifiedLog.deleteRetentionMsBreachedSegments). */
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
