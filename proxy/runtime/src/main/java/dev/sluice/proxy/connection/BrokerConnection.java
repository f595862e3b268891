package dev.sluice.proxy.connection;

import dev.sluice.protocol.MetadataProbe;
import dev.sluice.protocol.MetadataProbe.ClusterMetadata;
import dev.sluice.proxy.cluster.Generation;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.upstream.BrokerRoute;
import dev.sluice.proxy.upstream.SingleResponseHandler;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Forwards one client's requests to a broker.
 *
 * <p>The upstream connection is opened on the first valid request, so non-Kafka traffic never
 * reaches a broker.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
public final class BrokerConnection {

  private final ClientConnection connection;

  private @Nullable BrokerChannel upstream;

  /** The latest connection attempt. Results of earlier attempts are discarded. */
  private @Nullable Future<Channel> connectFuture;

  private int pendingAcksZero;

  /** Whether {@code acks=0} requests were sent on the current upstream connection. */
  private boolean sentAcksZero;

  private @Nullable Runnable onRequestsProcessed;

  BrokerConnection(ClientConnection connection) {
    this.connection = connection;
  }

  public @Nullable BrokerChannel upstream() {
    return upstream;
  }

  boolean isConnecting() {
    return connectFuture != null || (upstream != null && upstream.route().isVerifying());
  }

  /**
   * Returns whether a request can be forwarded now. Otherwise starts to connect or to verify the
   * route.
   */
  boolean ensureReady(short apiKey, short apiVersion) {
    if (upstream != null) {
      return connection.nodeId().isEmpty() || checkRoute(upstream, apiKey, apiVersion);
    }
    if (connectFuture == null) {
      connection.pause(ClientConnection.PauseReason.CONNECTING);
      connect(connection.generation());
    }
    return false;
  }

  private boolean checkRoute(BrokerChannel current, short apiKey, short apiVersion) {
    int nodeId = connection.nodeId().getAsInt();
    current
        .route()
        .checkAddresses(nodeId, connection.generation().upstream().brokers().addresses());
    boolean metadataAllowed =
        connection.clientInfo().hasAuthenticated()
            || connection.generation().clusterId().isPresent();
    var action = current.route().actionFor(apiKey, apiVersion, metadataAllowed);
    if (action != BrokerRoute.Action.FORWARD && !connection.inFlight().isEmpty()) {
      connection.pause(ClientConnection.PauseReason.IN_FLIGHT_FULL); // Resumed after each response.
      return false;
    }
    switch (action) {
      case FORWARD -> {}
      case WAIT -> connection.pause(ClientConnection.PauseReason.CONNECTING);
      case VERIFY -> {
        current.route().onVerificationStarted();
        connection.pause(ClientConnection.PauseReason.CONNECTING);
        // Deferred so that preceding bytes of the current chunk are forwarded first.
        current.channel().eventLoop().execute(() -> verifyRoute(current, nodeId));
      }
      case RECONNECT -> reconnect(current, nodeId);
      case REJECT ->
          connection.close(
              DisconnectCause.UPSTREAM_UNREACHABLE,
              "broker " + nodeId + " is offline, does not exist, or is outside nodeIdRanges");
    }
    return action == BrokerRoute.Action.FORWARD;
  }

  private void verifyRoute(BrokerChannel current, int nodeId) {
    Future<ClusterMetadata> lookup =
        connection.inFlight().awaitsBrokerResponse()
            ? current
                .channel()
                .eventLoop()
                .newFailedFuture(
                    new IOException("the connection is waiting for an earlier response"))
            : SingleResponseHandler.send(
                current.channel(), MetadataProbe::metadataRequest, MetadataProbe::parse);
    lookup.addListener(
        _ -> {
          // A reload may have replaced the upstream connection in the meantime.
          if (current.equals(upstream)) {
            onLookupComplete(current.route(), nodeId, lookup);
          }
          resumeRequests();
          connection.closer().maybeDeregister();
        });
  }

  private void onLookupComplete(BrokerRoute route, int nodeId, Future<ClusterMetadata> lookup) {
    if (!lookup.isSuccess()) {
      route.onVerified(null);
      connection.close(
          DisconnectCause.UPSTREAM_UNREACHABLE,
          "cannot look up the address of broker %d at %s: %s"
              .formatted(nodeId, route.endpoint(), lookup.cause().getMessage()));
      return;
    }
    var liveBrokers = lookup.getNow().brokers();
    var brokers = connection.generation().upstream().brokers();
    brokers.update(liveBrokers);
    // No address is kept for a broker that no gateway exposes, so reconnecting would not reach it.
    route.onVerified(brokers.addresses().containsKey(nodeId) ? liveBrokers.get(nodeId) : null);
  }

  private void reconnect(BrokerChannel current, int nodeId) {
    if (connection.clientInfo().hasAuthenticated()) {
      // A SASL session cannot be moved to another broker.
      connection.close(
          DisconnectCause.REROUTED,
          "the client authenticated with %s before the address of broker %d was known; it will reach that broker when it reconnects"
              .formatted(current.route().endpoint(), nodeId));
      return;
    }
    upstream = null;
    current.detachAndClose();
    connection.pause(ClientConnection.PauseReason.CONNECTING);
    connection.onUpstreamReplaced();
    connect(connection.generation());
  }

  private void connect(Generation generation) {
    var attempt = generation.connect(connection.nodeId(), connection.clientChannel().eventLoop());
    connectFuture = attempt;
    attempt.addListener((Future<Channel> _) -> onConnectComplete(attempt));
  }

  private void onConnectComplete(Future<Channel> attempt) {
    if (!attempt.equals(connectFuture)) {
      discard(attempt); // Superseded by an attempt for a newer generation.
      return;
    }
    connectFuture = null;
    if (!attempt.isSuccess()) {
      connection.close(
          DisconnectCause.UPSTREAM_UNREACHABLE,
          "no broker could be reached: " + attempt.cause().getMessage());
    } else if (connection.isClosing()) {
      discard(attempt);
    } else {
      onConnected((SocketChannel) attempt.getNow());
    }
    connection.closer().maybeDeregister();
  }

  /** Closes the channel of a connection attempt that is no longer needed. */
  static void discard(Future<Channel> attempt) {
    if (attempt.isSuccess()) {
      attempt.getNow().close();
    }
  }

  private void onConnected(SocketChannel channel) {
    attach(channel);
    resumeRequests();
  }

  private void resumeRequests() {
    connection.resume(ClientConnection.PauseReason.CONNECTING);
    if (connection.clientChannel().isOpen()) {
      connection.closer().maybeClose();
    } else {
      connection.closer().closeIfClientInactive();
    }
  }

  private void attach(SocketChannel channel) {
    sentAcksZero = false;
    connection.responseProgress().reset();
    upstream = BrokerChannel.attach(connection, channel);
    channel.config().setAutoRead(connection.clientChannel().isWritable());
  }

  /**
   * Switches to another generation.
   *
   * @param newChannel the replacement upstream channel, or null to keep the current one
   */
  void switchGeneration(Generation next, @Nullable SocketChannel newChannel) {
    var previous = upstream;
    if (connectFuture != null) {
      connect(next);
    } else if (newChannel != null) {
      connection.inFlight().abandonBrokerResponses();
      attach(newChannel);
      connection.onUpstreamReplaced();
      if (previous != null) {
        previous.detachAndClose();
      }
    } else if (previous != null) {
      previous.responseHandler().switchGeneration(next);
    }
  }

  /**
   * Writes bytes to the connected broker and takes ownership of the buffer.
   *
   * @param completedAcksZero the number of {@code acks=0} requests that end in these bytes
   */
  void forward(ByteBuf bytes, int completedAcksZero) {
    if (upstream == null) {
      bytes.release();
      throw new IllegalStateException("expected a connected upstream, found none");
    }
    var channel = upstream.channel();
    if (completedAcksZero == 0) {
      channel.write(bytes, channel.voidPromise());
    } else {
      channel
          .write(bytes)
          .addListener(
              future -> {
                if (future.cause() instanceof OutOfMemoryError failure) {
                  connection.closer().onUpstreamError(failure);
                }
                onAcksZeroWritten(completedAcksZero);
              });
    }
    if (!channel.isWritable()) {
      connection.pause(ClientConnection.PauseReason.UPSTREAM_UNWRITABLE);
    }
  }

  /** Counts an {@code acks=0} request as in flight until it is written. */
  void onAcksZeroRead() {
    pendingAcksZero++;
    sentAcksZero = true;
  }

  /**
   * Runs the callback once the broker has processed all requests sent so far.
   *
   * <p>The broker may not have read a written {@code acks=0} request yet, so requests on a new
   * connection could overtake it. If any were sent, this shuts down the output and waits for the
   * broker's EOF.
   */
  void awaitRequestsProcessed(Runnable callback) {
    if (upstream == null || !sentAcksZero) {
      callback.run();
    } else {
      onRequestsProcessed = callback;
      upstream.closer().close();
    }
  }

  /**
   * Handles the broker's EOF and returns whether {@link #awaitRequestsProcessed} was waiting for
   * it.
   */
  boolean maybeCompleteAwait() {
    var callback = onRequestsProcessed;
    var previous = upstream;
    if (callback == null || previous == null) {
      return false;
    }
    onRequestsProcessed = null;
    callback.run();
    previous.closer().onInputClosed();
    return true;
  }

  int pendingAcksZero() {
    return pendingAcksZero;
  }

  /** Completes an {@code acks=0} request that a filter short-circuited. */
  void onAcksZeroDropped() {
    onAcksZeroWritten(1);
  }

  private void onAcksZeroWritten(int count) {
    if (connection.closer().isDeregistered()) {
      return;
    }
    connection.responseWriter().markServed();
    pendingAcksZero -= count;
    connection.generation().metrics().recordCompleted(count);
    connection.generationSwitch().onAcksZeroWritten(count);
    connection.closer().maybeClose();
  }

  void flush() {
    if (upstream != null) {
      upstream.filterRequests().maybeWrite();
      upstream.channel().flush();
    }
  }

  void onWritabilityChanged(boolean writable) {
    if (writable) {
      connection.resume(ClientConnection.PauseReason.UPSTREAM_UNWRITABLE);
    }
  }

  /** Resumes the responses that were waiting for a filter. */
  void resumeResponses() {
    if (upstream != null) {
      upstream.responseHandler().consumeBuffered();
      setReading(connection.clientChannel().isWritable());
    }
  }

  void setReading(boolean enabled) {
    if (upstream != null) {
      boolean blockedByFilter =
          connection.filters().isFilteringResponse() && !connection.isClosing();
      var config = upstream.channel().config();
      boolean autoRead =
          (enabled && !blockedByFilter) || upstream.filterRequests().needsReadAhead();
      if (autoRead && !config.isAutoRead()) {
        connection.responseProgress().onReadResumed(System.nanoTime());
      }
      config.setAutoRead(autoRead);
    }
  }

  boolean isReading() {
    return upstream != null && upstream.channel().config().isAutoRead();
  }

  /** Returns whether nothing more will be written to the broker. */
  boolean isOutputComplete() {
    return connectFuture == null && (upstream == null || upstream.closer().isOutputComplete());
  }
}
