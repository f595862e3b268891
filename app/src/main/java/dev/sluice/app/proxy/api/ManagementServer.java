package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Dashboard;
import dev.sluice.app.http.EventBroadcaster;
import dev.sluice.app.http.ProblemErrorResponder;
import dev.sluice.app.http.ProblemException;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.proxy.Proxy;
import io.javalin.Javalin;
import io.javalin.config.JavalinConfig;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Supplier;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The HTTP server for the proxy's management API and dashboard. */
public final class ManagementServer implements AutoCloseable {

  private static final int MAX_HEADER_BYTES = 8 * 1024;
  private static final int MAX_CONNECTIONS = 512;

  /** Must exceed the heartbeat interval of event streams. */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

  private static final String PROBLEM_JSON = "application/problem+json";
  private static final Logger LOG = LoggerFactory.getLogger(ManagementServer.class);

  private final Javalin javalin;
  private final EventBroadcaster events;
  private final DrainEventPublisher drainEvents;

  private ManagementServer(
      Javalin javalin, EventBroadcaster events, DrainEventPublisher drainEvents) {
    this.javalin = javalin;
    this.events = events;
    this.drainEvents = drainEvents;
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
    var routes = new ManagementRoutes(config, shutdownTimeout, proxy, reloader, events);
    var javalin =
        Javalin.create(
            javalinConfig -> {
              configureDefaults(javalinConfig);
              connector.register(javalinConfig);
              routes.register(javalinConfig.routes);
              Dashboard.register(javalinConfig.routes);
              if (config.prometheus()) {
                ManagementRoutes.registerMetrics(javalinConfig.routes, scrape);
              }
              registerExceptionHandlers(javalinConfig.routes);
            });
    javalin.start(config.bindAddress(), config.port());
    // With "serve: none", a failed virtual cluster may already have triggered shutdown.
    (proxy.isStopping() ? LOG.atDebug() : LOG.atInfo())
        .addKeyValue("bindAddress", config.bindAddress())
        .addKeyValue("port", javalin.port())
        .addKeyValue("scheme", config.scheme())
        .log("Management API listens");
    if (config.isExposedWithoutTls()) {
      LOG.atWarn()
          .addKeyValue("bindAddress", config.bindAddress())
          .log(
              "The management API is spoken with in plain text from other machines: whoever listens"
                  + " on the way reads all of it, tokens included, and can use them; set"
                  + " management.tls, or listen on loopback");
    }
    var _ = proxy.addListener(events);
    reloader.addListener(events);
    var drainEvents = new DrainEventPublisher(proxy, events::publish);
    drainEvents.start();
    return new ManagementServer(javalin, events, drainEvents);
  }

  /** Returns the bound port. */
  public int port() {
    return javalin.port();
  }

  /** Returns the API routes, such as {@code GET /livez}, excluding the dashboard's files. */
  public List<String> routes() {
    return javalin.unsafe.internalRouter.allHttpHandlers().stream()
        .filter(handler -> handler.endpoint.method.isHttpMethod())
        .filter(handler -> !Dashboard.serves(handler.endpoint.path))
        .map(handler -> handler.endpoint.method.name() + " " + handler.endpoint.path)
        .toList();
  }

  public static void configureDefaults(JavalinConfig javalinConfig) {
    javalinConfig.startup.showJavalinBanner = false;
    javalinConfig.startup.showOldJavalinVersionWarning = false;
    javalinConfig.startup.startupWatcherEnabled = false;
    javalinConfig.concurrency.useVirtualThreads = true;
    javalinConfig.http.prefer405over404 = true;
    javalinConfig.jetty.modifyHttpConfiguration(
        http -> {
          http.setRequestHeaderSize(MAX_HEADER_BYTES);
          http.setIdleTimeout(IDLE_TIMEOUT.toMillis());
          http.setSendServerVersion(false);
        });
    javalinConfig.jetty.modifyServer(
        server -> {
          server.addBean(new NetworkConnectionLimit(MAX_CONNECTIONS, server));
          server.setErrorHandler(new ProblemErrorResponder());
        });
  }

  public static void registerExceptionHandlers(RoutesConfig routes) {
    routes.exception(
        ProblemException.class,
        (e, ctx) -> ctx.status(e.status()).contentType(PROBLEM_JSON).result(e.body()));
    routes.exception(
        HttpResponseException.class,
        (e, ctx) ->
            respondWithProblem(ctx, e.getStatus(), title(e), String.valueOf(e.getMessage())));
    routes.exception(
        Exception.class,
        (e, ctx) -> {
          LOG.atError().setCause(e).addKeyValue("path", ctx.path()).log("A call failed");
          respondWithProblem(
              ctx, 500, "Internal Server Error", "Found an unexpected failure; see the log.");
        });
  }

  private static String title(HttpResponseException e) {
    return switch (e.getStatus()) {
      case 404 -> "Not Found";
      case 405 -> "Method Not Allowed";
      case 413 -> "Content Too Large";
      default -> e.getClass().getSimpleName().replace("Response", "").toLowerCase(Locale.ROOT);
    };
  }

  private static void respondWithProblem(Context ctx, int status, String title, String detail) {
    ctx.status(status)
        .contentType(PROBLEM_JSON)
        .result(ProblemException.body(status, title, detail));
  }

  /** Closes the event streams and stops the server. Call when the proxy shuts down. */
  @Override
  public void close() {
    drainEvents.close();
    events.close();
    javalin.stop();
  }
}
