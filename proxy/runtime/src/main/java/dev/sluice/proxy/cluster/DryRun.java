package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.lifecycle.reload.ConfigSection;
import dev.sluice.lifecycle.reload.ReloadStrategy;
import dev.sluice.lifecycle.reload.SwitchDecision;
import dev.sluice.lifecycle.reload.UpstreamClusterMatch;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.ClientConnection;
import dev.sluice.proxy.connection.ConnectionImpact;
import dev.sluice.proxy.connection.Successor;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.upstream.UpstreamCluster;
import io.netty.util.concurrent.Future;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/**
 * Predicts what an operation would do to the connections of a virtual cluster, without changing it.
 *
 * <p>A reload or restart is predicted with a temporary generation, so that the decisions are those
 * of the real operation. That generation loads the TLS files and asks the brokers for the cluster
 * ID, but it creates no filters and binds no ports.
 *
 * <p>Use only on the control thread, where the returned stages also complete.
 */
public final class DryRun {

  /** A switch mode and the reason why it closes connections, if it does. */
  private record Switch(SwitchMode mode, String reason) {}

  private final VirtualCluster cluster;
  private final ProxyContext network;

  public DryRun(VirtualCluster cluster, ProxyContext network) {
    this.cluster = cluster;
    this.network = network;
  }

  /** Predicts a drain that an operator requests. */
  public CompletionStage<DryRunResult> drain() {
    var now = network.clock().instant();
    var request = new LifecycleEvent.DrainRequested(now.plus(cluster.config().drainTimeout()));
    return cluster.lifecycle().handle(request, now).result()
            instanceof TransitionResult.Rejected rejected
        ? reject(rejected.reason().message())
        : stop(ConnectionImpact.disconnect("the virtual cluster stops"));
  }

  /** Predicts an operation that stops the virtual cluster, with one impact on all connections. */
  public CompletionStage<DryRunResult> stop(ConnectionImpact impact) {
    return predict(Optional.empty(), _ -> impact, Optional.empty());
  }

  /** Predicts a {@link RestartOperation}. */
  public CompletionStage<DryRunResult> restart(RestartMode mode) {
    var rejection = RestartOperation.checkState(cluster.state());
    if (rejection.isPresent()) {
      return reject(rejection.get().reason().message());
    }
    return replaceGeneration(
        cluster.config(), _ -> new Switch(mode.switchMode(), "the restart closes all connections"));
  }

  /** Predicts a reload that changes the given sections. The virtual cluster must be serving. */
  public CompletionStage<DryRunResult> reload(
      VirtualClusterConfig config, Set<ConfigSection> changedSections, ReloadStrategy strategy) {
    return replaceGeneration(
        config,
        upstream -> {
          var decision = SwitchDecision.of(changedSections, upstream, strategy);
          return new Switch(decision.mode(), decision.message());
        });
  }

  private CompletionStage<DryRunResult> replaceGeneration(
      VirtualClusterConfig config, Function<UpstreamClusterMatch, Switch> chooseSwitch) {
    var current = cluster.generations().get(cluster.lifecycle().generation());
    return toStage(
            cluster
                .generations()
                .prepareDryRun(cluster.lifecycle().nextGeneration(), config, current))
        .handle(
            (next, failure) ->
                failure != null
                    ? reject(String.valueOf(failure.getMessage()))
                    : predictSwitch(current, next, chooseSwitch)
                        .whenComplete((_, _) -> next.release()))
        .thenCompose(Function.identity());
  }

  private CompletionStage<DryRunResult> predictSwitch(
      Generation current, Generation next, Function<UpstreamClusterMatch, Switch> chooseSwitch) {
    var planned =
        chooseSwitch.apply(UpstreamClusterMatch.of(current.clusterId(), next.clusterId()));
    var policy = next.trustPolicy();
    Function<ClientConnection, ConnectionImpact> impact =
        connection ->
            connection.predict(
                policy,
                planned.mode() == SwitchMode.IN_PLACE
                    ? new Successor.InPlace(policy.context(), false)
                    : new Successor.None(ConnectionImpact.reconnect(planned.reason())));

    return next.upstream()
        .probeBootstrapServers()
        .thenCompose(
            errors ->
                predict(
                    Optional.of(planned.mode()),
                    impact,
                    errors.map(text -> "No bootstrap server responds: " + text + ".")));
  }

  /**
   * Checks a virtual cluster that a reload would start. The result is empty unless its bootstrap
   * servers cannot be resolved or its TLS files cannot be used.
   */
  public static CompletionStage<Optional<DryRunResult>> start(
      VirtualClusterConfig config, ProxyContext network) {
    return toStage(UpstreamCluster.resolveBootstrapServers(config, network))
        .thenCompose(
            _ ->
                toStage(
                    TlsContextsFactory.create(config, Optional.empty(), network.controlExecutor())))
        .handle(
            (_, failure) ->
                Optional.ofNullable(failure)
                    .map(Throwable::getCause)
                    .map(cause -> new DryRunResult.Rejected(String.valueOf(cause.getMessage()))));
  }

  private static <T> CompletionStage<T> toStage(Future<T> future) {
    var stage = new CompletableFuture<T>();
    future.addListener(
        _ -> {
          if (future.isSuccess()) {
            stage.complete(future.getNow());
          } else {
            stage.completeExceptionally(future.cause());
          }
        });
    return stage;
  }

  /** Evaluates the function for each connection that is not closing yet, on its event loop. */
  private CompletionStage<DryRunResult> predict(
      Optional<SwitchMode> mode,
      Function<ClientConnection, ConnectionImpact> impact,
      Optional<String> warning) {
    var clients =
        cluster
            .generations()
            .connections()
            .filter(connection -> !connection.isClosing())
            .map(
                connection ->
                    CompletableFuture.supplyAsync(
                        () -> describe(connection, impact.apply(connection)),
                        connection.eventLoop()))
            .toList();
    return CompletableFuture.allOf(clients.toArray(CompletableFuture<?>[]::new))
        .handleAsync(
            (_, failure) -> {
              if (failure != null) {
                throw new IllegalStateException("Cannot inspect the connections", failure);
              }
              var impacts = clients.stream().map(CompletableFuture::resultNow);
              return new DryRunResult.Planned(mode, ImpactPreview.of(impacts, warning));
            },
            network.controlExecutor());
  }

  private static ImpactPreview.Client describe(
      ClientConnection connection, ConnectionImpact impact) {
    var identity = connection.identity();
    var version = identity.softwareVersion().map(text -> " " + text).orElse("");
    return new ImpactPreview.Client(
        connection.info().clientId(),
        identity.principal(),
        identity.softwareName().map(name -> name + version),
        impact);
  }

  private static CompletionStage<DryRunResult> reject(String message) {
    return CompletableFuture.completedFuture(new DryRunResult.Rejected(message));
  }
}
