package dev.sluice.simulation.roll;

import dev.sluice.planner.RequiredAction;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.planner.RollPolicy;
import dev.sluice.planner.config.ConfigApprovals;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigKeyCatalog;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.config.CurrentConfig;
import dev.sluice.planner.config.CurrentConfigEntry;
import dev.sluice.planner.config.CurrentConfigEntry.Source;
import dev.sluice.planner.config.DesiredConfig;
import dev.sluice.simulation.SeededRandom;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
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
  private static final long HOUR_MS = 3_600_000;
  private static final List<String> SETTINGS = List.of(RETENTION, MIN_ISR, BACKOFF);
  private static final ConfigKeyCatalog KEYS =
      ConfigKeyCatalog.parse(
          List.of(
              RETENTION + "\tCLUSTER_WIDE\tNUMBER\t-\tb", HOURS + "\tREAD_ONLY\tNUMBER\t168\tb",
              MIN_ISR + "\tCLUSTER_WIDE\tNUMBER\t1\tb", BACKOFF + "\tCLUSTER_WIDE\tNUMBER\t8\tb"));

  private static final class NodeConfig {
    final Map<String, Long> file = new TreeMap<>();
    final Map<String, Long> dynamic = new TreeMap<>();
    final Set<String> setByRoller = new TreeSet<>();
    Map<String, Long> loaded = Map.of();
  }

  private final SimCluster cluster;
  private final SeededRandom chance;
  private final List<NodeConfig> nodes = new ArrayList<>();
  private final Map<String, Long> clusterDefaults = new TreeMap<>(Map.of(MIN_ISR, 2L));
  private Instant changedAt = Instant.MIN;
  private long operatorChanges;

  SimConfigs(SimCluster cluster) {
    this.cluster = cluster;
    this.chance = cluster.chance;
    cluster.servers.forEach(_ -> nodes.add(new NodeConfig()));
  }

  /** Chooses the approvals and node selection of a roll. */
  RollPolicy randomRequest(RollPolicy policy) {
    return policy
        .withConfigApprovals(new ConfigApprovals(randomKeys(), randomKeys()))
        .withFrozen(chance.onceIn(3) ? Set.of(chance.oneOf(cluster.servers).id) : Set.of());
  }

  private Set<String> randomKeys() {
    return Set.copyOf(SETTINGS.stream().filter(_ -> chance.onceIn(2)).toList());
  }

  /**
   * Makes the files agree on the cluster-level setting, selects all nodes and approves everything.
   */
  RollPolicy finalRequest(RollPolicy policy) {
    nodes.forEach(node -> node.file.put(MIN_ISR, 2L));
    return policy
        .withFrozen(Set.of())
        .withConfigApprovals(new ConfigApprovals(Set.copyOf(SETTINGS), Set.copyOf(SETTINGS)));
  }

  void changeAsOperator(SimServer server) {
    changedAt = cluster.time.now();
    NodeConfig node = nodes.get(server.id);
    String key = chance.oneOf(List.of(RETENTION, BACKOFF));
    long hours = chance.oneOf(List.of(24, 168, 720, 1440));
    long value = hours * HOUR_MS;
    long minIsr = chance.between(1, 3);
    // The operator's values are unique: rewriting the roller's value cannot be detected.
    long unique = value + ++operatorChanges;
    switch (chance.between(0, 8)) {
      case 0, 1 -> node.file.put(key, value);
      case 2 -> node.file.put(HOURS, hours);
      case 3 -> node.file.remove(chance.oneOf(List.of(key, HOURS)));
      case 4 -> nodes.forEach(each -> each.file.put(MIN_ISR, minIsr));
      case 5 -> node.file.put(MIN_ISR, minIsr);
      case 6 -> clusterDefaults.put(key, unique);
      case 7 -> {
        node.dynamic.put(key, unique);
        node.setByRoller.remove(key);
      }
      default -> {
        node.dynamic.clear();
        node.setByRoller.clear();
      }
    }
  }

  void onStart(SimServer server) {
    changedAt = cluster.time.now();
    nodes.get(server.id).loaded = Map.copyOf(nodes.get(server.id).file);
  }

  ConfigDiff compare(SimServer server, RollHistory memory, RollPolicy policy) {
    NodeConfig node = nodes.get(server.id);
    Map<String, String> desired = new TreeMap<>();
    node.file.forEach((key, value) -> desired.put(key, value.toString()));
    Map<String, CurrentConfigEntry> entries = new TreeMap<>();
    var levels =
        Map.of(
            Source.DYNAMIC_BROKER,
            node.dynamic,
            Source.DYNAMIC_CLUSTER,
            clusterDefaults,
            Source.STATIC,
            node.loaded);
    for (String key : KEYS.kinds().keySet()) {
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
    return ConfigDiff.between(
        DesiredConfig.of(desired),
        CurrentConfig.of(entries, server.broker, server.controller),
        KEYS,
        memory.managedConfigs().of(server.id),
        policy.configApprovals());
  }

  /** Applies the dynamic updates of a decision and checks what it changes. */
  void onAction(RollDecision.Act act, RollPolicy policy) {
    act.targets()
        .forEach(
            (id, need) -> {
              SimServer server = cluster.servers.get(id);
              NodeConfig node = nodes.get(id);
              if (need instanceof RequiredAction.Reconfigure(List<ConfigOperation> operations)
                  && !server.refusesChanges) {
                for (ConfigOperation operation : operations) {
                  String key = operation.key();
                  long before = effective(node, node.loaded, key);
                  checkScope(node, operation, policy);
                  apply(node, operation);
                  checkChange(act, id, key, before, effective(node, node.loaded, key), policy);
                }
              } else if (need instanceof RequiredAction.Restart
                  && server.broker
                  && act.servers().get(id).steady()
                  && act.exempted().isEmpty()) {
                for (String key : SETTINGS) {
                  checkChange(
                      act,
                      id,
                      key,
                      effective(node, node.loaded, key),
                      effective(node, node.file, key),
                      policy);
                }
              }
            });
  }

  private void apply(NodeConfig node, ConfigOperation operation) {
    Map<String, Long> level =
        operation.scope() == ConfigUpdateMode.CLUSTER_WIDE ? clusterDefaults : node.dynamic;
    switch (operation) {
      case ConfigOperation.Set set -> level.put(set.key(), Long.valueOf(set.value()));
      case ConfigOperation.Delete delete -> level.remove(delete.key());
    }
    node.setByRoller.add(operation.key());
    node.setByRoller.retainAll(node.dynamic.keySet());
  }

  private void checkScope(NodeConfig node, ConfigOperation operation, RollPolicy policy) {
    String key = operation.key();
    boolean clusterWide = operation.scope() == ConfigUpdateMode.CLUSTER_WIDE;
    Invariant.PARTIAL_ROLL_KEEPS_CLUSTER_CONFIGS.require(
        !clusterWide || policy.frozen().isEmpty(), operation::sentence);
    if (raced()) {
      return;
    }
    boolean setByOperator =
        (node.dynamic.containsKey(key) || clusterDefaults.containsKey(key))
            && !node.setByRoller.contains(key);
    Invariant.OPERATOR_CONFIGS_ARE_PRESERVED.require(
        !setByOperator || policy.configApprovals().overwrite().contains(key), operation::sentence);
    if (operation instanceof ConfigOperation.Set set) {
      for (NodeConfig affected : clusterWide ? brokers() : List.of(node)) {
        Invariant.EACH_NODE_GETS_ITS_OWN_VALUE.require(
            resolve(affected.file, key) == Long.parseLong(set.value()), operation::sentence);
      }
    }
  }

  private void checkChange(
      RollDecision.Act act, int nodeId, String key, long before, long after, RollPolicy policy) {
    if (before == after || raced()) {
      return;
    }
    String message = key + " changed from " + before + " to " + after + " on node " + nodeId;
    Invariant.DESTRUCTIVE_CHANGES_ARE_APPROVED.require(
        key.equals(BACKOFF)
            || after > before
            || policy.configApprovals().destructive().contains(key),
        () -> message);
    Invariant.PLAN_SHOWS_EVERY_CONFIG_CHANGE.require(
        act.servers().get(nodeId).configChanges().stream()
            .anyMatch(
                change ->
                    change.key().equals(key)
                        && Long.toString(before).equals(change.current())
                        && Long.toString(after).equals(change.resulting())),
        () -> message);
  }

  boolean converged() {
    return brokers().stream()
        .allMatch(
            node ->
                SETTINGS.stream()
                    .allMatch(key -> effective(node, node.loaded, key) == resolve(node.file, key)));
  }

  /** Kafka has no conditional update, so a change just before an action cannot be accounted for. */
  private boolean raced() {
    return !changedAt.plus(Witness.RACE).isBefore(cluster.time.now());
  }

  private List<NodeConfig> brokers() {
    return cluster.servers.stream()
        .filter(server -> server.broker)
        .map(server -> nodes.get(server.id))
        .toList();
  }

  private long effective(NodeConfig node, Map<String, Long> file, String key) {
    return node.dynamic.getOrDefault(key, clusterDefaults.getOrDefault(key, resolve(file, key)));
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
