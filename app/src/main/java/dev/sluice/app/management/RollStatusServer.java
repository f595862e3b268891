package dev.sluice.app.management;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.planner.RollDecision;
import dev.sluice.roller.Actuator.Performed;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollListener;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollStatusTracker;
import io.javalin.Javalin;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Supplier;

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
  private static final String METRICS = "text/plain; version=0.0.4; charset=utf-8";

  private final Javalin javalin;
  private final EventStreams events;
  private final RollStatusTracker scribe;

  private RollStatusServer(Javalin javalin, EventStreams events, RollStatusTracker scribe) {
    this.javalin = javalin;
    this.scribe = scribe;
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
      int port, Optional<Path> tokenFile, RollStatusTracker scribe, Supplier<String> scrape) {
    return start(
        LOOPBACK,
        port,
        new ManagementAuthorizer(tokenFile),
        scribe,
        scrape,
        routes -> routes.get("/livez", call -> call.contentType(JSON).result("{\"alive\":true}")));
  }

  /**
   * Starts a server with health probes. {@code /livez} fails when the controller thread is stuck;
   * {@code /readyz} also fails when its last operation failed.
   *
   * @param tokenFile holds the bearer token that callers must send
   */
  public static RollStatusServer start(
      String host,
      int port,
      Optional<Path> tokenFile,
      RollStatusTracker scribe,
      Supplier<String> scrape,
      ControllerHealth health) {
    var authorizer = new ManagementAuthorizer(tokenFile);
    return start(
        host,
        port,
        authorizer,
        scribe,
        scrape,
        routes -> {
          routes.get("/livez", call -> told(call, authorizer, health, health.alive()));
          routes.get(
              "/readyz",
              call -> told(call, authorizer, health, health.alive() && health.said().well()));
        });
  }

  private static void told(
      Context call, ManagementAuthorizer authorizer, ControllerHealth health, boolean well) {
    var said = health.said();
    var node =
        JsonNodeFactory.instance
            .objectNode()
            .put("alive", health.alive())
            .put("acts", said.acts())
            .put("well", said.well())
            .put("at", said.at().toString())
            .put("what", said.what());
    if (!authorizer.mayReadStatus(call)) {
      node.retain("alive", "well");
    }
    call.status(well ? OK : UNAVAILABLE).contentType(JSON).result(VirtualClusterJson.text(node));
  }

  private static RollStatusServer start(
      String host,
      int port,
      ManagementAuthorizer authorizer,
      RollStatusTracker scribe,
      Supplier<String> scrape,
      Consumer<RoutesConfig> more) {
    var events = new EventStreams();
    var javalin =
        Javalin.create(
            config -> {
              ManagementServer.bound(config);
              ManagementServer.problems(config.routes);
              config.routes.before(authorizer::authorize);
              Dashboard.addTo(config.routes);
              more.accept(config.routes);
              config.routes.get("/api/v1/rolls/current", call -> current(call, scribe));
              config.routes.get(
                  "/api/v1/events", call -> events.serve(call, RollStatusServer::greeting));
              config.routes.get("/metrics", call -> call.contentType(METRICS).result(scrape.get()));
            });
    javalin.start(host, port);
    return new RollStatusServer(javalin, events, scribe);
  }

  /** Returns the bound port. */
  public int port() {
    return javalin.port();
  }

  private static void current(Context call, RollStatusTracker scribe) {
    var current = scribe.current();
    if (current.isEmpty()) {
      throw new ProblemException(
          404, "Not Found", "Expected a roll under way, found none that has looked yet.");
    }
    call.contentType(JSON).result(VirtualClusterJson.text(RollJson.of(current.get())));
  }

  /** Identifies this server as a roller. Clients fetch the status separately. */
  private static ObjectNode greeting() {
    return JsonNodeFactory.instance.objectNode().put("rolls", true);
  }

  @Override
  public void decided(Observation look, RollDecision plan) {
    tell(plan);
  }

  @Override
  public void acting(RollDecision.Act act) {
    tell(act);
  }

  @Override
  public void acted(RollDecision.Act act, List<Performed> performed) {
    tell(act);
  }

  /** Publishes the full status, because the process may exit before clients can fetch it. */
  @Override
  public void ended(RollOutcome outcome) {
    scribe.current().ifPresent(current -> events.tell("roll", RollJson.of(current)));
  }

  private void tell(RollDecision plan) {
    events.tell(
        "roll",
        JsonNodeFactory.instance
            .objectNode()
            .put("at", plan.at().toString())
            .put("plan", plan.sentence()));
  }

  @Override
  public void close() {
    events.finish();
    javalin.stop();
  }
}
