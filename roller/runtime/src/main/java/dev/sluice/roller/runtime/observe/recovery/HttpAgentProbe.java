// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.recovery;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.roller.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.runtime.model.RollNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Optional;
import java.util.Set;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;

/** Reads the log recovery status from a node's agent with {@code GET /v1/broker-state}. */
public final class HttpAgentProbe implements LogRecoveryProbe {

  private static final int MAX_BODY_BYTES = 4_096;

  private static final Set<Integer> REDIRECTS = Set.of(301, 302, 307, 308);
  private static final int OK = 200;
  private static final int UNAUTHORIZED = 401;
  private static final int FORBIDDEN = 403;
  private static final int NOT_FOUND = 404;
  private static final int UNKNOWN_STATE = -1;

  private final ObjectMapper mapper = new ObjectMapper();
  private final ProbeCredentials.Source credentialsSource;
  private final AddressResolver addressResolver;
  private final Duration timeout;
  private @Nullable HttpClient http;

  /** Locates a node's agent. */
  @FunctionalInterface
  public interface AddressResolver {
    /**
     * Returns the agent's URI, such as {@code http://kafka-1:8080}.
     *
     * @throws IOException if the address is unknown
     */
    URI resolve(RollNode node) throws IOException;
  }

  /**
   * Creates a probe.
   *
   * @param timeout the connect and request timeout
   */
  public HttpAgentProbe(
      AddressResolver addressResolver,
      Duration timeout,
      ProbeCredentials.Source credentialsSource) {
    this.addressResolver = addressResolver;
    this.timeout = timeout;
    this.credentialsSource = credentialsSource;
  }

  @Override
  public LogRecoveryStatus probe(RollNode node) throws IOException, InterruptedException {
    URI uri = addressResolver.resolve(node).resolve("/v1/broker-state");
    HttpResponse<String> response = send(uri);
    if (REDIRECTS.contains(response.statusCode())) {
      // Strimzi's agent redirects to this path. The Location header is ignored, so that the
      // credentials never go to another host.
      uri = uri.resolve("/v1/broker-state/");
      response = send(uri);
    }
    if (response.statusCode() == UNAUTHORIZED || response.statusCode() == FORBIDDEN) {
      throw ProbeFailures.rejected(
          "the agent at "
              + uri
              + " returned HTTP "
              + response.statusCode()
              + "; check the credentials under recovery");
    }
    if (response.statusCode() == NOT_FOUND && !node.isBroker()) {
      return LogRecoveryStatus.NOT_RECOVERING; // A dedicated controller has only the metadata log.
    }
    if (response.statusCode() != OK) {
      throw new IOException("the agent at " + uri + " returned HTTP " + response.statusCode());
    }
    return parse(uri, response.body());
  }

  private HttpResponse<String> send(URI uri) throws IOException, InterruptedException {
    ProbeCredentials credentials = credentialsSource.load();
    var request = HttpRequest.newBuilder(uri).timeout(timeout);
    try {
      credentials
          .secret()
          .ifPresent(
              secret ->
                  request.header("Authorization", authorization(credentials.username(), secret)));
    } catch (IllegalArgumentException _) {
      // The exception's message contains the token.
      throw ProbeFailures.rejected("recovery.token contains characters that HTTP does not allow");
    }
    try {
      return client(credentials.sslContext())
          .send(request.build(), BodyHandlers.limiting(BodyHandlers.ofString(), MAX_BODY_BYTES));
    } catch (IOException e) {
      throw ProbeFailures.translate("the agent at " + uri, e);
    }
  }

  private static String authorization(Optional<String> username, String secret) {
    if (username.isEmpty()) {
      return "Bearer " + secret.strip();
    }
    byte[] login = (username.get() + ":" + secret).getBytes(StandardCharsets.UTF_8);
    return "Basic " + Base64.getEncoder().encodeToString(login);
  }

  /** Replaces the client when the key material has changed. */
  private synchronized HttpClient client(Optional<SSLContext> sslContext) {
    if (http != null && sslContext.isPresent() && !sslContext.get().equals(http.sslContext())) {
      http.shutdown();
      http = null;
    }
    if (http == null) {
      var builder = HttpClient.newBuilder().connectTimeout(timeout);
      sslContext.ifPresent(builder::sslContext);
      http = builder.build();
    }
    return http;
  }

  private LogRecoveryStatus parse(URI uri, String body) throws IOException {
    try {
      JsonNode json = mapper.readTree(body);
      JsonNode recoveryState = json.path("recoveryState");
      int brokerState = json.path("brokerState").asInt(UNKNOWN_STATE);
      if (BrokerStateMetricMapper.mayBeRecovering(brokerState) && recoveryState.isMissingNode()) {
        throw new IOException(
            "the agent at " + uri + " reports a starting broker without a recoveryState");
      }
      return BrokerStateMetricMapper.toRecoveryStatus(
          brokerState,
          recoveryState.path("remainingLogsToRecover").asInt(),
          recoveryState.path("remainingSegmentsToRecover").asInt());
    } catch (JsonProcessingException e) {
      throw new IOException("the agent at " + uri + " returned invalid JSON", e);
    }
  }
}
