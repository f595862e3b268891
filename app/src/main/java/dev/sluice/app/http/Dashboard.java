// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;

/** Serves the web dashboard's static files from memory. */
public final class Dashboard {

  private static final String RESOURCE_DIR = "/dev/sluice/app/dashboard/";
  private static final String UPLOT_POM = "/META-INF/maven/org.webjars.npm/uplot/pom.properties";

  private static final List<String> FILES =
      List.of(
          "index.html",
          "icon.svg",
          "dashboard.css",
          "actions.js",
          "api.js",
          "charts.js",
          "clients.js",
          "cluster.js",
          "diagram.js",
          "dialog.js",
          "history.js",
          "impact.js",
          "live.js",
          "main.js",
          "overview.js",
          "page.js",
          "patch.js",
          "path.js",
          "reload.js",
          "roll.css",
          "roll.js",
          "status.js",
          "table.js",
          "traffic.js");

  private static final Map<String, String> CONTENT_TYPES_BY_EXTENSION =
      Map.of(
          "html",
          "text/html; charset=utf-8",
          "css",
          "text/css; charset=utf-8",
          "js",
          "text/javascript; charset=utf-8",
          "svg",
          "image/svg+xml");

  /** The class path resource of every file, by request path. */
  private static final Map<String, String> RESOURCES = resources();

  /** Allows only same-origin resources and requests, and forbids framing. */
  private static final String CONTENT_SECURITY_POLICY =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
          + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

  private Dashboard() {}

  private static Map<String, String> resources() {
    var resources = new HashMap<String, String>();
    FILES.forEach(
        name -> resources.put(name.equals("index.html") ? "/" : "/" + name, RESOURCE_DIR + name));
    var uplotDir = "/META-INF/resources/webjars/uplot/" + uplotVersion() + "/dist/";
    resources.put("/uplot.js", uplotDir + "uPlot.esm.js");
    resources.put("/uplot.css", uplotDir + "uPlot.min.css");
    return Map.copyOf(resources);
  }

  private static String uplotVersion() {
    var pom = new Properties();
    try {
      pom.load(new ByteArrayInputStream(readResource(UPLOT_POM)));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Objects.requireNonNull(pom.getProperty("version"), UPLOT_POM);
  }

  public static void register(RoutesConfig routes) {
    RESOURCES.forEach(
        (path, resource) -> {
          var extension = resource.substring(resource.lastIndexOf('.') + 1);
          var type = Objects.requireNonNull(CONTENT_TYPES_BY_EXTENSION.get(extension), resource);
          var content = readResource(resource);
          routes.get(path, ctx -> respond(ctx, type, content));
        });
  }

  /** Returns whether the path is one of the dashboard's files. */
  public static boolean serves(String path) {
    return RESOURCES.containsKey(path);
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
    try (var in = Dashboard.class.getResourceAsStream(name)) {
      return Objects.requireNonNull(in, name).readAllBytes();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
