package dev.sluice.switchover.command.client;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.record.TimestampType;

/**
 * The configuration of a topic.
 *
 * @param values the effective values
 * @param overridden the keys that are set on the topic itself
 */
public record TopicSettings(Map<String, String> values, Set<String> overridden) {

  public static final String MAX_BYTES = TopicConfig.MAX_MESSAGE_BYTES_CONFIG;
  public static final String TIMESTAMP_TYPE = TopicConfig.MESSAGE_TIMESTAMP_TYPE_CONFIG;
  public static final String CREATE_TIME = TimestampType.CREATE_TIME.name;
  public static final String LOG_APPEND_TIME = TimestampType.LOG_APPEND_TIME.name;

  /**
   * The two values of {@code max.message.bytes} that a fence sets, in this order. Each rejects
   * every batch. A broker reports a new value before its logs enforce it, but applies one change
   * before it reports the next. So a broker that reports the second value is certain to reject
   * writes.
   */
  public static final List<String> FENCES = List.of("1", "0");

  private static final String RETENTION_BYTES = TopicConfig.RETENTION_BYTES_CONFIG;
  private static final String CLEANUP = TopicConfig.CLEANUP_POLICY_CONFIG;

  private static final String UNCLEAN = TopicConfig.UNCLEAN_LEADER_ELECTION_ENABLE_CONFIG;

  /**
   * The "settings for copying", which a copy has until the commit. With them, the copy accepts
   * every record that the source has accepted, even after the mirror has recompressed it. The copy
   * also deletes and compacts nothing, so a missing record always means that the copy is damaged.
   */
  public static final Map<String, String> COPYING =
      Map.of(
          CLEANUP,
          TopicConfig.CLEANUP_POLICY_DELETE,
          TopicConfig.RETENTION_MS_CONFIG,
          "-1",
          TopicConfig.RETENTION_BYTES_CONFIG,
          "-1",
          MAX_BYTES,
          Integer.toString(100 << 20),
          TIMESTAMP_TYPE,
          CREATE_TIME,
          TopicConfig.MESSAGE_TIMESTAMP_BEFORE_MAX_MS_CONFIG,
          Long.toString(Long.MAX_VALUE),
          TopicConfig.MESSAGE_TIMESTAMP_AFTER_MAX_MS_CONFIG,
          Long.toString(Long.MAX_VALUE));

  /** For these settings, a copy keeps the target's value unless the source's value is safer. */
  private static final List<String> DURABILITY =
      List.of(TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG, UNCLEAN);

  /** With a weaker value of these settings, a copy could lose records that the source keeps. */
  private static final List<String> LOWER_BOUNDS =
      List.of(
          TopicConfig.DELETE_RETENTION_MS_CONFIG,
          TopicConfig.MIN_COMPACTION_LAG_MS_CONFIG,
          TopicConfig.MIN_IN_SYNC_REPLICAS_CONFIG,
          UNCLEAN);

  /** Settings that are not copied: they name the source's brokers, or Kafka 4.0 removed them. */
  private static final Pattern NOT_COPIED =
      Pattern.compile(
          ".*\\.throttled\\.replicas|message\\.(format\\.version|downconversion\\.enable|timestamp\\.difference\\.max\\.ms)");

  public String get(String key) {
    return values.getOrDefault(key, "");
  }

  public Optional<String> override(String key) {
    return overridden.contains(key) ? Optional.of(get(key)) : Optional.empty();
  }

  public boolean isFenced() {
    return FENCES.contains(get(MAX_BYTES));
  }

  public boolean isCompacted() {
    return get(CLEANUP).contains(TopicConfig.CLEANUP_POLICY_COMPACT);
  }

  /** Returns whether this copy has all the {@link #COPYING} settings. */
  public boolean isCopying() {
    return COPYING.keySet().stream().allMatch(this::isCopying);
  }

  public boolean isCopying(String key) {
    return override(key).equals(Optional.ofNullable(COPYING.get(key)));
  }

  /** Returns the overrides that this topic's copy is created with. */
  public Map<String, String> forTarget() {
    var copy = new TreeMap<>(values);
    copy.keySet().retainAll(overridden);
    copy.keySet().removeAll(DURABILITY);
    copy.keySet().removeIf(NOT_COPIED.asMatchPredicate());
    return copy;
  }

  /**
   * Returns this copy's own overrides of the {@link #COPYING} settings, so that they can be
   * restored later. Inherited values are left out, because the brokers' defaults can change
   * meanwhile.
   *
   * @param earlier the previous result, which has the overrides that {@link #COPYING} has already
   *     replaced
   */
  public TopicSettings remember(Optional<TopicSettings> earlier) {
    var own = new TreeMap<String, String>();
    for (var key : COPYING.keySet()) {
      var known = earlier.isPresent() && isCopying(key) ? earlier.get() : this;
      known.override(key).ifPresent(value -> own.put(key, value));
    }
    return new TopicSettings(own, new TreeSet<>(own.keySet()));
  }

  /** Returns the settings of a topic that has these overrides, and inherits the given values. */
  public TopicSettings inheriting(Map<String, String> defaults) {
    var effective = new TreeMap<>(defaults);
    overridden.forEach(key -> effective.put(key, get(key)));
    return new TopicSettings(effective, overridden);
  }

  /**
   * Returns the overrides that replace {@link #COPYING} in this source topic's copy after the move.
   * The copy gets its earlier values back, except where the source keeps or accepts more records,
   * has another cleanup policy, or either topic uses {@code LogAppendTime}.
   *
   * @param own the copy's settings without {@link #COPYING}. An unknown value gets an override.
   */
  public Map<String, String> afterMove(TopicSettings own) {
    var overrides = new TreeMap<String, String>();
    for (var key : COPYING.keySet()) {
      boolean suitable =
          switch (key) {
            case CLEANUP -> policies().equals(own.policies());
            case TIMESTAMP_TYPE -> get(key).equals(CREATE_TIME) && own.get(key).equals(CREATE_TIME);
            default -> own.strength(key) >= strength(key);
          };
      (suitable ? own.override(key) : Optional.of(get(key)))
          .ifPresent(value -> overrides.put(key, value));
    }
    return overrides;
  }

  /** Returns the limit for the size of each partition, or empty if retention ignores the size. */
  public OptionalLong retentionBytes() {
    long limit = strength(RETENTION_BYTES);
    return get(RETENTION_BYTES).isEmpty()
            || limit == Long.MAX_VALUE
            || !policies().contains(TopicConfig.CLEANUP_POLICY_DELETE)
        ? OptionalLong.empty()
        : OptionalLong.of(limit);
  }

  /** Returns these settings with another {@code retention.bytes}, where -1 is no limit. */
  public TopicSettings withRetentionBytes(long limit) {
    var changed = new TreeMap<>(values);
    changed.put(RETENTION_BYTES, Long.toString(limit));
    return new TopicSettings(changed, overridden);
  }

  /** Returns the changes that prepare this topic's copy for the mirror. */
  public Map<String, Optional<String>> startCopying(TopicSettings copy) {
    var changes = new TreeMap<String, Optional<String>>();
    COPYING.forEach((key, value) -> changes.put(key, Optional.of(value)));
    changes.keySet().removeIf(copy::isCopying);
    findLackingIn(copy).forEach(key -> changes.put(key, Optional.of(get(key))));
    return changes;
  }

  /**
   * Returns the changes that remove the settings for copying from this copy.
   *
   * @param overrides see {@link #afterMove}
   */
  public Map<String, Optional<String>> endCopying(Map<String, String> overrides) {
    var changes = new TreeMap<String, Optional<String>>();
    COPYING.keySet().stream()
        .filter(this::isCopying)
        .forEach(key -> changes.put(key, Optional.ofNullable(overrides.get(key))));
    return changes;
  }

  /**
   * Returns the {@link #LOWER_BOUNDS} keys for which the copy has a weaker value than this topic.
   */
  public List<String> findLackingIn(TopicSettings target) {
    return LOWER_BOUNDS.stream().filter(key -> target.strength(key) < strength(key)).toList();
  }

  /**
   * Returns the keys that are set on this topic, and will have another value in its copy.
   *
   * @param own see {@link #afterMove}
   */
  public List<String> findOverridesMissingIn(TopicSettings target, TopicSettings own) {
    var later = new HashMap<>(target.values);
    later.putAll(own.values);
    later.putAll(afterMove(own));
    var missing = forTarget();
    missing.entrySet().removeIf(entry -> entry.getValue().equals(later.get(entry.getKey())));
    return List.copyOf(missing.keySet());
  }

  private long strength(String key) {
    if (key.equals(UNCLEAN)) {
      return get(key).equals("false") ? 1 : 0;
    }
    long value = get(key).isEmpty() ? 0 : Long.parseLong(get(key));
    return value < 0 ? Long.MAX_VALUE : value;
  }

  private Set<String> policies() {
    return Set.copyOf(List.of(get(CLEANUP).split("\\s*,\\s*", -1)));
  }
}
