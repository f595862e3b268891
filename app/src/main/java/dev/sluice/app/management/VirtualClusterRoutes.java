package dev.sluice.app.management;

import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.RestartMode;
import dev.sluice.proxy.VirtualClusterStatus;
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
 * has started.
 */
final class VirtualClusterRoutes {

  /** Maximum wait for the first transition. A restart prepares a new generation before it. */
  private static final Duration STEP_LIMIT = Duration.ofSeconds(10);

  private static final QueryFlag CLOSE_CONNECTIONS = new QueryFlag("closeConnections");

  private final Proxy proxy;

  VirtualClusterRoutes(Proxy proxy) {
    this.proxy = proxy;
  }

  /** Submits an operation, returning empty if the virtual cluster does not exist. */
  private interface Wish {
    Optional<CompletionStage<TransitionResult>> of(String name);
  }

  /**
   * Adds the routes.
   *
   * @param cluster the path template of a virtual cluster, containing {@code {name}}
   */
  void addTo(RoutesConfig routes, String cluster) {
    routes.post(cluster + "/retry", call -> ask(call, proxy::retry, "has failed"));
    routes.post(cluster + "/drain", call -> ask(call, proxy::drain, "serves"));
    routes.post(cluster + "/start", call -> ask(call, proxy::start, "is stopped"));
    routes.post(cluster + "/restart", this::restart);
  }

  private void restart(Context call) {
    var clients = CLOSE_CONNECTIONS.isSet(call) ? RestartMode.CLOSED : RestartMode.KEPT;
    ask(call, name -> proxy.restart(name, clients), "serves");
  }

  private void ask(Context call, Wish wish, String expected) {
    var name = call.pathParam("name");
    var step = await(wish.of(name).orElseThrow(() -> unknown(name)));
    switch (step) {
      case TransitionResult.Refused refused ->
          throw conflict(name, expected, refused.reason().sentence());
      case TransitionResult.Moved _, TransitionResult.Noted _, TransitionResult.Stayed _ ->
          ManagementRoutes.answer(call, VirtualClusterJson.of(cluster(name)));
    }
  }

  private ProblemException conflict(String name, String expected, String why) {
    return new ProblemException(
        409,
        "Conflict",
        "Expected a virtual cluster that "
            + expected
            + ", found that "
            + name
            + " is "
            + cluster(name).life().state().kind().label()
            + ". "
            + why);
  }

  /** Returns the status of a virtual cluster, or fails with 404. */
  VirtualClusterStatus cluster(String name) {
    return proxy.virtualCluster(name).orElseThrow(() -> unknown(name));
  }

  private ProblemException unknown(String name) {
    var known = proxy.virtualClusters().stream().map(view -> view.life().name()).toList();
    return new ProblemException(
        404,
        "Not Found",
        "Expected one of the virtual clusters "
            + String.join(", ", known)
            + ", found '"
            + name
            + "'.");
  }

  private static TransitionResult await(CompletionStage<TransitionResult> step) {
    try {
      return step.toCompletableFuture().get(STEP_LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    } catch (TimeoutException e) {
      throw new IllegalStateException("Expected a step within " + STEP_LIMIT + ", found none", e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }
}
