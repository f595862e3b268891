package dev.sluice.proxy.connection;

import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.protocol.ApiRegistry;
import dev.sluice.proxy.cluster.Generation;
import dev.sluice.proxy.config.NetworkConfig;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.connection.RemainingConnection.BlockedBy;
import dev.sluice.proxy.listener.GatewayEndpoint;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.net.AcceptedConnection;
import dev.sluice.proxy.net.ProxyProtocolDetector;
import io.netty.buffer.ByteBuf;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * A client connection together with the upstream connection that serves it.
 *
 * <p>Holds the current generation and decides whether the client is read. {@link BrokerConnection}
 * writes requests, {@link ResponseWriter} writes responses, {@link GenerationSwitch} handles drains
 * and reloads, and {@link ConnectionCloser} closes both channels.
 *
 * <p>Both channels share one event loop. Methods must be called on it unless noted otherwise.
 */
public final class ClientConnection {

  /** A reason to suspend reads from the client. */
  enum PauseReason {
    CONNECTING(1),
    UPSTREAM_UNWRITABLE(2),
    IN_FLIGHT_FULL(4),
    QUIESCING(8),
    FILTERING(16);

    private final int bit;

    PauseReason(int bit) {
      this.bit = bit;
    }
  }

  private final OptionalInt nodeId;
  private final SocketChannel clientChannel;
  private final InFlightRequests inFlight = new InFlightRequests();
  private final PartialFrameTracker requestProgress = new PartialFrameTracker();
  private final PartialFrameTracker responseProgress = new PartialFrameTracker();
  private final ClientInfo clientInfo;
  private final ResponseWriter responseWriter;
  private final BrokerConnection brokerConnection;
  private final ConnectionCloser closer;
  private final GenerationSwitch generationSwitch;
  private final ConnectionFilters filters;
  private final RequestHandler requestHandler;

  private NodeAddressMapping gateway;
  private volatile InetSocketAddress remoteAddress;
  private int pauseMask;

  /** Whether a task that clears {@link PauseReason#QUIESCING} is scheduled. */
  private boolean resumePending;

  private volatile Generation generation;
  private volatile long lastActivityNanos = System.nanoTime();

  ClientConnection(Generation generation, GatewayEndpoint endpoint, AcceptedConnection accepted) {
    this.generation = generation;
    this.gateway = endpoint.gateway();
    this.nodeId = endpoint.nodeIdFor(accepted);
    this.clientChannel = accepted.channel();
    this.remoteAddress = accepted.remoteAddress();
    this.clientInfo = new ClientInfo(nodeId);
    this.filters = new ConnectionFilters(this);
    this.responseWriter = new ResponseWriter(this);
    this.brokerConnection = new BrokerConnection(this);
    this.closer = new ConnectionCloser(this);
    this.generationSwitch = new GenerationSwitch(this);
    this.requestHandler = new RequestHandler(this, generation.limits());
    if (endpoint.sniHosts().isEmpty()) {
      ProxyProtocolDetector.maybeInstall(
          clientChannel, gateway.proxyProtocol(), this::setRemoteAddress, this::reject);
    }
    generation.tlsContexts().addSslHandler(clientChannel, gateway, generation.network());
    clientChannel.pipeline().addLast(requestHandler);
  }

  /** Returns the generation that currently serves this connection. Thread-safe. */
  Generation generation() {
    return generation;
  }

  NodeAddressMapping gateway() {
    return gateway;
  }

  /** Returns the requested node, or empty for a bootstrap connection. */
  OptionalInt nodeId() {
    return nodeId;
  }

  public SocketChannel clientChannel() {
    return clientChannel;
  }

  /** Returns the client's address, from the PROXY protocol header if present. Thread-safe. */
  public InetSocketAddress remoteAddress() {
    return remoteAddress;
  }

  private void setRemoteAddress(InetSocketAddress address) {
    remoteAddress = address;
  }

  private void reject(String reason) {
    close(DisconnectCause.BAD_REQUEST, reason);
  }

  InFlightRequests inFlight() {
    return inFlight;
  }

  PartialFrameTracker requestProgress() {
    return requestProgress;
  }

  PartialFrameTracker responseProgress() {
    return responseProgress;
  }

  public ClientInfo clientInfo() {
    return clientInfo;
  }

  ResponseWriter responseWriter() {
    return responseWriter;
  }

  public BrokerConnection brokerConnection() {
    return brokerConnection;
  }

  ConnectionCloser closer() {
    return closer;
  }

  GenerationSwitch generationSwitch() {
    return generationSwitch;
  }

  ConnectionFilters filters() {
    return filters;
  }

  RequestHandler requestHandler() {
    return requestHandler;
  }

  boolean isClosing() {
    return closer.isClosing();
  }

  /** Describes what currently keeps this connection from draining. */
  public RemainingConnection describeRemaining(long nowNanos) {
    boolean awaitingResponse = inFlight.hasPendingResponse();
    long position = awaitingResponse ? inFlight.respondedPosition() : inFlight.writtenPosition();
    boolean hasInFlight = !inFlight.isEmpty();
    var waitTime =
        Duration.ofNanos(
            nowNanos - (hasInFlight ? inFlight.receivedNanos(position) : lastActivityNanos));
    var api =
        hasInFlight
            ? Optional.of(ApiRegistry.name(inFlight.apiKey(position)))
            : Optional.<String>empty();
    BlockedBy blockedBy;
    if (brokerConnection.isConnecting()) {
      blockedBy = BlockedBy.BROKER;
    } else if (hasInFlight) {
      blockedBy = awaitingResponse ? BlockedBy.ANSWER : BlockedBy.READING;
    } else {
      blockedBy = closer.isClientOutputComplete() ? BlockedBy.CLIENT : BlockedBy.TURN;
    }
    return new RemainingConnection(
        clientInfo.clientId(), remoteAddress, blockedBy, api, waitTime, inFlightCount());
  }

  /** Returns the number of in-flight requests, including unwritten {@code acks=0} requests. */
  int inFlightCount() {
    return inFlight.size() + brokerConnection.pendingAcksZero();
  }

  /**
   * Quiesces and closes the connection, or tightens the deadline if already quiescing. Thread-safe.
   */
  public void quiesce(QuiesceOptions options) {
    clientChannel.eventLoop().execute(() -> generationSwitch.quiesceAndClose(options));
  }

  /** Moves the deadline earlier if the connection is quiescing. Thread-safe. */
  public void tightenDeadline(QuiesceOptions options) {
    clientChannel.eventLoop().execute(() -> generationSwitch.tightenDeadline(options));
  }

  /**
   * Moves this connection to another generation without disconnecting the client. Thread-safe.
   *
   * <p>A new upstream connection is opened first if needed. Reads are then suspended until nothing
   * is in flight, the generation is replaced, and reads resume.
   *
   * <p>The switch is impossible if the gateway was removed, or if the upstream settings changed and
   * the client has authenticated or no broker is reachable. The connection is then drained instead.
   * A closing connection is not switched, and a newer switch replaces a pending one.
   *
   * @param options the deadlines; the mode is ignored
   */
  public void switchTo(Generation next, QuiesceOptions options) {
    clientChannel.eventLoop().execute(() -> generationSwitch.switchTo(next, options));
  }

  /**
   * Closes the connection immediately. Thread-safe.
   *
   * @return a future that completes once the lost requests have been reported to the generation
   */
  public Future<?> forceClose() {
    return clientChannel
        .eventLoop()
        .submit(
            () -> {
              generationSwitch.expireDeadline();
              closer.forceClose();
            });
  }

  /** Closes the connection if an idle or partial frame timeout has expired. Thread-safe. */
  public void checkTimeouts(long nowNanos, NetworkConfig networkConfig) {
    if (closer.mayHaveTimedOut(nowNanos, networkConfig)) {
      clientChannel.eventLoop().execute(() -> closer.closeIfTimedOut(nowNanos, networkConfig));
    }
  }

  /** Closes both channels gracefully, and logs the reason unless it is null. */
  void close(DisconnectCause cause, @Nullable String reason) {
    closer.close(cause, reason);
  }

  void recordActivity(long nowNanos) {
    lastActivityNanos = nowNanos;
  }

  /** Returns the {@link System#nanoTime} of the last activity on either channel. */
  long lastActivityNanos() {
    return lastActivityNanos;
  }

  boolean isQuiescing() {
    return isPausedFor(PauseReason.QUIESCING);
  }

  private boolean isPausedFor(PauseReason reason) {
    return (pauseMask & reason.bit) != 0;
  }

  void pause(PauseReason reason) {
    pauseMask |= reason.bit;
    updateAutoRead();
  }

  /**
   * Clears a pause and processes buffered requests. A failure closes the connection, because
   * callers are often future listeners, where an exception would be lost.
   */
  void resume(PauseReason reason) {
    if (isPausedFor(reason)) {
      pauseMask &= ~reason.bit;
      if (generationSwitch.isDispatching()) {
        // The quiescing state machine is not reentrant, and parsing a request calls into it.
        clientChannel.eventLoop().execute(this::parseBufferedRequests);
      } else {
        parseBufferedRequests();
      }
    }
  }

  private void parseBufferedRequests() {
    try {
      requestHandler.consumeBuffered();
      brokerConnection.flush();
      updateAutoRead();
      onReadComplete();
    } catch (RuntimeException | Error e) {
      closer.onClientError(e);
    }
  }

  /** Suspends reads after the current frame. */
  void stopReading() {
    resumePending = false;
    pause(PauseReason.QUIESCING);
  }

  /** Resumes reads, starting with buffered requests. */
  void resumeReading() {
    resumePending = true;
    // Deferred because buffered requests would reenter the calling state machine.
    clientChannel
        .eventLoop()
        .execute(
            () -> {
              if (resumePending) {
                resumePending = false;
                resume(PauseReason.QUIESCING);
              }
            });
  }

  /** Applies the pauses. A partially forwarded frame is read to its end even while quiescing. */
  void updateAutoRead() {
    int otherPauses = pauseMask & ~PauseReason.QUIESCING.bit;
    boolean autoRead =
        isClosing() || (otherPauses == 0 && (!isQuiescing() || requestHandler.isWithinFrame()));
    if (autoRead && !clientChannel.config().isAutoRead()) {
      requestProgress.onReadResumed(System.nanoTime());
    }
    clientChannel.config().setAutoRead(autoRead);
  }

  void onReadComplete() {
    if (isQuiescing()) {
      updateAutoRead();
    }
    generationSwitch.onReadComplete();
    closer.maybeClose();
  }

  /**
   * Replaces the generation. No request may be in flight.
   *
   * @param newUpstream the replacement upstream channel, or null to keep the current one
   */
  void switchGeneration(
      Generation next, NodeAddressMapping gateway, @Nullable SocketChannel newUpstream) {
    this.generation = next;
    this.gateway = gateway;
    next.connections().onSwitchedIn(this);
    requestHandler.setLimits(next.limits());
    brokerConnection.switchGeneration(next, newUpstream);
  }

  /** Clears the backpressure of the previous upstream channel. */
  void onUpstreamReplaced() {
    pauseMask &= ~PauseReason.UPSTREAM_UNWRITABLE.bit;
    updateAutoRead();
  }

  ByteBuf allocateBuffer(int capacity) {
    return clientChannel.alloc().buffer(capacity);
  }
}
