// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import io.javalin.Javalin;
import io.javalin.compression.CompressionStrategy;
import io.javalin.config.JavalinConfig;
import io.javalin.config.RoutesConfig;
import io.javalin.http.ContentType;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import io.javalin.http.HttpResponseException;
import io.javalin.router.Endpoint;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.SecureRequestCustomizer;
import org.eclipse.jetty.server.Server;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts the HTTP servers of the proxy and the roller, which share their limits and error
 * responses.
 */
public final class HttpServers {
  static final String METRICS_PATH = "/metrics";

  private static final int MAX_HEADER_BYTES = 8 * 1024;

  /** Leaves all other CPUs to the probes and the Kafka traffic. */
  private static final int MAX_CONCURRENT_READS = 1;

  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

  private static final String PROMETHEUS_TEXT = "text/plain; version=0.0.4; charset=utf-8";
  private static final Logger LOG = LoggerFactory.getLogger(HttpServers.class);

  private HttpServers() {}

  /**
   * Starts a server.
   *
   * @param port the port, or 0 for an ephemeral port
   * @throws io.javalin.util.JavalinBindException if the address is in use
   */
  public static Javalin start(
      String bindAddress,
      int port,
      BiFunction<Server, HttpConfiguration, LimitedConnector> connectorFactory,
      Consumer<RoutesConfig> routes) {
    var javalin =
        Javalin.create(
            config -> {
              applyLimits(config);
              registerExceptionHandlers(config.routes);
              routes.accept(config.routes);
              config.jetty.addConnector(
                  (server, httpConfig) -> {
                    var connector = connectorFactory.apply(server, httpConfig);
                    connector.setHost(bindAddress);
                    connector.setPort(port);
                    return connector;
                  });
            });
    return javalin.start(bindAddress, port);
  }

  /** Returns the HTTP protocol for use inside TLS. */
  public static HttpConnectionFactory https(HttpConfiguration baseConfig) {
    var httpsConfig = new HttpConfiguration(baseConfig);
    // Disable the SNI host check: clients verify the name, and probes connect by IP address.
    httpsConfig.addCustomizer(new SecureRequestCustomizer(false));
    return new HttpConnectionFactory(httpsConfig);
  }

  /**
   * Adds {@code GET /metrics}.
   *
   * @param scrape supplies the metrics in Prometheus text format
   */
  public static void registerMetrics(RoutesConfig routes, Supplier<String> scrape) {
    routes.get(METRICS_PATH, ctx -> ctx.contentType(PROMETHEUS_TEXT).result(scrape.get()));
  }

  /** Responds with the body as JSON. */
  public static void respond(Context ctx, Object body) {
    ctx.contentType(ContentType.JSON).result(Json.serialize(body));
  }

  private static void applyLimits(JavalinConfig javalinConfig) {
    javalinConfig.startup.showJavalinBanner = false;
    javalinConfig.startup.showOldJavalinVersionWarning = false;
    javalinConfig.startup.startupWatcherEnabled = false;
    javalinConfig.concurrency.useVirtualThreads = true;
    javalinConfig.http.prefer405over404 = true;
    // Each unread response would keep a deflater, with a quarter of a megabyte of native memory.
    javalinConfig.http.compressionStrategy = CompressionStrategy.NONE;
    var readPermits = new Semaphore(MAX_CONCURRENT_READS, true);
    javalinConfig.router.handlerWrapper(
        endpoint ->
            ctx -> {
              if (buildsResponse(endpoint) && !Probes.isProbe(ctx)) {
                read(endpoint.handler, ctx, readPermits);
              } else {
                endpoint.handler.handle(ctx);
              }
            });
    javalinConfig.jetty.modifyHttpConfiguration(
        http -> {
          http.setRequestHeaderSize(MAX_HEADER_BYTES);
          http.setIdleTimeout(IDLE_TIMEOUT.toMillis());
          http.setSendServerVersion(false);
          http.addCustomizer(LimitedConnector::track);
        });
    javalinConfig.jetty.modifyServer(
        server -> {
          server.addBean(LimitedConnector.acceptLimit(server));
          server.setErrorHandler(new ProblemErrorResponder());
        });
  }

  private static boolean buildsResponse(Endpoint endpoint) {
    return endpoint.method.equals(HandlerType.GET) && !Dashboard.serves(endpoint.path);
  }

  /**
   * Builds one response at a time, because the status and the metrics take time and memory in
   * proportion to the configuration and the traffic. The permit is not held while writing.
   */
  private static void read(Handler handler, Context ctx, Semaphore permits) throws Exception {
    permits.acquire();
    try {
      if (LimitedConnector.isConnected(ctx)) {
        handler.handle(ctx);
        LimitedConnector.countResponse(ctx);
      }
    } finally {
      permits.release();
    }
  }

  private static void registerExceptionHandlers(RoutesConfig routes) {
    routes.exception(ProblemException.class, (e, ctx) -> respondWithProblem(ctx, e));
    routes.exception(
        HttpResponseException.class,
        (e, ctx) ->
            respondWithProblem(
                ctx, new ProblemException(e.getStatus(), String.valueOf(e.getMessage()))));
    routes.exception(Exception.class, HttpServers::onUnexpectedError);
  }

  /** Does not log the path, because that of the eviction webhook holds a secret. */
  private static void onUnexpectedError(Exception error, Context ctx) {
    LOG.atError().setCause(error).log("Unexpected error while handling a management request");
    respondWithProblem(
        ctx, new ProblemException(500, "An unexpected error occurred. Check the server's log."));
  }

  private static void respondWithProblem(Context ctx, ProblemException problem) {
    ctx.status(problem.status()).contentType(ProblemException.MEDIA_TYPE).result(problem.body());
  }
}
