package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Json;
import dev.sluice.app.http.ProblemException;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.connection.ConnectionInfo;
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
        new ConnectionQuery.Parameters(ctx.queryParamMap(), List.of("principal"))
            .require("principal");
    int count =
        close(
            ctx,
            connection -> connection.identity().principal().equals(Optional.of(principal)),
            "principal " + principal);
    respond(ctx, 202, new ConnectionJson.Closing(count));
  }

  private void closeById(Context ctx) {
    var _ = new ConnectionQuery.Parameters(ctx.queryParamMap(), List.of());
    var id = ctx.pathParam("id");
    int count = close(ctx, connection -> Long.toString(connection.id()).equals(id), "ID " + id);
    if (count == 0) {
      throw new ProblemException(
          404,
          "Not Found",
          "Virtual cluster %s has no connection with ID %s. It may have closed already."
              .formatted(ctx.pathParam("name"), id));
    }
    respond(ctx, 202, new ConnectionJson.Closing(count));
  }

  private int close(Context ctx, Predicate<ConnectionInfo> selector, String description) {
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
