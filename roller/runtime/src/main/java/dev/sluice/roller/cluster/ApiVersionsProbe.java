package dev.sluice.roller.cluster;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import org.apache.kafka.clients.ApiVersions;
import org.apache.kafka.clients.BootstrapConfiguration;
import org.apache.kafka.clients.ClientResponse;
import org.apache.kafka.clients.ClientUtils;
import org.apache.kafka.clients.ManualMetadataUpdater;
import org.apache.kafka.clients.MetadataRecoveryStrategy;
import org.apache.kafka.clients.NetworkClient;
import org.apache.kafka.clients.NetworkClientUtils;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.message.DescribeClusterRequestData;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.DescribeClusterRequest;
import org.apache.kafka.common.requests.DescribeClusterResponse;
import org.apache.kafka.common.requests.SaslHandshakeRequest;
import org.apache.kafka.common.requests.SaslHandshakeResponse;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;

/**
 * Checks that a node responds to ApiVersions and DescribeCluster over a direct connection with the
 * client's security settings.
 *
 * <p>An Admin client cannot do this: it contacts only brokers listed in the metadata, which
 * excludes fenced brokers, and only the active controller.
 */
final class ApiVersionsProbe {

  private static final int CONNECTIONS_MAX_IDLE_MS = 60_000;
  private static final int BUFFER_BYTES = 64 << 10;
  private static final long BACKOFF_MS = 50;

  private ApiVersionsProbe() {}

  sealed interface Result {

    /**
     * The node responded.
     *
     * @param clusterInfo empty if DescribeCluster returned an error or is unsupported, as on
     *     controllers before Kafka 3.7
     */
    record Responded(Optional<ClusterInfo> clusterInfo) implements Result {}

    /** The connection was refused or closed. */
    record Refused() implements Result {}

    /** The connection or a request timed out. */
    record TimedOut() implements Result {}
  }

  /**
   * A node's own view of the cluster.
   *
   * @param activeController negative if the node knows of no active controller; empty for broker
   *     endpoints, which report an arbitrary broker instead
   */
  record ClusterInfo(String clusterId, OptionalInt activeController) {}

  /**
   * Probes a node.
   *
   * @param address {@code host:port}
   * @param clientConfig the client config for this endpoint type
   * @param timeoutMs applies separately to connecting, ApiVersions and DescribeCluster
   */
  static Result probe(
      String address, EndpointType endpointType, Map<String, Object> clientConfig, int timeoutMs) {
    int colon = address.lastIndexOf(':');
    Node node =
        new Node(0, address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
    if (!isConnectable(node, timeoutMs)) {
      return new Result.Refused();
    }
    try {
      return withClient(
              node,
              clientConfig,
              timeoutMs,
              client -> describeCluster(client, node, endpointType, timeoutMs))
          .orElseGet(Result.TimedOut::new);
    } catch (IOException _) {
      return new Result.Refused();
    }
  }

  /** Returns whether the listener offers SASL mechanisms. The client config must not use SASL. */
  static boolean requiresSasl(Node node, Map<String, Object> clientConfig, int timeoutMs)
      throws IOException {
    var request = new SaslHandshakeRequest.Builder(new SaslHandshakeRequestData());
    return withClient(
            node,
            clientConfig,
            timeoutMs,
            client ->
                send(client, node, request, timeoutMs).responseBody()
                        instanceof SaslHandshakeResponse response
                    && !response.enabledMechanisms().isEmpty())
        .orElse(false);
  }

  private interface Exchange<T> {
    T run(NetworkClient client) throws IOException;
  }

  /** Connects and runs the exchange. Returns empty if connecting times out. */
  private static <T> Optional<T> withClient(
      Node node, Map<String, Object> clientConfig, int timeoutMs, Exchange<T> exchange)
      throws IOException {
    AdminClientConfig config = new AdminClientConfig(clientConfig);
    LogContext logContext = new LogContext("[sluice-roller handshake] ");
    try (Metrics metrics = new Metrics();
        Selector selector =
            new Selector(
                CONNECTIONS_MAX_IDLE_MS,
                metrics,
                Time.SYSTEM,
                "handshake",
                ClientUtils.createChannelBuilder(config, Time.SYSTEM, logContext),
                logContext);
        NetworkClient client = createClient(selector, node, timeoutMs, logContext)) {
      return NetworkClientUtils.awaitReady(client, node, Time.SYSTEM, timeoutMs)
          ? Optional.of(exchange.run(client))
          : Optional.empty();
    }
  }

  private static ClientResponse send(
      NetworkClient client, Node node, AbstractRequest.Builder<?> request, int timeoutMs)
      throws IOException {
    return NetworkClientUtils.sendAndReceive(
        client,
        client.newClientRequest(
            node.idString(), request, Time.SYSTEM.milliseconds(), true, timeoutMs, null),
        Time.SYSTEM);
  }

  private static Result describeCluster(
      NetworkClient client, Node node, EndpointType endpointType, int timeoutMs) {
    var request =
        new DescribeClusterRequest.Builder(
            new DescribeClusterRequestData().setEndpointType(endpointType.id()));
    try {
      ClientResponse response = send(client, node, request, timeoutMs);
      return new Result.Responded(parseClusterInfo(response, endpointType));
    } catch (UnsupportedVersionException _) {
      return new Result.Responded(Optional.empty());
    } catch (IOException _) {
      return new Result.TimedOut(); // ApiVersions succeeded, but DescribeCluster got no response.
    }
  }

  private static Optional<ClusterInfo> parseClusterInfo(
      ClientResponse response, EndpointType endpointType) {
    return response.responseBody() instanceof DescribeClusterResponse body
            && body.data().errorCode() == Errors.NONE.code()
        ? Optional.of(
            new ClusterInfo(
                body.data().clusterId(),
                endpointType == EndpointType.CONTROLLER
                    ? OptionalInt.of(body.data().controllerId())
                    : OptionalInt.empty()))
        : Optional.empty();
  }

  /**
   * Tries a plain socket first, to avoid NetworkClient warnings about a node that is still
   * starting.
   */
  private static boolean isConnectable(Node node, int timeoutMs) {
    try (Socket socket = new Socket()) {
      socket.connect(new InetSocketAddress(node.host(), node.port()), timeoutMs);
      return true;
    } catch (SocketTimeoutException _) {
      return true; // A timeout is not a refusal.
    } catch (IOException _) {
      return false;
    }
  }

  private static NetworkClient createClient(
      Selector selector, Node node, int timeoutMs, LogContext logContext) {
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
        new ApiVersions(),
        logContext,
        MetadataRecoveryStrategy.NONE,
        BootstrapConfiguration.DISABLED,
        false);
  }
}
