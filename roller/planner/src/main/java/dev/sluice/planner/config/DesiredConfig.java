package dev.sluice.planner.config;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The configuration that a node should have.
 *
 * @param values the values by config name
 * @param ignoredKeys config names, or prefixes ending in a dot, that are not compared
 * @param modifiedAt when the file last changed, if known
 */
public record DesiredConfig(
    SortedMap<String, String> values, Set<String> ignoredKeys, Optional<Instant> modifiedAt) {

  /** Configs that a start script typically adds to a file that several nodes share. */
  private static final Set<String> PER_NODE_KEYS =
      Set.of("advertised.listeners", "broker.rack", "listeners", "process.roles");

  /** Kafka copies whichever of these is set to the other. */
  static final Set<String> ID_KEYS = Set.of("node.id", "broker.id");

  public static final String VOTERS_KEY = "controller.quorum.voters";

  private static final Pattern VOTER_ID = Pattern.compile("(\\d{1,9})@");

  public DesiredConfig {
    values = Collections.unmodifiableSortedMap(new TreeMap<>(values));
    ignoredKeys = Collections.unmodifiableSet(new TreeSet<>(ignoredKeys));
  }

  public static DesiredConfig of(Map<String, String> values) {
    return new DesiredConfig(new TreeMap<>(values), Set.of(), Optional.empty());
  }

  /**
   * Returns the values whose edit or removal DescribeConfigs might not reveal. For a dedicated
   * controller that is all of them, because a later roll may have no access to its listener.
   */
  public Map<String, String> valuesToFingerprint(CurrentConfig current) {
    Map<String, String> selected = new TreeMap<>();
    values.forEach(
        (key, value) -> {
          CurrentConfigEntry entry = current.entries().get(key);
          if (!current.broker()
              || entry == null
              || entry.sensitive()
              || isPlaceholder(value)
              || PER_NODE_KEYS.contains(key)) {
            selected.put(key, value);
          }
        });
    return selected;
  }

  /** Returns the IDs in {@code controller.quorum.voters}, or empty if the file does not tell. */
  public Optional<Set<Integer>> voterIds() {
    return managedValue(VOTERS_KEY)
        .filter(voters -> !voters.isBlank())
        .map(
            voters ->
                VOTER_ID
                    .matcher(voters)
                    .results()
                    .map(id -> Integer.valueOf(id.group(1)))
                    .collect(Collectors.toSet()));
  }

  /** Returns the default min ISR, or empty if the file does not tell. */
  public Optional<Integer> minIsr() {
    return managedValue("min.insync.replicas")
        .filter(value -> value.matches("\\d{1,9}"))
        .map(Integer::valueOf);
  }

  /** Names each key whose value Kafka could not parse, with the type that Kafka expects. */
  public List<String> findTypeErrors(ConfigKeyCatalog catalog) {
    List<String> errors = new ArrayList<>();
    for (String key : values.keySet()) {
      Optional<ConfigKeyInfo> info = catalog.find(key);
      Optional<String> value = managedValue(key);
      if (info.isPresent() && value.isPresent()) {
        Optional<String> expected = info.get().valueType().findExpectation(value.get());
        expected.ifPresent(type -> errors.add(key + " must be " + type));
      }
    }
    return errors;
  }

  private Optional<String> managedValue(String key) {
    return Optional.ofNullable(values.get(key))
        .filter(value -> !ignores(key) && !isPlaceholder(value))
        .map(String::strip);
  }

  static boolean isPlaceholder(@Nullable String value) {
    return value != null && value.contains("${");
  }

  /**
   * Returns whether the node gets this key from elsewhere. A file without a node ID is a shared
   * template.
   */
  boolean leavesToPlatform(String key) {
    return !values.containsKey(key)
        && (ID_KEYS.contains(key)
            || (PER_NODE_KEYS.contains(key) && Collections.disjoint(ID_KEYS, values.keySet())));
  }

  public boolean ignores(String key) {
    return ignoredKeys.stream()
        .anyMatch(pattern -> pattern.endsWith(".") ? key.startsWith(pattern) : key.equals(pattern));
  }

  /** Omits the values, which may be secrets. */
  @Override
  public String toString() {
    return "Desired" + values.keySet();
  }
}
