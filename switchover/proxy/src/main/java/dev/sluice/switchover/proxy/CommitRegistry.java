package dev.sluice.switchover.proxy;

import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.proxy.config.SwitchoverConfig;
import dev.sluice.switchover.proxy.config.SwitchoverFilters;
import java.util.Optional;

/**
 * Remembers the committed moves that this process, or a process that it took over from, has seen. A
 * commit therefore stays in effect even if its control log is deleted. Thread-safe.
 */
record CommitRegistry(ClusterIdRegistry clusterIds) {

  /** Remembers the commit of the configuration's switchover. */
  void add(VirtualClusterConfig config, ControlLog log) {
    clusterIds.putValue("plan/" + log.attempt(), log.plan());
    clusterIds.putValue("producers/" + log.attempt(), log.producers());
    clusterIds.putNote(config, noteName(config), log.attempt());
  }

  private static String noteName(VirtualClusterConfig config) {
    return "commit/" + config.translationId();
  }

  /**
   * Returns the commit of the move that took the clients away from this configuration's Kafka
   * cluster and map, if there was such a move.
   */
  Optional<ControlLog> find(VirtualClusterConfig config) {
    return clusterIds
        .findNote(config, noteName(config))
        .map(
            attempt ->
                new ControlLog(
                    "",
                    0,
                    ControlLog.State.COMMITTED,
                    "",
                    attempt,
                    clusterIds.findValue("plan/" + attempt),
                    clusterIds.findValue("producers/" + attempt)));
  }

  /** Returns why a generation with this configuration would undo a move, if it would. */
  Optional<String> findConflict(VirtualClusterConfig config) {
    var served = clusterIds.findTranslationId(config);
    boolean keepsOffsets =
        served.isEmpty()
            || served.get().equals(config.translationId())
            || served.equals(
                SwitchoverConfig.of(config).move().map(SwitchoverFilters.Move::previousMapId));
    if (keepsOffsets && find(config).isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        "Virtual cluster %s has been switched over, and this configuration lacks its latest map. Keep the switchover section, or use the targetCluster that 'sluice switchover finish' prints. A process that has missed a move must be restarted."
            .formatted(config.name()));
  }
}
