package dev.sluice.app.http;

import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import io.javalin.http.Handler;
import java.util.Set;

/**
 * The liveness and readiness endpoints. They respond to every method that health checkers use;
 * HAProxy's default is OPTIONS.
 */
public final class Probes {

  public static final String LIVENESS = "/livez";
  public static final String READINESS = "/readyz";

  private static final Set<String> METHODS = Set.of("GET", "HEAD", "OPTIONS");

  private Probes() {}

  /** Adds a probe. Javalin's own response to HEAD would be 200 regardless of the handler. */
  public static void register(RoutesConfig routes, String path, Handler handler) {
    routes.get(path, handler);
    routes.head(path, handler);
    routes.options(path, handler);
  }

  static boolean isProbe(Context ctx) {
    return METHODS.contains(ctx.method().name())
        && (ctx.path().equals(LIVENESS) || ctx.path().equals(READINESS));
  }
}
