package dev.sluice.proxy.runtime.upstream;

import static dev.sluice.proxy.runtime.net.NettyFutures.handle;
import static dev.sluice.proxy.runtime.net.NettyFutures.runBlocking;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.protocol.MetadataProbeCodec.ClusterMetadata;
import dev.sluice.proxy.runtime.login.ClientProperties;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.function.Function;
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
 * Sends requests with the discovery credentials, one at a time.
 *
 * <p>Kafka's network layer authenticates, so every mechanism of the Java client works. Unlike an
 * Admin client, this class asks only the server that the caller has chosen, so a hung broker does
 * not delay it. The login is kept between requests.
 *
 * <p>Thread-safe. No method blocks its caller.
 */
final class SaslBrokerClient implements AutoCloseable {

  /** Indicates that the login failed or that a broker rejected the credentials. */
  static final class CredentialsRejectedException extends IOException {
    private static final long serialVersionUID = 1L;

    CredentialsRejectedException(String message) {
      super(message);
    }
  }

  /** Decides whether a broker with this metadata may be used. */
  interface Verifier {
    Admission verify(ClusterMetadata metadata);
  }

  private static final String CONNECTION_ID = "discovery";
  private static final long POLL_TIMEOUT_MS = 100;

  private final ClientProperties credentials;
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
  SaslBrokerClient(ClientProperties credentials, Duration timeout) {
    this.credentials = credentials;
    this.timeout = timeout;
  }

  /**
   * Sends one request to the broker of a new channel, which is closed.
   *
   * @param request returns a length-prefixed frame
   * @param verifier if not null, receives the cluster's metadata from the same connection first,
   *     and decides whether the request is sent
   * @return a future on the channel's event loop; it fails with an exception that contains no
   *     secret
   */
  <T> Future<T> send(
      Channel channel,
      Function<ByteBufAllocator, ByteBuf> request,
      @Nullable Verifier verifier,
      BrokerClient.Parser<T> parser) {
    var eventLoop = channel.eventLoop();
    var route = BrokerRouteVerifier.of(channel);
    var server = route.endpoint();
    // Kafka's client would take another protocol's response for the length of a huge frame.
    var ping = BrokerClient.ping(channel, MetadataProbeCodec::apiVersionsRequest);
    return handle(
        ping,
        eventLoop,
        _ -> {
          if (!ping.isSuccess()) {
            return eventLoop.newFailedFuture(explain(server, ping.cause()));
          }
          long startNanos = System.nanoTime();
          Callable<T> task = () -> parser.parse(sendBlocking(route, request, verifier, startNanos));
          return runBlocking("broker-discovery", eventLoop, () -> callHidingSecrets(task, server));
        });
  }

  private <T> T callHidingSecrets(Callable<T> task, Endpoint server) throws IOException {
    try {
      return task.call();
    } catch (CredentialsRejectedException e) {
      throw e;
    } catch (Throwable t) {
      UnexpectedErrors.logStackTrace(t);
      throw new IOException(server + ": " + credentials.describe(t));
    }
  }

  private static Throwable explain(Endpoint server, Throwable cause) {
    return SocketChannels.isNegotiationFailure(cause)
        ? cause
        : new IOException(
            server + " does not respond to ApiVersions; check the broker and targetCluster.tls");
  }

  private synchronized ByteBuf sendBlocking(
      BrokerRouteVerifier route,
      Function<ByteBufAllocator, ByteBuf> request,
      @Nullable Verifier verifier,
      long startNanos)
      throws IOException, MalformedFrameException {
    if (closed) {
      throw new IOException("discovery has stopped");
    }
    if (System.nanoTime() - startNanos >= timeout.toNanos()) {
      throw timedOut();
    }
    var server = route.endpoint();
    var current = selector();
    try {
      // TLS and Kerberos take the host name from the address.
      var named =
          InetAddress.getByAddress(server.host(), route.address().getAddress().getAddress());
      current.connect(
          CONNECTION_ID,
          new InetSocketAddress(named, server.port()),
          Selectable.USE_DEFAULT_BUFFER_SIZE,
          Selectable.USE_DEFAULT_BUFFER_SIZE);
      if (verifier != null) {
        var metadata = exchange(current, server, MetadataProbeCodec::metadataRequest, startNanos);
        var admission = verifier.verify(MetadataProbeCodec.parse(metadata));
        if (admission instanceof Admission.Refused(var reason)) {
          throw new IOException(reason);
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

  private Selector selector() throws CredentialsRejectedException {
    if (selector == null) {
      selector = logIn();
    }
    return selector;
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
      UnexpectedErrors.logStackTrace(e);
      throw rejected("the login failed", e);
    }
  }

  private ByteBuf exchange(
      Selector current,
      Endpoint server,
      Function<ByteBufAllocator, ByteBuf> request,
      long startNanos)
      throws IOException {
    var frame = request.apply(UnpooledByteBufAllocator.DEFAULT);
    var bytes = ByteBuffer.wrap(ByteBufUtil.getBytes(frame));
    frame.release();
    boolean sent = false;
    while (!closed && System.nanoTime() - startNanos < timeout.toNanos()) {
      if (!sent && current.isChannelReady(CONNECTION_ID)) {
        current.send(new NetworkSend(CONNECTION_ID, new ByteBufferSend(bytes)));
        sent = true;
      }
      current.poll(POLL_TIMEOUT_MS);
      if (!current.completedReceives().isEmpty()) {
        return Unpooled.wrappedBuffer(current.completedReceives().iterator().next().payload());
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
