// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import dev.sluice.roller.planner.config.ConfigApprovals;
import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.ConfigFileChanges;
import dev.sluice.roller.planner.config.ConfigKeyCatalog;
import dev.sluice.roller.planner.config.ConfigOperation;
import dev.sluice.roller.planner.config.ConfigUpdateMode;
import dev.sluice.roller.planner.config.CurrentConfig;
import dev.sluice.roller.planner.config.CurrentConfigEntry;
import dev.sluice.roller.planner.config.CurrentConfigEntry.Source;
import dev.sluice.roller.planner.config.DesiredConfig;
import dev.sluice.roller.planner.config.DynamicConfigSupport;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.simulation.SeededRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Models Kafka's config levels and an operator who changes them, and checks every action against
 * them. Resolves values independently of the planner.
 */
final class SimConfigs {
  private static final String RETENTION = "log.retention.ms";
  private static final String HOURS = "log.retention.hours";
  private static final String MIN_ISR = "min.insync.replicas";
  private static final String BACKOFF = "log.cleaner.backoff.ms";

  /** Stands for the settings whose dynamic value Kafka stores and reports, but never applies. */
  private static final String UNAPPLIED = "sasl.login.refresh.buffer.seconds";

  private static final long HOUR_MS = 3_600_000;
  private static final List<String> SETTINGS = List.of(RETENTION, MIN_ISR, BACKOFF);
  private static final ConfigKeyCatalog KEYS =
      ConfigKeyCatalog.parse(
          List.of(
              RETENTION + "\tLONG\t-",
              HOURS + "\tLONG\t168",
              MIN_ISR + "\tLONG\t1",
              BACKOFF + "\tLONG\t8",
              UNAPPLIED + "\tLONG\t8"));

  private static final class NodeConfig {
    final Map<String, Long> file = new TreeMap<>();
    final Map<String, Long> dynamic = new TreeMap<>();
    final Set<String> setByRoller = new TreeSet<>();
    Map<String, Long> loaded = Map.of();
  }

  /** A dynamic config. The owner is a node, or -1 for the cluster. */
  private record Setting(int owner, String key) {}

  /** A dynamic config before the roll changed it. */
  private record Original(Setting setting, Map<String, Long> level, Optional<Long> value) {}

  private final List<Original> originals = new ArrayList<>();
  private final SimKafkaCluster cluster;
  private final SeededRandom random;
  private final List<NodeConfig> nodeConfigs = new ArrayList<>();
  private final Map<String, Long> clusterDefaults = new TreeMap<>(Map.of(MIN_ISR, 2L));

  /** Whether a dynamic log default makes a node forget its retention in hours (KAFKA-17584). */
  private final boolean oldKafka;

  private Instant changedAt = Instant.MIN;
  private long operatorChanges;

  /** The dynamic configs that the operator has changed too, so a rollback need not restore them. */
  private final Set<Setting> contested = new HashSet<>();

  SimConfigs(SimKafkaCluster cluster) {
    this.cluster = cluster;
    this.random = cluster.random;
    cluster.nodes.forEach(_ -> nodeConfigs.add(new NodeConfig()));
    oldKafka = cluster.nodes.size() % 4 == 0;
    if (oldKafka) {
      clusterDefaults.clear();
    }
  }

  /** Makes the roll begin with dynamic updates, which a rollback of its restarts must undo. */
  void editEveryFile() {
    nodeConfigs.forEach(nodeConfig -> nodeConfig.file.put(BACKOFF, HOUR_MS));
  }

  RollPolicy randomApprovals(RollPolicy policy) {
    return policy.withConfigApprovals(new ConfigApprovals(randomKeys(), randomKeys()));
  }

  private Set<String> randomKeys() {
    return Set.copyOf(SETTINGS.stream().filter(_ -> random.oneIn(2)).toList());
  }

  /** Makes the files agree on the cluster-level setting, and approves everything. */
  RollPolicy finalRequest(RollPolicy policy) {
    cluster.desiredStateChanges++;
    nodeConfigs.forEach(nodeConfig -> nodeConfig.file.put(MIN_ISR, 2L));
    return policy.withConfigApprovals(
        new ConfigApprovals(Set.copyOf(SETTINGS), Set.copyOf(SETTINGS)));
  }

  String digest(SimNode node) {
    return nodeConfigs.get(node.id).file.toString();
  }

  void changeAsOperator(SimNode node) {
    cluster.desiredStateChanges++;
    changedAt = cluster.time.now();
    NodeConfig nodeConfig = nodeConfigs.get(node.id);
    String key = random.oneOf(List.of(RETENTION, BACKOFF));
    String dynamicKey = oldKafka ? BACKOFF : key;
    long hours = random.oneOf(List.of(24, 168, 720, 1440));
    long value = hours * HOUR_MS;
    long minIsr = random.between(1, 3);
    // The operator's values are unique: rewriting the roller's value cannot be detected.
    long unique = value + ++operatorChanges;
    switch (random.between(0, 8)) {
      case 0 -> nodeConfig.file.put(key, value);
      case 1 -> nodeConfig.file.put(key.equals(BACKOFF) ? UNAPPLIED : key, value);
      case 2 -> nodeConfig.file.put(HOURS, hours);
      case 3 -> nodeConfig.file.remove(random.oneOf(List.of(key, HOURS)));
      case 4 -> nodeConfigs.forEach(config -> config.file.put(MIN_ISR, minIsr));
      case 5 -> nodeConfig.file.put(MIN_ISR, minIsr);
      case 6 -> {
        clusterDefaults.put(dynamicKey, unique);
        contested.add(new Setting(-1, dynamicKey));
      }
      case 7 -> {
        nodeConfig.dynamic.put(dynamicKey, unique);
        nodeConfig.setByRoller.remove(dynamicKey);
        contested.add(new Setting(node.id, dynamicKey));
      }
      default -> {
        nodeConfig.dynamic.clear();
        nodeConfig.setByRoller.clear();
        SETTINGS.forEach(cleared -> contested.add(new Setting(node.id, cleared)));
      }
    }
  }

  void onStart(SimNode node) {
    changedAt = cluster.time.now();
    nodeConfigs.get(node.id).loaded = Map.copyOf(nodeConfigs.get(node.id).file);
  }

  ConfigDiff compare(SimNode node, RollHistory history, RollPolicy policy) {
    NodeConfig nodeConfig = nodeConfigs.get(node.id);
    Map<String, String> desired = new TreeMap<>();
    nodeConfig.file.forEach((key, value) -> desired.put(key, value.toString()));
    Map<String, CurrentConfigEntry> entries = new TreeMap<>();
    var levels =
        Map.of(
            Source.DYNAMIC_BROKER,
            nodeConfig.dynamic,
            Source.DYNAMIC_CLUSTER,
            clusterDefaults,
            Source.STATIC,
            nodeConfig.loaded);
    for (String key : KEYS.keys().keySet()) {
      Map<Source, String> values = new EnumMap<>(Source.class);
      levels.forEach(
          (source, level) -> {
            if (level.containsKey(key)) {
              values.put(source, level.get(key).toString());
            }
          });
      entries.put(
          key,
          new CurrentConfigEntry(
              values.isEmpty() ? null : values.values().iterator().next(), values, false));
    }
    Map<String, String> loaded = new TreeMap<>();
    nodeConfig.loaded.forEach((key, value) -> loaded.put(key, value.toString()));
    return ConfigDiff.between(
        new DesiredConfig(new TreeMap<>(desired), Set.of(), Optional.empty()),
        CurrentConfig.of(
            entries,
            node.broker,
            node.controller,
            oldKafka
                ? DynamicConfigSupport.WITHOUT_LOG_DEFAULTS
                : DynamicConfigSupport.WITH_LOG_DEFAULTS),
        KEYS,
        history.managedConfigs().forNode(node.id),
        policy.configApprovals(),
        ConfigFileChanges.between(loaded, desired));
  }

  void onNewRoll() {
    originals.clear();
  }

  /** Applies a rollback's update, which needs no approval. */
  void restore(int nodeId, List<ConfigOperation> operations) {
    NodeConfig nodeConfig = nodeConfigs.get(nodeId);
    operations.forEach(operation -> apply(nodeConfig, operation));
  }

  /** Checks that every dynamic config is back that only the roll has changed. */
  void checkRestored() {
    for (Original original : originals) {
      RollInvariant.ROLLBACK_RESTORES_CONFIGS.require(
          contested.contains(original.setting())
              || Optional.ofNullable(original.level().get(original.setting().key()))
                  .equals(original.value()),
          original::toString);
    }
  }

  /** Applies the dynamic updates of a decision and checks what it changes. */
  void onAction(RollDecision.Execute action, RollPolicy policy) {
    action
        .targets()
        .forEach(
            (id, requiredAction) -> {
              SimNode node = cluster.nodes.get(id);
              NodeConfig nodeConfig = nodeConfigs.get(id);
              if (requiredAction
                      instanceof RequiredAction.Reconfigure(List<ConfigOperation> operations)
                  && !node.rejectsConfigUpdates) {
                for (ConfigOperation operation : operations) {
                  String key = operation.key();
                  long before = effectiveValue(nodeConfig, nodeConfig.loaded, key);
                  checkScope(nodeConfig, operation, policy);
                  apply(nodeConfig, operation);
                  checkChange(
                      action,
                      id,
                      key,
                      before,
                      effectiveValue(nodeConfig, nodeConfig.loaded, key),
                      policy);
                }
              } else if (requiredAction instanceof RequiredAction.Restart
                  && node.broker
                  && action.nodes().get(id).isReady()
                  && action.exempted().isEmpty()) {
                for (String key : SETTINGS) {
                  checkChange(
                      action,
                      id,
                      key,
                      effectiveValue(nodeConfig, nodeConfig.loaded, key),
                      effectiveValue(nodeConfig, nodeConfig.file, key),
                      policy);
                }
              }
            });
  }

  /**
   * A rollback restores the value from before the first update, even if that was never executed.
   */
  void onJournaled(RollDecision.Execute batch) {
    batch
        .targets()
        .forEach(
            (id, action) -> {
              if (action instanceof RequiredAction.Reconfigure(var operations)) {
                operations.forEach(operation -> rememberOriginal(id, operation));
              }
            });
  }

  private void rememberOriginal(int nodeId, ConfigOperation operation) {
    int owner = operation.scope() == ConfigUpdateMode.CLUSTER_WIDE ? -1 : nodeId;
    var level = owner < 0 ? clusterDefaults : nodeConfigs.get(nodeId).dynamic;
    String key = operation.key();
    var setting = new Setting(owner, key);
    if (originals.stream().noneMatch(known -> known.setting().equals(setting))) {
      originals.add(new Original(setting, level, Optional.ofNullable(level.get(key))));
      if (!changedRecently()) {
        contested.remove(setting);
      }
    }
  }

  private void apply(NodeConfig nodeConfig, ConfigOperation operation) {
    Map<String, Long> level =
        operation.scope() == ConfigUpdateMode.CLUSTER_WIDE ? clusterDefaults : nodeConfig.dynamic;
    switch (operation) {
      case ConfigOperation.Set set -> level.put(set.key(), Long.valueOf(set.value()));
      case ConfigOperation.Delete delete -> level.remove(delete.key());
    }
    nodeConfig.setByRoller.add(operation.key());
    nodeConfig.setByRoller.retainAll(nodeConfig.dynamic.keySet());
  }

  private void checkScope(NodeConfig nodeConfig, ConfigOperation operation, RollPolicy policy) {
    String key = operation.key();
    boolean clusterWide = operation.scope() == ConfigUpdateMode.CLUSTER_WIDE;
    RollInvariant.PARTIAL_ROLL_KEEPS_CLUSTER_CONFIGS.require(
        !clusterWide || policy.skippedNodes().isEmpty(), operation::message);
    if (changedRecently()) {
      return;
    }
    boolean setByOperator =
        (nodeConfig.dynamic.containsKey(key) || clusterDefaults.containsKey(key))
            && !nodeConfig.setByRoller.contains(key);
    RollInvariant.OPERATOR_CONFIGS_ARE_PRESERVED.require(
        !setByOperator || policy.configApprovals().overwrite().contains(key), operation::message);
    if (operation instanceof ConfigOperation.Set set) {
      for (NodeConfig affected : clusterWide ? brokers() : List.of(nodeConfig)) {
        RollInvariant.EACH_NODE_GETS_ITS_OWN_VALUE.require(
            resolve(affected.file, key) == Long.parseLong(set.value()), operation::message);
      }
    }
  }

  private void checkChange(
      RollDecision.Execute action,
      int nodeId,
      String key,
      long before,
      long after,
      RollPolicy policy) {
    if (before == after || changedRecently()) {
      return;
    }
    String message = key + " changed from " + before + " to " + after + " on node " + nodeId;
    // A dedicated controller stores no partitions, so its retention deletes nothing.
    boolean deletesNothing = key.equals(RETENTION) && !cluster.nodes.get(nodeId).broker;
    RollInvariant.DESTRUCTIVE_CHANGES_ARE_APPROVED.require(
        key.equals(BACKOFF)
            || deletesNothing
            || after > before
            || policy.configApprovals().destructive().contains(key),
        () -> message);
    RollInvariant.PLAN_SHOWS_EVERY_CONFIG_CHANGE.require(
        action.nodes().get(nodeId).configChanges().stream()
            .anyMatch(
                change ->
                    change.key().equals(key)
                        && Long.toString(before).equals(change.current())
                        && Long.toString(after).equals(change.resulting())),
        () -> message);
  }

  boolean hasConverged() {
    for (NodeConfig nodeConfig : brokers()) {
      for (String key : SETTINGS) {
        if (effectiveValue(nodeConfig, nodeConfig.loaded, key) != resolve(nodeConfig.file, key)) {
          return false;
        }
      }
    }
    return nodeConfigs.stream()
        .allMatch(config -> resolve(config.loaded, UNAPPLIED) == resolve(config.file, UNAPPLIED));
  }

  /** Kafka has no conditional update, so a change just before an action cannot be accounted for. */
  private boolean changedRecently() {
    return !changedAt.plus(RollInvariantChecker.RACE_WINDOW).isBefore(cluster.time.now());
  }

  private List<NodeConfig> brokers() {
    return cluster.nodes.stream()
        .filter(node -> node.broker)
        .map(node -> nodeConfigs.get(node.id))
        .toList();
  }

  private long effectiveValue(NodeConfig nodeConfig, Map<String, Long> file, String key) {
    boolean forgetsHours = oldKafka && nodeConfig.dynamic.containsKey(MIN_ISR);
    if (forgetsHours && key.equals(RETENTION)) {
      return nodeConfig.dynamic.getOrDefault(key, file.getOrDefault(key, 168 * HOUR_MS));
    }
    return nodeConfig.dynamic.getOrDefault(
        key, clusterDefaults.getOrDefault(key, resolve(file, key)));
  }

  private static long resolve(Map<String, Long> file, String key) {
    long fallback =
        switch (key) {
          case RETENTION -> file.getOrDefault(HOURS, 168L) * HOUR_MS;
          case MIN_ISR -> 1;
          default -> 8;
        };
    return file.getOrDefault(key, fallback);
  }
}
