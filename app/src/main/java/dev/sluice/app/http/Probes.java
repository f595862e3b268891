// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.util.Map;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/**
 * The liveness and readiness endpoints. They respond to every method that health checkers use;
 * HAProxy's default is OPTIONS.
 */
public final class Probes {

  public static final String LIVENESS = "/livez";
  public static final String READINESS = "/readyz";

  private static final Pattern PATHS = Pattern.compile(LIVENESS + "|" + READINESS + "(/[^/]+)?");
  private static final Set<String> METHODS = Set.of("GET", "HEAD", "OPTIONS");

  private Probes() {}

  /** Adds a probe. Javalin's own response to HEAD would be 200 regardless of the handler. */
  public static void register(RoutesConfig routes, String path, Handler handler) {
    routes.get(path, handler);
    routes.head(path, handler);
    routes.options(path, handler);
  }

  /** Adds a liveness probe that reports nothing else. */
  public static void registerLiveness(RoutesConfig routes, BooleanSupplier isAlive) {
    register(
        routes,
        LIVENESS,
        ctx -> {
          boolean alive = isAlive.getAsBoolean();
          respond(ctx, alive, Map.of("alive", alive));
        });
  }

  /** Responds to a probe with 200 or 503. */
  public static void respond(Context ctx, boolean passed, Object body) {
    HttpServers.respond(ctx.status(passed ? 200 : 503), body);
  }

  static boolean isProbe(Context ctx) {
    return METHODS.contains(ctx.method().name()) && PATHS.matcher(ctx.path()).matches();
  }
}
