// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.http.Json;
import dev.sluice.app.http.ManagementAuthorizer;
import dev.sluice.app.http.ProblemException;
import dev.sluice.app.http.QueryFlags;
import dev.sluice.app.proxy.api.ConfigurationFileJson.State;
import dev.sluice.app.proxy.reload.ConfigReloader;
import dev.sluice.app.proxy.reload.ReloadResult;
import dev.sluice.proxy.lifecycle.ProxyState;
import dev.sluice.proxy.runtime.Proxy;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import dev.sluice.proxy.runtime.tls.TextFile;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** Routes that trigger reloads and return their results. */
final class ReloadRoutes {

  static final String RELOAD_PATH = "/api/v1/reload";
  private static final String RELOADS_PATH = "/api/v1/reloads/";

  /** A slower reload gets a 202 response with a location to poll. */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofSeconds(20);

  static final String DRY_RUN = "dryRun";
  private static final String TRIGGER = "management API";
  private static final String JSON = "application/json";
  private static final String YAML = "application/yaml";

  private static final Set<String> SUPPORTED_MEDIA_TYPES =
      Set.of(
          YAML,
          "application/x-yaml",
          "text/yaml",
          "text/x-yaml",
          "text/plain",
          JSON,
          "application/octet-stream",
          "application/x-www-form-urlencoded");

  private final ConfigReloader reloader;
  private final Proxy proxy;

  ReloadRoutes(ConfigReloader reloader, Proxy proxy) {
    this.reloader = reloader;
    this.proxy = proxy;
  }

  void register(RoutesConfig routes) {
    routes.post(RELOAD_PATH, this::reload);
    routes.get(RELOADS_PATH + "last", this::getLast);
    routes.get(RELOADS_PATH + "{number}", this::getByNumber);
    routes.get(
        "/api/v1/unapplied-files", ctx -> respond(ctx, UnappliedJson.of(reloader.findUnapplied())));
    routes.get(ManagementAuthorizer.CONFIGURATION_FILES_PATH + "{digest}", this::getFile);
  }

  private void reload(Context ctx) {
    var submission = submit(ctx);
    var result = await(submission.result());
    boolean dryRun = submission.number() == 0;
    if (result.isEmpty() && dryRun) {
      throw new ProblemException(
          504,
          "Gateway Timeout",
          "The dry run timed out. Check that the bootstrap servers' host names can be resolved.");
    } else if (result.isEmpty()) {
      ctx.status(202).header("Location", RELOADS_PATH + submission.number());
      respond(ctx, new RunningReload(submission.number()));
    } else if (result.get().succeeded()) {
      respond(ctx, ReloadJson.of(result.get()));
    } else {
      throw toProblem(result.get());
    }
  }

  /** Converts an unsuccessful reload to an RFC 9457 problem that includes the full result. */
  private static ProblemException toProblem(ReloadResult result) {
    var json = ReloadJson.of(result);
    if (!(result.disposition() instanceof ReloadResult.Disposition.Completed(var report, _))) {
      return new ProblemException(422, "Unprocessable Content", result.problem(), json);
    }
    return report.outcome() == ReloadReport.Outcome.ABORTED
        ? new ProblemException(503, "Service Unavailable", result.problem(), json)
        : new ProblemException(409, "Conflict", result.problem(), json);
  }

  record RunningReload(long number, String outcome) {
    RunningReload(long number) {
      this(number, "running");
    }
  }

  private ConfigReloader.Submission submit(Context ctx) {
    boolean dryRun = QueryFlags.parse(ctx, DRY_RUN).contains(DRY_RUN);
    if (ctx.contentLength() <= 0) {
      return dryRun ? reloader.planFile(TRIGGER) : reloader.reloadFile(TRIGGER);
    }

    checkContentType(ctx);
    if (!dryRun) {
      throw new ProblemException(
          400,
          "Bad Request",
          "A posted configuration is only for a dry run. Add ?dryRun=true, or change the proxy's file and reload without a body.");
    }
    return reloader.planText(TRIGGER, readBody(ctx));
  }

  /**
   * Also accepts JSON, a subset of YAML, and the form type that {@code curl -d} sends by default.
   */
  private static void checkContentType(Context ctx) {
    var encoding = ctx.header("Content-Encoding");
    var type = mediaType(ctx.contentType());
    if (encoding != null || !SUPPORTED_MEDIA_TYPES.contains(type)) {
      throw new ProblemException(
          415,
          "Unsupported Media Type",
          "Unsupported "
              + (encoding == null ? "Content-Type " + type : "Content-Encoding " + encoding)
              + ". Send the configuration as uncompressed application/yaml.");
    }
  }

  /** Returns the media type without parameters, defaulting to YAML. */
  private static String mediaType(@Nullable String contentType) {
    return contentType == null
        ? YAML
        : contentType.replaceFirst(";.*$", "").strip().toLowerCase(Locale.ROOT);
  }

  private static String readBody(Context ctx) {
    try {
      var bytes = ctx.bodyInputStream().readNBytes(TextFile.MAX_BYTES);
      return StandardCharsets.UTF_8.newDecoder().decode(ByteBuffer.wrap(bytes)).toString();
    } catch (CharacterCodingException _) {
      throw new ProblemException(400, "Bad Request", "The request body is not valid UTF-8.");
    } catch (IOException _) {
      throw new ProblemException(400, "Bad Request", "The request body is incomplete.");
    }
  }

  private void getLast(Context ctx) {
    var last = reloader.lastResult().orElseThrow(() -> notFound("No reload has completed yet."));
    respond(ctx, ReloadJson.of(last));
  }

  /**
   * Responds with the reload that read the file with a given digest. The caller must supply the
   * digest, because publishing it would allow offline guessing of a password in the file.
   */
  private void getFile(Context ctx) {
    var number = reloader.findReloadOf(ctx.pathParam("digest"));
    if (number.isEmpty()) {
      throw notFound(
          "This digest does not match the configuration file that the proxy has read last.");
    }
    respond(ctx, describeFile(number.getAsLong()));
  }

  private ConfigurationFileJson describeFile(long number) {
    if (number == 0) {
      boolean running = !proxy.isStopping() && proxy.state() != ProxyState.STARTING;
      return new ConfigurationFileJson(number, running ? State.APPLIED : State.PENDING, List.of());
    }
    var result = reloader.result(number);
    if (result.isEmpty()) {
      return new ConfigurationFileJson(number, State.PENDING, List.of());
    }
    var reload = ReloadJson.of(result.get());
    return switch (reload.outcome()) {
      case "applied", "unchanged" -> new ConfigurationFileJson(number, State.APPLIED, List.of());
      case "superseded", "aborted" -> new ConfigurationFileJson(number, State.PENDING, List.of());
      default -> new ConfigurationFileJson(number, State.REJECTED, reload.formatCauses());
    };
  }

  private void getByNumber(Context ctx) {
    var parameter = ctx.pathParam("number");
    var number = parseNumber(parameter);
    if (reloader.isInProgress(number)) {
      respond(ctx, new RunningReload(number));
      return;
    }
    var result = reloader.result(number);
    if (result.isEmpty()) {
      throw notFound("Unknown reload '" + parameter + "'. Only recent reloads are retained.");
    }
    respond(ctx, ReloadJson.of(result.get()));
  }

  private static ProblemException notFound(String detail) {
    return new ProblemException(404, "Not Found", detail);
  }

  /** Returns 0, which matches no reload, for invalid input. */
  private static long parseNumber(String parameter) {
    try {
      return Long.parseLong(parameter);
    } catch (NumberFormatException _) {
      return 0;
    }
  }

  /** Waits for the result, and returns empty if it takes longer than an HTTP response may. */
  private static Optional<ReloadResult> await(CompletionStage<ReloadResult> future) {
    try {
      return Optional.of(
          future.toCompletableFuture().get(RESPONSE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS));
    } catch (TimeoutException _) {
      return Optional.empty();
    } catch (ExecutionException e) {
      throw new IllegalStateException(e.getCause());
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  private static void respond(Context ctx, Object body) {
    ctx.contentType(JSON).result(Json.serialize(body));
  }
}
