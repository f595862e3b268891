// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.forward;

import static java.util.Objects.requireNonNull;

import dev.sluice.proxy.lifecycle.DurationFormat;
import dev.sluice.proxy.protocol.MessageCodec;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.connection.forward.ReadController.PauseReason;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ClientRoute;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import dev.sluice.proxy.runtime.connection.state.SharedConnectionContext;
import dev.sluice.proxy.runtime.login.BrokerLogin;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.DiscardHandler;
import dev.sluice.proxy.runtime.net.GracefulChannelCloser;
import dev.sluice.proxy.runtime.net.NettyFutures;
import dev.sluice.proxy.runtime.net.SocketChannels;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.proxy.runtime.upstream.BrokerClient;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Function;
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
public final class BrokerConnection {

  private static final Logger LOG = LoggerFactory.getLogger(BrokerConnection.class);

  /** Larger than the default socket buffers of Kafka's brokers and producers. */
  private static final int ACKS_ZERO_SOCKET_BUFFER_BYTES = 256 * 1024;

  /** With a longer round trip, that buffer would limit a producer to less than about 20 MB/s. */
  private static final Duration MAX_ROUND_TRIP_FOR_FIXED_BUFFER = Duration.ofMillis(15);

  /** By then, Kafka has fenced a stalled broker, and its clients have given up on it. */
  private static final Duration MAX_BACKLOG_WAIT = Duration.ofSeconds(30);

  private record BrokerChannel(
      SocketChannel channel,
      FilterOriginatedRequestHandler filterRequests,
      GracefulChannelCloser closer) {}

  private final ConnectionState state;
  private final InFlightRequests inFlight;
  private final ClientInfo clientInfo;
  private final ReadController reads;

  /** Adds the handler that reads responses to a new channel. */
  private final Consumer<SocketChannel> initializer;

  private volatile @Nullable BrokerChannel upstream;

  /** The latest connection attempt. Results of earlier attempts are discarded. */
  private @Nullable Future<Channel> connectFuture;

  /** Equals {@link #connectFuture} while the attempt waits for the {@link ReconnectBarrier}. */
  private @Nullable Future<Channel> delayedConnect;

  /** The number of futures that the next request waits for; see {@link #pauseUntil}. */
  private int waits;

  private int pendingAcksZero;
  private int failedAcksZero;

  /** Whether a filter's request can be written without splitting a client request. */
  private boolean atFrameBoundary = true;

  /** Whether {@code acks=0} requests were sent on the current upstream connection. */
  private boolean sentAcksZero;

  BrokerConnection(
      ConnectionState state,
      InFlightRequests inFlight,
      ClientInfo clientInfo,
      ReadController reads,
      Consumer<SocketChannel> initializer) {
    this.initializer = initializer;
    this.state = state;
    this.inFlight = inFlight;
    this.clientInfo = clientInfo;
    this.reads = reads;
  }

  public boolean isConnected() {
    return upstream != null;
  }

  /** Returns the current channel. The broker must be connected. */
  public SocketChannel channel() {
    return requireNonNull(upstream).channel();
  }

  /** Returns the current channel, if any. Thread-safe. */
  public Optional<SocketChannel> currentChannel() {
    return Optional.ofNullable(upstream).map(BrokerChannel::channel);
  }

  public boolean isConnecting() {
    return connectFuture != null || waits > 0;
  }

  /** Returns whether a request can be written now. Starts to connect if there is no channel. */
  public boolean isReady() {
    if (upstream == null && connectFuture == null) {
      reads.pause(PauseReason.CONNECTING);
      connectInOrder();
      return false;
    }
    if (isConnecting()) {
      reads.pause(PauseReason.CONNECTING);
      return false;
    }
    return true;
  }

  private void connectInOrder() {
    state
        .context()
        .reconnectBarrier()
        .find(ClientRoute.of(state, clientInfo))
        .ifPresentOrElse(this::connectAfter, this::connect);
  }

  /** Counts the delay as a connection attempt, so that a close waits for the buffered requests. */
  private void connectAfter(CompletionStage<Void> barrier) {
    Future<Channel> delayed = state.eventLoop().newPromise();
    connectFuture = delayed;
    delayedConnect = delayed;
    UnexpectedErrors.watch(barrier.thenRunAsync(() -> endDelay(delayed), state.eventLoop()));
  }

  private void endDelay(Future<Channel> delayed) {
    if (delayed.equals(connectFuture)) {
      connect();
    }
  }

  /** Stops waiting for the {@link ReconnectBarrier} after the given time at the latest. */
  public void limitConnectDelay(long timeoutNanos) {
    var delayed = delayedConnect;
    if (delayed != null && delayed.equals(connectFuture)) {
      var _ =
          state
              .eventLoop()
              .schedule(
                  UnexpectedErrors.guard(() -> endDelay(delayed)),
                  timeoutNanos,
                  TimeUnit.NANOSECONDS);
    }
  }

  /** Pauses reads from the client, and forwards no further request, until the future completes. */
  public void pauseUntil(Future<?> future) {
    waits++;
    reads.pause(PauseReason.CONNECTING);
    future.addListener(_ -> state.eventLoop().execute(this::endWait));
  }

  private void endWait() {
    waits--;
    reads.resume(PauseReason.CONNECTING);
    state.closer().onProgress();
  }

  /** Returns the requested node. An automatic port may have got one since the client connected. */
  public int resolveNodeId() {
    if (state.nodeId().getAsInt() == NodeAddressMapping.UNASSIGNED) {
      state.setNodeId(state.gateway().nodeIdAt(state.localPort()));
    }
    return state.nodeId().getAsInt();
  }

  /**
   * Replaces an idle channel that leads to the wrong broker, or cannot have the client's login.
   *
   * @return the attempt, whose failure closes the client's connection
   */
  public Future<Channel> reconnect() {
    var previous = requireNonNull(upstream);
    upstream = null;
    reads.pause(PauseReason.CONNECTING);
    reads.detachBroker();
    var attempt = connect();
    closeReplaced(previous);
    return attempt;
  }

  private Future<Channel> connect() {
    var attempt = open(state.context());
    connectFuture = attempt;
    return attempt.addListener((Future<Channel> _) -> onConnectComplete(attempt));
  }

  /** Opens a channel with a generation's settings, and logs in if the client's login is known. */
  public Future<Channel> open(SharedConnectionContext context) {
    state.withLogKeys(LOG.atDebug()).log("Connecting to {}", target());
    var cluster = context.upstream();
    var login = clientInfo.loginIn(context.logins());
    var attempt =
        introduce(
            state.nodeId().isEmpty()
                ? cluster.connect(state.nodeId(), login, state.eventLoop())
                : cluster.connect(this::resolveNodeId, login, state.eventLoop()));
    return login.isPresent() ? cluster.logIn(attempt, login.get(), state.eventLoop()) : attempt;
  }

  /** Logs in on the current channel. No request of the client may be forwarded meanwhile. */
  public Future<Channel> logIn(BrokerLogin login) {
    var current = requireNonNull(upstream);
    var cluster = state.context().upstream();
    return cluster.logIn(current.channel(), login, request -> sendLoginRequest(current, request));
  }

  private CompletableFuture<ByteBuf> sendLoginRequest(BrokerChannel target, ByteBuf request) {
    if (!target.equals(upstream) || state.isClosing()) {
      return CompletableFuture.failedFuture(new IOException("the connection is closed"));
    }
    // The broker may still owe a response to a Fetch that the proxy has answered itself. Use the
    // path for filters' requests, which does not mistake that response for the SASL response.
    var response = new CompletableFuture<ByteBuf>();
    target.filterRequests().send(request, response);
    return response.thenApply(MessageCodec::stripLength);
  }

  /**
   * Repeats the client's ApiVersions on a connection that replaces an earlier one. A broker selects
   * metrics subscriptions (KIP-714) by the software that was named on the same connection.
   */
  private Future<Channel> introduce(Future<Channel> attempt) {
    var software = clientInfo.identity();
    if (software.softwareName().isEmpty()) {
      return attempt;
    }
    var name = software.softwareName().get();
    var version = software.softwareVersion().orElse("");
    return NettyFutures.then(
        attempt, state.eventLoop(), channel -> sendApiVersions(channel, name, version));
  }

  private Future<Channel> sendApiVersions(Channel channel, String software, String version) {
    Function<ByteBufAllocator, ByteBuf> request =
        alloc -> MetadataProbeCodec.introduction(clientInfo.clientId(), software, version, alloc);
    var response = BrokerClient.exchange(channel, request);
    return NettyFutures.map(response, state.eventLoop(), _ -> channel);
  }

  private void onConnectComplete(Future<Channel> attempt) {
    if (!attempt.equals(connectFuture)) {
      discard(attempt); // Superseded by an attempt for a newer generation.
      return;
    }
    connectFuture = null;
    if (!attempt.isSuccess()) {
      state.close(
          unreachableCause(),
          "cannot connect to %s: %s".formatted(target(), attempt.cause().getMessage()));
    } else if (state.isClosing()) {
      discard(attempt);
    } else {
      attach((SocketChannel) attempt.getNow());
      state.owner().onBrokerConnected();
      reads.resume(PauseReason.CONNECTING);
    }
    state.closer().onProgress();
  }

  /**
   * Returns the cause with which to close a client whose broker cannot be reached. Anyone can
   * connect to the port of a broker that the cluster does not have, so that shows no outage.
   */
  public DisconnectCause unreachableCause() {
    var liveBrokers = state.context().upstream().brokers().liveBrokers();
    if (state.nodeId().isEmpty()
        || liveBrokers.isEmpty()
        || liveBrokers.containsKey(state.nodeId().getAsInt())) {
      return DisconnectCause.UPSTREAM_UNREACHABLE;
    }
    return DisconnectCause.UNKNOWN_BROKER;
  }

  /** Describes what the client asked to connect to. */
  public String target() {
    if (state.nodeId().isEmpty()) {
      return "any bootstrap server";
    }
    int nodeId = state.nodeId().getAsInt();
    return nodeId == NodeAddressMapping.UNASSIGNED
        ? "the broker for port " + state.localPort()
        : "broker " + nodeId;
  }

  /** Closes the channel of a connection attempt that is no longer needed. */
  public static void discard(Future<Channel> attempt) {
    if (attempt.isSuccess()) {
      SocketChannels.reset((SocketChannel) attempt.getNow());
    }
  }

  private void attach(SocketChannel channel) {
    sentAcksZero = false;
    var filterRequests =
        new FilterOriginatedRequestHandler(state, inFlight, reads, channel, () -> atFrameBoundary);
    var closer =
        new GracefulChannelCloser(
            channel, state.context().idleTimeout(), state.closer()::onProgress);
    channel.pipeline().addLast(filterRequests);
    initializer.accept(channel);
    upstream = new BrokerChannel(channel, filterRequests, closer);
    reads.attachBroker(channel, filterRequests::hasPendingRequests);
    state
        .withLogKeys(LOG.atDebug())
        .addKeyValue("broker", channel.remoteAddress())
        .addKeyValue("localAddress", channel.localAddress())
        .log("Connected to the broker");
  }

  /** Gracefully closes a channel that has been replaced, discarding further responses. */
  private void closeReplaced(BrokerChannel replaced) {
    var pipeline = replaced.channel().pipeline();
    pipeline.replace(pipeline.last(), null, new DiscardHandler(replaced.closer()));
    close(replaced);
  }

  /** Returns whether the broker has received nothing but ApiVersions and SASL requests. */
  boolean hasCarriedOnlyHandshake() {
    return !state.hasEverAuthenticated() || !clientInfo.hasSentRegularRequest();
  }

  /**
   * The side that sends the first FIN keeps the local port for a minute, so clients that never log
   * in could use up the host's ports. A reset frees it at once, and loses nothing of a handshake.
   */
  private void close(BrokerChannel broker) {
    if (hasCarriedOnlyHandshake()) {
      SocketChannels.reset(broker.channel());
    } else if (!clientInfo.isAcksZeroProducer()) {
      broker.closer().resetAfterLinger();
    }
    broker.closer().close();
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
      if (newChannel != null) {
        newChannel.close();
      }
      connectInOrder();
    } else if (newChannel != null) {
      inFlight.abandonBrokerResponses();
      reads.detachBroker();
      boolean hasBacklog = sentAcksZero;
      attach(newChannel);
      if (previous != null && hasBacklog) {
        onFirstAcksZero(); // A reconnect must wait for the backlog too.
        // Requests on the new channel must not overtake those that the broker has not read.
        // It closes the old channel once it has processed everything that precedes the EOF.
        previous.closer().setLinger(MAX_BACKLOG_WAIT);
        pauseUntil(previous.channel().closeFuture());
      }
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
  public void forward(ByteBuf bytes, int completedAcksZero) {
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
                  state.closer().onUpstreamError(failure);
                }
                failedAcksZero += future.isSuccess() ? 0 : completedAcksZero;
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
      onFirstAcksZero();
    }
    pendingAcksZero++;
    clientInfo.onAcksZeroRequest();
  }

  /**
   * Only full socket buffers slow down an {@code acks=0} producer, and the kernel would grow them
   * to many megabytes. A broker may need longer for such a backlog than the {@link
   * ReconnectBarrier} can wait. A distant peer needs the large buffers, and keeps them.
   */
  private void onFirstAcksZero() {
    sentAcksZero = true;
    if (isNearby(state.clientChannel())) {
      state.clientChannel().config().setReceiveBufferSize(ACKS_ZERO_SOCKET_BUFFER_BYTES);
    }
    if (upstream != null && isNearby(upstream.channel())) {
      upstream.channel().config().setSendBufferSize(ACKS_ZERO_SOCKET_BUFFER_BYTES);
    }
  }

  private static boolean isNearby(SocketChannel channel) {
    return channel.isActive()
        && ClientInfo.roundTripNanos(channel) < MAX_ROUND_TRIP_FOR_FIXED_BUFFER.toNanos();
  }

  /**
   * Makes the client's next connection wait until the broker has processed the {@code acks=0}
   * requests of this one, if there are any. See {@link ReconnectBarrier}.
   *
   * @param timeoutNanos when to end the wait even if the broker has not closed this connection
   */
  public void delayReconnect(long timeoutNanos) {
    if (upstream == null || !sentAcksZero || timeoutNanos == 0) {
      return;
    }
    var processed = new CompletableFuture<Void>();
    var timer =
        state
            .eventLoop()
            .schedule(
                UnexpectedErrors.guard(
                    () -> {
                      maybeLogBacklog(Duration.ofNanos(timeoutNanos));
                      processed.complete(null);
                    }),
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
    state.context().reconnectBarrier().add(ClientRoute.of(state, clientInfo), processed);
  }

  /** Logs a warning unless the connection is still open only because its client is idle. */
  private void maybeLogBacklog(Duration timeout) {
    if (state.isClientInputClosed() || pendingAcksZero > 0) {
      state
          .withLogKeys(LOG.atWarn())
          .addKeyValue("clientId", clientInfo.clientId())
          .log(
              "The broker did not process all acks=0 requests of a drained connection within {}; records that the producer sends after reconnecting may be reordered",
              DurationFormat.format(timeout));
    }
  }

  public int pendingAcksZero() {
    return pendingAcksZero;
  }

  /** Returns the number of {@code acks=0} requests whose write has failed. */
  public int failedAcksZero() {
    return failedAcksZero;
  }

  /** Completes an {@code acks=0} request that a filter short-circuited. */
  void onAcksZeroDropped() {
    onAcksZeroWritten(1);
  }

  private void onAcksZeroWritten(int count) {
    if (state.isDeregistered()) {
      return;
    }
    state.markServed();
    pendingAcksZero -= count;
    state.metrics().recordCompleted(count);

    state.closer().onProgress();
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

  public void shutdownOutput() {
    if (upstream != null) {
      upstream.closer().shutdownOutput();
    }
  }

  public void close() {
    if (upstream != null) {
      close(upstream);
    }
  }

  void closeWithShortTimeout() {
    if (upstream != null) {
      upstream.closer().closeWithShortTimeout();
    }
  }
}
