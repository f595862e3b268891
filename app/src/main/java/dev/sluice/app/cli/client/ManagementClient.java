// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.client;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import dev.sluice.app.console.CommandFailedException;
import dev.sluice.app.http.GeneratedToken;
import dev.sluice.app.http.Json;
import dev.sluice.app.http.TokenFile;
import dev.sluice.app.proxy.config.ManagementConfig;
import dev.sluice.proxy.runtime.tls.TlsConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.security.GeneralSecurityException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManager;

/**
 * HTTP client for the management API of a running proxy or roller. If it has no token and the
 * server asks for one, it reads the server's {@link GeneratedToken}.
 */
public final class ManagementClient implements AutoCloseable {

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(3);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(30);
  private static final Duration OPERATION_TIMEOUT = Duration.ofHours(1);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(100);
  private static final int MIN_ERROR_STATUS = 400;
  private static final int UNAUTHORIZED = 401;
  private static final int NOT_FOUND = 404;

  /** During a take-over, the next request can reach the other process, which has another token. */
  private static final int MAX_TOKEN_ATTEMPTS = 5;

  private final URI baseUrl;
  private final boolean hasExplicitToken;

  /** The token that the user has given, or else the one that the server has generated, if read. */
  private Optional<String> token;

  private final boolean customTrust;

  /** Distinguishes a server that went away from one that was never reachable. */
  private boolean receivedResponse;

  private final HttpClient http;

  /** Creates a client that uses the JVM's default trust store. */
  public ManagementClient(URI baseUrl, Optional<String> token) {
    this(baseUrl, token, Optional.empty(), false);
  }

  /**
   * Creates a client.
   *
   * @param tls the context for HTTPS, or empty for the JVM default
   * @param customTrust whether the user supplied CA certificates; affects only error messages
   */
  ManagementClient(
      URI baseUrl, Optional<String> token, Optional<SSLContext> tls, boolean customTrust) {
    // User info is never sent, and must not appear in error messages.
    this.baseUrl = URI.create(baseUrl.toString().replaceFirst("//[^/]*@(?=[^/])", "//"));
    this.hasExplicitToken = token.isPresent();
    this.token = token;
    this.customTrust = customTrust;
    var builder = HttpClient.newBuilder().connectTimeout(CONNECT_TIMEOUT);
    if (tls.isPresent()) {
      builder.sslContext(tls.get());
    } else if (isPlaintext(baseUrl)) {
      builder.sslContext(emptySslContext());
    }
    this.http = builder.build();
  }

  /**
   * Creates a client for the proxy that runs a configuration at an IP address. It uses the token
   * and the certificate that the configuration names. Blocks on file I/O.
   */
  public static ManagementClient forInstance(String address, ManagementConfig config) {
    String host = address.contains(":") ? "[" + address + "]" : address;
    return new ManagementClient(
        URI.create(config.scheme() + "://" + host + ":" + config.port()),
        config.tokenFile().map(TokenFile::new).flatMap(TokenFile::read),
        config.tls().flatMap(TlsConfig::key).map(ManagementClientTls::trustOnlyCertificateOf),
        true);
  }

  private static boolean isPlaintext(URI baseUrl) {
    return "http".equalsIgnoreCase(baseUrl.getScheme());
  }

  /**
   * Returns a context that trusts nothing. Without it, {@code HttpClient} loads the default trust
   * store even for plain HTTP, which takes a tenth of a command's run time.
   */
  private static SSLContext emptySslContext() {
    try {
      var context = SSLContext.getInstance("TLS");
      context.init(null, new TrustManager[0], null);
      return context;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("Failed to initialize the TLS context", e);
    }
  }

  public JsonNode get(String path) throws InterruptedException {
    return parseResponse(send(newRequest(path).GET()));
  }

  /**
   * Sends a GET request and returns empty on 404. A server that hides from callers without its
   * generated token what does not exist responds with 401 instead.
   */
  public Optional<JsonNode> find(String path) throws InterruptedException {
    var response = send(newRequest(path).GET());
    if (response.statusCode() == NOT_FOUND || findTokenFile(response).isPresent()) {
      return Optional.empty();
    }
    return Optional.of(parseResponse(response));
  }

  public JsonNode post(String path) throws InterruptedException {
    return parseResponse(send(newRequest(path).POST(BodyPublishers.noBody())));
  }

  /**
   * Starts an operation, and returns its result however long that takes. An error response that has
   * the {@code state} in which the operation ended is a result too.
   *
   * @param whileWaiting called about ten times a second
   */
  public JsonNode postAndWait(String path, Progress whileWaiting) throws InterruptedException {
    var _ = send(newRequest("/livez").GET()); // Tells a lost server from a missing one.
    var request =
        newRequest(path + (path.contains("?") ? "&" : "?") + "wait=true")
            .timeout(OPERATION_TIMEOUT)
            .POST(BodyPublishers.noBody());
    return parseResult(sendWithToken(request, built -> sendAndWait(built, whileWaiting)), "state");
  }

  private HttpResponse<String> sendAndWait(HttpRequest request, Progress whileWaiting)
      throws InterruptedException {
    var response = http.sendAsync(request, BodyHandlers.ofString());
    try {
      while (true) {
        try {
          return response.get(POLL_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
          whileWaiting.update();
        }
      }
    } catch (ExecutionException e) {
      throw connectionLost(e);
    } finally {
      response.cancel(true);
    }
  }

  /** Shows the progress of an operation. */
  public interface Progress {
    void update() throws InterruptedException;
  }

  private CommandFailedException connectionLost(Exception cause) {
    return CommandFailedException.withRemedy(
        "Lost the connection to the management API at "
            + baseUrl
            + " before the command completed.",
        "Check the server's log for the result.",
        cause);
  }

  /**
   * Posts the text and returns any response that has an {@code outcome} field, even with an error
   * status.
   */
  public JsonNode postForOutcome(String path, String text) throws InterruptedException {
    var body = text.isEmpty() ? BodyPublishers.noBody() : BodyPublishers.ofString(text);
    // A server that closes the connection with an unread body could lose its request for the token.
    var request = newRequest(path).expectContinue(!text.isEmpty()).POST(body);
    return parseResult(send(request), "outcome");
  }

  public boolean isReachable() throws InterruptedException {
    try {
      http.send(newRequest("/livez").GET().build(), BodyHandlers.discarding());
      return true;
    } catch (IOException _) {
      return false;
    }
  }

  /**
   * Stops the client's threads. The JVM otherwise delays its exit by 300 ms for a thread that is
   * blocked in native code.
   */
  @Override
  public void close() {
    http.close();
  }

  private HttpRequest.Builder newRequest(String path) {
    return HttpRequest.newBuilder(baseUrl.resolve(path)).timeout(REQUEST_TIMEOUT);
  }

  private HttpRequest withToken(HttpRequest.Builder request) {
    try {
      token.ifPresent(value -> request.setHeader("Authorization", "Bearer " + value));
      return request.build();
    } catch (IllegalArgumentException _) {
      // The exception is dropped because it quotes the token.
      throw CommandFailedException.withRemedy(
          "The token contains characters that are not valid in an HTTP header.",
          "Check --token-file.",
          null);
    }
  }

  private interface Sender {
    HttpResponse<String> send(HttpRequest request) throws InterruptedException;
  }

  private HttpResponse<String> send(HttpRequest.Builder request) throws InterruptedException {
    return sendWithToken(request, this::sendOnce);
  }

  /** A request that got a 401 response has had no effect, so it can be sent again. */
  private HttpResponse<String> sendWithToken(HttpRequest.Builder request, Sender sender)
      throws InterruptedException {
    var response = sender.send(withToken(request));
    for (int attempt = 0; attempt < MAX_TOKEN_ATTEMPTS && !hasExplicitToken; attempt++) {
      var generated =
          findTokenFile(response).flatMap(file -> GeneratedToken.readFor(serverAddress(), file));
      if (generated.isEmpty()) {
        break;
      }
      token = generated;
      response = sender.send(withToken(request));
    }
    return response;
  }

  /** Returns the file that a server names when it asks for its generated token. */
  private static Optional<String> findTokenFile(HttpResponse<String> response) {
    if (response.statusCode() != UNAUTHORIZED) {
      return Optional.empty();
    }
    return Optional.ofNullable(parseBody(response).path("tokenFile").textValue());
  }

  /** Returns the address that {@code HttpClient} connects to, which is the host's first. */
  private InetSocketAddress serverAddress() {
    int defaultPort = isPlaintext(baseUrl) ? 80 : 443;
    return new InetSocketAddress(
        baseUrl.getHost(), baseUrl.getPort() < 0 ? defaultPort : baseUrl.getPort());
  }

  private HttpResponse<String> sendOnce(HttpRequest request) throws InterruptedException {
    try {
      var response = http.send(request, BodyHandlers.ofString());
      receivedResponse = true;
      return response;
    } catch (IOException e) {
      if (receivedResponse) {
        throw connectionLost(e);
      }
      var tlsError = ManagementClientTls.describeFailure(e, baseUrl, customTrust);
      if (tlsError.isPresent()) {
        throw tlsError.get();
      }
      throw CommandFailedException.withRemedy(
          "Cannot connect to the management API at " + baseUrl + ".",
          "Start a proxy with 'sluice proxy', or check --management-url.",
          e);
    }
  }

  /** Returns a body that has the field even if the status is an error. */
  private static JsonNode parseResult(HttpResponse<String> response, String field) {
    var body = parseBody(response);
    return body.has(field) ? body : parseResponse(response);
  }

  private static JsonNode parseResponse(HttpResponse<String> response) {
    var body = parseBody(response);
    if (response.statusCode() >= MIN_ERROR_STATUS) {
      var fallback =
          "Request to %s failed with HTTP status %d."
              .formatted(response.uri(), response.statusCode());
      String detail = body.path("detail").asText(fallback);
      if (response.statusCode() == UNAUTHORIZED) {
        throw new CommandFailedException(detail, "The bearer token is missing or invalid.", null);
      }
      throw new CommandFailedException(detail);
    }
    if (body.isMissingNode()) {
      throw CommandFailedException.withRemedy(
          "The response from %s is not valid JSON.".formatted(response.uri()),
          "Check that the URL points to a Sluice management API.",
          null);
    }
    return body;
  }

  private static JsonNode parseBody(HttpResponse<String> response) {
    try {
      return Json.deserialize(response.body(), JsonNode.class);
    } catch (IOException _) {
      return MissingNode.getInstance();
    }
  }
}
