// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.roller.api;

import com.fasterxml.jackson.databind.JsonNode;
import dev.sluice.app.http.HttpServers;
import dev.sluice.app.http.Json;
import dev.sluice.app.http.LimitedConnector;
import dev.sluice.app.http.Probes;
import dev.sluice.app.http.ProblemException;
import dev.sluice.proxy.runtime.tls.AllowDenyList;
import dev.sluice.proxy.runtime.tls.FileReference;
import dev.sluice.proxy.runtime.tls.PrivateKeyConfig;
import dev.sluice.proxy.runtime.tls.SslContextLoader;
import dev.sluice.proxy.runtime.tls.TextFile;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import dev.sluice.proxy.runtime.tls.TlsMaterialException;
import dev.sluice.proxy.runtime.tls.TrustConfig;
import dev.sluice.roller.kubernetes.EvictionReviewer;
import dev.sluice.roller.kubernetes.EvictionReviewer.Decision;
import dev.sluice.roller.kubernetes.EvictionReviewer.Request;
import dev.sluice.roller.kubernetes.model.Annotations;
import io.javalin.Javalin;
import io.javalin.config.RoutesConfig;
import io.javalin.http.Context;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Semaphore;
import javax.net.ssl.SSLContext;
import org.eclipse.jetty.server.HttpConfiguration;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.SslConnectionFactory;
import org.eclipse.jetty.util.ssl.SslContextFactory;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Serves the validating admission webhook for pod evictions over HTTPS, using {@code
 * admission.k8s.io/v1}.
 *
 * <p>The path ends in a secret, which only the API server knows from the webhook's registration.
 * Any other caller could read topic names in a denial, and hold up drains and rolls.
 *
 * <p>A denial has status 429, which makes {@code kubectl drain} print the reason and retry. Any
 * other status would abort the drain. Thread-safe.
 */
public final class EvictionWebhookServer implements AutoCloseable {

  public static final String PATH = "/validate-eviction";

  private static final String API_VERSION = "admission.k8s.io/v1";
  private static final String KIND = "AdmissionReview";
  private static final int TOO_MANY_REQUESTS = 429;
  private static final int MAX_BODY_BYTES = 64 * 1024;
  private static final int MAX_CONCURRENT_REVIEWS = 64;
  private static final Duration STOP_TIMEOUT = EvictionReviewer.REVIEW_TIMEOUT.plusSeconds(2);

  private static final Logger LOG = LoggerFactory.getLogger(EvictionWebhookServer.class);

  /** Decides on evictions. Called concurrently. */
  @FunctionalInterface
  public interface Reviewer {
    Decision review(Request request) throws InterruptedException;
  }

  /**
   * The server's settings.
   *
   * @param port the port, or 0 for an ephemeral port
   * @param certificateFile the certificate chain in PEM format
   * @param keyFile the unencrypted private key in PEM format
   * @param secretFile holds the last segment of the path
   */
  public record Config(
      String bindAddress, int port, Path certificateFile, Path keyFile, Path secretFile) {}

  record AdmissionReview(String apiVersion, String kind, AdmissionResponse response) {}

  record AdmissionResponse(String uid, boolean allowed, @Nullable Status status) {}

  record Status(int code, String reason, String message) {}

  /** Does not keep the parsed body, which can be many times as large as its text. */
  private record AdmissionRequest(String uid, Request eviction) {}

  private final Config config;
  private final Reviewer reviewer;
  private final byte[] secretPath;
  private final SslContextFactory.Server sslContextFactory = new SslContextFactory.Server();
  private final Javalin javalin;

  /** A review outlives its connection, so the connection limit does not bound the reviews. */
  private final Semaphore reviewPermits = new Semaphore(MAX_CONCURRENT_REVIEWS);

  private PrivateKeyConfig currentKey;

  private EvictionWebhookServer(Config config, Reviewer reviewer) throws IOException {
    this.config = config;
    this.reviewer = reviewer;
    this.secretPath = readSecretPath(config.secretFile());
    this.currentKey = readKey(config);
    sslContextFactory.setSslContext(load(currentKey));
    this.javalin =
        HttpServers.start(
            config.bindAddress(), config.port(), this::createConnector, this::register);
  }

  private LimitedConnector createConnector(Server server, HttpConfiguration httpConfig) {
    var http = HttpServers.https(httpConfig);
    var tls = new SslConnectionFactory(sslContextFactory, http.getProtocol());
    var connector = new LimitedConnector(server, tls, http);
    server.setStopTimeout(STOP_TIMEOUT.toMillis());
    connector.setShutdownIdleTimeout(STOP_TIMEOUT.toMillis());
    return connector;
  }

  private void register(RoutesConfig routes) {
    Probes.registerLiveness(routes, () -> true);
    // The handler takes every path, because Javalin would quote an unknown one in its response.
    routes.post("/*", this::respond);
  }

  /**
   * The API server accepts only such a segment in the path of a Service (ValidateWebhookService).
   */
  private static byte[] readSecretPath(Path file) throws IOException {
    String secret;
    try {
      secret = TextFile.readFirstLine(file).strip();
    } catch (IOException e) {
      throw new IOException(
          "--webhook-secret-file "
              + FileReference.describeSecretFile(file)
              + " "
              + e.getMessage()
              + ".",
          e);
    }
    if (!secret.matches("[a-z0-9]{16,63}")) {
      throw new IOException(
          "--webhook-secret-file %s must hold 16 to 63 lowercase letters and digits, as from 'openssl rand -hex 16'."
              .formatted(file));
    }
    return (PATH + "/" + secret).getBytes(StandardCharsets.UTF_8);
  }

  /**
   * Starts a server.
   *
   * @throws IOException if the certificate, key or secret is unusable
   * @throws io.javalin.util.JavalinBindException if the port is in use
   */
  public static EvictionWebhookServer start(Config config, Reviewer reviewer) throws IOException {
    return new EvictionWebhookServer(config, reviewer);
  }

  /** Returns the bound port. */
  public int port() {
    return javalin.port();
  }

  private void respond(Context ctx) throws InterruptedException {
    // The API server would keep using an open connection after the Service has dropped this pod.
    ctx.header("Connection", "close");
    if (!MessageDigest.isEqual(secretPath, ctx.path().getBytes(StandardCharsets.UTF_8))) {
      throw new ProblemException(
          404, "The path does not end in the secret from --webhook-secret-file.");
    }
    var request = toAdmissionRequest(parseRequest(readBody(ctx)));
    LimitedConnector.exemptFromEviction(ctx);
    Decision decision = review(request.eviction());
    Status status = decision.allowed() ? null : denial(request.eviction(), decision.reason());
    var response = new AdmissionResponse(request.uid(), decision.allowed(), status);
    HttpServers.respond(ctx, new AdmissionReview(API_VERSION, KIND, response));
  }

  private static Status denial(Request eviction, String reason) {
    // The reason may quote an error that already ends with a period.
    String sentence = reason.endsWith(".") ? reason : reason + ".";
    String pod = eviction.podName();
    String message =
        "Cannot evict pod %s yet: %s To skip the checks: kubectl annotate pod %s -n %s %s=true"
            .formatted(pod, sentence, pod, eviction.namespace(), Annotations.ALLOW_EVICTION);
    return new Status(TOO_MANY_REQUESTS, "TooManyRequests", message);
  }

  private Decision review(Request request) throws InterruptedException {
    if (!reviewPermits.tryAcquire()) {
      return new Decision(false, "too many evictions are waiting for a decision");
    }
    try {
      return reviewer.review(request);
    } finally {
      reviewPermits.release();
    }
  }

  private static String readBody(Context ctx) {
    try {
      var body = ctx.bodyInputStream().readNBytes(MAX_BODY_BYTES + 1);
      if (body.length > MAX_BODY_BYTES) {
        throw new ProblemException(413, "The request body exceeds " + MAX_BODY_BYTES + " bytes.");
      }
      return new String(body, StandardCharsets.UTF_8);
    } catch (IOException _) {
      throw new ProblemException(400, "The request body is incomplete.");
    }
  }

  private static AdmissionRequest toAdmissionRequest(JsonNode request) {
    var annotations = new HashMap<String, String>();
    request
        .at("/object/metadata/annotations")
        .properties()
        .forEach(entry -> annotations.put(entry.getKey(), entry.getValue().asText()));
    // kubectl drain --dry-run=server sets only the Eviction's delete options.
    boolean dryRun =
        request.path("dryRun").asBoolean() || !request.at("/object/deleteOptions/dryRun").isEmpty();
    return new AdmissionRequest(
        request.path("uid").asText(),
        new Request(
            request.path("namespace").asText(),
            request.path("name").asText(),
            annotations,
            dryRun));
  }

  private static JsonNode parseRequest(String body) {
    try {
      JsonNode review = Json.deserialize(body, JsonNode.class);
      JsonNode request = review.path("request");
      boolean isEvictionReview =
          review.path("apiVersion").asText().equals(API_VERSION)
              && request.path("subResource").asText().equals("eviction")
              && request.path("uid").isTextual();
      boolean namesPod =
          isResourceName(request.path("namespace").asText())
              && isResourceName(request.path("name").asText());
      if (isEvictionReview && namesPod) {
        return request;
      }
    } catch (IOException _) {
      // Reported below.
    }
    throw new ProblemException(
        400, "Expected an " + API_VERSION + " " + KIND + " for pods/eviction.");
  }

  /** The name becomes part of a request to the API server. */
  private static boolean isResourceName(String name) {
    return name.matches("[a-z0-9][-a-z0-9.]{0,252}");
  }

  /** Loads the certificate and key if they have changed, and keeps the old ones on failure. */
  public synchronized void reloadCertificate() {
    var key = readKey(config);
    if (key.equals(currentKey)) {
      return;
    }
    currentKey = key;
    try {
      var context = load(key);
      sslContextFactory.reload(factory -> factory.setSslContext(context));
      LOG.atInfo().log("Reloaded the webhook certificate");
    } catch (Exception e) {
      LOG.atWarn()
          .setCause(e instanceof RuntimeException ? e : null)
          .log("Keeping the previous webhook certificate. {}", e.getMessage());
    }
  }

  private static PrivateKeyConfig readKey(Config config) {
    return new PrivateKeyConfig.PemFiles(
        FileReference.read(config.certificateFile()),
        FileReference.read(config.keyFile()),
        Optional.empty());
  }

  private static SSLContext load(PrivateKeyConfig key) throws IOException {
    try {
      return SslContextLoader.forServer(
              new TlsConfig(
                  Optional.of(key),
                  new TrustConfig.Platform(),
                  AllowDenyList.DEFAULT,
                  AllowDenyList.DEFAULT))
          .jdkContext();
    } catch (TlsMaterialException e) {
      var optionNames =
          Map.of(
              "tls.key", "--webhook-key-file",
              "tls.key.certificateFile", "--webhook-cert-file",
              "tls.key.privateKeyFile", "--webhook-key-file",
              "tls.key.keyPassword", "A password, which the webhook does not support,");
      throw new IOException(
          "Cannot load the webhook certificate or key: " + e.message(optionNames), e);
    }
  }

  /** Stops accepting connections, and waits for the reviews in progress. */
  @Override
  public void close() {
    javalin.stop();
  }
}
