// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.config;

import dev.sluice.roller.planner.config.ConfigChange.Action;
import dev.sluice.roller.planner.config.ConfigConflict.Kind;
import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Compares the configuration of one node with the desired one.
 *
 * <p>An edited setting restarts the node, unless {@link DynamicConfigSupport} lists it. A listed
 * setting is applied per broker, because the desired configuration describes one node's file. A
 * restart cannot apply a value that an override hides, so such an edit is a conflict. Any other
 * override is drift, and stays.
 */
final class ConfigDiffCalculator {

  private static final String MIN_ISR = "min.insync.replicas";

  private final ConfigSources values;
  private final DesiredConfig desired;
  private final CurrentConfig actual;
  private final ConfigKeyCatalog catalog;
  private final ConfigFileChanges fileChanges;
  private final Set<String> editedKeys;
  private final Set<ManagedConfig> managed;
  private final ConfigApprovals approvals;

  /** False to compare only what a restart would load, which needs no update. */
  private final boolean mayUpdate;

  private final List<ConfigOperation> operations = new ArrayList<>();
  private final Set<String> restartKeys = new TreeSet<>();
  private final List<String> rejectedAtStartup = new ArrayList<>();
  private final Map<String, ConfigChange> changes = new TreeMap<>();
  private final Map<String, ConfigConflict> conflicts = new TreeMap<>();
  private final Map<String, String> desiredClusterDefaults = new TreeMap<>();

  ConfigDiffCalculator(
      ConfigSources values,
      Set<ManagedConfig> recorded,
      ConfigApprovals approvals,
      ConfigFileChanges fileChanges) {
    this(values, recorded, approvals, fileChanges, /* mayUpdate= */ true);
  }

  /**
   * Returns a calculator for the effect of a restart alone. Every override stays as it is, and a
   * value that Kafka withholds counts as edited only if its key was added or removed.
   */
  static ConfigDiffCalculator forRestart(ConfigSources values) {
    var noKnownEdits = new ConfigFileChanges.Exact(Set.of(), Optional.empty());
    return new ConfigDiffCalculator(
        values, Set.of(), ConfigApprovals.NONE, noKnownEdits, /* mayUpdate= */ false);
  }

  private ConfigDiffCalculator(
      ConfigSources values,
      Set<ManagedConfig> recorded,
      ConfigApprovals approvals,
      ConfigFileChanges fileChanges,
      boolean mayUpdate) {
    this.mayUpdate = mayUpdate;
    this.values = values;
    this.desired = values.desired();
    this.actual = values.actual();
    this.catalog = values.catalog();
    this.fileChanges = fileChanges;
    this.editedKeys = fileChanges instanceof ConfigFileChanges.Exact(var keys, _) ? keys : Set.of();
    this.approvals = approvals;
    this.managed = new HashSet<>(recorded);
    if (actual.described()) {
      // A value that someone else has replaced or deleted no longer belongs to Sluice.
      managed.removeIf(
          config -> !config.value().equals(values.stored(config.key(), Source.DYNAMIC_BROKER)));
    }
  }

  ConfigDiff calculate() {
    keysToCompare().forEach(this::compare);
    for (String key : KeyStoreOverrides.findConflicts(values, restartKeys, conflicts.keySet())) {
      reportStoreConflict(key);
    }
    if (actual.broker()) {
      rejectedAtStartup.addAll(StartupRejections.find(values));
    }
    if (RetentionFallback.ignoresEdit(values)) {
      addConflict(RetentionFallback.RETENTION_MS, Kind.IGNORED_RETENTION);
    }
    return new ConfigDiff(
        operations,
        List.copyOf(restartKeys),
        List.copyOf(changes.values()),
        managed,
        desiredClusterDefaults,
        rejectedAtStartup,
        fingerprint(),
        /* compared= */ true,
        storedDynamicConfigs(),
        List.copyOf(conflicts.values()),
        actual.support(),
        RetentionFallback.warning(values));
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
    // Kafka reads the byte order mark of a UTF-8 file as the start of a key (Utils.loadProps), and
    // so takes a
    // comment in the first line for a setting. That setting has no effect.
    keys.removeIf(key -> key.matches("\u00ef\u00bb\u00bf([#!].*)?"));
    return keys;
  }

  /** Returns the node's dynamic configs, except secrets, for a rollback to compare with. */
  private List<ConfigOperation.Set> storedDynamicConfigs() {
    List<ConfigOperation.Set> stored = new ArrayList<>();
    for (String key : actual.entries().keySet()) {
      if (!values.hasOverride(key) || values.isHidden(key)) {
        continue;
      }
      String perBroker = values.stored(key, Source.DYNAMIC_BROKER);
      if (perBroker != null) {
        stored.add(new ConfigOperation.Set(key, ConfigUpdateMode.PER_BROKER, perBroker, false));
      }
      String clusterWide = values.stored(key, Source.DYNAMIC_CLUSTER);
      if (clusterWide != null) {
        stored.add(new ConfigOperation.Set(key, ConfigUpdateMode.CLUSTER_WIDE, clusterWide, false));
      }
    }
    return stored;
  }

  /** Compares one setting, and records the update, restart or report that it needs. */
  private void compare(String key) {
    boolean ignoredOverride = desired.ignores(key) && values.hasOverride(key);
    boolean setByStartScript = desired.leavesToPlatform(key) && !editedKeys.contains(key);
    if (ignoredOverride || setByStartScript) {
      return;
    }
    if (!values.isHidden(key) && actual.described()) {
      compareReportedValue(SettingValues.of(key, values));
    } else if (values.hasOverride(key)) {
      compareHiddenOverride(key);
    } else {
      compareHiddenStaticValue(key);
    }
  }

  private void compareReportedValue(SettingValues setting) {
    String key = setting.key();
    if (isClusterWideMinIsr(setting) && !actual.broker()) {
      return;
    }
    if (DesiredConfig.isPlaceholder(setting.target())) {
      comparePlaceholder(setting);
      return;
    }
    if (isClusterWideMinIsr(setting) && setting.target() != null) {
      desiredClusterDefaults.put(key, setting.target());
    }
    if (ThreadPoolResizeRule.isRejectedAtStartup(setting, actual.broker())) {
      rejectedAtStartup.add(key);
    }
    if (mayUpdate && isUpdatable(key)) {
      compareUpdatable(setting);
    } else {
      compareRestartOnly(setting);
    }
  }

  /**
   * With eligible leader replicas (KIP-966), Kafka creates this cluster default itself and rejects
   * per-broker values (ConfigurationControlManager.validateAlterConfig). The brokers' files decide
   * its value.
   */
  private static boolean isClusterWideMinIsr(SettingValues setting) {
    return setting.key().equals(MIN_ISR)
        && setting.clusterValue() != null
        && setting.brokerValue() == null;
  }

  private boolean isUpdatable(String key) {
    // A controller needs its min ISR only to enable eligible leader replicas, and then takes the
    // value from its file (ConfigurationControlManager.maybeGenerateElrSafetyRecords).
    boolean readOnlyFromFile = key.equals(MIN_ISR) && !actual.broker();
    return actual.support().allowsUpdate(key) && !readOnlyFromFile;
  }

  private void compareUpdatable(SettingValues setting) {
    String target = setting.target();
    if (setting.isEquivalent(setting.current(), target)) {
      reportShadowedClusterDefault(setting);
    } else if (wouldOverwriteOperator(setting)) {
      if (setting.fileValue() != null && isEdited(setting)) {
        reportConflict(setting, Kind.NEEDS_APPROVAL);
      } else {
        reportKeptValue(setting, Action.DRIFT);
      }
    } else if (isClusterWideMinIsr(setting) && target != null) {
      set(setting, ConfigUpdateMode.CLUSTER_WIDE, target);
    } else {
      updateNode(setting);
    }
  }

  /** Reaches the target by deleting or setting the per-broker value, or else by a restart. */
  private void updateNode(SettingValues setting) {
    String key = setting.key();
    String target = setting.target();
    if (setting.brokerValue() != null) {
      // If the file no longer sets the key, the operator's cluster default takes over.
      boolean yieldsToCluster =
          setting.fileValue() == null
              && setting.clusterValue() != null
              && !approvals.allowsOverwrite(key);
      if (target == null || yieldsToCluster) {
        deleteBrokerValue(setting);
        return;
      }
      if (ThreadPoolResizeRule.isRejected(key, setting.current(), target)) {
        // A restart would not remove the override, so move it in steps that Kafka accepts.
        String step = ThreadPoolResizeRule.step(key, setting.current(), target);
        operations.add(new ConfigOperation.Set(key, ConfigUpdateMode.PER_BROKER, step, false));
        report(setting, Action.SET, Source.DYNAMIC_BROKER, setting.current(), target);
        return;
      }
      if (setting.isEquivalent(setting.withoutBrokerValue(), target)) {
        deleteBrokerValue(setting);
        return;
      }
    }
    boolean fileUsesPrimaryName = values.inDesiredFile(key) != null;
    if (target != null && (setting.hasOverride() || fileUsesPrimaryName)) {
      set(setting, ConfigUpdateMode.PER_BROKER, target);
    } else {
      requireRestart(setting);
    }
  }

  /**
   * Compares a setting that only a restart is known to apply. The file that the node started with
   * decides, because Kafka also reports an override that it has never applied
   * (ConfigHelper.createBrokerConfigEntry).
   */
  private void compareRestartOnly(SettingValues setting) {
    String key = setting.key();
    boolean hidesTarget =
        setting.hasOverride() && !setting.isEquivalent(setting.override(), setting.target());
    if (hidesTarget) {
      // An override that Sluice has set was copied from the file. If that override now differs from
      // the file, the file has been edited since.
      boolean changeRequested =
          isEdited(setting) || inheritsEdit(setting) || !wouldOverwriteOperator(setting);
      if (changeRequested) {
        reportConflict(setting, conflictKind(key));
      } else {
        reportKeptValue(setting, Action.DRIFT);
      }
    } else if (!isEdited(setting)) {
      reportShadowedClusterDefault(setting);
    } else if (!setting.hasOverride() && wouldOverwriteOperator(setting)) {
      reportConflict(setting, Kind.NEEDS_APPROVAL);
    } else {
      requireRestart(setting);
    }
  }

  private boolean isEdited(SettingValues setting) {
    if (hasListenerPrefix(setting.key())) {
      // The inherited value proves nothing. For example, a SASL_SSL listener asks for certificates
      // only if ssl.client.auth has its prefix (ChannelBuilders.create).
      return !setting.isEquivalent(setting.staticValue(), setting.fileValue());
    }
    return !setting.isEquivalent(setting.startupValue(), setting.target());
  }

  /** Returns whether a listener would get a new value from the key without its prefix. */
  private boolean inheritsEdit(SettingValues setting) {
    return !isUpdatable(catalog.baseKey(setting.key()))
        && !setting.isEquivalent(setting.startupValue(), setting.target());
  }

  private boolean hasListenerPrefix(String key) {
    return !catalog.baseKey(key).equals(key);
  }

  /**
   * Returns whether applying the target would, without approval, displace a dynamic value that the
   * operator set.
   */
  private boolean wouldOverwriteOperator(SettingValues setting) {
    boolean hasOwnValue = setting.hasOverride() || setting.staticValue() != null;
    String keyInUse = hasOwnValue ? setting.key() : catalog.baseKey(setting.key());
    boolean setBySluice = managed.stream().anyMatch(config -> config.key().equals(keyInUse));
    return values.hasOverride(keyInUse)
        && !setBySluice
        && !approvals.allowsOverwrite(setting.key());
  }

  /**
   * Finds out whether the operator may be told to remove an override that Sluice leaves alone. The
   * overrides of one keystore can only be removed together, so they share the most cautious answer.
   */
  private Kind conflictKind(String key) {
    Set<Kind> kinds = EnumSet.of(removalKind(key));
    for (String setting : KeyStoreOverrides.settingsOfSameStore(values, key)) {
      if (values.hasOverride(setting)) {
        kinds.add(removalKind(setting));
      }
    }
    return Collections.max(kinds);
  }

  private Kind removalKind(String key) {
    if (actual.support().forbidsChange(key)) {
      return Kind.OLD_KAFKA_LOG_DEFAULT;
    }
    if (values.stored(key, Source.DYNAMIC_CLUSTER) != null || values.isHidden(key)) {
      return Kind.UNKNOWN_REMOVAL;
    }
    String baseKey = catalog.baseKey(key);
    SettingValues setting = SettingValues.of(key, values);
    // A listener that loses its own ssl.client.auth may not inherit one; see isEdited.
    boolean mayNotInherit = hasListenerPrefix(key) && baseKey.equals(SecurityConfigs.CLIENT_AUTH);
    String after = mayNotInherit ? setting.staticValue() : setting.startupValue();
    if (setting.isEquivalent(setting.override(), after)) {
      return Kind.REMOVABLE;
    }
    // An earlier store may lack a CA that clients now use, or hold an expired certificate.
    boolean restoresUnwantedStore =
        !KeyStoreOverrides.settingsOfSameStore(values, key).isEmpty()
            && !setting.isEquivalent(after, setting.target());
    boolean harmful =
        restoresUnwantedStore
            || DestructiveConfigs.isHarmfulRemoval(baseKey, setting.override(), after);
    return harmful ? Kind.DESTRUCTIVE_REMOVAL : Kind.REMOVABLE;
  }

  private void deleteBrokerValue(SettingValues setting) {
    operations.add(new ConfigOperation.Delete(setting.key(), ConfigUpdateMode.PER_BROKER));
    String resulting = setting.withoutBrokerValue();
    report(setting, Action.DELETE, Source.DYNAMIC_BROKER, setting.current(), resulting);
  }

  private void set(SettingValues setting, ConfigUpdateMode scope, String value) {
    operations.add(new ConfigOperation.Set(setting.key(), scope, value, false));
    Source level =
        scope == ConfigUpdateMode.PER_BROKER ? Source.DYNAMIC_BROKER : Source.DYNAMIC_CLUSTER;
    report(setting, Action.SET, level, setting.current(), value);
  }

  /** Requests a restart for each synonym that differs between the loaded and the desired file. */
  private void requireRestart(SettingValues setting) {
    String key = setting.key();
    for (String name : ConfigSynonyms.of(key)) {
      if (!setting.isEquivalent(values.inDesiredFile(name), values.stored(name, Source.STATIC))) {
        restartKeys.add(name);
      }
    }
    boolean overrideMayBeUnapplied =
        setting.hasOverride() && !DynamicConfigSupport.isLogDefault(key);
    String inUse = overrideMayBeUnapplied ? setting.startupValue() : setting.current();
    // A listener that loses its own value may not inherit one; see isEdited.
    String resulting = hasListenerPrefix(key) ? setting.fileValue() : setting.target();
    report(setting, Action.RESTART, Source.STATIC, inUse, resulting);
  }

  /** Compares a desired value such as <code>${file:...}</code>, which only the node can resolve. */
  private void comparePlaceholder(SettingValues setting) {
    String key = setting.key();
    String desiredName = values.desiredName(key);
    Action action;
    Source scope = source(setting);
    Optional<DestructiveValue> destructive = Optional.empty();
    if (!setting.hasOverride()) {
      action = compareWithoutValue(key).orElse(Action.UNRESOLVED);
      scope = Source.STATIC;
      if (isDestructive(key, setting.current(), null)) {
        destructive = Optional.of(valueInFile(key));
      }
    } else if (!wouldOverwriteOperator(setting) || editedKeys.contains(desiredName)) {
      action = Action.CONFLICT;
      addConflict(key, conflictKind(key));
    } else {
      action = Action.DRIFT;
    }
    // The report omits all values, because config providers usually supply secrets.
    changes.put(
        key,
        new ConfigChange(
            key,
            desiredName,
            action,
            scope,
            source(setting),
            null,
            null,
            null,
            destructive,
            false));
  }

  /** Sluice never replaces a dynamic value that it cannot read, so it only reports the value. */
  private void compareHiddenOverride(String key) {
    String keyInFile = desired.values().containsKey(key) ? key : catalog.baseKey(key);
    boolean edited =
        editedKeys.contains(key) || editedKeys.contains(keyInFile) || isAddedOrRemoved(key);
    Action action = Action.DRIFT;
    if (edited || approvals.allowsOverwrite(key)) {
      action = Action.CONFLICT;
      addConflict(key, conflictKind(key));
    }
    reportHiddenOverride(key, action);
  }

  private void reportHiddenOverride(String key, Action action) {
    Source source = Objects.requireNonNull(actual.entries().get(key)).source();
    changes.put(
        key,
        ConfigChange.withoutValues(key, action, source, Optional.empty(), /* unknownKey= */ false));
  }

  private void compareHiddenStaticValue(String key) {
    Optional<Action> action = compareWithoutValue(key);
    if (action.isEmpty()) {
      return;
    }
    Optional<DestructiveValue> destructive = Optional.empty();
    if (mayBeDestructive(key, action.get())) {
      destructive = Optional.of(valueInFile(key));
    }
    boolean restartsToLoadKey = restartKeys.contains(key) && desired.values().containsKey(key);
    boolean unknownKey = restartsToLoadKey && !catalog.isKnown(key);
    changes.put(
        key, ConfigChange.withoutValues(key, action.get(), Source.STATIC, destructive, unknownKey));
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

  /**
   * Kafka lists the keys of the file that a node has loaded, even if it withholds their values
   * (ConfigHelper.configSynonyms).
   */
  private boolean isAddedOrRemoved(String key) {
    boolean inDesiredFile = desired.values().containsKey(key);
    boolean inLoadedFile = values.stored(key, Source.STATIC) != null;
    return actual.described() && inDesiredFile != inLoadedFile;
  }

  /** Returns whether the desired value of a setting may be destructive, given no current value. */
  private boolean mayBeDestructive(String key, Action action) {
    String target = values.desiredSetting(key);
    boolean onlyEditsAreVisible = DestructiveConfigs.isHiddenFromComparison(key);
    if (action == Action.RESTART || (action == Action.MAYBE_CHANGED && onlyEditsAreVisible)) {
      return isDestructive(key, null, target); // Assume the worst about the old value.
    }
    // The value may be unchanged, so object only if it is destructive compared with the default.
    String defaultValue = values.defaultSetting(key);
    if (defaultValue == null || DestructiveConfigs.NODE_SPECIFIC_KEYS.contains(key)) {
      return false;
    }
    return !defaultValue.equals(target) && isDestructive(key, defaultValue, target);
  }

  private boolean isDestructive(String key, @Nullable String from, @Nullable String to) {
    String baseKey = catalog.baseKey(key);
    return actual.broker()
        ? DestructiveConfigs.isDestructive(baseKey, from, to)
        : DestructiveConfigs.isDestructiveOnController(baseKey, from, to);
  }

  /** Returns the setting as the desired file spells it, for the operator to approve. */
  private DestructiveValue valueInFile(String key) {
    String name = values.desiredName(key);
    String value = desired.values().getOrDefault(name, "").strip();
    boolean secret =
        catalog.mayBeSecret(name) && !value.isEmpty() && !DesiredConfig.isPlaceholder(value);
    return new DestructiveValue(name, value, secret);
  }

  private void addConflict(String key, Kind kind) {
    conflicts.put(key, new ConfigConflict(key, kind));
  }

  private void reportConflict(SettingValues setting, Kind kind) {
    addConflict(setting.key(), kind);
    reportKeptValue(setting, Action.CONFLICT);
  }

  private void reportStoreConflict(String key) {
    if (conflicts.containsKey(key)) {
      return;
    }
    addConflict(key, conflictKind(key));
    if (values.isHidden(key) || DesiredConfig.isPlaceholder(values.desiredSetting(key))) {
      reportHiddenOverride(key, Action.CONFLICT);
    } else {
      reportKeptValue(SettingValues.of(key, values), Action.CONFLICT);
    }
  }

  private void reportShadowedClusterDefault(SettingValues setting) {
    boolean hasBothLevels = setting.brokerValue() != null && setting.clusterValue() != null;
    if (hasBothLevels && !setting.isEquivalent(setting.clusterValue(), setting.target())) {
      String current = setting.current();
      report(setting, Action.SHADOWED, Source.DYNAMIC_CLUSTER, current, current);
    }
  }

  private void reportKeptValue(SettingValues setting, Action action) {
    report(setting, action, source(setting), setting.current(), setting.current());
  }

  private void report(
      SettingValues setting,
      Action action,
      Source scope,
      @Nullable String current,
      @Nullable String resulting) {
    String key = setting.key();
    Optional<DestructiveValue> destructive = Optional.empty();
    if (!setting.isEquivalent(current, resulting) && isDestructive(key, current, resulting)) {
      destructive = Optional.of(valueInFile(key));
    }
    changes.put(
        key,
        new ConfigChange(
            key,
            values.desiredName(key),
            action,
            scope,
            source(setting),
            current,
            setting.target(),
            resulting,
            destructive,
            false));
  }

  /** Returns where the current value comes from. */
  private Source source(SettingValues setting) {
    if (!setting.hasOverride() && setting.staticValue() != null) {
      return Source.STATIC;
    }
    String key = setting.hasOverride() ? setting.key() : catalog.baseKey(setting.key());
    CurrentConfigEntry entry = actual.entries().get(key);
    return entry == null ? Source.DEFAULT : entry.source();
  }
}
