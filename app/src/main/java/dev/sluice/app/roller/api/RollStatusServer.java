package dev.sluice.app.roller.api;

import dev.sluice.app.http.Dashboard;
import dev.sluice.app.http.EventBroadcaster;
import dev.sluice.app.http.HttpServerDefaults;
import dev.sluice.app.http.Json;
import dev.sluice.app.http.LimitedConnector;
import dev.sluice.app.http.ManagementAuthorizer;
import dev.sluice.app.http.Probes;
import dev.sluice.app.http.ProblemException;
import dev.sluice.kubernetes.RollControllerHealth;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollActionExecutor.ActionResult;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollStatusTracker;
import io.javalin.Javalin;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.eclipse.jetty.server.HttpConnectionFactory;

/**
 * Read-only HTTP server for a roll's status, events, metrics and dashboard.
 *
 * <p>Register it as a listener after the status tracker, so that events never precede the status.
 */
public final class RollStatusServer implements RollListener, AutoCloseable {

  private static final String LOOPBACK = "127.0.0.1";
  private static final int OK = 200;
  private static final int UNAVAILABLE = 503;
  private static final String JSON = "application/json";
  private static final String PROMETHEUS_TEXT = "text/plain; version=0.0.4; charset=utf-8";

  record Health(boolean alive, boolean leader, boolean healthy, String at, String message) {}

  /** The health fields that unauthenticated callers may read. */
  record PublicHealth(boolean alive, boolean healthy) {}

  record DecisionEvent(String at, String message) {}

  private final Javalin javalin;
  private final EventBroadcaster events;
  private final RollStatusTracker tracker;

  private RollStatusServer(Javalin javalin, EventBroadcaster events, RollStatusTracker tracker) {
    this.javalin = javalin;
    this.tracker = tracker;
    this.events = events;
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
    return start(
        LOOPBACK,
        port,
        new ManagementAuthorizer(tokenFile),
        tracker,
        scrape,
        routes ->
            Probes.register(
                routes, Probes.LIVENESS, ctx -> ctx.contentType(JSON).result("{\"alive\":true}")));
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
    var authorizer = new ManagementAuthorizer(tokenFile);
    return start(
        bindAddress,
        port,
        authorizer,
        tracker,
        scrape,
        routes -> {
          Probes.register(
              routes,
              Probes.LIVENESS,
              ctx -> respondWithHealth(ctx, authorizer, health, health.isAlive()));
          Probes.register(
              routes,
              Probes.READINESS,
              ctx ->
                  respondWithHealth(
                      ctx, authorizer, health, health.isAlive() && health.status().healthy()));
        });
  }

  private static void respondWithHealth(
      Context ctx, ManagementAuthorizer authorizer, RollControllerHealth health, boolean healthy) {
    var status = health.status();
    var body =
        authorizer.mayReadStatus(ctx)
            ? new Health(
                health.isAlive(),
                status.leader(),
                status.healthy(),
                status.updatedAt().toString(),
                status.message())
            : new PublicHealth(health.isAlive(), status.healthy());
    ctx.status(healthy ? OK : UNAVAILABLE).contentType(JSON).result(Json.serialize(body));
  }

  private static RollStatusServer start(
      String bindAddress,
      int port,
      ManagementAuthorizer authorizer,
      RollStatusTracker tracker,
      Supplier<String> scrape,
      Consumer<RoutesConfig> probeRoutes) {
    var events = new EventBroadcaster();
    var javalin =
        Javalin.create(
            config -> {
              HttpServerDefaults.apply(config);
              config.jetty.addConnector(
                  (server, httpConfig) -> {
                    var connector =
                        new LimitedConnector(server, new HttpConnectionFactory(httpConfig));
                    connector.setHost(bindAddress);
                    connector.setPort(port);
                    return connector;
                  });
              config.routes.before(authorizer::authorize);
              Dashboard.register(config.routes);
              probeRoutes.accept(config.routes);
              config.routes.get("/api/v1/rolls/current", ctx -> respondWithStatus(ctx, tracker));
              config.routes.get(
                  EventBroadcaster.PATH, ctx -> events.serve(ctx, RollStatusServer::initialEvent));
              config.routes.get(
                  "/metrics", ctx -> ctx.contentType(PROMETHEUS_TEXT).result(scrape.get()));
            });
    javalin.start(bindAddress, port);
    return new RollStatusServer(javalin, events, tracker);
  }

  /** Returns the bound port. */
  public int port() {
    return javalin.port();
  }

  private static void respondWithStatus(Context ctx, RollStatusTracker tracker) {
    var current = tracker.status();
    if (current.isEmpty()) {
      throw new ProblemException(
          404, "Not Found", "No roll status is available until the first cluster check completes.");
    }
    ctx.contentType(JSON).result(Json.serialize(RollJson.of(current.get())));
  }

  /** Identifies this server as a roller. Clients fetch the status separately. */
  private static Map<String, Boolean> initialEvent() {
    return Map.of("rolls", true);
  }

  @Override
  public void onDecision(Observation observation, RollDecision decision) {
    publish(decision);
  }

  @Override
  public void onBatchStarted(RollDecision.Execute act) {
    publish(act);
  }

  @Override
  public void onBatchExecuted(RollDecision.Execute act, List<ActionResult> results) {
    publish(act);
  }

  /** Publishes the full status, because the process may exit before clients can fetch it. */
  @Override
  public void onRollEnded(RollOutcome outcome) {
    tracker.status().ifPresent(current -> events.publish("roll", RollJson.of(current)));
  }

  private void publish(RollDecision decision) {
    events.publish("roll", new DecisionEvent(decision.time().toString(), decision.message()));
  }

  @Override
  public void close() {
    events.flushAndClose();
    javalin.stop();
  }
}
