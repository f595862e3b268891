package dev.sluice.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.config.ConfigApprovals;
import dev.sluice.planner.config.ConfigDiff;
import dev.sluice.planner.config.ConfigFileChanges;
import dev.sluice.planner.config.ConfigKeyCatalog;
import dev.sluice.planner.config.ConfigOperation;
import dev.sluice.planner.config.ConfigUpdateMode;
import dev.sluice.planner.config.CurrentConfig;
import dev.sluice.planner.config.CurrentConfigEntry;
import dev.sluice.planner.config.DesiredConfig;
import dev.sluice.planner.config.ManagedConfig;
import dev.sluice.planner.journal.ManagedConfigs;
import dev.sluice.planner.journal.RollHistory;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;

/** The dynamic configs of a simulated cluster, whose roll changes them on every node. */
final class SimulatedConfigs {

  private static final String SIZE = "message.max.bytes";
  private static final String MIN_ISR = "min.insync.replicas";
  private static final Map<String, String> DESIRED = Map.of(SIZE, "100", MIN_ISR, "2");
  private static final ConfigKeyCatalog KEYS =
      ConfigKeyCatalog.parse(
          List.of(
              SIZE + "\tCLUSTER_WIDE\tNUMBER\t1000\tb", MIN_ISR + "\tCLUSTER_WIDE\tNUMBER\t1\tb"));

  static final ConfigApprovals APPROVALS = new ConfigApprovals(DESIRED.keySet(), Set.of());

  final ManagedConfigs initiallyManaged;

  private final Map<Integer, String> sizes = new TreeMap<>();
  private final Map<Integer, String> initialSizes;
  private String minIsr = "1";

  /** Gives each node no override, one that the operator set, or one from an earlier roll. */
  SimulatedConfigs(int nodeCount, Random random) {
    Map<Integer, Set<ManagedConfig>> managed = new TreeMap<>();
    for (int id = 1; id <= nodeCount; id++) {
      String size = Integer.toString(2_000 + id);
      if (random.nextInt(3) > 0) {
        sizes.put(id, size);
        if (random.nextBoolean()) {
          managed.put(id, Set.of(new ManagedConfig(SIZE, size)));
        }
      }
    }
    initialSizes = Map.copyOf(sizes);
    initiallyManaged = new ManagedConfigs(managed, Map.of());
  }

  boolean isUpdated(int nodeId) {
    return "100".equals(sizes.get(nodeId));
  }

  ConfigDiff compare(int nodeId, RollHistory history) {
    Map<String, CurrentConfigEntry> entries = new TreeMap<>();
    entries.put(MIN_ISR, new CurrentConfigEntry(minIsr, CurrentConfigEntry.Source.DYNAMIC_CLUSTER));
    Optional.ofNullable(sizes.get(nodeId))
        .ifPresent(
            size ->
                entries.put(
                    SIZE, new CurrentConfigEntry(size, CurrentConfigEntry.Source.DYNAMIC_BROKER)));
    return ConfigDiff.between(
        DesiredConfig.of(DESIRED),
        CurrentConfig.of(entries, true, false),
        KEYS,
        history.managedConfigs().forNode(nodeId),
        APPROVALS,
        ConfigFileChanges.between(Map.of(), DESIRED));
  }

  void apply(int nodeId, ConfigOperation operation) {
    switch (operation) {
      case ConfigOperation.Set set when set.scope() == ConfigUpdateMode.CLUSTER_WIDE ->
          minIsr = set.value();
      case ConfigOperation.Set set -> sizes.put(nodeId, set.value());
      case ConfigOperation.Delete delete -> {
        assertThat(delete.key()).isEqualTo(SIZE);
        sizes.remove(nodeId);
      }
    }
  }

  void assertRestored(ManagedConfigs managed) {
    assertThat(sizes).as("restored configs").isEqualTo(initialSizes);
    assertThat(minIsr).as("restored configs").isEqualTo("1");
    assertThat(managed).as("owners of the restored configs").isEqualTo(initiallyManaged);
  }
}
