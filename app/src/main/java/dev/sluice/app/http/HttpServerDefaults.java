package dev.sluice.app.http;

import io.javalin.config.JavalinConfig;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.HttpResponseException;
import io.javalin.http.HttpStatus;
import java.time.Duration;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The limits and error responses that the HTTP servers of the proxy and the roller share. */
public final class HttpServerDefaults {

  private static final int MAX_HEADER_BYTES = 8 * 1024;
  private static final int MAX_CONNECTIONS = 512;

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
    registerExceptionHandlers(javalinConfig.routes);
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
