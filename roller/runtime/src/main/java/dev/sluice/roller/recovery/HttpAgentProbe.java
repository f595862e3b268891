package dev.sluice.roller.recovery;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.planner.snapshot.LogRecoveryStatus;
import dev.sluice.roller.LogRecoveryProbe;
import dev.sluice.roller.RollNode;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;

/** Reads the log recovery status from a node's agent with {@code GET /v1/broker-state}. */
public final class HttpAgentProbe implements LogRecoveryProbe {

  private static final int MAX_BODY_BYTES = 4_096;

  private static final int OK = 200;
  private static final int NOT_FOUND = 404;
  private static final int UNKNOWN_STATE = -1;

  private final ObjectMapper mapper = new ObjectMapper();
  private final HttpClient http;
  private final AddressResolver addressResolver;
  private final Duration timeout;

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
  public HttpAgentProbe(AddressResolver addressResolver, Duration timeout) {
    this.addressResolver = addressResolver;
    this.timeout = timeout;
    this.http = HttpClient.newBuilder().connectTimeout(timeout).build();
  }

  @Override
  public LogRecoveryStatus probe(RollNode node) throws IOException, InterruptedException {
    URI uri = addressResolver.resolve(node).resolve("/v1/broker-state");
    HttpResponse<String> response =
        http.send(
            HttpRequest.newBuilder(uri).timeout(timeout).build(),
            BodyHandlers.limiting(BodyHandlers.ofString(), MAX_BODY_BYTES));
    if (response.statusCode() == NOT_FOUND && !node.isBroker()) {
      return LogRecoveryStatus.NOT_RECOVERING; // A dedicated controller has only the metadata log.
    }
    if (response.statusCode() != OK) {
      throw new IOException("the agent at " + uri + " returned HTTP " + response.statusCode());
    }
    return parse(uri, response.body());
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
