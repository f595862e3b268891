package dev.sluice.planner.config;

import dev.sluice.planner.config.ConfigChange.Action;
import dev.sluice.planner.config.CurrentConfigEntry.Source;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Compares the effective configuration of one node with the desired one.
 *
 * <p>Kafka resolves a setting from the per-broker dynamic value, the dynamic cluster default, the
 * properties file and the built-in default, in that order. The desired configuration describes one
 * node's file, so it is applied per broker and does not displace the operator's dynamic values.
 */
final class ConfigDiffCalculator {

  private static final String MIN_ISR = "min.insync.replicas";

  /** Configs that every role uses and that are not safe to update on a running node. */
  private static final Set<String> RESTART_KEYS =
      Set.of(
          "listeners",
          "config.providers",
          "controller.quorum.voters",
          "controller.quorum.bootstrap.servers");

  private static final List<String> SECURITY_PREFIXES = List.of("listener.", "ssl.", "sasl.");

  private final DesiredConfig desired;
  private final ConfigFileChanges fileChanges;
  private final Set<String> editedKeys;
  private final CurrentConfig actual;
  private final ConfigKeyCatalog catalog;
  private final Set<ManagedConfig> managed;
  private final ConfigApprovals approvals;
  private final List<ConfigOperation> operations = new ArrayList<>();
  private final List<String> restartKeys = new ArrayList<>();
  private final List<String> rejectedAtStartup = new ArrayList<>();
  private final List<ConfigChange> changes = new ArrayList<>();
  private final Map<String, String> desiredClusterDefaults = new TreeMap<>();

  ConfigDiffCalculator(
      DesiredConfig desired,
      CurrentConfig actual,
      ConfigKeyCatalog catalog,
      Set<ManagedConfig> recorded,
      ConfigApprovals approvals,
      ConfigFileChanges fileChanges) {
    this.fileChanges = fileChanges;
    this.editedKeys = fileChanges instanceof ConfigFileChanges.Exact(var keys, _) ? keys : Set.of();
    this.desired = desired;
    this.actual = actual;
    this.catalog = catalog;
    this.approvals = approvals;
    this.managed = new HashSet<>(recorded);
    managed.removeIf(
        config ->
            actual.described()
                && !config.value().equals(storedValue(config.key(), Source.DYNAMIC_BROKER)));
  }

  ConfigDiff calculate() {
    Set<String> keys = new TreeSet<>();
    desired.values().keySet().forEach(key -> keys.add(ConfigSynonyms.primary(key)));
    actual
        .entries()
        .forEach(
            (key, entry) -> {
              if (entry.source() != Source.DEFAULT) {
                keys.add(ConfigSynonyms.primary(key));
              }
            });
    editedKeys.forEach(key -> keys.add(ConfigSynonyms.primary(key)));
    // These come last because they depend on whether another key requires a restart.
    var securityKeys = keys.stream().filter(this::isVisibleSecurityKey).toList();
    securityKeys.forEach(keys::remove);
    keys.forEach(this::compare);
    securityKeys.forEach(this::compare);
    operations.sort(Comparator.comparing(ConfigOperation::key));
    changes.sort(Comparator.comparing(ConfigChange::key));
    Collections.sort(restartKeys);
    return new ConfigDiff(
        operations,
        restartKeys,
        changes,
        managed,
        desiredClusterDefaults,
        rejectedAtStartup,
        fileChanges instanceof ConfigFileChanges.Exact(_, var fingerprint)
            ? fingerprint
            : Optional.empty(),
        true,
        storedConfigs());
  }

  private List<ConfigOperation.Set> storedConfigs() {
    List<ConfigOperation.Set> stored = new ArrayList<>();
    actual
        .entries()
        .forEach(
            (key, entry) -> {
              if (!entry.sensitive() && isDynamic(key) && !catalog.mayBeSecret(key)) {
                String perBroker = storedValue(key, Source.DYNAMIC_BROKER);
                if (perBroker != null) {
                  stored.add(
                      new ConfigOperation.Set(key, ConfigUpdateMode.PER_BROKER, perBroker, false));
                }
                String clusterWide = storedValue(key, Source.DYNAMIC_CLUSTER);
                if (clusterWide != null) {
                  stored.add(
                      new ConfigOperation.Set(
                          key, ConfigUpdateMode.CLUSTER_WIDE, clusterWide, false));
                }
              }
            });
    return stored;
  }

  private void compare(String key) {
    ConfigKeyInfo keyInfo = catalog.find(key).orElse(null);
    CurrentConfigEntry entry = actual.entries().get(key);
    boolean hidden = catalog.mayBeSecret(key) || (entry != null && entry.sensitive());
    if ((keyInfo != null && !hidden && !appliesToNode(keyInfo) && !RESTART_KEYS.contains(key))
        || (desired.ignores(key) && isDynamic(key))
        || (desired.leavesToPlatform(key) && !editedKeys.contains(key))) {
      return;
    }
    if (keyInfo != null && !hidden && actual.described()) {
      new Setting(key, keyInfo).compare();
    } else if (entry != null && isDynamic(key)) {
      boolean requested = approvals.allowsOverwrite(key) || editedKeys.contains(key);
      changes.add(
          new ConfigChange(
              key,
              key,
              requested ? Action.CONFLICT : Action.DRIFT,
              entry.source(),
              entry.source(),
              null,
              null,
              null,
              false,
              false));
    } else {
      compareWithoutValue(key)
          .ifPresent(
              action ->
                  changes.add(
                      new ConfigChange(
                          key,
                          key,
                          action,
                          Source.STATIC,
                          Source.STATIC,
                          null,
                          null,
                          null,
                          mayBeDestructive(key, action),
                          restartKeys.contains(key)
                              && desired.values().containsKey(key)
                              && !catalog.isKnown(key))));
    }
  }

  /**
   * Compares a setting whose value cannot be read, and returns empty if it is unchanged. Kafka
   * lists the names in a node's file even if it withholds their values.
   */
  private Optional<Action> compareWithoutValue(String key) {
    var names = ConfigSynonyms.of(key).stream().filter(name -> !desired.ignores(name)).toList();
    if (names.stream().anyMatch(name -> editedKeys.contains(name) || isAddedOrRemoved(name))) {
      restartKeys.add(key);
      boolean certain = isAddedOrRemoved(key) || !sharesDigest(key);
      return Optional.of(certain ? Action.RESTART : Action.MAYBE_CHANGED);
    }
    if (Collections.disjoint(names, desired.values().keySet())) {
      return Optional.empty();
    }
    return switch (fileChanges) {
      case ConfigFileChanges.Exact _ -> Optional.empty();
      case ConfigFileChanges.Undetermined _ -> Optional.of(Action.UNVERIFIED);
      case ConfigFileChanges.Modified _ -> {
        restartKeys.add(key);
        yield Optional.of(Action.MAYBE_CHANGED);
      }
    };
  }

  private boolean sharesDigest(String key) {
    return fileChanges instanceof ConfigFileChanges.Exact(_, var fingerprint)
        && fingerprint.isPresent()
        && fingerprint.get().sharesDigest(key);
  }

  private boolean isAddedOrRemoved(String key) {
    return actual.described()
        && desired.values().containsKey(key) != (storedValue(key, Source.STATIC) != null);
  }

  /** Assumes the worst about the old value after a known edit, and otherwise the default. */
  private boolean mayBeDestructive(String key, Action action) {
    String target = resolve(key, this::valueInFile);
    if (action == Action.RESTART) {
      return DestructiveConfigs.isDestructive(key, null, target);
    }
    String defaultValue = resolve(key, this::defaultValue);
    return defaultValue != null
        && !defaultValue.equals(target)
        && !DestructiveConfigs.NODE_SPECIFIC_KEYS.contains(key)
        && DestructiveConfigs.isDestructive(key, defaultValue, target);
  }

  private boolean isVisibleSecurityKey(String key) {
    return SECURITY_PREFIXES.stream().anyMatch(key::startsWith) && !catalog.mayBeSecret(key);
  }

  /**
   * A new keystore works only with its password, and a listener's settings only with the listener.
   */
  private boolean needsRestartToApply(String key) {
    return RESTART_KEYS.contains(key)
        || (isVisibleSecurityKey(key)
            && restartKeys.stream()
                .anyMatch(other -> other.equals("listeners") || catalog.mayBeSecret(other)));
  }

  private boolean appliesToNode(ConfigKeyInfo keyInfo) {
    return (actual.broker() && keyInfo.forBrokers())
        || (actual.controller() && keyInfo.forControllers());
  }

  private boolean isDynamic(String key) {
    return storedValue(key, Source.DYNAMIC_BROKER) != null
        || storedValue(key, Source.DYNAMIC_CLUSTER) != null;
  }

  private boolean isSetByOperator(String key) {
    return isDynamic(key) && managed.stream().noneMatch(config -> config.key().equals(key));
  }

  private @Nullable String storedValue(String key, Source source) {
    CurrentConfigEntry entry = actual.entries().get(key);
    return entry == null ? null : entry.bySource().get(source);
  }

  private @Nullable String effectiveValue(String key) {
    CurrentConfigEntry entry = actual.entries().get(key);
    return entry == null ? null : entry.value();
  }

  private @Nullable String valueInFile(String key) {
    return desired.ignores(key) ? storedValue(key, Source.STATIC) : desired.values().get(key);
  }

  /** Prefers the default that the node reports, because defaults differ between Kafka versions. */
  private @Nullable String defaultValue(String key) {
    String baseKey = catalog.baseKey(key);
    String reported =
        baseKey.equals(key) ? storedValue(key, Source.DEFAULT) : effectiveValue(baseKey);
    return orElse(reported, catalog.find(key).map(ConfigKeyInfo::defaultValue).orElse(null));
  }

  private static @Nullable String resolve(String key, Function<String, @Nullable String> values) {
    for (String name : ConfigSynonyms.of(key)) {
      String value = values.apply(name);
      if (value != null) {
        return ConfigSynonyms.toPrimaryUnit(name, value.strip());
      }
    }
    return null;
  }

  private static @Nullable String orElse(@Nullable String value, @Nullable String fallback) {
    return value != null ? value : fallback;
  }

  /** One setting with its synonyms resolved. All values are in the unit of the primary name. */
  private final class Setting {
    private final String key;
    private final ConfigKeyInfo keyInfo;
    private final @Nullable String brokerValue;
    private final @Nullable String clusterValue;
    private final @Nullable String staticValue;
    private final @Nullable String fileValue;
    private final @Nullable String startupValue;
    private final @Nullable String current;
    private final @Nullable String target;

    Setting(String key, ConfigKeyInfo keyInfo) {
      this.key = key;
      this.keyInfo = keyInfo;
      String defaultValue = resolve(key, ConfigDiffCalculator.this::defaultValue);
      brokerValue = storedValue(key, Source.DYNAMIC_BROKER);
      clusterValue = storedValue(key, Source.DYNAMIC_CLUSTER);
      staticValue = resolve(key, name -> storedValue(name, Source.STATIC));
      fileValue = resolve(key, ConfigDiffCalculator.this::valueInFile);
      startupValue = orElse(staticValue, defaultValue);
      target = orElse(fileValue, defaultValue);
      // A node can store a dynamic value without applying it, so the value in use decides.
      current =
          isDynamic(key)
              ? orElse(effectiveValue(key), orElse(brokerValue, clusterValue))
              : startupValue;
    }

    void compare() {
      // With eligible leader replicas (KIP-966), Kafka creates this cluster default itself and
      // rejects per-broker values. The brokers' files decide its value.
      boolean clusterLevel = key.equals(MIN_ISR) && clusterValue != null && brokerValue == null;
      if (clusterLevel && !actual.broker()) {
        return;
      }
      if (DesiredConfig.isPlaceholder(target)) {
        reportPlaceholder();
        return;
      }
      if (clusterLevel && target != null) {
        desiredClusterDefaults.put(key, target);
      }
      if (ThreadPoolResizeRule.isRejected(key, target, brokerValue)
          || ThreadPoolResizeRule.isRejected(key, target, clusterValue)) {
        rejectedAtStartup.add(key);
      }
      if (isEquivalent(current, target)) {
        reportHiddenClusterDefault();
      } else if (isProtected()) {
        boolean fileChanged =
            fileValue != null && (!isEquivalent(startupValue, target) || !isDynamic(key));
        report(fileChanged ? Action.CONFLICT : Action.DRIFT, source(), current);
      } else if (clusterLevel && target != null) {
        set(ConfigUpdateMode.CLUSTER_WIDE, target);
      } else {
        applyToNode();
      }
    }

    /** A new listener config would shadow the operator's value of the key without the prefix. */
    private boolean isProtected() {
      String holder = (isDynamic(key) || staticValue != null) ? key : catalog.baseKey(key);
      return isSetByOperator(holder) && !approvals.allowsOverwrite(key);
    }

    private void applyToNode() {
      String revealed = orElse(clusterValue, startupValue);
      boolean yieldsToCluster =
          fileValue == null && clusterValue != null && !approvals.allowsOverwrite(key);
      boolean updatable =
          keyInfo.updateMode() != ConfigUpdateMode.READ_ONLY
              && (isDynamic(key) || (valueInFile(key) != null && !needsRestartToApply(key)));
      if (brokerValue != null
          && target != null
          && !yieldsToCluster
          && ThreadPoolResizeRule.isRejected(key, current, target)) {
        // A restart would not remove the override, so move it in steps that Kafka accepts.
        operations.add(
            new ConfigOperation.Set(
                key,
                ConfigUpdateMode.PER_BROKER,
                ThreadPoolResizeRule.step(key, current, target),
                false));
        report(Action.SET, Source.DYNAMIC_BROKER, target);
      } else if (brokerValue != null
          && (isEquivalent(revealed, target) || yieldsToCluster || target == null)) {
        operations.add(new ConfigOperation.Delete(key, ConfigUpdateMode.PER_BROKER));
        report(Action.DELETE, Source.DYNAMIC_BROKER, revealed);
      } else if (updatable && target != null) {
        set(ConfigUpdateMode.PER_BROKER, target);
      } else {
        ConfigSynonyms.of(key).stream()
            .filter(name -> !isEquivalent(valueInFile(name), storedValue(name, Source.STATIC)))
            .forEach(restartKeys::add);
        report(Action.RESTART, Source.STATIC, target);
      }
    }

    private void set(ConfigUpdateMode scope, String value) {
      operations.add(new ConfigOperation.Set(key, scope, value, false));
      report(
          Action.SET,
          scope == ConfigUpdateMode.PER_BROKER ? Source.DYNAMIC_BROKER : Source.DYNAMIC_CLUSTER,
          value);
    }

    private void reportHiddenClusterDefault() {
      if (brokerValue != null && clusterValue != null && !isEquivalent(clusterValue, target)) {
        report(Action.SHADOWED, Source.DYNAMIC_CLUSTER, current);
      }
    }

    /** Omits the values, because config providers usually supply secrets. */
    private void reportPlaceholder() {
      Action action;
      if (isDynamic(key)) {
        action =
            isProtected() && !editedKeys.contains(desiredKey()) ? Action.DRIFT : Action.CONFLICT;
      } else {
        action = compareWithoutValue(key).orElse(Action.UNRESOLVED);
      }
      boolean destructive = !isDynamic(key) && DestructiveConfigs.isDestructive(key, current, null);
      changes.add(
          new ConfigChange(
              key,
              desiredKey(),
              action,
              isDynamic(key) ? source() : Source.STATIC,
              source(),
              null,
              null,
              null,
              destructive,
              false));
    }

    private void report(Action action, Source scope, @Nullable String resulting) {
      boolean destructive =
          !isEquivalent(current, resulting)
              && DestructiveConfigs.isDestructive(key, current, resulting);
      changes.add(
          new ConfigChange(
              key,
              desiredKey(),
              action,
              scope,
              source(),
              current,
              target,
              resulting,
              destructive,
              false));
    }

    private String desiredKey() {
      return ConfigSynonyms.of(key).stream()
          .filter(name -> desired.values().containsKey(name))
          .findFirst()
          .orElse(key);
    }

    private Source source() {
      if (!isDynamic(key) && staticValue != null) {
        return Source.STATIC;
      }
      CurrentConfigEntry entry = actual.entries().get(isDynamic(key) ? key : catalog.baseKey(key));
      return entry == null ? Source.DEFAULT : entry.source();
    }

    private boolean isEquivalent(@Nullable String left, @Nullable String right) {
      return (left == null || right == null)
          ? Objects.equals(left, right)
          : keyInfo.valueType().isEquivalent(left, right);
    }
  }
}
