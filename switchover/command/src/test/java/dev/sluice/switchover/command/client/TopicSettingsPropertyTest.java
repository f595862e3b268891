package dev.sluice.switchover.command.client;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Takes a copy through a move between clusters with random defaults and overrides. The preparation
 * and the end can be repeated, as after a crash.
 */
class TopicSettingsPropertyTest {

  private static final int SEEDS = 4_000;
  private static final String ACCEPTS = "the copy accepts what the source has accepted";
  private static final String DURABLE = "the target's durability is not weakened";
  private static final String KEEPS = "the target keeps what the source would";

  private static final String MIN_ISR = "min.insync.replicas";
  private static final String UNCLEAN = "unclean.leader.election.enable";
  private static final String CLEANUP = "cleanup.policy";
  private static final String MAX_AGE = "message.timestamp.before.max.ms";
  private static final String MAX_LEAD = "message.timestamp.after.max.ms";
  private static final String FOREVER = Long.toString(Long.MAX_VALUE);

  /** The values of each key, from the weakest to the strongest. */
  private static final Map<String, List<String>> VALUES =
      new TreeMap<>(
          Map.of(
              MIN_ISR,
              List.of("1", "2", "3"),
              UNCLEAN,
              List.of("true", "false"),
              CLEANUP,
              List.of("compact", "delete"),
              MAX_AGE,
              List.of("1000", FOREVER),
              MAX_LEAD,
              List.of("1000", FOREVER),
              TopicSettings.MAX_BYTES,
              List.of("1000", "1048588", "10000000"),
              TopicSettings.TIMESTAMP_TYPE,
              List.of("LogAppendTime", "CreateTime"),
              "retention.ms",
              List.of("1000", "604800000", "-1"),
              "retention.bytes",
              List.of("1000", "-1"),
              "delete.retention.ms",
              List.of("1000", "86400000")));

  /** A faulty variant of one of the real decisions. */
  enum Mutant {
    NONE(""),
    COPIES_WITH_SIZE_LIMIT_OF_SOURCE(ACCEPTS),
    COPIES_WITH_OWN_AGE_LIMIT(ACCEPTS),
    CREATES_WITH_ALL_OVERRIDES(DURABLE),
    ADOPTS_MIN_ISR_OF_SOURCE(DURABLE),
    KEEPS_UNCLEAN_ELECTIONS(DURABLE),
    TRUSTS_EARLIER_DEFAULTS(KEEPS),
    RETURNS_TO_DEFAULTS(KEEPS);

    private final String violates;

    Mutant(String violates) {
      this.violates = violates;
    }
  }

  private record Topic(Map<String, String> defaults, Map<String, String> overrides) {

    static Topic random(Random random) {
      var topic = new Topic(new TreeMap<>(), new TreeMap<>());
      VALUES.forEach(
          (key, values) -> {
            topic.defaults.put(key, values.get(random.nextInt(values.size())));
            if (random.nextInt(3) == 0) {
              topic.overrides.put(key, values.get(random.nextInt(values.size())));
            }
          });
      return topic;
    }

    TopicSettings describe() {
      var values = new TreeMap<>(defaults);
      values.putAll(overrides);
      return new TopicSettings(values, Set.copyOf(overrides.keySet()));
    }

    void alter(Map<String, Optional<String>> changes) {
      changes.forEach((key, value) -> overrides.compute(key, (_, _) -> value.orElse(null)));
    }
  }

  @Test
  void shouldAcceptEveryRecordAndNeverWeakenDurability() {
    moveAll(Mutant.NONE);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void shouldDetectMutant(Mutant mutant) {
    assertThatThrownBy(() -> moveAll(mutant))
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(mutant.violates);
  }

  private static void moveAll(Mutant mutant) {
    IntStream.range(0, SEEDS).forEach(seed -> move(seed, mutant));
  }

  private static void move(int seed, Mutant mutant) {
    var random = new Random(seed * 7_919L);
    var name = "seed " + seed + ": ";
    var original = Topic.random(random);
    var source = original.describe();
    var copy = Topic.random(random);
    var before = copy.describe();
    if (random.nextBoolean()) { // The operator has not created the topic.
      before = new TopicSettings(copy.defaults(), Set.of());
      copy.overrides().clear();
      copy.overrides()
          .putAll(
              mutant == Mutant.CREATES_WITH_ALL_OVERRIDES
                  ? original.overrides()
                  : source.forTarget());
    }

    Optional<TopicSettings> own = Optional.empty();
    do {
      own = Optional.of(copy.describe().remember(own));
      copy.alter(startCopying(source, copy.describe(), mutant));
      assertAccepts(name + ACCEPTS, source, copy.describe());
      assertAtLeast(name + DURABLE, copy.describe(), List.of(source, before), MIN_ISR, UNCLEAN);
    } while (random.nextInt(3) == 0);

    var earlierDefaults = Map.copyOf(copy.defaults());
    var changed = Topic.random(random).defaults();
    TopicSettings.COPYING
        .keySet()
        .forEach(key -> copy.defaults().put(key, requireNonNull(changed.get(key))));
    Map<String, String> knownDefaults =
        mutant == Mutant.TRUSTS_EARLIER_DEFAULTS
            ? earlierDefaults
            : random.nextBoolean() ? copy.defaults() : Map.of();
    var overrides =
        mutant == Mutant.RETURNS_TO_DEFAULTS
            ? Map.<String, String>of()
            : source.afterMove(own.get().inheriting(knownDefaults));
    do {
      copy.alter(copy.describe().endCopying(overrides));
      var after = copy.describe();
      assertAtLeast(name + DURABLE, after, List.of(source, before), MIN_ISR, UNCLEAN);
      assertAtLeast(name + KEEPS, after, List.of(source), VALUES.keySet().toArray(String[]::new));
      assertThat(after.get(CLEANUP)).as(name + KEEPS).isEqualTo(source.get(CLEANUP));
    } while (random.nextInt(3) == 0);
  }

  private static Map<String, Optional<String>> startCopying(
      TopicSettings source, TopicSettings copy, Mutant mutant) {
    var changes = new TreeMap<>(source.startCopying(copy));
    switch (mutant) {
      case COPIES_WITH_SIZE_LIMIT_OF_SOURCE ->
          changes.put(TopicSettings.MAX_BYTES, Optional.of(source.get(TopicSettings.MAX_BYTES)));
      case COPIES_WITH_OWN_AGE_LIMIT -> changes.remove(MAX_AGE);
      case ADOPTS_MIN_ISR_OF_SOURCE -> changes.put(MIN_ISR, Optional.of(source.get(MIN_ISR)));
      case KEEPS_UNCLEAN_ELECTIONS -> changes.remove(UNCLEAN);
      default -> {}
    }
    return changes;
  }

  /**
   * A record can be of any age when it is copied, can lack the key that compaction requires, and
   * can be several times as large with the mirror's codec.
   */
  private static void assertAccepts(String name, TopicSettings source, TopicSettings copy) {
    assertThat(Long.parseLong(copy.get(TopicSettings.MAX_BYTES)))
        .as(name)
        .isGreaterThan(4 * Long.parseLong(source.get(TopicSettings.MAX_BYTES)));
    for (var key :
        List.of(
            MAX_AGE,
            MAX_LEAD,
            CLEANUP,
            TopicSettings.TIMESTAMP_TYPE,
            "retention.ms",
            "retention.bytes")) {
      assertThat(copy.values())
          .as(name)
          .containsEntry(key, requireNonNull(VALUES.get(key)).getLast());
    }
  }

  private static void assertAtLeast(
      String name, TopicSettings actual, List<TopicSettings> bounds, String... keys) {
    for (var key : keys) {
      var values = requireNonNull(VALUES.get(key));
      for (var bound : bounds) {
        assertThat(values.indexOf(actual.get(key)))
            .as("%s (%s)", name, key)
            .isGreaterThanOrEqualTo(values.indexOf(bound.get(key)));
      }
    }
  }
}
