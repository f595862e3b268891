package dev.sluice.switchover;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.record.TimestampType;

/**
 * The configuration of a topic.
 *
 * @param values the effective values
 * @param overridden the keys that are set on the topic itself
 */
record TopicSettings(Map<String, String> values, Set<String> overridden) {

  static final String MAX_BYTES = TopicConfig.MAX_MESSAGE_BYTES_CONFIG;
  static final String TIMESTAMP_TYPE = TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG;
  static final String CREATE_TIME = TimestampType.CREATE_TIME.name;
  static final String LOG_APPEND_TIME = TimestampType.LOG_APPEND_TIME.name;

  /**
   * The values of {@code max.message.bytes} that a fence sets in turn; no batch is that small. A
   * broker reports a value before its logs apply it, but applies one change before it reports the
   * next. So it rejects writes once it reports the second.
   */
  static final List<String> FENCES = List.of("1", "0");

  private static final String CLEANUP = TopicConfig.CLEANUP_POLICY_CONFIG;

  /** With a lower value, the target would reject or lose records that the source keeps. */
  private static final List<String> LOWER_BOUNDS =
      List.of(
          MAX_BYTES,
          TopicConfig.RETENTION_MS_CONFIG,
          TopicConfig.RETENTION_BYTES_CONFIG,
          TopicConfig.DELETE_RETENTION_MS_CONFIG,
          TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG,
          TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG);

  /** These name the source's brokers, or were removed in Kafka 4.0. */
  private static final Pattern NOT_COPIED =
      Pattern.compile(
          ".*\\.throttled\\.replicas|message\\.(format\\.version|downconversion\\.enable|timestamp\\.difference\\.max\\.ms)");

  String get(String key) {
    return values.getOrDefault(key, "");
  }

  Optional<String> override(String key) {
    return overridden.contains(key) ? Optional.of(get(key)) : Optional.empty();
  }

  boolean isFenced() {
    return FENCES.contains(get(MAX_BYTES));
  }

  boolean isCompacted() {
    return get(CLEANUP).contains(TopicConfig.CLEANUP_POLICY_COMPACT);
  }

  boolean hasLogAppendTime() {
    return get(TIMESTAMP_TYPE).equals(LOG_APPEND_TIME);
  }

  /** Returns the settings of this topic's copy. */
  Map<String, String> forTarget() {
    var copy = new TreeMap<>(values);
    copy.keySet()
        .removeIf(
            key ->
                !overridden.contains(key) && !LOWER_BOUNDS.contains(key) && !key.equals(CLEANUP));
    copy.keySet().removeIf(NOT_COPIED.asMatchPredicate());
    copy.put(TIMESTAMP_TYPE, CREATE_TIME);
    return copy;
  }

  /** Returns the important keys for which the copy of this topic has an unsuitable value. */
  List<String> findLackingIn(TopicSettings target) {
    var keys = new ArrayList<>(LOWER_BOUNDS);
    keys.removeIf(key -> target.limit(key) >= limit(key));
    if (!policies().equals(target.policies())) {
      keys.add(CLEANUP);
    }
    return keys;
  }

  /** Returns the keys that are set on this topic and have another value in its copy. */
  List<String> findOverridesMissingIn(TopicSettings target) {
    return forTarget().entrySet().stream()
        .filter(
            entry ->
                overridden.contains(entry.getKey())
                    && !entry.getValue().equals(target.get(entry.getKey())))
        .map(Map.Entry::getKey)
        .toList();
  }

  private long limit(String key) {
    long value = Long.parseLong(values.getOrDefault(key, "0"));
    return value < 0 ? Long.MAX_VALUE : value;
  }

  private Set<String> policies() {
    return Set.copyOf(List.of(get(CLEANUP).split("\\s*,\\s*", -1)));
  }
}
