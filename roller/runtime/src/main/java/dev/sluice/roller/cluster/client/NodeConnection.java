package dev.sluice.roller.cluster.client;

import dev.sluice.connections.NodeConnections;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.Node;
import org.apache.kafka.common.errors.NetworkException;
import org.apache.kafka.common.requests.AbstractRequest;
import org.apache.kafka.common.requests.AbstractResponse;

/** A short-lived connection to one node, for the requests of one probe. Not thread-safe. */
public final class NodeConnection {

  private final NodeConnections connections;
  private final Node node;

  private NodeConnection(NodeConnections connections, Node node) {
    this.connections = connections;
    this.node = node;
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
   */
  public static <T> Optional<T> exchange(
      Node node, Map<String, Object> clientConfig, int timeoutMs, Exchange<T> exchange)
      throws IOException {
    try (var connections = new NodeConnections("sluice-roller", clientConfig, timeoutMs)) {
      return connections.connect(node)
          ? Optional.of(exchange.run(new NodeConnection(connections, node)))
          : Optional.empty();
    }
  }

  public <R extends AbstractResponse> R send(
      AbstractRequest.Builder<?> request, Class<R> responseType) throws IOException {
    try {
      return connections
          .send(List.of(new NodeConnections.Call(node, request)), responseType)
          .getFirst();
    } catch (NetworkException e) {
      throw new IOException("the connection was closed or timed out", e);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
      throw new InterruptedIOException("the request was interrupted");
    }
  }

  /** Returns the highest {@code metadata.version} that the node supports, if it reports one. */
  Optional<MetadataVersion> maxMetadataVersion() {
    return connections
        .versionsOf(node)
        .map(versions -> versions.supportedFeatures().get(MetadataVersion.FEATURE))
        .map(range -> new MetadataVersion(range.max()));
  }
}
