// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.BootstrapConfiguration;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

/**
 * A connection to one node, with the client's security settings.
 *
 * <p>An Admin client cannot replace this: it chooses the broker for most requests, never contacts a
 * fenced broker, and of the controllers only the active one. Not thread-safe.
 */
public final class NodeConnection {
  private static final int CONNECTIONS_MAX_IDLE_MS = 60_000;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final long BACKOFF_MS = 50;

  private final NetworkClient client;
  private final ApiVersions apiVersions;
  private final Node node;
  private final int timeoutMs;

  private NodeConnection(NetworkClient client, ApiVersions apiVersions, Node node, int timeoutMs) {
    this.client = client;
    this.apiVersions = apiVersions;
    this.node = node;
    this.timeoutMs = timeoutMs;
  }

  /** The requests to send over one connection. */
  public interface Exchange<T> {
    T run(NodeConnection connection) throws IOException;
  }

  /**
   * Connects, runs the exchange and disconnects.
   *
   * @param timeoutMs applies separately to connecting and to each request
   * @return empty if connecting times out
   * @throws IOException if the connection is refused or closed, or a request times out
   * @throws org.apache.kafka.common.KafkaException if the login fails
   */
  public static <T> Optional<T> exchange(
      Node node, Map<String, Object> clientConfig, int timeoutMs, Exchange<T> exchange)
      throws IOException {
    AdminClientConfig config = new AdminClientConfig(clientConfig);
    Optional<ClientLogin> login =
        ClientLogin.of(clientConfig).filter(_ -> ClientLogin.usesSasl(config));
    login.ifPresent(it -> it.await(Duration.ofMillis(timeoutMs)));
    LogContext logContext = new LogContext("[sluice-roller handshake] ");
    ApiVersions apiVersions = new ApiVersions();
    try (Metrics metrics = new Metrics();
        Selector selector = newSelector(config, metrics, logContext);
        NetworkClient client = newClient(selector, node, timeoutMs, apiVersions, logContext)) {
      if (!connect(client, node, timeoutMs, login)) {
        return Optional.empty();
      }
      return Optional.of(exchange.run(new NodeConnection(client, apiVersions, node, timeoutMs)));
    }
  }

  private static boolean connect(
      NetworkClient client, Node node, int timeoutMs, Optional<ClientLogin> login)
      throws IOException {
    try {
      return NetworkClientUtils.awaitReady(client, node, Time.SYSTEM, timeoutMs);
    } catch (SaslAuthenticationException e) {
      login.ifPresent(ClientLogin::onRejected);
      throw e;
    } catch (IOException e) {
      login.ifPresent(it -> it.checkServiceTicket(node.host()));
      throw e;
    }
  }

  private static Selector newSelector(
      AdminClientConfig config, Metrics metrics, LogContext logContext) {
    var channelBuilder = ClientUtils.createChannelBuilder(config, Time.SYSTEM, logContext);
    return new Selector(
        CONNECTIONS_MAX_IDLE_MS, metrics, Time.SYSTEM, "handshake", channelBuilder, logContext);
  }

  /** Creates a client that knows only this node, and sends one request at a time. */
  private static NetworkClient newClient(
      Selector selector, Node node, int timeoutMs, ApiVersions apiVersions, LogContext logContext) {
    return new NetworkClient(
        selector,
        new ManualMetadataUpdater(List.of(node)),
        "sluice-roller",
        1,
        BACKOFF_MS,
        BACKOFF_MS,
        BUFFER_BYTES,
        BUFFER_BYTES,
        timeoutMs,
        timeoutMs,
        timeoutMs,
        Time.SYSTEM,
        true,
        apiVersions,
        logContext,
        MetadataRecoveryStrategy.NONE,
        BootstrapConfiguration.DISABLED,
        false);
  }

  public <R extends AbstractResponse> R send(
      AbstractRequest.Builder<?> request, Class<R> responseType) throws IOException {
    // After a throttled response, the client refuses to send for a while
    // (NetworkClient.maybeThrottle).
    if (!NetworkClientUtils.awaitReady(client, node, Time.SYSTEM, timeoutMs)) {
      throw new IOException("node " + node.id() + " throttles Sluice's requests");
    }
    long nowMs = Time.SYSTEM.milliseconds();
    var clientRequest =
        client.newClientRequest(node.idString(), request, nowMs, true, timeoutMs, null);
    var response = NetworkClientUtils.sendAndReceive(client, clientRequest, Time.SYSTEM);
    return responseType.cast(response.responseBody());
  }

  /** Returns the highest {@code metadata.version} that the node supports, if it reports one. */
  Optional<MetadataVersion> maxMetadataVersion() {
    return Optional.ofNullable(apiVersions.get(node.idString()))
        .map(versions -> versions.supportedFeatures().get(MetadataVersion.FEATURE))
        .map(range -> new MetadataVersion(range.max()));
  }
}
