// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import dev.sluice.roller.planner.config.ConfigChange.Action;
import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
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
    if (actual.described()) {
      // A value that someone else has replaced or deleted no longer belongs to Sluice.
      managed.removeIf(
          config -> !config.value().equals(storedValue(config.key(), Source.DYNAMIC_BROKER)));
    }
  }

  ConfigDiff calculate() {
    Set<String> keys = keysToCompare();
    // Security keys come last, because they depend on whether another key requires a restart.
    List<String> securityKeys = keys.stream().filter(this::isVisibleSecurityKey).toList();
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
        fingerprint(),
        /* compared= */ true,
        storedDynamicConfigs());
  }

  /** Returns the primary name of each setting that is desired, is set on the node or was edited. */
  private Set<String> keysToCompare() {
    Set<String> keys = new TreeSet<>();
    desired.values().keySet().forEach(key -> keys.add(ConfigSynonyms.primary(key)));
    editedKeys.forEach(key -> keys.add(ConfigSynonyms.primary(key)));
    for (var entry : actual.entries().entrySet()) {
      if (entry.getValue().source() != Source.DEFAULT) {
        keys.add(ConfigSynonyms.primary(entry.getKey()));
      }
    }
    return keys;
  }

  /** Returns the node's dynamic configs, except secrets, for a rollback to compare with. */
  private List<ConfigOperation.Set> storedDynamicConfigs() {
    List<ConfigOperation.Set> stored = new ArrayList<>();
    for (String key : actual.entries().keySet()) {
      if (!hasDynamicValue(key) || isHidden(key)) {
        continue;
      }
      String perBroker = storedValue(key, Source.DYNAMIC_BROKER);
      if (perBroker != null) {
        stored.add(new ConfigOperation.Set(key, ConfigUpdateMode.PER_BROKER, perBroker, false));
      }
      String clusterWide = storedValue(key, Source.DYNAMIC_CLUSTER);
      if (clusterWide != null) {
        stored.add(new ConfigOperation.Set(key, ConfigUpdateMode.CLUSTER_WIDE, clusterWide, false));
      }
    }
    return stored;
  }

  /** Compares one setting, and records the update, restart or report that it needs. */
  private void compare(String key) {
    if (isExcluded(key)) {
      return;
    }
    Optional<ConfigKeyInfo> keyInfo = catalog.find(key);
    CurrentConfigEntry entry = actual.entries().get(key);
    if (keyInfo.isPresent() && !isHidden(key) && actual.described()) {
      new Setting(key, keyInfo.get()).compare();
    } else if (entry != null && hasDynamicValue(key)) {
      reportHiddenDynamicValue(key, entry.source());
    } else {
      compareHiddenStaticValue(key);
    }
  }

  /** Returns whether the desired file has no say over a setting on this node. */
  private boolean isExcluded(String key) {
    Optional<ConfigKeyInfo> keyInfo = catalog.find(key);
    boolean onlyForOtherRole = keyInfo.isPresent() && !appliesToNode(keyInfo.get());
    if (onlyForOtherRole && !isHidden(key) && !RESTART_KEYS.contains(key)) {
      return true;
    }
    boolean ignoredOverride = desired.ignores(key) && hasDynamicValue(key);
    boolean setByStartScript = desired.leavesToPlatform(key) && !editedKeys.contains(key);
    return ignoredOverride || setByStartScript;
  }

  /** Returns whether Kafka withholds the value, as it does for passwords and plugin configs. */
  private boolean isHidden(String key) {
    CurrentConfigEntry entry = actual.entries().get(key);
    return catalog.mayBeSecret(key) || (entry != null && entry.sensitive());
  }

  /** Sluice never replaces a dynamic value that it cannot read, so it only reports the value. */
  private void reportHiddenDynamicValue(String key, Source source) {
    boolean changeRequested = approvals.allowsOverwrite(key) || editedKeys.contains(key);
    Action action = changeRequested ? Action.CONFLICT : Action.DRIFT;
    changes.add(
        ConfigChange.withoutValues(
            key, action, source, /* destructive= */ false, /* unknownKey= */ false));
  }

  private void compareHiddenStaticValue(String key) {
    Optional<Action> action = compareWithoutValue(key);
    if (action.isEmpty()) {
      return;
    }
    boolean destructive = mayBeDestructive(key, action.get());
    boolean restartsToLoadKey = restartKeys.contains(key) && desired.values().containsKey(key);
    boolean unknownKey = restartsToLoadKey && !catalog.isKnown(key);
    changes.add(
        ConfigChange.withoutValues(key, action.get(), Source.STATIC, destructive, unknownKey));
  }

  /**
   * Compares a setting whose value cannot be read, by what is known about edits to the file. Adds
   * the key to the restart keys if it may have changed.
   *
   * @return empty if the setting is unchanged
   */
  private Optional<Action> compareWithoutValue(String key) {
    var names = ConfigSynonyms.of(key).stream().filter(name -> !desired.ignores(name)).toList();
    if (names.stream().anyMatch(name -> editedKeys.contains(name) || isAddedOrRemoved(name))) {
      restartKeys.add(key);
      boolean certain = isAddedOrRemoved(key) || !sharesDigest(key);
      return Optional.of(certain ? Action.RESTART : Action.MAYBE_CHANGED);
    }
    boolean inDesiredFile = names.stream().anyMatch(name -> desired.values().containsKey(name));
    boolean allEditsKnown = fileChanges instanceof ConfigFileChanges.Exact;
    if (!inDesiredFile || allEditsKnown) {
      return Optional.empty();
    }
    if (fileChanges instanceof ConfigFileChanges.Modified) {
      restartKeys.add(key);
      return Optional.of(Action.MAYBE_CHANGED);
    }
    return Optional.of(Action.UNVERIFIED);
  }

  private Optional<NodeConfigFingerprint> fingerprint() {
    if (fileChanges instanceof ConfigFileChanges.Exact exact) {
      return exact.fingerprint();
    }
    return Optional.empty();
  }

  /** Returns whether the key was hashed with other secrets, any of which may be the edited one. */
  private boolean sharesDigest(String key) {
    return fingerprint().isPresent() && fingerprint().get().sharesDigest(key);
  }

  /** Kafka lists the keys of the file that a node has loaded, even if it withholds their values. */
  private boolean isAddedOrRemoved(String key) {
    boolean inDesiredFile = desired.values().containsKey(key);
    boolean inLoadedFile = storedValue(key, Source.STATIC) != null;
    return actual.described() && inDesiredFile != inLoadedFile;
  }

  /** Returns whether the desired value of a setting may be destructive, given no current value. */
  private boolean mayBeDestructive(String key, Action action) {
    String target = resolve(key, this::valueInFile);
    if (action == Action.RESTART) {
      // The value is known to have changed, so assume the worst about the old value.
      return DestructiveConfigs.isDestructive(key, null, target);
    }
    // The value may be unchanged, so object only if it is destructive compared with the default.
    String defaultValue = resolve(key, this::defaultValue);
    if (defaultValue == null || DestructiveConfigs.NODE_SPECIFIC_KEYS.contains(key)) {
      return false;
    }
    return !defaultValue.equals(target)
        && DestructiveConfigs.isDestructive(key, defaultValue, target);
  }

  private boolean isVisibleSecurityKey(String key) {
    return SECURITY_PREFIXES.stream().anyMatch(key::startsWith) && !catalog.mayBeSecret(key);
  }

  /**
   * Returns whether a setting must wait for a restart although Kafka could update it dynamically.
   */
  private boolean needsRestartToApply(String key) {
    if (RESTART_KEYS.contains(key)) {
      return true;
    }
    // A new keystore works only with its new password, and a new listener's settings only once the
    // listener exists. If a password or the listeners need a restart, apply the other security
    // settings in that restart too.
    boolean restartsForListenerOrSecret =
        restartKeys.contains("listeners") || restartKeys.stream().anyMatch(catalog::mayBeSecret);
    return isVisibleSecurityKey(key) && restartsForListenerOrSecret;
  }

  private boolean appliesToNode(ConfigKeyInfo keyInfo) {
    return (actual.broker() && keyInfo.forBrokers())
        || (actual.controller() && keyInfo.forControllers());
  }

  private boolean hasDynamicValue(String key) {
    return storedValue(key, Source.DYNAMIC_BROKER) != null
        || storedValue(key, Source.DYNAMIC_CLUSTER) != null;
  }

  private boolean isSetByOperator(String key) {
    return hasDynamicValue(key) && managed.stream().noneMatch(config -> config.key().equals(key));
  }

  private @Nullable String storedValue(String key, Source source) {
    CurrentConfigEntry entry = actual.entries().get(key);
    return entry == null ? null : entry.bySource().get(source);
  }

  private @Nullable String effectiveValue(String key) {
    CurrentConfigEntry entry = actual.entries().get(key);
    return entry == null ? null : entry.value();
  }

  /** Returns the value that the node will load. An ignored key keeps the value that it has now. */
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

  /** Returns the value of the first synonym that has a value, in the unit of the primary name. */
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

    /** The dynamic value for this broker. */
    private final @Nullable String brokerValue;

    /** The dynamic default for the cluster. */
    private final @Nullable String clusterValue;

    /** The value in the file that the node started with. */
    private final @Nullable String staticValue;

    /** The value in the desired file. */
    private final @Nullable String fileValue;

    /** The value that the running node would use without dynamic configs. */
    private final @Nullable String startupValue;

    /** The value that the node uses now. */
    private final @Nullable String current;

    /** The value that the node should use: the value in the desired file, or else the default. */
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
          hasDynamicValue(key)
              ? orElse(effectiveValue(key), orElse(brokerValue, clusterValue))
              : startupValue;
    }

    /** Records what it takes to get from the current value to the target. */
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
        reportShadowedClusterDefault();
      } else if (wouldOverwriteOperator()) {
        boolean fileChanged =
            fileValue != null && (!isEquivalent(startupValue, target) || !hasDynamicValue(key));
        report(fileChanged ? Action.CONFLICT : Action.DRIFT, source(), current);
      } else if (clusterLevel && target != null) {
        set(ConfigUpdateMode.CLUSTER_WIDE, target);
      } else {
        applyToNode();
      }
    }

    /**
     * Returns whether applying the target would, without approval, displace a dynamic value that
     * the operator set.
     */
    private boolean wouldOverwriteOperator() {
      // A listener's key that is not set inherits from the key without the listener prefix.
      boolean hasOwnValue = hasDynamicValue(key) || staticValue != null;
      String keyInUse = hasOwnValue ? key : catalog.baseKey(key);
      return isSetByOperator(keyInUse) && !approvals.allowsOverwrite(key);
    }

    /** Reaches the target by deleting or setting the per-broker value, or else by a restart. */
    private void applyToNode() {
      if (brokerValue != null) {
        // If the file no longer sets the key, the operator's cluster default takes over.
        boolean yieldsToCluster =
            fileValue == null && clusterValue != null && !approvals.allowsOverwrite(key);
        if (target == null || yieldsToCluster) {
          deleteBrokerValue();
          return;
        }
        if (ThreadPoolResizeRule.isRejected(key, current, target)) {
          // A restart would not remove the override, so move it in steps that Kafka accepts.
          String step = ThreadPoolResizeRule.step(key, current, target);
          operations.add(new ConfigOperation.Set(key, ConfigUpdateMode.PER_BROKER, step, false));
          report(Action.SET, Source.DYNAMIC_BROKER, target);
          return;
        }
        if (isEquivalent(valueWithoutBrokerValue(), target)) {
          deleteBrokerValue();
          return;
        }
      }
      if (target != null && canUpdateDynamically()) {
        set(ConfigUpdateMode.PER_BROKER, target);
      } else {
        requireRestart();
      }
    }

    private boolean canUpdateDynamically() {
      if (keyInfo.updateMode() == ConfigUpdateMode.READ_ONLY) {
        return false;
      }
      if (hasDynamicValue(key)) {
        return true; // A restart would not help, because the dynamic value overrides the file.
      }
      boolean fileUsesPrimaryName = valueInFile(key) != null;
      return fileUsesPrimaryName && !needsRestartToApply(key);
    }

    private @Nullable String valueWithoutBrokerValue() {
      return orElse(clusterValue, startupValue);
    }

    private void deleteBrokerValue() {
      operations.add(new ConfigOperation.Delete(key, ConfigUpdateMode.PER_BROKER));
      report(Action.DELETE, Source.DYNAMIC_BROKER, valueWithoutBrokerValue());
    }

    /** Requests a restart for each synonym that differs between the loaded and the desired file. */
    private void requireRestart() {
      for (String name : ConfigSynonyms.of(key)) {
        if (!isEquivalent(valueInFile(name), storedValue(name, Source.STATIC))) {
          restartKeys.add(name);
        }
      }
      report(Action.RESTART, Source.STATIC, target);
    }

    private void set(ConfigUpdateMode scope, String value) {
      operations.add(new ConfigOperation.Set(key, scope, value, false));
      report(
          Action.SET,
          scope == ConfigUpdateMode.PER_BROKER ? Source.DYNAMIC_BROKER : Source.DYNAMIC_CLUSTER,
          value);
    }

    private void reportShadowedClusterDefault() {
      if (brokerValue != null && clusterValue != null && !isEquivalent(clusterValue, target)) {
        report(Action.SHADOWED, Source.DYNAMIC_CLUSTER, current);
      }
    }

    /**
     * Reports a desired value such as <code>${file:...}</code>, which only the node can resolve.
     * The report omits all values, because config providers usually supply secrets.
     */
    private void reportPlaceholder() {
      if (hasDynamicValue(key)) {
        boolean changeRequested = !wouldOverwriteOperator() || editedKeys.contains(desiredKey());
        Action action = changeRequested ? Action.CONFLICT : Action.DRIFT;
        reportWithoutValues(action, source(), /* destructive= */ false);
      } else {
        Action action = compareWithoutValue(key).orElse(Action.UNRESOLVED);
        boolean destructive = DestructiveConfigs.isDestructive(key, current, null);
        reportWithoutValues(action, Source.STATIC, destructive);
      }
    }

    private void reportWithoutValues(Action action, Source scope, boolean destructive) {
      changes.add(
          new ConfigChange(
              key, desiredKey(), action, scope, source(), null, null, null, destructive, false));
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

    /** Returns the synonym that the desired file uses, or else the primary name. */
    private String desiredKey() {
      return ConfigSynonyms.of(key).stream()
          .filter(name -> desired.values().containsKey(name))
          .findFirst()
          .orElse(key);
    }

    /** Returns where the current value comes from. */
    private Source source() {
      if (!hasDynamicValue(key) && staticValue != null) {
        return Source.STATIC;
      }
      CurrentConfigEntry entry =
          actual.entries().get(hasDynamicValue(key) ? key : catalog.baseKey(key));
      return entry == null ? Source.DEFAULT : entry.source();
    }

    private boolean isEquivalent(@Nullable String left, @Nullable String right) {
      return (left == null || right == null)
          ? Objects.equals(left, right)
          : keyInfo.valueType().isEquivalent(left, right);
    }
  }
}
