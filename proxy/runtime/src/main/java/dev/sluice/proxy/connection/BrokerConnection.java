package dev.sluice.proxy.connection;

import static java.util.Objects.requireNonNull;

import dev.sluice.lifecycle.DurationFormat;
import dev.sluice.lifecycle.quiesce.ConnectionDrainKey;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.protocol.MetadataProbeCodec.ClusterMetadata;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.connection.ReadController.PauseReason;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.net.GracefulChannelCloser;
import dev.sluice.proxy.net.SocketChannels;
import dev.sluice.proxy.upstream.BrokerClient;
import dev.sluice.proxy.upstream.BrokerRouteVerifier;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.ReferenceCountUtil;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Forwards one client's requests to a broker.
 *
 * <p>The upstream connection is opened on the first valid request, so non-Kafka traffic never
 * reaches a broker.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class BrokerConnection {

  private static final Logger LOG = LoggerFactory.getLogger(BrokerConnection.class);

  /** Larger than the default socket buffers of Kafka's brokers and producers. */
  private static final int ACKS_ZERO_SOCKET_BUFFER_BYTES = 256 * 1024;

  /** The default request timeout of Kafka's clients, which would wait as long for a busy broker. */
  private static final Duration LOOKUP_TIMEOUT = Duration.ofSeconds(30);

  interface Listener extends ConnectionErrorListener {
    /**
     * Adds the handlers to a new broker channel. The last one must be the one that reads responses.
     */
    void onBrokerConnected(SocketChannel channel, FilterOriginatedRequestHandler filterRequests);

    /** Called after a connect, before the first request is forwarded. */
    void onBrokerReady();

    /** Called when an {@code acks=0} request has completed. */
    void onServed();

    /** Called when the number of in-flight requests has decreased. */
    void onRequestsCompleted();

    /** Called when the result of {@link BrokerConnection#isOutputComplete} may have changed. */
    void onBrokerOutputChanged();
  }

  private record BrokerChannel(
      SocketChannel channel,
      BrokerRouteVerifier route,
      FilterOriginatedRequestHandler filterRequests,
      GracefulChannelCloser closer) {}

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final ReadController reads;
  private final Listener listener;

  private volatile @Nullable BrokerChannel upstream;

  /** The latest connection attempt. Results of earlier attempts are discarded. */
  private @Nullable Future<Channel> connectFuture;

  /** Equals {@link #connectFuture} while the attempt waits for the {@link ReconnectBarrier}. */
  private @Nullable Future<Channel> delayedConnect;

  /** Whether the next request waits for a lookup or for discovery. */
  private boolean waiting;

  private int pendingAcksZero;

  /** Whether a filter's request can be written without splitting a client request. */
  private boolean atFrameBoundary = true;

  /** Whether {@code acks=0} requests were sent on the current upstream connection. */
  private boolean sentAcksZero;

  private @Nullable Runnable onRequestsProcessed;

  BrokerConnection(
      ConnectionState state,
      InFlightRequests inFlight,
      ClientInfo clientInfo,
      ReadController reads,
      Listener listener) {
    this.state = state;
    this.inFlight = inFlight;
    this.clientInfo = clientInfo;
    this.reads = reads;
    this.listener = listener;
  }

  boolean isConnected() {
    return upstream != null;
  }

  /** Returns the current channel. The broker must be connected. */
  SocketChannel channel() {
    return requireNonNull(upstream).channel();
  }

  /** Returns the current channel, if any. Thread-safe. */
  Optional<SocketChannel> currentChannel() {
    return Optional.ofNullable(upstream).map(BrokerChannel::channel);
  }

  boolean isConnecting() {
    return connectFuture != null || waiting;
  }

  /**
   * Returns whether a request can be forwarded now. Otherwise starts to connect or to verify the
   * route.
   */
  boolean ensureReady(short apiKey, short apiVersion) {
    return !waiting
        && ensureConnected()
        && checkRoute(requireNonNull(upstream), apiKey, apiVersion);
  }

  /** Returns whether the broker is connected. Otherwise starts to connect. */
  boolean ensureConnected() {
    if (upstream != null) {
      return true;
    }
    if (connectFuture == null) {
      reads.pause(PauseReason.CONNECTING);
      connectInOrder();
    }
    return false;
  }

  private void connectInOrder() {
    state
        .context()
        .reconnectBarrier()
        .find(key())
        .ifPresentOrElse(this::connectAfter, this::connect);
  }

  private ConnectionDrainKey key() {
    return clientInfo.connectionKey(0, state.nodeId(), state.remoteAddress());
  }

  /** Counts the delay as a connection attempt, so that a close waits for the buffered requests. */
  private void connectAfter(CompletionStage<Void> barrier) {
    Future<Channel> delayed = state.eventLoop().newPromise();
    connectFuture = delayed;
    delayedConnect = delayed;
    var _ = barrier.thenRunAsync(() -> endDelay(delayed), state.eventLoop());
  }

  private void endDelay(Future<Channel> delayed) {
    if (delayed.equals(connectFuture)) {
      connect();
    }
  }

  /** Stops waiting for the {@link ReconnectBarrier} after the given time at the latest. */
  void limitConnectDelay(long timeoutNanos) {
    var delayed = delayedConnect;
    if (delayed != null && delayed.equals(connectFuture)) {
      var _ =
          state.eventLoop().schedule(() -> endDelay(delayed), timeoutNanos, TimeUnit.NANOSECONDS);
    }
  }

  private boolean checkRoute(BrokerChannel current, short apiKey, short apiVersion) {
    var cluster = state.context().upstream();
    if (state.nodeId().isPresent()) {
      current.route().checkAddresses(state.nodeId().getAsInt(), cluster.brokers().addresses());
    }
    boolean metadataAllowed = clientInfo.hasAuthenticated() || cluster.allowsAnonymousMetadata();
    var action = current.route().actionFor(apiKey, apiVersion, metadataAllowed, cluster.identity());
    if (action != BrokerRouteVerifier.Action.FORWARD && !inFlight.isEmpty()) {
      reads.pause(PauseReason.AWAITING_RESPONSES); // Resumed after each response.
      return false;
    }
    switch (action) {
      case FORWARD -> {}
      case VERIFY -> requestMetadata(lookup -> closeIfFailed(current.route(), lookup));
      case RECONNECT -> reconnect(current);
      case REJECT ->
          listener.onCloseRequired(
              DisconnectCause.UPSTREAM_UNREACHABLE,
              state.nodeId().getAsInt() == NodeAddressMapping.UNASSIGNED
                  ? "port " + state.localPort() + " does not belong to a live broker"
                  : target() + " is offline, does not exist, or is not exposed by any gateway");
    }
    return action == BrokerRouteVerifier.Action.FORWARD;
  }

  /**
   * Verifies the route after the broker has accepted a SASL login, but before the client learns of
   * it. Closing a misrouted connection any later would lose the client's {@code acks=0} requests.
   *
   * @param completeLogin called after the verification, unless the connection was closed
   * @return false if the login need not wait, in which case the callback is not called
   */
  boolean maybeVerifyRouteBeforeLogin(Runnable completeLogin) {
    var route = requireNonNull(upstream).route();
    boolean verified =
        route.isVerified() && state.context().upstream().identity().isVerified(route);
    if (verified || waiting || !clientInfo.needsReroutingBeforeLogin()) {
      return false;
    }
    requestMetadata(
        lookup -> {
          closeIfFailed(route, lookup);
          if (route.isMisrouted()) {
            closeMisrouted(route, "It has sent no records, but may log an authentication error");
          } else if (!state.isClosing()) {
            completeLogin.run();
          }
        });
    return true;
  }

  /**
   * Closes the connection if the login that has failed was at a server that stands in for the
   * requested broker. That server may belong to another cluster with other users, and clients give
   * up after a rejected login. With a wrong password, they get the error from the right broker.
   */
  void closeIfLoginWasMisrouted() {
    var route = requireNonNull(upstream).route();
    if (!route.isVerified() && state.context().upstream().clusterId().isPresent()) {
      listener.onCloseRequired(
          DisconnectCause.UPSTREAM_UNREACHABLE,
          "%s cannot be reached, and the bootstrap server %s has rejected the client's login"
              .formatted(target(), route.endpoint()));
    }
  }

  /** Pauses reads from the client until the future completes. Does nothing if already waiting. */
  void pauseUntil(Future<?> future) {
    if (startWaiting()) {
      future.addListener(_ -> state.eventLoop().execute(this::stopWaiting));
    }
  }

  /**
   * Sends a Metadata request on the idle upstream connection, and verifies the cluster and the
   * route with the response. Pauses reads from the client meanwhile. Does nothing if already
   * waiting.
   *
   * @param callback not called if the broker is refused, which closes the connection, or if a
   *     reload has replaced the upstream connection in the meantime
   */
  void requestMetadata(Consumer<Future<ClusterMetadata>> callback) {
    var current = requireNonNull(upstream);
    if (startWaiting()) {
      // Deferred so that preceding bytes of the current chunk are forwarded first.
      Runnable send = () -> state.eventLoop().execute(() -> sendMetadata(current, callback));
      var ready = state.context().upstream().beforeVerification();
      if (ready.isDone()) {
        send.run();
      } else {
        ready.addListener(_ -> send.run());
      }
    }
  }

  private boolean startWaiting() {
    boolean started = !waiting;
    waiting = true;
    reads.pause(PauseReason.CONNECTING);
    return started;
  }

  private void stopWaiting() {
    waiting = false;
    reads.resume(PauseReason.CONNECTING);
    listener.onBrokerOutputChanged();
  }

  private void sendMetadata(BrokerChannel current, Consumer<Future<ClusterMetadata>> callback) {
    reads.forceBrokerReads();
    Future<ClusterMetadata> lookup =
        inFlight.awaitsBrokerResponse()
            ? current
                .channel()
                .eventLoop()
                .newFailedFuture(
                    new IOException("the connection is waiting for an earlier response"))
            : BrokerClient.probe(
                current.channel(),
                MetadataProbeCodec::metadataRequest,
                BrokerConnection::parseLookup,
                LOOKUP_TIMEOUT);
    lookup.addListener(
        _ -> {
          if (current.equals(upstream)
              && (!lookup.isSuccess() || verify(current.route(), lookup.getNow()))) {
            callback.accept(lookup);
          }
          stopWaiting();
        });
  }

  private static ClusterMetadata parseLookup(ByteBuf response) throws MalformedFrameException {
    var metadata = MetadataProbeCodec.parse(response);
    // During a SASL exchange, Kafka sends an empty response before it closes the connection.
    if (metadata.brokers().isEmpty() && metadata.clusterId().isEmpty()) {
      throw new MalformedFrameException(
          MetadataProbeCodec.API_KEY, MetadataProbeCodec.VERSION, "it lists no broker");
    }
    return metadata;
  }

  private void closeIfFailed(BrokerRouteVerifier route, Future<ClusterMetadata> lookup) {
    if (!lookup.isSuccess()) {
      listener.onCloseRequired(
          DisconnectCause.UPSTREAM_UNREACHABLE,
          "cannot get metadata from %s: %s"
              .formatted(route.endpoint(), lookup.cause().getMessage()));
    }
  }

  /** Returns false if the broker belongs to another cluster, and closes the connection. */
  private boolean verify(BrokerRouteVerifier route, ClusterMetadata metadata) {
    var cluster = state.context().upstream();
    var refusal = cluster.verify(route, metadata);
    if (refusal.isPresent()) {
      listener.onCloseRequired(DisconnectCause.WRONG_CLUSTER, refusal.get());
      return false;
    }
    if (!route.isVerified()) {
      cluster.brokers().update(metadata.brokers());
      cluster.addressListener().onBrokerList(metadata.brokers());
      int nodeId = resolveNodeId();
      // No address is kept for a broker that no gateway exposes, so reconnecting would not reach
      // it.
      route.onVerified(
          cluster.brokers().addresses().containsKey(nodeId)
              ? metadata.brokers().get(nodeId)
              : null);
    }
    return true;
  }

  /** Returns the requested node. An automatic port may have got one since the client connected. */
  private int resolveNodeId() {
    if (state.nodeId().getAsInt() == NodeAddressMapping.UNASSIGNED) {
      state.setNodeId(state.gateway().nodeIdAt(state.localPort()));
    }
    return state.nodeId().getAsInt();
  }

  /** Makes the client reconnect, because a SASL session cannot be moved to another broker. */
  private void closeMisrouted(BrokerRouteVerifier route, String impact) {
    listener.onCloseRequired(
        DisconnectCause.REROUTED,
        "the client authenticated with %s before the address of %s was known; it will reach that broker when it reconnects. %s%s"
            .formatted(
                route.endpoint(),
                target(),
                impact,
                state.context().config().discoveryProperties().isPresent()
                    ? ""
                    : ". Set discovery.propertiesFile for the target cluster to avoid this"));
  }

  private void reconnect(BrokerChannel current) {
    if (clientInfo.hasAuthenticated()) {
      closeMisrouted(
          current.route(),
          "Any records that it sent on this connection with acks=0 or retries=0 are lost");
      return;
    }
    upstream = null;
    reads.pause(PauseReason.CONNECTING);
    reads.detachBroker();
    closeReplaced(current);
    connect();
  }

  private void connect() {
    var cluster = state.context().upstream();
    var attempt =
        state.nodeId().isEmpty()
            ? cluster.connect(state.nodeId(), state.eventLoop())
            : cluster.connect(this::resolveNodeId, state.eventLoop());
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
      listener.onCloseRequired(
          DisconnectCause.UPSTREAM_UNREACHABLE,
          "cannot connect to %s: %s".formatted(target(), attempt.cause().getMessage()));
    } else if (state.isClosing()) {
      discard(attempt);
    } else {
      attach((SocketChannel) attempt.getNow());
      listener.onBrokerReady();
      reads.resume(PauseReason.CONNECTING);
    }
    listener.onBrokerOutputChanged();
  }

  /** Describes what the client asked to connect to. */
  private String target() {
    if (state.nodeId().isEmpty()) {
      return "any bootstrap server";
    }
    int nodeId = state.nodeId().getAsInt();
    return nodeId == NodeAddressMapping.UNASSIGNED
        ? "the broker for port " + state.localPort()
        : "broker " + nodeId;
  }

  /** Closes the channel of a connection attempt that is no longer needed. */
  static void discard(Future<Channel> attempt) {
    if (attempt.isSuccess()) {
      attempt.getNow().close();
    }
  }

  private void attach(SocketChannel channel) {
    sentAcksZero = false;
    var filterRequests =
        new FilterOriginatedRequestHandler(
            state, inFlight, reads, channel, () -> atFrameBoundary, listener);
    var closer =
        new GracefulChannelCloser(
            channel, state.context().idleTimeout(), listener::onBrokerOutputChanged);
    listener.onBrokerConnected(channel, filterRequests);
    upstream = new BrokerChannel(channel, BrokerRouteVerifier.of(channel), filterRequests, closer);
    reads.attachBroker(channel, filterRequests::hasPendingRequests);
  }

  /** Gracefully closes a channel that has been replaced, discarding further responses. */
  private static void closeReplaced(BrokerChannel replaced) {
    var pipeline = replaced.channel().pipeline();
    pipeline.replace(pipeline.last(), null, new DiscardHandler(replaced.closer()));
    replaced.closer().close();
  }

  /**
   * Updates the broker channel after the client connection has switched to another generation.
   * Restarts a connect in progress with the new settings; otherwise adopts {@code newChannel}, if
   * any, abandoning the responses due on the old channel.
   *
   * @param newChannel the replacement upstream channel, or null to keep the current one
   */
  void onContextSwitched(@Nullable SocketChannel newChannel) {
    var previous = upstream;
    if (connectFuture != null) {
      connectInOrder();
    } else if (newChannel != null) {
      inFlight.abandonBrokerResponses();
      reads.detachBroker();
      attach(newChannel);
      if (previous != null) {
        closeReplaced(previous);
      }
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
      throw new IllegalStateException("The broker connection is not established");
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
                  listener.onUpstreamError(failure);
                }
                onAcksZeroWritten(completedAcksZero);
              });
    }
    if (!channel.isWritable()) {
      reads.pause(PauseReason.UPSTREAM_UNWRITABLE);
    }
  }

  /** Runs an action when the bytes forwarded so far have been written or have failed. */
  void afterWrites(Runnable action) {
    channel().write(Unpooled.EMPTY_BUFFER).addListener(_ -> action.run());
  }

  /** Counts an {@code acks=0} request as in flight until it is written. */
  void onAcksZeroRead() {
    if (!sentAcksZero) {
      limitSocketBuffers();
    }
    pendingAcksZero++;
    sentAcksZero = true;
    clientInfo.onAcksZeroRequest();
  }

  /**
   * Only full socket buffers slow down an {@code acks=0} producer, and the kernel would grow them
   * to many megabytes. A broker may need longer for such a backlog than the {@link
   * ReconnectBarrier} can wait.
   */
  private void limitSocketBuffers() {
    if (state.clientChannel().isActive()) {
      state.clientChannel().config().setReceiveBufferSize(ACKS_ZERO_SOCKET_BUFFER_BYTES);
    }
    if (upstream != null && upstream.channel().isActive()) {
      upstream.channel().config().setSendBufferSize(ACKS_ZERO_SOCKET_BUFFER_BYTES);
    }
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
      reads.forceBrokerReads();
      upstream.closer().close();
    }
  }

  /**
   * Makes the client's next connection wait until the broker has processed the {@code acks=0}
   * requests of this one, if there are any. See {@link ReconnectBarrier}.
   *
   * @param timeoutNanos when to end the wait even if the broker has not closed this connection
   */
  void delayReconnect(long timeoutNanos) {
    if (upstream == null || !sentAcksZero || timeoutNanos == 0) {
      return;
    }
    var processed = new CompletableFuture<Void>();
    var timer =
        state
            .eventLoop()
            .schedule(
                () -> {
                  maybeLogBacklog(Duration.ofNanos(timeoutNanos));
                  processed.complete(null);
                },
                timeoutNanos,
                TimeUnit.NANOSECONDS);
    upstream
        .channel()
        .closeFuture()
        .addListener(
            _ -> {
              timer.cancel(false);
              processed.complete(null);
            });
    state.context().reconnectBarrier().add(key(), processed);
  }

  /** Logs a warning unless the connection is still open only because its client is idle. */
  private void maybeLogBacklog(Duration timeout) {
    if (state.isClientInputClosed() || pendingAcksZero > 0) {
      LOG.atWarn()
          .addKeyValue("virtualCluster", state.context().name())
          .addKeyValue("client", state.remoteAddress())
          .addKeyValue("clientId", clientInfo.clientId())
          .log(
              "The broker did not process all acks=0 requests of a drained connection within {}; records that the producer sends after reconnecting may be reordered",
              DurationFormat.format(timeout));
    }
  }

  /**
   * Handles the broker's EOF and returns whether {@link #awaitRequestsProcessed} was waiting for
   * it.
   */
  boolean consumeExpectedEof() {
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
    if (state.isDeregistered()) {
      return;
    }
    listener.onServed();
    pendingAcksZero -= count;
    state.metrics().recordCompleted(count);
    state.interceptor().onAcksZeroWritten(count);
    listener.onRequestsCompleted();
  }

  void setAtFrameBoundary(boolean atFrameBoundary) {
    this.atFrameBoundary = atFrameBoundary;
  }

  /** Sends a filter's own request at the next frame boundary. The broker must be connected. */
  void sendFilterRequest(ByteBuf frame, CompletableFuture<ByteBuf> response) {
    requireNonNull(upstream).filterRequests().send(frame, response);
  }

  void flush() {
    if (upstream != null) {
      upstream.filterRequests().maybeWrite();
      upstream.channel().flush();
    }
  }

  /** Returns whether nothing more will be written to the broker. */
  boolean isOutputComplete() {
    return connectFuture == null && (upstream == null || upstream.closer().isOutputComplete());
  }

  void onInputClosed() {
    if (upstream != null) {
      upstream.closer().onInputClosed();
    }
  }

  void shutdownOutput() {
    if (upstream != null) {
      upstream.closer().shutdownOutput();
    }
  }

  void close() {
    if (upstream != null) {
      upstream.closer().close();
    }
  }

  void closeWithShortTimeout() {
    if (upstream != null) {
      upstream.closer().closeWithShortTimeout();
    }
  }

  private static final class DiscardHandler extends ChannelInboundHandlerAdapter {
    private final GracefulChannelCloser closer;

    DiscardHandler(GracefulChannelCloser closer) {
      this.closer = closer;
    }

    @Override
    public void channelRead(ChannelHandlerContext ctx, Object message) {
      ReferenceCountUtil.release(message);
    }

    @Override
    public void userEventTriggered(ChannelHandlerContext ctx, Object event) {
      if (SocketChannels.isEndOfInput(event)) {
        closer.onInputClosed();
      }
    }

    @Override
    public void exceptionCaught(ChannelHandlerContext ctx, Throwable failure) {
      ctx.close(); // A broker that receives EOF while responding may reset the connection.
    }
  }
}
