// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Dashboard;
import dev.sluice.app.http.HttpServers;
import dev.sluice.app.http.ManagementAuthorizer;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.proxy.lifecycle.Readiness;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.proxy.runtime.tls.AppliedCrls;
import dev.sluice.proxy.takeover.ManagementEndpoint;
import io.javalin.Javalin;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP server for the proxy's management API and dashboard. */
public final class ManagementServer implements ManagementEndpoint, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ManagementServer.class);

  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration STOP_RESPONSE_TIMEOUT = Duration.ofSeconds(5);

  private final Javalin javalin;
  private final ManagementAuthorizer authorizer;
  private final ManagementRoutes routes;
  private final Proxy proxy;
  private final ManagementConnector tls;
  private final ConfigReloader reloader;
  private final TrafficHistory traffic = new TrafficHistory();
  private final ScheduledExecutorService trafficSampler =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofVirtual().name("traffic-sampler").factory());

  private ManagementServer(
      ManagementConnector connector,
      Duration shutdownTimeout,
      Proxy proxy,
      ConfigReloader reloader,
      Supplier<String> scrape) {
    var config = connector.config();
    this.proxy = proxy;
    this.tls = connector;
    this.reloader = reloader;
    this.authorizer =
        new ManagementAuthorizer(
            config.tokenFile(), config.bindAddress(), reloader::isDigestOfFile);
    this.routes =
        new ManagementRoutes(config, authorizer, shutdownTimeout, proxy, reloader, traffic, scrape);
    this.javalin =
        HttpServers.start(
            config.bindAddress(), config.port(), connector::createConnector, routes::register);
  }

  /**
   * Starts the server.
   *
   * @param shutdownTimeout the maximum duration of the proxy's graceful shutdown
   * @param scrape supplies the metrics in Prometheus text format
   * @throws io.javalin.util.JavalinBindException if the address is in use
   */
  public static ManagementServer start(
      ManagementConnector connector,
      Duration shutdownTimeout,
      Proxy proxy,
      ConfigReloader reloader,
      Supplier<String> scrape) {
    var config = connector.config();
    var server = new ManagementServer(connector, shutdownTimeout, proxy, reloader, scrape);
    // With "serve: none", a failed virtual cluster may already have triggered shutdown.
    (proxy.isStopping() ? LOG.atDebug() : LOG.atInfo())
        .addKeyValue("bindAddress", config.bindAddress())
        .addKeyValue("port", server.port())
        .addKeyValue("scheme", config.scheme())
        .addKeyValue("dashboard", config.localUrl(server.port()))
        .log("Management API is listening");

    server.sampleTraffic();
    long intervalMs = TrafficHistory.INTERVAL.toMillis();
    var _ =
        server.trafficSampler.scheduleWithFixedDelay(
            UnexpectedErrors.guard(server::sampleTraffic),
            intervalMs,
            intervalMs,
            TimeUnit.MILLISECONDS);
    return server;
  }

  /** Returns the bound port. */
  @Override
  public int port() {
    return javalin.port();
  }

  /** See {@link ManagementAuthorizer#publishToken}. */
  public void publishToken() {
    authorizer.publishToken(port());
  }

  /** Adds a point to the traffic history. Public, so that tests need not wait for the interval. */
  public synchronized void sampleTraffic() {
    traffic.record(proxy.traffic(), System.currentTimeMillis(), System.nanoTime());
  }

  /** Returns what {@code /readyz} reports. */
  @Override
  public Readiness readiness() {
    return routes.readiness();
  }

  /** Returns what {@code /readyz/NAME} reports. */
  @Override
  public Readiness readiness(String virtualCluster) {
    return routes.readiness(virtualCluster);
  }

  @Override
  public AppliedCrls appliedCrls() {
    return tls.appliedCrls();
  }

  @Override
  public Map<String, String> runningDigests() {
    return reloader.runningDigests();
  }

  /** Starts accepting on an {@linkplain ManagementConnector#inherit inherited} socket. */
  @Override
  public void startAccepting() throws IOException {
    connector().startAccepting();
  }

  /**
   * Leaves the port to the other process of a take-over. Blocks until all connections are closed,
   * each after its next response if that comes within two seconds.
   */
  @Override
  public void stopAccepting() throws InterruptedException {
    var connector = connector();
    connector.close();
    connector.drain(DRAIN_TIMEOUT);
  }

  private SharedSocketConnector connector() {
    return (SharedSocketConnector) javalin.jettyServer().server().getConnectors()[0];
  }

  /**
   * Returns the API routes, such as {@code GET /livez}, excluding the dashboard's files. Tests use
   * the list to find a new route that lacks authorization or documentation.
   */
  public List<String> routes() {
    return javalin.unsafe.internalRouter.allHttpHandlers().stream()
        .filter(handler -> handler.endpoint.method.isHttpMethod())
        .filter(handler -> !Dashboard.serves(handler.endpoint.path))
        .map(handler -> handler.endpoint.method.name() + " " + handler.endpoint.path)
        .toList();
  }

  /** Stops the server. Call when the proxy shuts down. */
  @Override
  public void close() {
    trafficSampler.shutdownNow();
    routes.awaitStopResponses(STOP_RESPONSE_TIMEOUT);
    javalin.stop();
    authorizer.close();
  }
}
