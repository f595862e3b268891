// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.runtime.cluster.VirtualCluster;
import dev.sluice.proxy.runtime.cluster.VirtualClusterManager;
import dev.sluice.proxy.runtime.config.ClientPrincipal;
import dev.sluice.proxy.runtime.config.RoutingSnapshot;
import dev.sluice.proxy.runtime.listener.ListeningSockets;
import dev.sluice.proxy.runtime.net.ControlExecutor;
import dev.sluice.proxy.runtime.reload.ReloadQueue;
import dev.sluice.proxy.runtime.tls.AppliedCrls;
import io.netty.channel.unix.FileDescriptor;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletionStage;

/**
 * The steps of a proxy in a take-over, in which a new process replaces a running one and receives
 * its listening sockets. The caller runs the protocol between the processes.
 *
 * <p>Thread-safe; no method blocks. The stages fail if the proxy has shut down.
 */
public final class TakeOverControl {

  /**
   * What passes from the old process to the new one.
   *
   * @param sockets the listening sockets of all virtual clusters
   * @param routing one entry for each serving virtual cluster
   * @param clusterIds the Kafka clusters of all virtual clusters, including stopped and removed
   *     ones
   * @param crls the CRLs that they have applied
   * @param drained the virtual clusters that an operator has stopped
   * @param failingClients the clients that cannot be served, by virtual cluster
   */
  public record State(
      List<FileDescriptor> sockets,
      List<RoutingSnapshot> routing,
      Map<String, String> clusterIds,
      Map<String, AppliedCrls> crls,
      List<String> drained,
      Map<String, List<String>> failingClients) {}

  private final ControlExecutor executor;
  private final VirtualClusterManager clusters;
  private final ReloadQueue reloads;
  private final ListeningSockets sockets;

  TakeOverControl(
      ControlExecutor executor,
      VirtualClusterManager clusters,
      ReloadQueue reloads,
      ListeningSockets sockets) {
    this.executor = executor;
    this.clusters = clusters;
    this.reloads = reloads;
    this.sockets = sockets;
  }

  /**
   * In the old process, holds back reloads and rejects commands until {@link #resume}, so that the
   * returned state stays valid. The proxy keeps serving and still owns the sockets.
   *
   * @return empty, without any effect, while a virtual cluster is starting, reloading or draining
   */
  public CompletionStage<Optional<State>> suspend() {
    return executor.supply(this::trySuspend);
  }

  private Optional<State> trySuspend() {
    var all = clusters.clusters().values();
    boolean anyChanging = all.stream().anyMatch(cluster -> isChanging(cluster.state()));
    if (anyChanging || !reloads.trySuspend()) {
      return Optional.empty();
    }
    var drained = new ArrayList<String>();
    var failing = new HashMap<String, List<String>>();
    for (var cluster : all) {
      var name = cluster.config().name();
      if (cluster.state() instanceof VirtualClusterState.Stopped) {
        drained.add(name);
      }
      failing.put(name, failingClients(cluster));
    }
    var routing = currentRouting();
    var clusterIds = clusters.registries().clusterIds().snapshot();
    var crls = clusters.registries().crls().snapshot();
    return Optional.of(
        new State(sockets.descriptors(), routing, clusterIds, crls, drained, failing));
  }

  /** Returns the routing of each virtual cluster that is prepared or serving. */
  public CompletionStage<List<RoutingSnapshot>> routing() {
    return executor.supply(this::currentRouting);
  }

  private List<RoutingSnapshot> currentRouting() {
    return clusters.clusters().values().stream()
        .flatMap(cluster -> cluster.generations().routing().stream())
        .toList();
  }

  private static List<String> failingClients(VirtualCluster cluster) {
    return cluster.status().loginProblems().stream()
        .flatMap(problem -> problem.clients().stream())
        .map(ClientPrincipal::toString)
        .toList();
  }

  private static boolean isChanging(VirtualClusterState state) {
    return state.isReloading()
        || state instanceof VirtualClusterState.Initializing
        || state instanceof VirtualClusterState.Draining;
  }

  /** In the old process, runs the reload that was held back, if any, after a failed take-over. */
  public void resume() {
    var _ =
        executor.supply(
            () -> {
              reloads.resume();
              return true;
            });
  }

  /**
   * Leaves the listening sockets to the other process and aborts all further reloads. Accepted
   * connections are served until the proxy is stopped.
   */
  public CompletionStage<Void> closeListeners() {
    return executor.compose(
        () -> {
          reloads.abortAll();
          return sockets.closeAll();
        });
  }

  /**
   * In the new process, completes once all virtual clusters are prepared, with the inherited ports
   * that the configuration does not use. Fails if a virtual cluster fails, whatever the failure
   * policy, or if the proxy is stopped. From then on, each status shows the health of the brokers.
   */
  public CompletionStage<List<Integer>> whenPrepared() {
    return executor.compose(
        () ->
            clusters
                .whenPrepared()
                .thenApply(
                    _ -> {
                      clusters.clusters().values().forEach(VirtualCluster::startHealthChecks);
                      return sockets.closeUnusedInherited();
                    }));
  }

  /** In the new process, starts accepting connections. Call after {@link #whenPrepared}. */
  public CompletionStage<?> startAccepting() {
    return executor.supply(
        () -> {
          clusters.openBarrier();
          return true;
        });
  }
}
