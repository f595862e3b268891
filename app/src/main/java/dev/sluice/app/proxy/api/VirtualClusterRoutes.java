package dev.sluice.app.proxy.api;

import static dev.sluice.app.http.HttpServers.respond;
import static dev.sluice.app.proxy.api.ReloadRoutes.DRY_RUN;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.sluice.app.http.Json;
import dev.sluice.app.http.ProblemException;
import dev.sluice.app.http.QueryFlags;
import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterLifecycle;
import dev.sluice.lifecycle.VirtualClusterState.Kind;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.cluster.DryRunResult;
import dev.sluice.proxy.cluster.RestartMode;
import dev.sluice.proxy.cluster.VirtualClusterStatus;
import dev.sluice.switchover.protocol.CopyProgress;
import dev.sluice.switchover.protocol.LoginReport;
import dev.sluice.switchover.proxy.SwitchoverController;
import dev.sluice.switchover.proxy.SwitchoverProgress;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Routes that show, drain, start and restart a virtual cluster. An operation responds once it has
 * started or, with {@code wait=true}, with its result.
 */
final class VirtualClusterRoutes {

  /** Maximum wait for the first transition. A restart prepares a new generation before it. */
  private static final Duration TRANSITION_TIMEOUT = Duration.ofSeconds(15);

  /** Maximum wait for a read of the markers, after which the last known state is returned. */
  private static final Duration SYNC_TIMEOUT = Duration.ofSeconds(1);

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
    routes.post(clusterPath + "/switchover/sync", this::syncSwitchover);
    routes.post(clusterPath + "/switchover/copy", this::reportCopy);
    routes.post(clusterPath + "/switchover/logins", this::checkTargetLogins);
    routes.get(clusterPath + "/map", this::showMap);
  }

  private void showMap(Context ctx) {
    var name = status(ctx).lifecycle().name();
    var map =
        call(name, it -> completedFuture(it.servedMap()))
            .join()
            .orElseThrow(
                () -> new ProblemException(404, "Virtual cluster " + name + " serves no map."));
    ctx.contentType("application/json").result(map.format());
  }

  private void reportCopy(Context ctx) {
    var _ = QueryFlags.parse(ctx);
    var name = status(ctx).lifecycle().name();
    var progress = parseBody(ctx, CopyProgress.class, "CopyProgress");
    var reported = call(name, it -> completedFuture(it.reportCopy(progress))).join();
    respond(ctx, SwitchoverJson.of(reported.orElseThrow(() -> noSwitchover(name))));
  }

  private static <T> T parseBody(Context ctx, Class<T> type, String schema) {
    T body;
    try {
      // Unlike body(), this has no limit of its own below that of the route.
      body = Json.deserialize(new String(ctx.bodyInputStream().readAllBytes(), UTF_8), type);
    } catch (IOException _) {
      body = null;
    }
    if (body == null) {
      throw new ProblemException(400, "The body must be a " + schema + "; see /openapi.json.");
    }
    return body;
  }

  private void checkTargetLogins(Context ctx) {
    var _ = QueryFlags.parse(ctx);
    var name = ctx.pathParam("name");
    var _ = SwitchoverProgress.of(status(ctx)).orElseThrow(() -> noSwitchover(name));
    var request = parseBody(ctx, LoginReport.Request.class, "LoginCheck");
    respond(ctx, call(name, it -> it.checkTargetLogins(request)).join());
  }

  private <T> CompletableFuture<T> call(
      String name, Function<SwitchoverController, CompletionStage<T>> call) {
    return SwitchoverController.call(proxy, name, call)
        .orElseThrow(() -> notFound(name))
        .toCompletableFuture();
  }

  private static ProblemException noSwitchover(String name) {
    return new ProblemException(
        409, "Virtual cluster " + name + " has no switchover in its configuration.");
  }

  private void syncSwitchover(Context ctx) {
    var _ = QueryFlags.parse(ctx);
    var name = ctx.pathParam("name");
    var progress =
        call(name, SwitchoverController::sync)
            .copy()
            .completeOnTimeout(Optional.empty(), SYNC_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)
            .join()
            .or(() -> SwitchoverProgress.of(status(ctx)))
            .orElseThrow(() -> noSwitchover(name));
    respond(ctx, SwitchoverJson.of(progress));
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
