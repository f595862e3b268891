package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Json;
import dev.sluice.app.http.ProblemException;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.connection.ConnectionInfo;
import dev.sluice.proxy.drain.CloseOperation;
import io.javalin.config.RoutesConfig;
import io.javalin.http.ContentType;
import io.javalin.http.Context;
import java.time.Clock;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;

/** Routes that list and close the client connections of a virtual cluster. */
final class ConnectionRoutes {

  private final Proxy proxy;
  private final VirtualClusterRoutes clusters;
  private final Clock clock;

  ConnectionRoutes(Proxy proxy, VirtualClusterRoutes clusters, Clock clock) {
    this.proxy = proxy;
    this.clusters = clusters;
    this.clock = clock;
  }

  /**
   * Adds the routes.
   *
   * @param clusterPath the path template of a virtual cluster, containing {@code {name}}
   */
  void register(RoutesConfig routes, String clusterPath) {
    routes.get(clusterPath + "/connections", this::list);
    routes.post(clusterPath + "/connections/close", this::closeByPrincipal);
    routes.post(clusterPath + "/connections/{id}/close", this::closeById);
  }

  private void list(Context ctx) {
    var name = ctx.pathParam("name");
    var query = ConnectionQuery.parse(ctx.queryParamMap());
    var connections = proxy.connections(name).orElseThrow(() -> clusters.notFound(name));
    respond(ctx, 200, query.apply(connections, clock.instant()));
  }

  private void closeByPrincipal(Context ctx) {
    var principal =
        new ConnectionQuery.Parameters(
                ctx.queryParamMap(), List.of("principal", VirtualClusterRoutes.WAIT))
            .require("principal");
    var started =
        close(
            ctx,
            connection -> connection.identity().principal().equals(Optional.of(principal)),
            "principal " + principal);
    respondToClose(ctx, started);
  }

  private void closeById(Context ctx) {
    var _ = new ConnectionQuery.Parameters(ctx.queryParamMap(), List.of(VirtualClusterRoutes.WAIT));
    var id = ctx.pathParam("id");
    var started = close(ctx, connection -> Long.toString(connection.id()).equals(id), "ID " + id);
    if (started.connections() == 0) {
      throw new ProblemException(
          404,
          "Not Found",
          "Virtual cluster %s has no connection with ID %s. It may have closed already."
              .formatted(ctx.pathParam("name"), id));
    }
    respondToClose(ctx, started);
  }

  private static void respondToClose(Context ctx, CloseOperation.Started started) {
    if (VirtualClusterRoutes.shouldWait(ctx)) {
      var forced = started.forced().toCompletableFuture().join();
      respond(ctx, 200, new ConnectionJson.Closing(started.connections(), forced));
    } else {
      respond(ctx, 202, new ConnectionJson.Closing(started.connections(), null));
    }
  }

  private CloseOperation.Started close(
      Context ctx, Predicate<ConnectionInfo> selector, String description) {
    var name = ctx.pathParam("name");
    return VirtualClusterRoutes.await(
        proxy
            .closeConnections(name, selector, description)
            .orElseThrow(() -> clusters.notFound(name)));
  }

  private static void respond(Context ctx, int status, Object body) {
    ctx.status(status).contentType(ContentType.JSON).result(Json.serialize(body));
  }
}
