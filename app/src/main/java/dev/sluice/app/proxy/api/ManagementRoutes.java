// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import static dev.sluice.app.http.HttpServers.respond;
import static dev.sluice.app.proxy.api.VirtualClusterRoutes.WAIT;

import dev.sluice.app.http.Dashboard;
import dev.sluice.app.http.HttpServers;
import dev.sluice.app.http.Json;
import dev.sluice.app.http.ManagementAuthorizer;
import dev.sluice.app.http.Probes;
import dev.sluice.app.http.ProblemException;
import dev.sluice.app.http.QueryFlags;
import dev.sluice.app.http.QueryParameters;
import dev.sluice.app.logging.LogLevelSwitch;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.proxy.lifecycle.Readiness;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.cluster.VirtualClusterStatus;
import dev.sluice.proxy.runtime.tls.TextFile;
import io.javalin.config.RoutesConfig;
import io.javalin.http.ContentType;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.ReentrantReadWriteLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Defines the routes of the proxy's management API. */
final class ManagementRoutes {

  private static final String CLUSTERS_PATH = "/api/v1/virtual-clusters";
  private static final String CLUSTER_PATH = CLUSTERS_PATH + "/{name}";

  /** Maximum number of bytes to read from a rejected body before responding. */
  private static final int MAX_DISCARDED_BYTES = 256 * 1024;

  /** Far longer than an overloaded machine or a garbage collection delays a thread. */
  private static final Duration STUCK_THREAD_TIMEOUT = Duration.ofSeconds(20);

  private static final int MAX_BODY_BYTES = 16 * 1024;

  record ReadinessJson(boolean ready, @Nullable List<String> reasons) {}

  private final Proxy proxy;
  private final ManagementConfig config;
  private final Duration shutdownTimeout;
  private final ManagementAuthorizer authorizer;
  private final ConfigReloader reloader;
  private final TrafficHistory traffic;
  private final Supplier<String> scrape;
  private final LogLevelSwitch logLevel = new LogLevelSwitch();
  private final ReentrantReadWriteLock stopResponses = new ReentrantReadWriteLock();

  ManagementRoutes(
      ManagementConfig config,
      ManagementAuthorizer authorizer,
      Duration shutdownTimeout,
      Proxy proxy,
      ConfigReloader reloader,
      TrafficHistory traffic,
      Supplier<String> scrape) {
    this.proxy = proxy;
    this.config = config;
    this.shutdownTimeout = shutdownTimeout;
    this.authorizer = authorizer;
    this.reloader = reloader;
    this.traffic = traffic;
    this.scrape = scrape;
  }

  void register(RoutesConfig routes) {
    routes.before(authorizer::authorize);
    routes.before(ManagementRoutes::checkBody);
    Probes.registerLiveness(routes, () -> proxy.stuckThreads(STUCK_THREAD_TIMEOUT).isEmpty());
    Probes.register(routes, Probes.READINESS, ctx -> respondToProbe(ctx, readiness()));
    Probes.register(
        routes,
        Probes.READINESS + "/{name}",
        ctx -> respondToProbe(ctx, readiness(ctx.pathParam("name"))));
    routes.get(CLUSTERS_PATH, ctx -> respond(ctx, snapshot()));
    routes.get("/api/v1/traffic", ctx -> respond(ctx, traffic.overview()));
    var clusterRoutes = new VirtualClusterRoutes(proxy, traffic);
    clusterRoutes.register(routes, CLUSTER_PATH);
    new ConnectionRoutes(proxy, clusterRoutes).register(routes, CLUSTER_PATH);
    routes.post("/api/v1/stop", this::stop);
    routes.get("/api/v1/log-level", ctx -> respond(ctx, Map.of("level", logLevel.level())));
    routes.post("/api/v1/log-level", this::setLogLevel);
    new ReloadRoutes(reloader, proxy).register(routes);
    routes.get("/openapi.json", ctx -> ctx.contentType(ContentType.JSON).result(openApi()));
    Dashboard.register(routes);
    if (config.prometheus()) {
      HttpServers.registerMetrics(routes, scrape);
    }
  }

  /** Rejects chunked and oversized bodies. Only a configuration may be large. */
  private static void checkBody(Context ctx) {
    boolean large = ctx.path().equals(ReloadRoutes.RELOAD_PATH);
    int maxBytes = large ? TextFile.MAX_BYTES : MAX_BODY_BYTES;
    if (ctx.header("Transfer-Encoding") != null) {
      discardBody(ctx);
      throw new ProblemException(
          411, "Chunked request bodies are not supported. Send a Content-Length header.");
    }
    if (ctx.contentLength() > maxBytes) {
      discardBody(ctx);
      throw new ProblemException(
          413,
          "The request body of %d bytes exceeds the limit of %d bytes."
              .formatted(ctx.contentLength(), maxBytes));
    }
  }

  /**
   * Discards a bounded part of the body. Closing a socket with unread data resets the connection,
   * which would lose the response.
   */
  private static void discardBody(Context ctx) {
    try {
      ctx.bodyInputStream().skipNBytes(MAX_DISCARDED_BYTES);
    } catch (IOException | RuntimeException _) {
      // The body ended early, so nothing is left to discard.
    }
  }

  private void respondToProbe(Context ctx, Readiness readiness) {
    var reasons = authorizer.mayReadStatus(ctx) ? readiness.reasons() : null;
    Probes.respond(ctx, readiness.ready(), new ReadinessJson(readiness.ready(), reasons));
  }

  /**
   * Does not wait for the discovery of a virtual cluster that was started later, because a reload
   * with wrong credentials would take every instance out of service.
   */
  Readiness readiness() {
    var clusters = proxy.virtualClusters();
    var problems = new HashMap<String, String>();
    clusters.forEach(status -> problems.putAll(upstreamProblem(status, !status.startedLater())));
    var lifecycles = clusters.stream().map(VirtualClusterStatus::lifecycle).toList();
    return unlessStoppingOrStuck(
        Readiness.of(config.readiness(), lifecycles, problems, Instant.now()));
  }

  /** An unknown name is merely not ready, so that anonymous callers cannot tell the difference. */
  Readiness readiness(String name) {
    return unlessStoppingOrStuck(
        proxy
            .virtualCluster(name)
            .map(
                status ->
                    Readiness.of(status.lifecycle(), upstreamProblem(status, true), Instant.now()))
            .orElseGet(() -> new Readiness(false, List.of("No virtual cluster has this name."))));
  }

  private Readiness unlessStoppingOrStuck(Readiness readiness) {
    var reasons = new ArrayList<String>();
    if (proxy.isStopping()) {
      reasons.add("The proxy is shutting down.");
    }
    for (var thread : proxy.stuckThreads(STUCK_THREAD_TIMEOUT)) {
      reasons.add("Thread " + thread + " is stuck.");
    }
    boolean ready = readiness.ready() && reasons.isEmpty();
    reasons.addAll(readiness.reasons());
    return new Readiness(ready, reasons);
  }

  private Map<String, String> upstreamProblem(
      VirtualClusterStatus status, boolean requiresDiscovery) {
    var name = status.lifecycle().name();
    if (requiresDiscovery && status.discovery().overlap().isPresent()) {
      return Map.of(name, "refuses all clients: the " + status.discovery().overlap().get() + ".");
    }
    if (requiresDiscovery && !status.discovery().complete()) {
      return Map.of(
          name,
          status
              .discovery()
              .error()
              .map(error -> "cannot discover its brokers: " + error + ".")
              .orElse("is discovering its brokers."));
    }
    return config.readinessRequiresUpstream() && !status.upstream().isAnyReachable()
        ? Map.of(name, "cannot reach any broker.")
        : Map.of();
  }

  private ProxyJson snapshot() {
    return ProxyJson.of(proxy, readiness(), reloader.activeSource());
  }

  private void setLogLevel(Context ctx) {
    var query = new QueryParameters(ctx.queryParamMap(), "level");
    boolean debug = query.oneOf("level", List.of("debug", "reset"), "").equals("debug");
    respond(ctx, Map.of("level", logLevel.setDebug(debug)));
  }

  private void stop(Context ctx) throws IOException {
    // There is no dry run, so a request for one must not stop the proxy.
    boolean wait = QueryFlags.parse(ctx, WAIT).contains(WAIT);
    stopResponses.readLock().lock();
    try {
      var shutdown = proxy.stop("requested through the management API");
      if (!wait) {
        respond(ctx.status(202), new ShutdownJson(shutdownTimeout.toString(), null));
        return;
      }
      var counts = shutdown.toCompletableFuture().join().connections();
      var body = Json.serialize(new ShutdownJson(shutdownTimeout.toString(), counts));
      // Written now, because the server stops as soon as the lock is free.
      try (var out = ctx.contentType(ContentType.JSON).res().getOutputStream()) {
        out.write(body.getBytes(StandardCharsets.UTF_8));
      }
    } finally {
      stopResponses.readLock().unlock();
    }
  }

  /** Waits until the requests that wait for the shutdown have their responses. */
  void awaitStopResponses(Duration timeout) {
    try {
      if (stopResponses.writeLock().tryLock(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
        stopResponses.writeLock().unlock();
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private static byte[] openApi() throws IOException {
    try (var in = ManagementRoutes.class.getResourceAsStream("openapi.json")) {
      return Objects.requireNonNull(in, "openapi.json").readAllBytes();
    }
  }
}
