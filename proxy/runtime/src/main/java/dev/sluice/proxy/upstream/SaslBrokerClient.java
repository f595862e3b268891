package dev.sluice.proxy.upstream;

import dev.sluice.lifecycle.DurationFormat;
import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.protocol.MetadataProbeCodec.ClusterMetadata;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.RejectedExecutionException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.metrics.Metrics;
import org.apache.kafka.common.network.ByteBufferSend;
import org.apache.kafka.common.network.NetworkSend;
import org.apache.kafka.common.network.Selectable;
import org.apache.kafka.common.network.Selector;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.LogContext;
import org.jspecify.annotations.Nullable;

/**
 * Sends requests with the discovery credentials, one at a time and each on a new connection.
 *
 * <p>Kafka's network layer authenticates, so every mechanism of the Java client works. Unlike an
 * Admin client, this class asks only the server that the caller has chosen, so a hung broker does
 * not delay it. The login is kept between requests.
 *
 * <p>Thread-safe. No method blocks; each request runs on a virtual thread.
 */
final class SaslBrokerClient implements AutoCloseable {

  /** Indicates that the login failed or that a broker rejected the credentials. */
  static final class CredentialsRejectedException extends IOException {
    private static final long serialVersionUID = 1L;

    CredentialsRejectedException(String message) {
      super(message);
    }
  }

  /** Returns why a broker with this metadata must not be used, or empty if it may be. */
  interface Verifier {
    Optional<String> verify(ClusterMetadata metadata);
  }

  private static final String CONNECTION_ID = "discovery";
  private static final long POLL_TIMEOUT_MS = 100;

  private final DiscoveryCredentials credentials;
  private final Duration timeout;
  private volatile boolean closed;

  /** Holds the login. Guarded by this. */
  private @Nullable Selector selector;

  /**
   * Creates a client that logs in on its first request.
   *
   * @param timeout the limit for waiting for earlier requests, connecting, authenticating and
   *     receiving the response
   */
  SaslBrokerClient(DiscoveryCredentials credentials, Duration timeout) {
    this.credentials = credentials;
    this.timeout = timeout;
  }

  /**
   * Sends one request to an address of a server.
   *
   * @param request a length-prefixed frame
   * @param verifier if not null, receives the cluster's metadata from the same connection first,
   *     and returns why the request must not be sent
   * @return a future on the event loop; it fails with an exception that contains no secret
   */
  <T> Future<T> send(
      Endpoint server,
      InetAddress address,
      byte[] request,
      @Nullable Verifier verifier,
      BrokerClient.Parser<T> parser,
      EventLoop eventLoop) {
    long startNanos = System.nanoTime();
    Promise<T> result = eventLoop.newPromise();
    Thread.ofVirtual()
        .name("broker-discovery")
        .start(
            () -> {
              Runnable completion;
              try {
                var response =
                    parser.parse(
                        Unpooled.wrappedBuffer(
                            sendBlocking(server, address, request, verifier, startNanos)));
                completion = () -> result.setSuccess(response);
              } catch (CredentialsRejectedException e) {
                completion = () -> result.setFailure(e);
              } catch (Throwable t) {
                var failure = new IOException(server + ": " + credentials.describe(t));
                completion = () -> result.setFailure(failure);
              }
              try {
                eventLoop.execute(completion);
              } catch (RejectedExecutionException _) {
                // The proxy has shut down.
              }
            });
    return result;
  }

  private synchronized ByteBuffer sendBlocking(
      Endpoint server,
      InetAddress address,
      byte[] request,
      @Nullable Verifier verifier,
      long startNanos)
      throws IOException, MalformedFrameException {
    if (closed) {
      throw new IOException("discovery has stopped");
    }
    if (System.nanoTime() - startNanos >= timeout.toNanos()) {
      throw timedOut();
    }
    var current = selector == null ? logIn() : selector;
    selector = current;
    try {
      // TLS and Kerberos take the host name from the address.
      var named = InetAddress.getByAddress(server.host(), address.getAddress());
      current.connect(
          CONNECTION_ID,
          new InetSocketAddress(named, server.port()),
          Selectable.USE_DEFAULT_BUFFER_SIZE,
          Selectable.USE_DEFAULT_BUFFER_SIZE);
      if (verifier != null) {
        var lookup = MetadataProbeCodec.metadataRequest(UnpooledByteBufAllocator.DEFAULT);
        var bytes = ByteBufUtil.getBytes(lookup);
        lookup.release();
        var refusal =
            verifier.verify(
                MetadataProbeCodec.parse(
                    Unpooled.wrappedBuffer(exchange(current, server, bytes, startNanos))));
        if (refusal.isPresent()) {
          throw new IOException(refusal.get());
        }
      }
      return exchange(current, server, request, startNanos);
    } catch (CredentialsRejectedException e) {
      logOut(); // The next attempt gets a new token and reads a rotated keytab or keystore.
      throw e;
    } finally {
      if (selector != null) {
        selector.close(CONNECTION_ID);
      }
    }
  }

  private Selector logIn() throws CredentialsRejectedException {
    try {
      return new Selector(
          BrokerClient.MAX_PROBE_RESPONSE_BYTES,
          Selector.NO_IDLE_TIMEOUT_MS,
          new Metrics(),
          Time.SYSTEM,
          CONNECTION_ID,
          Map.of(),
          /* metricsPerConnection= */ false,
          credentials.newChannelBuilder(),
          new LogContext("[Discovery] "));
    } catch (RuntimeException | LinkageError e) {
      throw rejected("the login failed", e);
    }
  }

  private ByteBuffer exchange(Selector current, Endpoint server, byte[] request, long startNanos)
      throws IOException {
    boolean sent = false;
    while (!closed && System.nanoTime() - startNanos < timeout.toNanos()) {
      if (!sent && current.isChannelReady(CONNECTION_ID)) {
        current.send(new NetworkSend(CONNECTION_ID, new ByteBufferSend(ByteBuffer.wrap(request))));
        sent = true;
      }
      current.poll(POLL_TIMEOUT_MS);
      if (!current.completedReceives().isEmpty()) {
        return current.completedReceives().iterator().next().payload();
      }
      var disconnect = current.disconnected().get(CONNECTION_ID);
      if (disconnect != null) {
        AuthenticationException cause = disconnect.exception();
        throw cause == null
            ? new IOException("the broker closed the connection")
            : rejected("authentication with " + server + " failed", cause);
      }
    }
    throw timedOut();
  }

  private IOException timedOut() {
    return new IOException("no response within " + DurationFormat.format(timeout));
  }

  private CredentialsRejectedException rejected(String what, Throwable cause) {
    return new CredentialsRejectedException(
        "%s (%s); check %s".formatted(what, credentials.describe(cause), credentials.file()));
  }

  private synchronized void logOut() {
    if (selector != null) {
      selector.close();
      selector = null;
    }
  }

  /** Abandons a request in progress and stops the threads that renew the login. */
  @Override
  public void close() {
    closed = true;
    Thread.ofVirtual().name("broker-discovery").start(this::logOut);
  }
}
