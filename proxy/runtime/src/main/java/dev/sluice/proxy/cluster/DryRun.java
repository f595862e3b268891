package dev.sluice.proxy.cluster;

import static dev.sluice.proxy.net.NettyFutures.toStage;

import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.connection.ClientConnection;
import dev.sluice.proxy.connection.quiesce.ConnectionImpact;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.net.ProxyContext;
import io.netty.util.concurrent.Future;
import java.util.List;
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
 * <p>Use only on the control thread.
 */
public final class DryRun {

  private final VirtualCluster cluster;
  private final ProxyContext proxy;

  public DryRun(VirtualCluster cluster, ProxyContext proxy) {
    this.cluster = cluster;
    this.proxy = proxy;
  }

  /** Predicts a drain that an operator requests. */
  public CompletionStage<DryRunResult> drain() {
    var update = cluster.lifecycle().handle(cluster.drainRequest(), proxy.clock().instant());
    return update.result() instanceof TransitionResult.Rejected rejected
        ? reject(rejected.reason().message())
        : stop(ConnectionImpact.disconnect("the virtual cluster stops"));
  }

  /** Predicts an operation that stops the virtual cluster, with one impact on all connections. */
  public CompletionStage<DryRunResult> stop(ConnectionImpact impact) {
    return predict(Optional.empty(), _ -> impact, Optional.empty(), List.of());
  }

  /** Predicts {@link VirtualCluster#restart}. */
  public CompletionStage<DryRunResult> restart(RestartMode mode) {
    return CommandRejections.findRestartRejection(cluster.state())
        .map(rejection -> reject(rejection.reason().message()))
        .orElseGet(
            () ->
                replaceGeneration(
                    cluster.config(), mode == RestartMode.CLOSE_CONNECTIONS, Set.of()));
  }

  /**
   * Predicts {@link VirtualCluster#reconfigure}. The virtual cluster must be serving.
   *
   * @param replaced the virtual clusters that the reload changes or removes first
   */
  public CompletionStage<DryRunResult> reconfigure(
      VirtualClusterConfig config, Set<String> replaced) {
    return replaceGeneration(config, false, replaced);
  }

  private CompletionStage<DryRunResult> replaceGeneration(
      VirtualClusterConfig config, boolean closeConnections, Set<String> replaced) {
    var generations = cluster.generations();
    var current = generations.get(cluster.lifecycle().generation());

    var baseline = Baseline.of(current.config());
    return toStage(
            prepare(config, generations.resources(), Optional.of(current), baseline, replaced))
        .handle(
            (next, failure) ->
                failure != null
                    ? reject(String.valueOf(failure.getMessage()))
                    : predictSwitch(next, SwitchDecision.choose(current, next, closeConnections))
                        .whenComplete((_, _) -> next.release()))
        .thenCompose(Function.identity());
  }

  private CompletionStage<DryRunResult> predictSwitch(Generation next, SwitchDecision planned) {
    var policy = next.trustPolicy();
    var successor = SwitchDecision.successor(planned.mode(), planned.reason(), next, false);
    Function<ClientConnection, ConnectionImpact> impact =
        connection -> connection.predict(policy, successor);

    return next.upstream()
        .findBootstrapErrors()
        .thenCompose(
            errors ->
                predict(
                    Optional.of(planned),
                    impact,
                    errors.map(text -> "No bootstrap server responds: " + text + "."),
                    next.warnings()));
  }

  /**
   * What the check of a virtual cluster that is not serving has found.
   *
   * @param confirmed whether a broker has reported the expected cluster ID, without which the
   *     tenant may not have been checked either
   * @param warnings the permissions that clients would lose
   */
  public record StartCheck(boolean confirmed, List<String> warnings) {}

  /**
   * Checks a change to a virtual cluster that is not serving.
   *
   * @param replaced the virtual clusters that are changed or removed first
   * @return a stage that fails with the reason why the change would
   */
  public static CompletionStage<StartCheck> start(
      VirtualClusterConfig requested,
      Baseline baseline,
      Set<String> replaced,
      ClusterRegistries registries,
      ProxyContext proxy) {
    var resources = GenerationFactory.ClusterResources.temporary(requested, registries, proxy);
    var control = proxy.controlExecutor();
    var prepared = prepare(requested, resources, Optional.empty(), baseline, replaced);
    return toStage(
        NettyFutures.map(
            prepared,
            control,
            generation -> {
              generation.release();
              return new StartCheck(generation.upstream().isConfirmed(), generation.warnings());
            }));
  }

  /** Prepares a generation without filters or ports, which the caller must release. */
  private static Future<Generation> prepare(
      VirtualClusterConfig config,
      GenerationFactory.ClusterResources resources,
      Optional<Generation> serving,
      Baseline baseline,
      Set<String> replaced) {
    var control = resources.proxy().controlExecutor();
    var gateways = config.gateways().stream().map(NodeAddressMapping::new).toList();
    var factory =
        new GenerationFactory(
            0,
            config,
            gateways,
            resources,
            serving,
            serving.map(Generation::routing),
            baseline,
            GenerationFactory.Purpose.DRY_RUN);
    return NettyFutures.then(
        factory.start(),
        control,
        generation -> {
          var overlap = generation.upstream().identity().findOverlap(replaced);
          if (overlap.isPresent()) {
            generation.release();
            return control.newFailedFuture(GenerationFactory.tenantOverlap(overlap.get()));
          }
          return control.newSucceededFuture(generation);
        });
  }

  /** Evaluates the function for each connection that is not closing yet, on its event loop. */
  private CompletionStage<DryRunResult> predict(
      Optional<SwitchDecision> decision,
      Function<ClientConnection, ConnectionImpact> impact,
      Optional<String> warning,
      List<String> losses) {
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
              return new DryRunResult.Planned(decision, ImpactPreview.of(impacts, warning), losses);
            },
            proxy.controlExecutor());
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
