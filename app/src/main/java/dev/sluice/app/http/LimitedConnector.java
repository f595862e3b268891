// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.http;

import io.javalin.http.Context;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.channels.SelectionKey;
import java.nio.channels.SocketChannel;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.SequencedMap;
import java.util.Set;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.io.EndPoint;
import org.eclipse.jetty.io.EofException;
import org.eclipse.jetty.io.ManagedSelector;
import org.eclipse.jetty.io.SocketChannelEndPoint;
import org.eclipse.jetty.server.ConnectionFactory;
import org.eclipse.jetty.server.NetworkConnectionLimit;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Server;
import org.eclipse.jetty.server.ServerConnector;
import org.jspecify.annotations.Nullable;

/**
 * The connector of every HTTP server. It limits the connections and the unsent responses, and
 * always has room for a new client.
 *
 * <p>At either limit, the address that holds the most loses its oldest connection. It therefore
 * does not matter how a client keeps its connections open. Jetty's own limits refuse the newcomer,
 * which would be the probe. Thread-safe.
 */
public class LimitedConnector extends ServerConnector {

  private static final int MAX_CONNECTIONS = 512;
  private static final long MAX_UNSENT_BYTES = 32 << 20;

  /** Accepting pauses while this many more connections are being opened or closed. */
  private static final int MAX_PENDING_CONNECTIONS = 64;

  /** The kernel drops connection attempts beyond this, and Java's default is only 50. */
  private static final int ACCEPT_QUEUE_SIZE = 4096;

  /** Otherwise the kernel grows each buffer to megabytes, which count against a container. */
  private static final int SOCKET_BUFFER_BYTES = 64 * 1024;

  /** Jetty serves all pipelined requests of a connection before another one gets its thread. */
  private static final int MAX_REQUESTS_PER_CONNECTION = 4;

  private static final String CLIENT_ATTRIBUTE = Client.class.getName();

  private final Object limitsLock = new Object();

  /** The connections that may be evicted, oldest first. Each counts as 1. */
  private final SequencedMap<Client, Long> evictable = new LinkedHashMap<>();

  private final Set<Client> exempt = new HashSet<>();

  /** The sizes of the large responses that are being written, oldest first. */
  private final SequencedMap<Client, Long> unsent = new LinkedHashMap<>();

  @SuppressWarnings("this-escape") // Jetty's connectors are configured through their setters.
  public LimitedConnector(Server server, ConnectionFactory... factories) {
    super(server, 1, -1, factories);
    setAcceptQueueSize(ACCEPT_QUEUE_SIZE);
    setAcceptedReceiveBufferSize(SOCKET_BUFFER_BYTES);
    setAcceptedSendBufferSize(SOCKET_BUFFER_BYTES);
  }

  /** Returns the hard limit, which keeps accepting from outrunning eviction. */
  static NetworkConnectionLimit acceptLimit(Server server) {
    return new NetworkConnectionLimit(MAX_CONNECTIONS + MAX_PENDING_CONNECTIONS, server);
  }

  /**
   * Links a request to its connection, and ends a connection that has had its share. Must run for
   * every request.
   */
  static Request track(Request request, HttpFields.Mutable responseHeaders) {
    var connection = request.getConnectionMetaData().getConnection();
    if (connection.getMessagesIn() >= MAX_REQUESTS_PER_CONNECTION) {
      responseHeaders.put(HttpFields.CONNECTION_CLOSE);
    }
    var endPoint = connection.getEndPoint();
    while (endPoint instanceof EndPoint.Wrapper wrapper) {
      endPoint = wrapper.unwrap();
    }
    var client = (Client) endPoint;
    request.setAttribute(CLIENT_ATTRIBUTE, client);
    Request.addCompletionListener(request, _ -> client.onRequestCompleted());
    return request;
  }

  /**
   * Keeps new connections from evicting this one until its request is complete. At most half of the
   * connections are exempt.
   */
  public static void exemptFromEviction(Context ctx) {
    client(ctx).exempt();
  }

  /** Returns false if the request's connection has been evicted. */
  static boolean isConnected(Context ctx) {
    return client(ctx).isOpen();
  }

  /** Counts the response until it has been written. */
  static void countResponse(Context ctx) throws IOException {
    var body = ctx.resultInputStream();
    if (body != null && body.available() > SOCKET_BUFFER_BYTES) {
      // A response of any size must leave room for others.
      client(ctx).countUnsent(Math.min(body.available(), MAX_UNSENT_BYTES / 2));
    }
  }

  private static Client client(Context ctx) {
    return Objects.requireNonNull(ctx.<Client>attribute(CLIENT_ATTRIBUTE));
  }

  @Override
  protected SocketChannelEndPoint newEndPoint(
      SocketChannel channel, ManagedSelector selector, SelectionKey key) {
    var client = new Client(channel, selector, key);
    client.setIdleTimeout(getIdleTimeout());
    return client;
  }

  @Override
  protected void onEndPointOpened(EndPoint endPoint) {
    super.onEndPointOpened(endPoint);
    synchronized (limitsLock) {
      evictable.put((Client) endPoint, 1L);
    }
    evictExcess();
  }

  @Override
  protected void onEndPointClosed(EndPoint endPoint) {
    super.onEndPointClosed(endPoint);
    synchronized (limitsLock) {
      remove((Client) endPoint);
    }
  }

  private void evictExcess() {
    for (var client = removeExcess(); client != null; client = removeExcess()) {
      client.close(new EofException("Evicted")); // Javalin logs any other cause as an error.
    }
  }

  private @Nullable Client removeExcess() {
    synchronized (limitsLock) {
      if (evictable.size() + exempt.size() > MAX_CONNECTIONS) {
        return remove(oldestOfLargestHolder(evictable));
      }
      long unsentBytes = unsent.values().stream().mapToLong(Long::longValue).sum();
      return unsentBytes > MAX_UNSENT_BYTES ? remove(oldestOfLargestHolder(unsent)) : null;
    }
  }

  private Client remove(Client client) {
    evictable.remove(client);
    exempt.remove(client);
    unsent.remove(client);
    return client;
  }

  private static Client oldestOfLargestHolder(SequencedMap<Client, Long> amounts) {
    Map<InetAddress, Long> totals = new HashMap<>();
    amounts.forEach((client, amount) -> totals.merge(client.address, amount, Long::sum));
    Long largest = Collections.max(totals.values());
    return amounts.keySet().stream()
        .filter(client -> largest.equals(totals.get(client.address)))
        .findFirst()
        .orElseThrow();
  }

  /** One connection, below TLS. */
  private final class Client extends SocketChannelEndPoint {

    private final InetAddress address;

    Client(SocketChannel channel, ManagedSelector selector, SelectionKey key) {
      super(channel, selector, key, LimitedConnector.this.getScheduler());
      this.address = channel.socket().getInetAddress();
    }

    void exempt() {
      synchronized (limitsLock) {
        if (exempt.size() < MAX_CONNECTIONS / 2 && evictable.remove(this) != null) {
          exempt.add(this);
        }
      }
    }

    void countUnsent(long bytes) {
      synchronized (limitsLock) {
        if (isOpen()) {
          unsent.put(this, bytes);
        }
      }
      evictExcess();
    }

    void onRequestCompleted() {
      synchronized (limitsLock) {
        unsent.remove(this);
        if (exempt.remove(this)) {
          evictable.put(this, 1L);
        }
      }
    }
  }
}
