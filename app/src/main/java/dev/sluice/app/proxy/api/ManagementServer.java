package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Dashboard;
import dev.sluice.app.http.EventBroadcaster;
import dev.sluice.app.http.HttpServerDefaults;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.lifecycle.Readiness;
import dev.sluice.proxy.Proxy;
import dev.sluice.takeover.ManagementEndpoint;
import io.javalin.Javalin;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP server for the proxy's management API and dashboard. */
public final class ManagementServer implements ManagementEndpoint, AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(ManagementServer.class);

  private static final Duration DRAIN_TIMEOUT = Duration.ofSeconds(2);

  private static final Duration STOP_RESPONSE_TIMEOUT = Duration.ofSeconds(5);

  private final Javalin javalin;
  private final ManagementRoutes routes;
  private final EventBroadcaster events;
  private final DrainEventPublisher drainEvents;
  private final TrafficSampler traffic;

  private ManagementServer(
      Javalin javalin,
      ManagementRoutes routes,
      EventBroadcaster events,
      DrainEventPublisher drainEvents,
      TrafficSampler traffic) {
    this.javalin = javalin;
    this.routes = routes;
    this.events = events;
    this.drainEvents = drainEvents;
    this.traffic = traffic;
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
    var events = new EventBroadcaster();
    var traffic = new TrafficSampler(proxy);
    var routes =
        new ManagementRoutes(config, shutdownTimeout, proxy, reloader, events, traffic.history());
    var javalin =
        Javalin.create(
            javalinConfig -> {
              HttpServerDefaults.apply(javalinConfig);
              connector.register(javalinConfig);
              routes.register(javalinConfig.routes);
              Dashboard.register(javalinConfig.routes);
              if (config.prometheus()) {
                ManagementRoutes.registerMetrics(javalinConfig.routes, scrape);
              }
            });
    javalin.start(config.bindAddress(), config.port());
    // With "serve: none", a failed virtual cluster may already have triggered shutdown.
    (proxy.isStopping() ? LOG.atDebug() : LOG.atInfo())
        .addKeyValue("bindAddress", config.bindAddress())
        .addKeyValue("port", javalin.port())
        .addKeyValue("scheme", config.scheme())
        .addKeyValue("dashboard", config.localUrl(javalin.port()))
        .log("Management API is listening");
    if (config.isExposedWithoutTls()) {
      LOG.atWarn()
          .addKeyValue("bindAddress", config.bindAddress())
          .log(
              "The management API accepts plaintext connections from other hosts, so requests and tokens can be intercepted. Set management.tls or bind to a loopback address.");
    }
    var publisher = new ProxyEventPublisher(events);
    var _ = proxy.addListener(publisher);
    reloader.addListener(publisher);
    var drainEvents = new DrainEventPublisher(proxy, events::publish);
    drainEvents.start();
    traffic.start();
    return new ManagementServer(javalin, routes, events, drainEvents, traffic);
  }

  /** Returns the bound port. */
  @Override
  public int port() {
    return javalin.port();
  }

  /** Adds a point to the traffic history without waiting for the next interval. For tests. */
  public void sampleTraffic() {
    traffic.sample();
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
    connector.close(); // Otherwise an event stream could reconnect to this process.
    events.close();
    connector.drain(DRAIN_TIMEOUT);
  }

  private SharedSocketConnector connector() {
    return (SharedSocketConnector) javalin.jettyServer().server().getConnectors()[0];
  }

  /** Returns the API routes, such as {@code GET /livez}, excluding the dashboard's files. */
  public List<String> routes() {
    return javalin.unsafe.internalRouter.allHttpHandlers().stream()
        .filter(handler -> handler.endpoint.method.isHttpMethod())
        .filter(handler -> !Dashboard.serves(handler.endpoint.path))
        .map(handler -> handler.endpoint.method.name() + " " + handler.endpoint.path)
        .toList();
  }

  /** Closes the event streams and stops the server. Call when the proxy shuts down. */
  @Override
  public void close() {
    traffic.close();
    drainEvents.close();
    events.close();
    routes.awaitStopResponses(STOP_RESPONSE_TIMEOUT);
    javalin.stop();
  }
}
