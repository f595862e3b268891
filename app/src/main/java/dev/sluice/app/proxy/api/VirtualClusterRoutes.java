// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static dev.sluice.app.http.HttpServers.respond;
import static dev.sluice.app.proxy.api.ReloadRoutes.DRY_RUN;

import dev.sluice.app.http.ProblemException;
import dev.sluice.app.http.QueryFlags;
import dev.sluice.proxy.lifecycle.TransitionReason;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterLifecycle;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Kind;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.cluster.DryRunResult;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;

/**
 * Routes that show, drain, start and restart a virtual cluster. An operation responds once it has
 * started or, with {@code wait=true}, with its result.
 */
final class VirtualClusterRoutes {

  /** Maximum wait for the first transition. A restart prepares a new generation before it. */
  private static final Duration TRANSITION_TIMEOUT = Duration.ofSeconds(15);

  static final String WAIT = "wait";
  private static final String CLOSE_CONNECTIONS = "closeConnections";

  private final Proxy proxy;
  private final TrafficHistory traffic;

  VirtualClusterRoutes(Proxy proxy, TrafficHistory traffic) {
    this.proxy = proxy;
    this.traffic = traffic;
  }

  /** Submits an operation, returning empty if the virtual cluster does not exist. */
  private interface Operation<T> {
    Optional<CompletionStage<T>> submit(String name);
  }

  /**
   * Adds the routes.
   *
   * @param clusterPath the path template of a virtual cluster, containing {@code {name}}
   */
  void register(RoutesConfig routes, String clusterPath) {
    routes.get(clusterPath, ctx -> respond(ctx, VirtualClusterJson.withHistory(status(ctx))));
    routes.get(clusterPath + "/config", ctx -> respond(ctx, ConfigJson.of(status(ctx).config())));
    routes.get(clusterPath + "/traffic", this::showTraffic);
    routes.post(clusterPath + "/drain", this::drain);
    routes.post(clusterPath + "/start", this::start);
    routes.post(clusterPath + "/restart", this::restart);
  }

  private void showTraffic(Context ctx) {
    respond(ctx, traffic.cluster(status(ctx).lifecycle().name()));
  }

  private void start(Context ctx) {
    execute(ctx, QueryFlags.parse(ctx, WAIT), proxy::start, Kind.SERVING);
  }

  private void drain(Context ctx) {
    var flags = QueryFlags.parse(ctx, DRY_RUN, WAIT);
    if (flags.contains(DRY_RUN)) {
      dryRun(ctx, proxy::planDrain);
    } else {
      execute(ctx, flags, proxy::drain, Kind.STOPPED);
    }
  }

  private void restart(Context ctx) {
    var flags = QueryFlags.parse(ctx, CLOSE_CONNECTIONS, DRY_RUN, WAIT);
    var mode =
        flags.contains(CLOSE_CONNECTIONS)
            ? RestartMode.CLOSE_CONNECTIONS
            : RestartMode.KEEP_CONNECTIONS;
    if (flags.contains(DRY_RUN)) {
      dryRun(ctx, name -> proxy.planRestart(name, mode));
    } else {
      execute(ctx, flags, name -> proxy.restart(name, mode), Kind.SERVING);
    }
  }

  private void dryRun(Context ctx, Operation<DryRunResult> operation) {
    var name = ctx.pathParam("name");
    switch (await(operation.submit(name).orElseThrow(() -> notFound(name)))) {
      case DryRunResult.Planned(_, var impact, _) -> respond(ctx, ImpactJson.of(impact));
      case DryRunResult.Rejected(var message) ->
          throw new ProblemException(409, name + ": " + message);
    }
  }

  /** With {@code wait=true}, fails unless the operation ends in the target state. */
  private void execute(
      Context ctx, Set<String> flags, Operation<TransitionResult> operation, Kind target) {
    var name = ctx.pathParam("name");
    if (!flags.contains(WAIT)) {
      failIfRejected(name, await(operation.submit(name).orElseThrow(() -> notFound(name))));
      respond(ctx, VirtualClusterJson.of(status(ctx)));
      return;
    }
    var completion =
        proxy.runToCompletion(name, operation::submit).orElseThrow(() -> notFound(name));
    var outcome = completion.toCompletableFuture().join();
    failIfRejected(name, outcome.result());
    var cluster = VirtualClusterJson.of(outcome);
    if (!cluster.state().equals(target.label())) {
      throw new ProblemException(409, "Conflict", cluster.describeState(), cluster);
    }
    respond(ctx, cluster);
  }

  private static void failIfRejected(String name, TransitionResult result) {
    if (result.reason().code() == TransitionReason.Code.PREPARE_FAILED_NEXT_GENERATION) {
      // The cluster is still healthy, so its status would not show the failure.
      throw new ProblemException(
          409, "Cannot restart virtual cluster " + name + ". " + result.reason().message());
    }
    if (result instanceof TransitionResult.Rejected) {
      throw new ProblemException(409, name + ": " + result.reason().message());
    }
  }

  /** Returns the status of the virtual cluster in the path, or fails with 404. */
  private VirtualClusterStatus status(Context ctx) {
    var name = ctx.pathParam("name");
    return proxy.virtualCluster(name).orElseThrow(() -> notFound(name));
  }

  ProblemException notFound(String name) {
    var known =
        proxy.lifecycles().stream()
            .map(VirtualClusterLifecycle::name)
            .collect(Collectors.joining(", "));
    return new ProblemException(
        404, "Unknown virtual cluster '%s'. Known virtual clusters: %s.".formatted(name, known));
  }

  static <T> T await(CompletionStage<T> future) {
    // A copy, so that the timeout does not complete the proxy's own future.
    return future
        .toCompletableFuture()
        .copy()
        .orTimeout(TRANSITION_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
        .join();
  }
}
