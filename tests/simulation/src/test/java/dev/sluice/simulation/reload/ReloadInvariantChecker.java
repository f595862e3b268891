package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.reload.ClusterChange;
import dev.sluice.lifecycle.reload.ClusterOutcome;
import dev.sluice.lifecycle.reload.ClusterReloadState;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.lifecycle.reload.ReloadMode;
import dev.sluice.lifecycle.reload.ReloadState;
import dev.sluice.lifecycle.reload.RunningCluster;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/**
 * Checks each reload's outcome against an independent record of requests and previous
 * configurations.
 */
final class ReloadInvariantChecker {

  private final SimReloadProxy proxy;
  private final Set<Long> pendingReloads = new HashSet<>();
  private final Map<String, ConfigFingerprint> previousConfigs = new HashMap<>();
  private final Set<String> unchanged = new TreeSet<>();
  private final Set<String> releasingPorts = new TreeSet<>();
  private long latestReloadId;

  ReloadInvariantChecker(SimReloadProxy proxy) {
    this.proxy = proxy;
  }

  void onSubmitted(long reloadId) {
    pendingReloads.add(reloadId);
    latestReloadId = reloadId;
  }

  void onSuperseded(long reloadId) {
    markCompleted(reloadId);
    ReloadInvariant.LATEST_RELOAD_RUNS.require(
        reloadId < latestReloadId, () -> reloadId + " was superseded without a newer reload");
  }

  /** Completes a reload that was still queued at shutdown. */
  void onAborted(long reloadId) {
    markCompleted(reloadId);
  }

  private void markCompleted(long reloadId) {
    ReloadInvariant.COMPLETED_ONCE.require(
        pendingReloads.remove(reloadId), () -> "reload completed twice: " + reloadId);
  }

  void onStarted(SimReloadProxy.Submission request) {
    ReloadInvariant.LATEST_RELOAD_RUNS.require(
        request.reloadId() == latestReloadId,
        () -> request.reloadId() + " started, but the latest reload is " + latestReloadId);
    previousConfigs.clear();
    unchanged.clear();
    releasingPorts.clear();
    proxy.clusters().forEach((name, cluster) -> recordCluster(name, cluster, request));
  }

  private void recordCluster(
      String name, SimReloadCluster cluster, SimReloadProxy.Submission request) {
    var running = cluster.servingConfig();
    running.ifPresent(fingerprint -> previousConfigs.put(name, fingerprint));
    if (running.isPresent() && running.equals(Optional.ofNullable(request.desired().get(name)))) {
      unchanged.add(name);
    }
    if (!cluster.isFullyReleased()
        && releasesPorts(cluster.toRunningCluster(), request.desired().get(name))) {
      releasingPorts.add(name);
    }
  }

  private static boolean releasesPorts(RunningCluster cluster, @Nullable ConfigFingerprint next) {
    return next == null || !next.bindAddresses().containsAll(cluster.fingerprint().bindAddresses());
  }

  void onReloadCommand(String name) {
    ReloadInvariant.NO_ACTION_ON_UNCHANGED_CLUSTER.require(
        !unchanged.contains(name), () -> name + " was unchanged");
  }

  /** Exempts a cluster from the unchanged check after an operator command. */
  void onManualCommand(String name) {
    unchanged.remove(name);
  }

  /**
   * Checks that a port conflict was not caused by reload ordering. Automatic retries may conflict
   * at any time.
   */
  void onPortConflict(String requester, String owner) {
    boolean releasePending =
        releasingPorts.contains(owner) && proxy.clusterState(owner).isPresent();
    boolean started =
        proxy
            .clusterState(requester)
            .filter(clusterState -> !(clusterState instanceof ClusterReloadState.Pending))
            .isPresent();
    ReloadInvariant.PORTS_RELEASED_BEFORE_REUSE.require(
        !releasePending || !started,
        () -> requester + " was prepared before " + owner + " released its port");
  }

  void onCompleted(SimReloadProxy.Submission request, ReloadState state) {
    markCompleted(request.reloadId());
    if (proxy.isShuttingDown()) {
      return;
    }
    state
        .clusterStates()
        .forEach((name, clusterState) -> checkOutcome(request, name, clusterState));
    unchanged.forEach(
        name -> checkRunsConfig(name, Objects.requireNonNull(previousConfigs.get(name))));
    if (request.policy().mode() == ReloadMode.ATOMIC) {
      checkAtomic(state);
    }
  }

  private void checkOutcome(
      SimReloadProxy.Submission request, String name, ClusterReloadState clusterState) {
    if (!(clusterState instanceof ClusterReloadState.Completed(_, var outcome))) {
      throw ReloadInvariant.RUNNING_CONFIG_MATCHES_OUTCOME.violation(
          name + " is at " + clusterState);
    }
    switch (outcome) {
      case ClusterOutcome.Switched _, ClusterOutcome.Started _ ->
          checkRunsConfig(name, Objects.requireNonNull(request.desired().get(name)));
      case ClusterOutcome.Removed _, ClusterOutcome.AddFailed _ ->
          ReloadInvariant.RUNNING_CONFIG_MATCHES_OUTCOME.require(
              !proxy.clusters().containsKey(name)
                  || cluster(name).snapshot().state() instanceof Stopped,
              () -> name + " is not gone: " + cluster(name).snapshot().state());
      case ClusterOutcome.KeptOldConfig _, ClusterOutcome.RolledBack _ -> {
        // A cluster that waited for ports may have started serving in the meantime.
        if (previousConfigs.containsKey(name) || clusterState.change().dependencies().isEmpty()) {
          checkRunsPreviousConfig(name);
        }
      }
      case ClusterOutcome.Cancelled _ -> {
        if (previousConfigs.containsKey(name)) {
          checkRunsPreviousConfig(name);
        }
      }
      case ClusterOutcome.Failed _, ClusterOutcome.Rejected _, ClusterOutcome.Aborted _ -> {}
    }
  }

  private void checkRunsPreviousConfig(String name) {
    var before = previousConfigs.get(name);
    if (before == null) {
      throw ReloadInvariant.RUNNING_CONFIG_MATCHES_OUTCOME.violation(name + " did not run before");
    }
    checkRunsConfig(name, before);
  }

  private void checkRunsConfig(String name, ConfigFingerprint expected) {
    var cluster = cluster(name);
    var settled =
        cluster.snapshot().state() instanceof Serving serving
            && serving.change().equals(GenerationChange.NONE);
    ReloadInvariant.RUNNING_CONFIG_MATCHES_OUTCOME.require(
        settled && cluster.servingConfig().equals(Optional.of(expected)),
        () -> name + " is " + cluster.snapshot().state() + ", runs " + cluster.servingConfig());
  }

  /** Checks atomicity, except for clusters that waited for ports or were not serving. */
  private static void checkAtomic(ReloadState state) {
    var retained =
        state.clusterStates().values().stream()
            .filter(ReloadInvariantChecker::retainedPrevious)
            .findFirst();
    if (retained.isEmpty()) {
      return;
    }
    for (var clusterState : state.clusterStates().values()) {
      ReloadInvariant.ATOMIC_IS_ALL_OR_NONE.require(
          !(clusterState instanceof ClusterReloadState.Completed(_, ClusterOutcome.Switched _))
              && !(clusterState
                  instanceof ClusterReloadState.Completed(_, ClusterOutcome.Removed _)),
          () -> clusterState + " despite " + retained);
    }
  }

  private static boolean retainedPrevious(ClusterReloadState clusterState) {
    return clusterState
            instanceof
            ClusterReloadState.Completed(
                ClusterChange.Changed change,
                ClusterOutcome.KeptOldConfig _)
        && change.portOwners().isEmpty();
  }

  private SimReloadCluster cluster(String name) {
    return Objects.requireNonNull(proxy.clusters().get(name), name);
  }

  void checkAllCompleted() {
    ReloadInvariant.COMPLETED_ONCE.require(
        pendingReloads.isEmpty(), () -> "incomplete reloads: " + pendingReloads);
  }
}
