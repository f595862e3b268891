package dev.sluice.app.http;

import io.javalin.compression.CompressionStrategy;
import io.javalin.config.JavalinConfig;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import io.javalin.http.HandlerType;
import io.javalin.http.HttpResponseException;
import io.javalin.http.HttpStatus;
import io.javalin.router.Endpoint;
import java.time.Duration;
import java.util.concurrent.Semaphore;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The limits and error responses that the HTTP servers of the proxy and the roller share. Each must
 * listen through a {@link LimitedConnector}.
 */
public final class HttpServerDefaults {

  private static final int MAX_HEADER_BYTES = 8 * 1024;

  /** Leaves all other CPUs to the probes and the Kafka traffic. */
  private static final int MAX_CONCURRENT_READS = 1;

  /** Must exceed the heartbeat interval of event streams. */
  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(30);

  private static final String PROBLEM_JSON = "application/problem+json";
  private static final Logger LOG = LoggerFactory.getLogger(HttpServerDefaults.class);

  private HttpServerDefaults() {}

  public static void apply(JavalinConfig javalinConfig) {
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
    registerExceptionHandlers(javalinConfig.routes);
  }

  private static boolean buildsResponse(Endpoint endpoint) {
    return endpoint.method.equals(HandlerType.GET)
        && !Dashboard.serves(endpoint.path)
        && !endpoint.path.equals(EventBroadcaster.PATH);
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
          LOG.atError()
              .setCause(e)
              .addKeyValue("path", ctx.path())
              .log("Unexpected error while handling a management request");
          respondWithProblem(
              ctx,
              500,
              "Internal Server Error",
              "An unexpected error occurred. Check the server's log.");
        });
  }

  private static String title(HttpResponseException e) {
    return switch (e.getStatus()) {
      case 404 -> "Not Found";
      case 405 -> "Method Not Allowed";
      case 413 -> "Content Too Large";
      default -> HttpStatus.forStatus(e.getStatus()).getMessage();
    };
  }

  private static void respondWithProblem(Context ctx, int status, String title, String detail) {
    ctx.status(status)
        .contentType(PROBLEM_JSON)
        .result(ProblemException.body(status, title, detail));
  }
}
