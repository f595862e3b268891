package dev.sluice.app.http;

import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;

/** Serves the web dashboard's static files from memory. */
public final class Dashboard {

  private static final String RESOURCE_DIR = "/dev/sluice/app/dashboard/";
  private static final String JAVASCRIPT = "text/javascript; charset=utf-8";

  /** The content type of every file, by name. */
  private static final Map<String, String> CONTENT_TYPES = contentTypes();

  /** Allows only same-origin resources and requests, and forbids framing. */
  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private Dashboard() {}

  private static Map<String, String> contentTypes() {
    var files = new LinkedHashMap<String, String>();
    files.put("index.html", "text/html; charset=utf-8");
    files.put("dashboard.css", "text/css; charset=utf-8");
    files.put("icon.svg", "image/svg+xml");
    for (var script :
        new String[] {
          "main", "api", "cluster", "diagram", "dialog", "live", "page", "reload", "roll"
        }) {
      files.put(script + ".js", JAVASCRIPT);
    }
    return Map.copyOf(files);
  }

  public static void register(RoutesConfig routes) {
    CONTENT_TYPES.forEach(
        (name, type) -> {
          var content = readResource(name);
          routes.get(path(name), ctx -> respond(ctx, type, content));
        });
  }

  /** Returns whether the path is one of the dashboard's files. */
  public static boolean serves(String path) {
    return CONTENT_TYPES.keySet().stream().anyMatch(name -> path(name).equals(path));
  }

  private static String path(String name) {
    return name.equals("index.html") ? "/" : "/" + name;
  }

  private static void respond(Context ctx, String type, byte[] content) {
    ctx.header("Content-Security-Policy", CONTENT_SECURITY_POLICY)
        .header("X-Content-Type-Options", "nosniff")
        .header("Referrer-Policy", "no-referrer")
        .header("Cache-Control", "no-cache")
        .contentType(type)
        .result(content);
  }

  private static byte[] readResource(String name) {
    try (var in = Dashboard.class.getResourceAsStream(RESOURCE_DIR + name)) {
      return Objects.requireNonNull(in, name).readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
