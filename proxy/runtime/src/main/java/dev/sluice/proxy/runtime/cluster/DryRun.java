// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static dev.sluice.proxy.runtime.net.NettyFutures.toStage;

import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.ClientConnection;
import dev.sluice.proxy.runtime.connection.quiesce.ConnectionImpact;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.ProxyContext;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.stream.Collectors;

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
    // The state machine is pure, so asking it changes nothing.
    var update = cluster.lifecycle().handle(cluster.drainRequest(), proxy.clock().instant());
    if (update.result() instanceof TransitionResult.Rejected rejected) {
      return reject(rejected.reason().message());
    }
    return stop(ConnectionImpact.disconnect("the virtual cluster stops"));
  }

  /** Predicts an operation that stops the virtual cluster, with one impact on all connections. */
  public CompletionStage<DryRunResult> stop(ConnectionImpact impact) {
    return predict(Optional.empty(), _ -> impact, Optional.empty(), List.of());
  }

  /** Predicts {@link VirtualCluster#restart}. */
  public CompletionStage<DryRunResult> restart(RestartMode mode) {
    var rejection = CommandRejections.findRestartRejection(cluster.state());
    if (rejection.isPresent()) {
      return reject(rejection.get().reason().message());
    }
    return predictReplacement(cluster.config(), mode == RestartMode.CLOSE_CONNECTIONS, Set.of());
  }

  /**
   * Predicts {@link VirtualCluster#reconfigure}. The virtual cluster must be serving.
   *
   * @param replaced the virtual clusters that the reload changes or removes first
   */
  public CompletionStage<DryRunResult> reconfigure(
      VirtualClusterConfig config, Set<String> replaced) {
    return predictReplacement(config, /* closeConnections= */ false, replaced);
  }

  /** Prepares a temporary generation, predicts the switch to it, and releases it again. */
  private CompletionStage<DryRunResult> predictReplacement(
      VirtualClusterConfig config, boolean closeConnections, Set<String> replaced) {
    var generations = cluster.generations();
    var current = generations.get(cluster.lifecycle().generation());
    var previousConfig = PreviousConfig.of(current.config());
    var prepared =
        prepare(config, generations.resources(), Optional.of(current), previousConfig, replaced);
    return toStage(prepared)
        .handle((_, _) -> predictAndRelease(current, prepared, closeConnections))
        .thenCompose(Function.identity());
  }

  private CompletionStage<DryRunResult> predictAndRelease(
      Generation current, Future<Generation> prepared, boolean closeConnections) {
    if (!prepared.isSuccess()) {
      return reject(String.valueOf(prepared.cause().getMessage()));
    }
    var next = prepared.getNow();
    var decision = SwitchDecision.choose(current, next, closeConnections);
    return predictSwitch(next, decision).whenComplete((_, _) -> next.release());
  }

  private CompletionStage<DryRunResult> predictSwitch(Generation next, SwitchDecision decision) {
    var policy = next.trustPolicy();
    var successor =
        SwitchDecision.successor(decision.mode(), decision.reason(), next, /* restart= */ false);
    Function<ClientConnection, ConnectionImpact> impact =
        connection -> connection.predict(policy, successor);

    var bootstrapErrors = next.upstream().findBootstrapErrors();
    return bootstrapErrors.thenCompose(
        errors -> {
          var outageWarning = errors.map(text -> "No bootstrap server responds: " + text + ".");
          var warning = outageWarning.or(() -> findExceededLimit(next.config().limits()));
          return predict(Optional.of(decision), impact, warning, next.warnings());
        });
  }

  /** Returns a warning if a limit is lowered below the number of connections that are open. */
  private Optional<String> findExceededLimit(LimitsConfig next) {
    var current = cluster.config().limits();
    int open = cluster.generations().connectionCount();
    if (next.maxConnections() < Math.min(open, current.maxConnections())) {
      return Optional.of(
          "%d connections are open, but maxConnections would be %d, so new connections would be refused."
              .formatted(open, next.maxConnections()));
    }
    if (next.maxConnectionsPerAddress() >= current.maxConnectionsPerAddress()) {
      return Optional.empty();
    }
    var byAddress =
        cluster
            .generations()
            .connections()
            .collect(
                Collectors.groupingBy(
                    connection -> connection.info().address().getAddress(), Collectors.counting()));
    var busiest = byAddress.entrySet().stream().max(Map.Entry.comparingByValue());
    if (busiest.isEmpty() || busiest.get().getValue() <= next.maxConnectionsPerAddress()) {
      return Optional.empty();
    }
    return Optional.of(
        "%s has %d connections open, but maxConnectionsPerAddress would be %d, so its new connections would be refused."
            .formatted(
                busiest.get().getKey().getHostAddress(),
                busiest.get().getValue(),
                next.maxConnectionsPerAddress()));
  }

  /**
   * What the check of a virtual cluster that is not serving has found.
   *
   * @param confirmed whether a broker has reported the expected cluster ID. If none has, an overlap
   *     with another virtual cluster's topic prefix may have gone unnoticed too.
   * @param warnings the permissions that clients would lose
   */
  public record StartCheck(boolean confirmed, List<String> warnings) {}

  /**
   * Checks whether a virtual cluster that is not serving could start with a configuration.
   *
   * @param replaced the virtual clusters that are changed or removed first
   * @return a stage that fails with the error that the real start would have
   */
  public static CompletionStage<StartCheck> start(
      VirtualClusterConfig requested,
      PreviousConfig previousConfig,
      Set<String> replaced,
      ClusterRegistries registries,
      ProxyContext proxy) {
    var resources = ClusterResources.temporary(requested, registries, proxy);
    var control = proxy.controlExecutor();
    var prepared = prepare(requested, resources, Optional.empty(), previousConfig, replaced);
    return toStage(NettyFutures.map(prepared, control, DryRun::releaseAndReport));
  }

  private static StartCheck releaseAndReport(Generation generation) {
    generation.release();
    return new StartCheck(generation.upstream().isConfirmed(), generation.warnings());
  }

  /** Prepares a generation without filters or ports, which the caller must release. */
  private static Future<Generation> prepare(
      VirtualClusterConfig config,
      ClusterResources resources,
      Optional<Generation> serving,
      PreviousConfig previousConfig,
      Set<String> replaced) {
    var control = resources.proxy().controlExecutor();
    var gateways = config.gateways().stream().map(NodeAddressMapping::new).toList();
    var servingRouting = serving.map(Generation::routing);
    var purpose = GenerationFactory.Purpose.DRY_RUN;
    var factory =
        new GenerationFactory(
            0,
            config,
            gateways,
            resources,
            serving,
            servingRouting,
            previousConfig,
            /* knowsBrokers= */ false,
            purpose);
    return NettyFutures.then(
        factory.start(), control, prepared -> failIfTenantOverlaps(prepared, replaced, control));
  }

  /** Fails if the generation's topic prefix overlaps with that of a virtual cluster that stays. */
  private static Future<Generation> failIfTenantOverlaps(
      Generation generation, Set<String> replaced, EventExecutor control) {
    var overlap = generation.upstream().identity().findOverlap(replaced);
    if (overlap.isPresent()) {
      generation.release();
      return control.newFailedFuture(GenerationValidator.tenantOverlap(overlap.get()));
    }
    return control.newSucceededFuture(generation);
  }

  /** Collects the impact on each connection that is not closing yet. */
  private CompletionStage<DryRunResult> predict(
      Optional<SwitchDecision> decision,
      Function<ClientConnection, ConnectionImpact> impact,
      Optional<String> outageWarning,
      List<String> permissionWarnings) {
    var open = cluster.generations().connections().filter(connection -> !connection.isClosing());
    var clients = open.map(connection -> describeOnEventLoop(connection, impact)).toList();
    var allDescribed = CompletableFuture.allOf(clients.toArray(CompletableFuture<?>[]::new));
    return allDescribed.handleAsync(
        (_, failure) -> {
          if (failure != null) {
            throw new IllegalStateException("Cannot inspect the connections", failure);
          }
          var impacts = clients.stream().map(CompletableFuture::resultNow);
          var preview = ImpactPreview.of(impacts, outageWarning);
          return new DryRunResult.Planned(decision, preview, permissionWarnings);
        },
        proxy.controlExecutor());
  }

  private static CompletableFuture<ImpactPreview.Client> describeOnEventLoop(
      ClientConnection connection, Function<ClientConnection, ConnectionImpact> impact) {
    return CompletableFuture.supplyAsync(
        () -> describe(connection, impact.apply(connection)), connection.eventLoop());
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
