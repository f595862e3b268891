package dev.sluice.switchover.command.client;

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
 * Sends requests to brokers of the caller's choice, which an Admin client cannot. Connections stay
 * open. Thread-safe; calls take turns.
 */
public final class BrokerConnections implements AutoCloseable {

  private static final int TIMEOUT_MS = 10_000;
  private static final int MAX_IN_FLIGHT = 100;
  private static final long BACKOFF_MS = 20;

  private final Metrics metrics = new Metrics();
  private final ApiVersions apiVersions = new ApiVersions();
  private final NetworkClient client;

  public record Call(Node broker, AbstractRequest.Builder<?> request) {}

  BrokerConnections(Map<String, Object> config) {
    var log = new LogContext("[sluice-switchover] ");
    var channels =
        ClientUtils.createChannelBuilder(new AdminClientConfig(config), Time.SYSTEM, log);
    var selector =
        new Selector(
            Selector.NO_IDLE_TIMEOUT_MS, metrics, Time.SYSTEM, "switchover", channels, log);
    client =
        new NetworkClient(
            selector,
            new ManualMetadataUpdater(),
            "sluice-switchover",
            MAX_IN_FLIGHT,
            BACKOFF_MS,
            BACKOFF_MS,
            Selectable.USE_DEFAULT_BUFFER_SIZE,
            Selectable.USE_DEFAULT_BUFFER_SIZE,
            TIMEOUT_MS,
            TIMEOUT_MS,
            TIMEOUT_MS,
            Time.SYSTEM,
            true,
            apiVersions,
            log,
            MetadataRecoveryStrategy.NONE,
            BootstrapConfiguration.DISABLED,
            false);
  }

  /**
   * Sends the requests at once, and returns their responses in the same order.
   *
   * @throws KafkaException which is retriable if a connection fails or times out
   */
  public synchronized <R> List<R> send(List<Call> calls, Class<R> type)
      throws InterruptedException {
    var unsent = new ArrayDeque<>(IntStream.range(0, calls.size()).boxed().toList());
    var responses = new TreeMap<Integer, ClientResponse>();
    while (responses.size() < calls.size()) {
      if (Thread.interrupted()) {
        throw new InterruptedException();
      }
      long now = Time.SYSTEM.milliseconds();
      for (var indexes = unsent.iterator(); indexes.hasNext(); ) {
        int index = indexes.next();
        var broker = calls.get(index).broker();
        if (client.ready(broker, now)) {
          indexes.remove();
          client.send(
              client.newClientRequest(
                  broker.idString(),
                  calls.get(index).request(),
                  now,
                  true,
                  TIMEOUT_MS,
                  response -> responses.put(index, response)),
              now);
        }
      }
      client.poll(BACKOFF_MS, now);
      for (int index : unsent) {
        if (client.connectionFailed(calls.get(index).broker())) {
          throw connectionFailure(calls.get(index).broker());
        }
      }
    }
    var bodies = new ArrayList<R>();
    responses.forEach(
        (index, response) -> {
          if (!response.hasResponse()) {
            throw Objects.requireNonNullElse(
                response.versionMismatch(), connectionFailure(calls.get(index).broker()));
          }
          bodies.add(type.cast(response.responseBody()));
        });
    return bodies;
  }

  private KafkaException connectionFailure(Node broker) {
    return Objects.requireNonNullElse(
        client.authenticationException(broker),
        new NetworkException(
            "broker %d at %s:%d does not respond"
                .formatted(broker.id(), broker.host(), broker.port())));
  }

  /** Returns what a broker that has responded to a request supports. */
  Optional<NodeApiVersions> versionsOf(Node broker) {
    return Optional.ofNullable(apiVersions.get(broker.idString()));
  }

  @Override
  public synchronized void close() {
    client.close();
    metrics.close();
  }
}
