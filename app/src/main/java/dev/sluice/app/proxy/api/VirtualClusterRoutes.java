package dev.sluice.app.proxy.api;

import static dev.sluice.app.proxy.api.ReloadRoutes.DRY_RUN;

import dev.sluice.app.http.ProblemException;
import dev.sluice.app.http.QueryFlags;
import dev.sluice.lifecycle.DurationFormat;
import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.cluster.DryRunResult;
import dev.sluice.proxy.cluster.RestartMode;
import dev.sluice.proxy.cluster.VirtualClusterStatus;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Routes that retry, drain, start and restart a virtual cluster. They respond once the operation
 * has started or, with {@code wait=true}, with its result.
 */
final class VirtualClusterRoutes {

  /** Maximum wait for the first transition. A restart prepares a new generation before it. */
  private static final Duration TRANSITION_TIMEOUT = Duration.ofSeconds(15);

  static final String WAIT = "wait";
  private static final String CLOSE_CONNECTIONS = "closeConnections";

  private final Proxy proxy;

  VirtualClusterRoutes(Proxy proxy) {
    this.proxy = proxy;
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
    routes.post(clusterPath + "/retry", ctx -> executeWithoutFlags(ctx, proxy::start));
    routes.post(clusterPath + "/drain", this::drain);
    routes.post(clusterPath + "/start", ctx -> executeWithoutFlags(ctx, proxy::start));
    routes.post(clusterPath + "/restart", this::restart);
  }

  private void drain(Context ctx) {
    if (QueryFlags.parse(ctx, DRY_RUN, WAIT).contains(DRY_RUN)) {
      dryRun(ctx, proxy::planDrain);
    } else {
      execute(ctx, proxy::drain);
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
      execute(ctx, name -> proxy.restart(name, mode));
    }
  }

  private void dryRun(Context ctx, Operation<DryRunResult> operation) {
    var name = ctx.pathParam("name");
    switch (await(operation.submit(name).orElseThrow(() -> notFound(name)))) {
      case DryRunResult.Planned(_, var impact) ->
          ManagementRoutes.respond(ctx, ImpactJson.of(impact));
      case DryRunResult.Rejected(var message) ->
          throw new ProblemException(409, "Conflict", name + ": " + message);
    }
  }

  /** A caller that expects a dry run here must not start the real operation. */
  private void executeWithoutFlags(Context ctx, Operation<TransitionResult> operation) {
    QueryFlags.parse(ctx, WAIT);
    execute(ctx, operation);
  }

  private void execute(Context ctx, Operation<TransitionResult> operation) {
    var name = ctx.pathParam("name");
    if (shouldWait(ctx)) {
      var outcome =
          proxy
              .runToCompletion(name, operation::submit)
              .orElseThrow(() -> notFound(name))
              .toCompletableFuture()
              .join();
      failIfRejected(name, outcome.result());
      ManagementRoutes.respond(ctx, VirtualClusterJson.of(outcome));
    } else {
      failIfRejected(name, await(operation.submit(name).orElseThrow(() -> notFound(name))));
      ManagementRoutes.respond(ctx, VirtualClusterJson.of(requireCluster(name)));
    }
  }

  /** Returns whether the caller wants the result of the operation, however long it takes. */
  static boolean shouldWait(Context ctx) {
    return "true".equals(ctx.queryParam(WAIT));
  }

  private static void failIfRejected(String name, TransitionResult result) {
    if (result.reason().code() == TransitionReason.Code.PREPARE_FAILED_NEXT_GENERATION) {
      // The cluster is still healthy, so its status would not show the failure.
      throw new ProblemException(
          409,
          "Conflict",
          "Cannot restart virtual cluster " + name + ". " + result.reason().message());
    }
    if (result instanceof TransitionResult.Rejected) {
      throw new ProblemException(409, "Conflict", name + ": " + result.reason().message());
    }
  }

  /** Returns the status of a virtual cluster, or fails with 404. */
  VirtualClusterStatus requireCluster(String name) {
    return proxy.virtualCluster(name).orElseThrow(() -> notFound(name));
  }

  ProblemException notFound(String name) {
    var knownNames =
        proxy.virtualClusters().stream().map(status -> status.lifecycle().name()).toList();
    return new ProblemException(
        404,
        "Not Found",
        "Unknown virtual cluster '"
            + name
            + "'. Known virtual clusters: "
            + String.join(", ", knownNames)
            + ".");
  }

  static <T> T await(CompletionStage<T> future) {
    try {
      return future.toCompletableFuture().get(TRANSITION_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    } catch (TimeoutException e) {
      throw new IllegalStateException(
          "Lifecycle transition timed out after " + DurationFormat.format(TRANSITION_TIMEOUT), e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
