// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.api;

import dev.sluice.app.http.Dashboard;
import dev.sluice.app.http.HttpServers;
import dev.sluice.app.http.Json;
import dev.sluice.app.http.LimitedConnector;
import dev.sluice.app.http.ManagementAuthorizer;
import dev.sluice.app.http.Probes;
import dev.sluice.app.http.ProblemException;
import dev.sluice.roller.kubernetes.RollControllerHealth;
import dev.sluice.roller.runtime.status.RollStatusTracker;
import io.javalin.Javalin;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.eclipse.jetty.server.HttpConnectionFactory;

/** Read-only HTTP server for a roll's status, metrics and dashboard. */
public final class RollStatusServer implements AutoCloseable {
  private static final String LOOPBACK = "127.0.0.1";

  /** The dashboard and {@code roll status --watch} poll more often than this. */
  private static final Duration MAX_POLL_INTERVAL = Duration.ofSeconds(3);

  /** A client that has not polled for this long has left. */
  private static final Duration WATCH_TIMEOUT = Duration.ofSeconds(10);

  /** How long a response is held back at most. Reverse proxies often give up after a minute. */
  private static final Duration MAX_WAIT = Duration.ofSeconds(50);

  private static final int MAX_WAITING = 100;

  record Health(boolean alive, boolean leader, boolean healthy, String at, String message) {}

  /** The health fields that unauthenticated callers may read. */
  record PublicHealth(boolean alive, boolean healthy) {}

  private final ManagementAuthorizer authorizer;
  private final RollStatusTracker tracker;
  private final Javalin javalin;

  /** The responses that are held back until the server closes. */
  private final Queue<CompletableFuture<Boolean>> waiting = new ConcurrentLinkedQueue<>();

  /** When a client last saw that the roll was in progress. */
  private volatile Instant watchedAt = Instant.EPOCH;

  private volatile UnaryOperator<RollStatusTracker.Status> correction = UnaryOperator.identity();

  private RollStatusServer(
      String bindAddress,
      int port,
      Optional<Path> tokenFile,
      RollStatusTracker tracker,
      Supplier<String> scrape,
      Optional<RollControllerHealth> health) {
    this.authorizer = new ManagementAuthorizer(tokenFile, bindAddress, _ -> false);
    this.tracker = tracker;
    this.javalin =
        HttpServers.start(
            bindAddress,
            port,
            (server, http) -> new LimitedConnector(server, new HttpConnectionFactory(http)),
            routes -> register(routes, scrape, health));
  }

  /**
   * Starts a server on the loopback address.
   *
   * @param port the port, or 0 for an ephemeral port
   * @param tokenFile holds the bearer token that callers must send
   * @param scrape supplies the metrics in Prometheus text format
   * @throws io.javalin.util.JavalinBindException if the port is in use
   */
  public static RollStatusServer start(
      int port, Optional<Path> tokenFile, RollStatusTracker tracker, Supplier<String> scrape) {
    return new RollStatusServer(LOOPBACK, port, tokenFile, tracker, scrape, Optional.empty());
  }

  /**
   * Starts a server with health probes. {@code /livez} fails when the controller thread is stuck;
   * {@code /readyz} also fails when its last operation failed.
   *
   * @param tokenFile holds the bearer token that callers must send
   */
  public static RollStatusServer start(
      String bindAddress,
      int port,
      Optional<Path> tokenFile,
      RollStatusTracker tracker,
      Supplier<String> scrape,
      RollControllerHealth health) {
    var server =
        new RollStatusServer(bindAddress, port, tokenFile, tracker, scrape, Optional.of(health));
    server.authorizer.publishToken(server.port());
    return server;
  }

  private void register(
      RoutesConfig routes, Supplier<String> scrape, Optional<RollControllerHealth> health) {
    routes.before(authorizer::authorize);
    routes.get("/api/v1/rolls/current", this::getStatus);
    HttpServers.registerMetrics(routes, scrape);
    Dashboard.register(routes);
    if (health.isPresent()) {
      Probes.register(routes, Probes.LIVENESS, ctx -> respondWithHealth(ctx, health.get(), false));
      Probes.register(routes, Probes.READINESS, ctx -> respondWithHealth(ctx, health.get(), true));
    } else {
      Probes.registerLiveness(routes, () -> true);
    }
  }

  private void respondWithHealth(Context ctx, RollControllerHealth health, boolean mustBeHealthy) {
    boolean alive = health.isAlive();
    var status = health.status();
    var body =
        authorizer.mayReadStatus(ctx)
            ? new Health(
                alive,
                status.leader(),
                status.healthy(),
                status.updatedAt().toString(),
                status.message())
            : new PublicHealth(alive, status.healthy());
    Probes.respond(ctx, alive && (status.healthy() || !mustBeHealthy), body);
  }

  /** With {@code wait=true}, a client that cannot poll gets the result before the port closes. */
  private void getStatus(Context ctx) {
    if (!"true".equals(ctx.queryParam("wait"))) {
      respondWithStatus(ctx);
      return;
    }
    if (waiting.size() >= MAX_WAITING) {
      throw new ProblemException(503, "Too many clients are waiting for the result of the roll.");
    }
    var wait = new CompletableFuture<Boolean>();
    waiting.add(wait);
    if (hasEnded(tracker.status())) {
      wait.complete(true); // Checked after the addition, so that close() cannot miss this request.
    }
    ctx.future(
        () ->
            wait.completeOnTimeout(false, MAX_WAIT.toSeconds(), TimeUnit.SECONDS)
                .thenRun(
                    () -> {
                      waiting.removeIf(CompletableFuture::isDone);
                      respondWithStatus(ctx);
                    }));
  }

  private void respondWithStatus(Context ctx) {
    var current = tracker.status();
    if (!hasEnded(current)) {
      watchedAt = Instant.now();
    }
    if (current.isEmpty()) {
      throw new ProblemException(
          404, "No roll status is available until the first cluster check completes.");
    }
    var json = Json.toTree(RollJson.of(correction.apply(current.get())));
    tracker.clusterId().ifPresent(id -> json.put("clusterId", id));
    tracker.reason().ifPresent(reason -> json.put("reason", reason));
    HttpServers.respond(ctx, json);
  }

  private static boolean hasEnded(Optional<RollStatusTracker.Status> status) {
    return status.isPresent() && status.get().outcome().isPresent();
  }

  /** Passes the status of each later response through a function, on the request's thread. */
  public void correctStatusWith(UnaryOperator<RollStatusTracker.Status> newCorrection) {
    correction = newCorrection;
  }

  /** Returns the bound port. */
  public int port() {
    return javalin.port();
  }

  /**
   * Stops the server. If the roll has ended while it was watched, first serves its result for one
   * more poll.
   */
  @Override
  public void close() {
    boolean watched = !waiting.isEmpty() || watchedAt.plus(WATCH_TIMEOUT).isAfter(Instant.now());
    try {
      if (watched && hasEnded(tracker.status())) {
        waiting.forEach(wait -> wait.complete(true));
        Thread.sleep(MAX_POLL_INTERVAL);
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
    javalin.stop();
    authorizer.close();
  }
}
