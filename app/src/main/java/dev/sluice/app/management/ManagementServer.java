package dev.sluice.app.management;

import dev.sluice.app.reload.Reloader;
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

  private static final String PROBLEM = "application/problem+json";
  private static final Logger LOG = LoggerFactory.getLogger(ManagementServer.class);

  private final Javalin javalin;
  private final EventStreams events;
  private final DrainEvents drains;

  private ManagementServer(Javalin javalin, EventStreams events, DrainEvents drains) {
    this.javalin = javalin;
    this.events = events;
    this.drains = drains;
  }

  /**
   * Starts the server.
   *
   * @param shutdownTimeout the maximum duration of the proxy's graceful shutdown
   * @param scrape supplies the metrics in Prometheus text format
   * @throws io.javalin.util.JavalinBindException if the address is in use
   */
  public static ManagementServer start(
      ManagementConnector door,
      Duration shutdownTimeout,
      Proxy proxy,
      Reloader reloader,
      Supplier<String> scrape) {
    var spec = door.spec();
    var events = new EventStreams();
    var routes = new ManagementRoutes(spec, shutdownTimeout, proxy, reloader, events);
    var javalin =
        Javalin.create(
            config -> {
              bound(config);
              door.addTo(config);
              routes.addTo(config.routes);
              Dashboard.addTo(config.routes);
              if (spec.prometheus()) {
                ManagementRoutes.addMetrics(config.routes, scrape);
              }
              problems(config.routes);
            });
    javalin.start(spec.bindAddress(), spec.port());
    // With "serve: none", a failed virtual cluster may already have triggered shutdown.
    (proxy.isStopping() ? LOG.atDebug() : LOG.atInfo())
        .addKeyValue("bindAddress", spec.bindAddress())
        .addKeyValue("port", javalin.port())
        .addKeyValue("scheme", spec.scheme())
        .log("Management API listens");
    if (spec.isOverheard()) {
      LOG.atWarn()
          .addKeyValue("bindAddress", spec.bindAddress())
          .log(
              "The management API is spoken with in plain text from other machines: whoever listens"
                  + " on the way reads all of it, tokens included, and can use them; set"
                  + " management.tls, or listen on loopback");
    }
    var _ = proxy.listen(events);
    reloader.listen(events);
    var drains = new DrainEvents(proxy, events::tell);
    drains.start();
    return new ManagementServer(javalin, events, drains);
  }

  /** Returns the bound port. */
  public int port() {
    return javalin.port();
  }

  /** Returns the API routes, such as {@code GET /livez}, excluding the dashboard's files. */
  List<String> routes() {
    return javalin.unsafe.internalRouter.allHttpHandlers().stream()
        .filter(handler -> handler.endpoint.method.isHttpMethod())
        .filter(handler -> !Dashboard.serves(handler.endpoint.path))
        .map(handler -> handler.endpoint.method.name() + " " + handler.endpoint.path)
        .toList();
  }

  static void bound(JavalinConfig config) {
    config.startup.showJavalinBanner = false;
    config.startup.showOldJavalinVersionWarning = false;
    config.startup.startupWatcherEnabled = false;
    config.concurrency.useVirtualThreads = true;
    config.http.prefer405over404 = true;
    config.jetty.modifyHttpConfiguration(
        http -> {
          http.setRequestHeaderSize(MAX_HEADER_BYTES);
          http.setIdleTimeout(IDLE_TIMEOUT.toMillis());
          http.setSendServerVersion(false);
        });
    config.jetty.modifyServer(
        server -> {
          server.addBean(new NetworkConnectionLimit(MAX_CONNECTIONS, server));
          server.setErrorHandler(new ProblemPages());
        });
  }

  static void problems(RoutesConfig routes) {
    routes.exception(
        ProblemException.class,
        (e, call) -> call.status(e.status()).contentType(PROBLEM).result(e.body()));
    routes.exception(
        HttpResponseException.class,
        (e, call) -> problem(call, e.getStatus(), title(e), String.valueOf(e.getMessage())));
    routes.exception(
        Exception.class,
        (e, call) -> {
          LOG.atError().setCause(e).addKeyValue("path", call.path()).log("A call failed");
          problem(call, 500, "Internal Server Error", "Found an unexpected failure; see the log.");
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

  private static void problem(Context call, int status, String title, String detail) {
    call.status(status).contentType(PROBLEM).result(ProblemException.body(status, title, detail));
  }

  /** Closes the event streams and stops the server. Call when the proxy shuts down. */
  @Override
  public void close() {
    drains.close();
    events.close();
    javalin.stop();
  }
}
