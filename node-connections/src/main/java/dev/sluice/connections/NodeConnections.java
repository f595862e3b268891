package dev.sluice.connections;

import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.BootstrapConfiguration;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.clients.NodeApiVersions;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

/**
 * Connections to Kafka nodes of the caller's choice, with a client's security settings.
 *
 * <p>An Admin client cannot replace this: it chooses the broker for most requests, never contacts a
 * fenced broker, and of the controllers only the active one.
 *
 * <p>A connection opens on first use and stays open. Thread-safe; calls take turns.
 */
public final class NodeConnections implements AutoCloseable {

  private static final int MAX_IN_FLIGHT = 100;
  private static final long BACKOFF_MS = 20;

  private final int timeoutMs;
  private final ApiVersions apiVersions = new ApiVersions();
  private final Metrics metrics;
  private final NetworkClient client;

  public record Call(Node node, AbstractRequest.Builder<?> request) {}

  /**
   * Creates the client without connecting.
   *
   * @param clientId also starts each of the client's log messages, in brackets
   * @param config the properties of an Admin client, of which only the security settings are used
   * @param timeoutMs applies separately to connecting and to each request
   * @throws KafkaException if the security settings are invalid
   */
  public NodeConnections(String clientId, Map<String, Object> config, int timeoutMs) {
    this.timeoutMs = timeoutMs;
    var log = new LogContext("[" + clientId + "] ");
    var channels =
        ClientUtils.createChannelBuilder(new AdminClientConfig(config), Time.SYSTEM, log);
    metrics = new Metrics();
    var selector =
        new Selector(Selector.NO_IDLE_TIMEOUT_MS, metrics, Time.SYSTEM, "node", channels, log);
    client =
        new NetworkClient(
            selector,
            new ManualMetadataUpdater(),
            clientId,
            MAX_IN_FLIGHT,
            BACKOFF_MS,
            BACKOFF_MS,
            Selectable.USE_DEFAULT_BUFFER_SIZE,
            Selectable.USE_DEFAULT_BUFFER_SIZE,
            timeoutMs,
            timeoutMs,
            timeoutMs,
            Time.SYSTEM,
            true,
            apiVersions,
            log,
            MetadataRecoveryStrategy.NONE,
            BootstrapConfiguration.DISABLED,
            false);
  }

  /**
   * Opens a connection and authenticates. {@link #send} does this too, but does not tell a refused
   * connection from a timeout.
   *
   * @return false if connecting times out
   * @throws IOException if the connection is refused or closed
   * @throws KafkaException if authentication fails
   */
  public synchronized boolean connect(Node node) throws IOException {
    return NetworkClientUtils.awaitReady(client, node, Time.SYSTEM, timeoutMs);
  }

  /**
   * Sends the requests at once, and returns their responses in the same order.
   *
   * @throws NetworkException if a connection fails or times out
   * @throws KafkaException if authentication fails, or a node does not support a request
   */
  public synchronized <R> List<R> send(List<Call> calls, Class<R> type)
      throws InterruptedException {
    var unsent = new ArrayDeque<>(IntStream.range(0, calls.size()).boxed().toList());
    var responses = new TreeMap<Integer, ClientResponse>();
    long deadline = Time.SYSTEM.hiResClockMs() + timeoutMs;
    while (responses.size() < calls.size()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      long now = Time.SYSTEM.milliseconds();
      for (var indexes = unsent.iterator(); indexes.hasNext(); ) {
        int index = indexes.next();
        var node = calls.get(index).node();
        if (client.ready(node, now)) {
          indexes.remove();
          client.send(
              client.newClientRequest(
                  node.idString(),
                  calls.get(index).request(),
                  now,
                  true,
                  timeoutMs,
                  response -> responses.put(index, response)),
              now);
        }
      }
      if (!client.poll(BACKOFF_MS, now).isEmpty()) {
        deadline = Time.SYSTEM.hiResClockMs() + timeoutMs;
      }
      for (int index : unsent) {
        var node = calls.get(index).node();
        if (client.connectionFailed(node)) {
          throw connectionFailure(node);
        }
        // NetworkClient has no timeout for the TLS and SASL handshakes, which a frozen node stalls.
        if (Time.SYSTEM.hiResClockMs() > deadline && !client.hasInFlightRequests(node.idString())) {
          client.disconnect(node.idString());
          throw connectionFailure(node);
        }
      }
    }
    var bodies = new ArrayList<R>();
    responses.forEach(
        (index, response) -> {
          if (!response.hasResponse()) {
            throw Objects.requireNonNullElse(
                response.versionMismatch(), connectionFailure(calls.get(index).node()));
          }
          bodies.add(type.cast(response.responseBody()));
        });
    return bodies;
  }

  private KafkaException connectionFailure(Node node) {
    return Objects.requireNonNullElse(
        client.authenticationException(node),
        new NetworkException(
            "node %d at %s:%d does not respond".formatted(node.id(), node.host(), node.port())));
  }

  /** Returns what a node that has responded to a request supports. */
  public Optional<NodeApiVersions> versionsOf(Node node) {
    return Optional.ofNullable(apiVersions.get(node.idString()));
  }

  @Override
  public synchronized void close() {
    client.close();
    metrics.close();
  }
}
