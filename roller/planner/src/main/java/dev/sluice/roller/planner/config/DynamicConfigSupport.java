// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import java.util.Set;

/**
 * The settings that Sluice changes on a running node of one Kafka release. An edit to any other
 * setting restarts the node.
 *
 * <p>Kafka accepts, stores and reports many more dynamic configs than it applies, so a setting
 * belongs here only if {@code ConfigBeliefs} has seen its family take effect.
 */
public enum DynamicConfigSupport {
  /** The release is unknown, or older than any that the tests run. */
  NONE,

  /**
   * Kafka 3.6 to 3.8. Setting or deleting any dynamic log default makes a broker drop {@code
   * log.retention.hours} and {@code log.retention.minutes}, and keep records for seven days
   * (KAFKA-17584, DynamicLogConfig.reconfigure). Kafka 3.8.1 has the fix, but a node does not
   * report its patch release.
   */
  WITHOUT_LOG_DEFAULTS,

  /** Kafka 3.9 and later. */
  WITH_LOG_DEFAULTS;

  /** The broker defaults of topic configs, as in ServerTopicConfigSynonyms of Kafka 4.4. */
  public static final Set<String> LOG_DEFAULTS =
      Set.of(
          "compression.gzip.level",
          "compression.lz4.level",
          "compression.type",
          "compression.zstd.level",
          "log.cleaner.delete.retention.ms",
          "log.cleaner.max.compaction.lag.ms",
          "log.cleaner.min.cleanable.ratio",
          "log.cleaner.min.compaction.lag.ms",
          "log.cleanup.policy",
          "log.flush.interval.messages",
          "log.flush.interval.ms",
          "log.index.interval.bytes",
          "log.index.size.max.bytes",
          "log.local.retention.bytes",
          "log.local.retention.ms",
          "log.message.timestamp.after.max.ms",
          "log.message.timestamp.before.max.ms",
          "log.message.timestamp.type",
          "log.preallocate",
          "log.remote.copy.lag.bytes",
          "log.remote.copy.lag.ms",
          "log.retention.bytes",
          "log.retention.ms",
          "log.roll.jitter.ms",
          "log.roll.ms",
          "log.segment.bytes",
          "log.segment.delete.delay.ms",
          "max.decompressed.message.bytes",
          "message.max.bytes",
          "min.insync.replicas",
          "unclean.leader.election.enable");

  /** The log defaults that Kafka 4.0 removed. Sluice never sets them. */
  private static final Set<String> REMOVED_LOG_DEFAULTS =
      Set.of(
          "log.message.downconversion.enable",
          "log.message.format.version",
          "log.message.timestamp.difference.max.ms");

  /**
   * Omits the log recovery threads, which a broker uses only while it starts and stops
   * (LogManager.loadLogs).
   */
  private static final Set<String> THREAD_POOLS =
      Set.of("background.threads", "num.io.threads", "num.network.threads", "num.replica.fetchers");

  private static final Set<String> CONNECTION_LIMITS =
      Set.of(
          "max.connection.creation.rate",
          "max.connections",
          "max.connections.per.ip",
          "max.connections.per.ip.overrides");

  /** Kafka restarts the cleaner's threads with these values (LogCleaner.reconfigure). */
  private static final Set<String> LOG_CLEANER =
      Set.of(
          "log.cleaner.backoff.ms",
          "log.cleaner.dedupe.buffer.size",
          "log.cleaner.io.buffer.load.factor",
          "log.cleaner.io.buffer.size",
          "log.cleaner.io.max.bytes.per.second",
          "log.cleaner.threads");

  /** Returns whether Sluice applies a setting dynamically. A listener's own keys never qualify. */
  boolean allowsUpdate(String key) {
    if (LOG_DEFAULTS.contains(key)) {
      return this == WITH_LOG_DEFAULTS;
    }
    boolean listed =
        THREAD_POOLS.contains(key) || CONNECTION_LIMITS.contains(key) || LOG_CLEANER.contains(key);
    return listed && this != NONE;
  }

  /** Returns whether setting or deleting a dynamic value of this key could delete records. */
  public boolean forbidsChange(String key) {
    return isLogDefault(key) && this != WITH_LOG_DEFAULTS;
  }

  static boolean isLogDefault(String key) {
    return LOG_DEFAULTS.contains(key) || REMOVED_LOG_DEFAULTS.contains(key);
  }
}
