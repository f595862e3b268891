// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static dev.sluice.app.http.HttpServers.respond;
import static dev.sluice.app.proxy.api.VirtualClusterRoutes.WAIT;

import dev.sluice.app.http.ProblemException;
import dev.sluice.app.http.QueryFlags;
import dev.sluice.app.http.QueryParameters;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.connection.ConnectionInfo;
import dev.sluice.proxy.runtime.drain.CloseOperation;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.function.Predicate;

/** Routes that list, count and close the client connections of a virtual cluster. */
final class ConnectionRoutes {

  private final Proxy proxy;
  private final VirtualClusterRoutes clusters;

  ConnectionRoutes(Proxy proxy, VirtualClusterRoutes clusters) {
    this.proxy = proxy;
    this.clusters = clusters;
  }

  /**
   * Adds the routes.
   *
   * @param clusterPath the path template of a virtual cluster, containing {@code {name}}
   */
  void register(RoutesConfig routes, String clusterPath) {
    routes.get(clusterPath + "/connections", this::list);
    routes.get(clusterPath + "/connections/counts", this::count);
    routes.post(clusterPath + "/connections/close", this::closeMatching);
    routes.post(clusterPath + "/connections/{id}/close", this::closeById);
  }

  private void list(Context ctx) {
    var name = ctx.pathParam("name");
    var query = ConnectionQuery.parse(ctx.queryParamMap());
    var connections = proxy.connections(name).orElseThrow(() -> clusters.notFound(name));
    respond(ctx, query.apply(connections, Instant.now()));
  }

  private void count(Context ctx) {
    var name = ctx.pathParam("name");
    var connections = proxy.connections(name).orElseThrow(() -> clusters.notFound(name));
    respond(ctx, ConnectionCounter.count(ctx.queryParamMap(), connections));
  }

  private void closeMatching(Context ctx) {
    var query = new QueryParameters(ctx.queryParamMap(), ConnectionFilter.parametersWith(WAIT));
    boolean wait = query.flag(WAIT);
    var filters = new LinkedHashMap<String, String>();
    for (var name : ConnectionFilter.PARAMETERS) {
      // Reject an empty filter. Ignoring it would close more connections than the caller has meant.
      if (ctx.queryParamMap().containsKey(name)) {
        filters.put(name, query.require(name));
      }
    }
    if (!ConnectionFilter.selectsRemovedApiVersions(query)) {
      filters.remove("removedApiVersions"); // It matches every connection.
    }
    if (filters.isEmpty()) {
      throw new ProblemException(
          400,
          "Select the connections to close with at least one of %s."
              .formatted(String.join(", ", ConnectionFilter.PARAMETERS)));
    }
    respondToClose(ctx, close(ctx, ConnectionFilter.parse(query), filters.toString()), wait);
  }

  private void closeById(Context ctx) {
    boolean wait = QueryFlags.parse(ctx, WAIT).contains(WAIT);
    var id = ctx.pathParam("id");
    var started = close(ctx, connection -> Long.toString(connection.id()).equals(id), "ID " + id);
    if (started.connections() == 0) {
      throw new ProblemException(
          404,
          "Virtual cluster %s has no connection with ID %s. It may have closed already."
              .formatted(ctx.pathParam("name"), id));
    }
    respondToClose(ctx, started, wait);
  }

  private static void respondToClose(Context ctx, CloseOperation.Started started, boolean wait) {
    var counts = wait ? started.counts().toCompletableFuture().join() : null;
    respond(
        ctx.status(wait ? 200 : 202), new ConnectionJson.Closing(started.connections(), counts));
  }

  private CloseOperation.Started close(
      Context ctx, Predicate<ConnectionInfo> selector, String description) {
    var name = ctx.pathParam("name");
    return VirtualClusterRoutes.await(
        proxy
            .closeConnections(name, selector, description)
            .orElseThrow(() -> clusters.notFound(name)));
  }
}
