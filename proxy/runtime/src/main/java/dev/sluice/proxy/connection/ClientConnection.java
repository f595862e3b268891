package dev.sluice.proxy.connection;

import dev.sluice.filter.ClientIdentity;
import dev.sluice.lifecycle.quiesce.ConnectionDrainKey;
import dev.sluice.lifecycle.quiesce.QuiesceOptions;
import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.quiesce.QuiesceReport;
import dev.sluice.protocol.ApiRegistry;
import dev.sluice.proxy.config.NetworkConfig;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.connection.UndrainedConnectionInfo.BlockedBy;
import dev.sluice.proxy.listener.GatewayEndpoint;
import dev.sluice.proxy.metrics.DisconnectCause;
import dev.sluice.proxy.net.AcceptedConnection;
import dev.sluice.proxy.net.ProxyProtocolHeaderReader;
import dev.sluice.proxy.net.SocketChannels;
import io.netty.buffer.ByteBuf;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A client connection together with the broker connection that serves it.
 *
 * <pre>
 * client channel: [PROXY protocol] → [TLS] → RequestHandler → [filters] → BrokerConnection
 * broker channel: [TLS] → FilterOriginatedRequestHandler → ResponseHandler
 *                 → [filters] → ResponseWriter
 * </pre>
 *
 * <p>Both pipelines start with a {@link BackpressureHandler}.
 *
 * <p>This class creates the parts from the lowest layer up: state, filters, writers, readers and
 * control. A part calls only the parts passed to its constructor, and reports everything else to
 * its listener, which is implemented here.
 *
 * <p>Both channels share one event loop. Methods must be called on it unless noted otherwise.
 */
public final class ClientConnection {

  private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);

  private final long id;
  private final long connectedAtMs;
  private final Events events = new Events();
  private final InFlightRequests inFlight = new InFlightRequests();
  private final CompletableFuture<Boolean> forceClosed = new CompletableFuture<>();
  private final GatewayEndpoint endpoint;
  private final ConnectionState state;
  private final ClientInfo clientInfo;
  private final ConnectionPermit permit;
  private final ClientAuthentication authentication;
  private final ConnectionTimeouts timeouts;
  private final ConnectionMemory memory;
  private final ReadController reads;
  private final ConnectionFilters filters;
  private final BrokerConnection broker;
  private final ResponseWriter responseWriter;
  private final RequestHandler requestHandler;
  private final ConnectionCloser closer;
  private final ConnectionQuiescer quiescer;
  private final GenerationSwitch generationSwitch;

  /** The handler of the current broker channel. */
  private @Nullable ResponseHandler responseHandler;

  private ConnectionRegistry registry;

  /** The registry before a switch, until the switch has been reported to it. */
  private @Nullable ConnectionRegistry previousRegistry;

  /** The policy against which the connection was last checked. */
  private @Nullable TrustPolicy checkedPolicy;

  /** Whether a drain or an operator has decided to close the connection. */
  private volatile boolean markedClosing;

  /** Whether an operator's request, and not a drain, started the quiescing. */
  private boolean quiescingOnRequest;

  ClientConnection(
      ConnectionRegistry registry,
      ConnectionLimiter limiter,
      GatewayEndpoint endpoint,
      AcceptedConnection accepted) {
    this.registry = registry;
    this.endpoint = endpoint;
    id = registry.context().network().connectionIds().getAsLong();
    connectedAtMs = registry.context().network().clock().millis();
    state = new ConnectionState(registry.context(), endpoint, accepted);
    clientInfo = new ClientInfo();
    permit = new ConnectionPermit(state, limiter, events);
    authentication = new ClientAuthentication(state, clientInfo, permit, events);
    timeouts = new ConnectionTimeouts(state);
    memory =
        new ConnectionMemory(
            state, events::onRequestMemoryGranted, events::onResponseMemoryGranted);
    reads = new ReadController(state, timeouts, memory, events::onReadResumed);

    filters = new ConnectionFilters(state, inFlight, clientInfo, memory, reads, events);

    broker = new BrokerConnection(state, inFlight, clientInfo, reads, events);
    responseWriter = new ResponseWriter(state, inFlight, memory, reads, filters, events);

    var frameReader =
        new RequestFrameReader(
            state,
            inFlight,
            clientInfo,
            authentication,
            timeouts,
            memory.requests(),
            reads,
            filters,
            broker,
            responseWriter);
    var gate =
        new AuthenticationGate(state, inFlight, clientInfo, authentication, reads, broker, events);
    requestHandler =
        new RequestHandler(
            state, inFlight, timeouts, reads, filters, broker, gate, frameReader, events);

    closer =
        new ConnectionCloser(
            state,
            inFlight,
            timeouts,
            memory,
            reads,
            filters,
            broker,
            responseWriter,
            requestHandler,
            events);
    quiescer =
        new ConnectionQuiescer(
            state,
            inFlight,
            clientInfo,
            timeouts,
            reads,
            broker,
            responseWriter,
            requestHandler,
            closer,
            events);
    generationSwitch =
        new GenerationSwitch(state, inFlight, clientInfo, broker, closer, quiescer, events);

    initClientPipeline(accepted.channel(), endpoint);
  }

  private void initClientPipeline(SocketChannel channel, GatewayEndpoint endpoint) {
    var context = state.context();
    // On an SNI port, the listener has already read the PROXY protocol header.
    if (endpoint.sniHosts().isEmpty()) {
      ProxyProtocolHeaderReader.maybeInstall(
          channel,
          List.of(endpoint.gateway().config()),
          address -> {
            closeIfUntrusted(); // A reload may have removed the sender since it connected.
            if (!state.isClosing()) {
              events.onClientAddress(address);
            }
          },
          reason -> {
            boolean untrusted =
                ProxyProtocolHeaderReader.hasHeader(channel)
                    && ProxyProtocolHeaderReader.check(channel, endpoint.gateway().config())
                        .isPresent();
            close(untrusted ? DisconnectCause.UNTRUSTED : DisconnectCause.BAD_REQUEST, reason);
          });
    }
    context.tlsContexts().addSslHandler(channel, endpoint.gateway(), context.network());
    channel.pipeline().addLast(requestHandler);
    BackpressureHandler.install(channel, state, memory::unwrittenBytes);
    var sslHandler = SocketChannels.sslHandler(channel);
    if (sslHandler != null) {
      timeouts.onTlsHandshakeStarted(context.network().config().tlsHandshakeTimeout());
      sslHandler
          .handshakeFuture()
          .addListener(
              handshake -> {
                if (handshake.isSuccess()) {
                  timeouts.onTlsHandshakeCompleted();
                  closeIfUntrusted();
                }
              });
    }
  }

  /** Closes a new connection if its gateway or the newest generation does not accept it. */
  void onRegistered() {
    var channel = state.clientChannel();
    var gateway = endpoint.gateway().config();
    var local = channel.localAddress();
    if (local != null && !local.getAddress().isLoopbackAddress() && gateway.isLoopbackOnly()) {
      // The previous generation's sockets stay open until the end of a handover.
      closeUntrusted(endpoint.gateway() + " listens only on loopback");
    } else if (endpoint.sniHosts().isPresent()) {
      // An SNI port reads the header before it knows the gateway.
      ProxyProtocolHeaderReader.check(channel, gateway).ifPresent(this::closeUntrusted);
    }
    closeIfUntrusted();
  }

  /** Completes the pipeline of a connected broker channel, which already has its TLS handler. */
  private void initBrokerPipeline(
      SocketChannel channel, FilterOriginatedRequestHandler filterRequests) {
    var frameReader =
        new ResponseFrameReader(
            state,
            inFlight,
            clientInfo,
            authentication,
            timeouts,
            memory.responses(),
            filters,
            broker,
            responseWriter,
            events::onResponseFiltered);
    responseHandler =
        new ResponseHandler(state, timeouts, reads, broker, responseWriter, frameReader, events);
    channel.pipeline().addLast(filterRequests, responseHandler);
    BackpressureHandler.install(channel, state, memory.requests()::unwrittenBytes);
  }

  /** Returns the event loop of both channels. Thread-safe. */
  public EventLoop eventLoop() {
    return state.eventLoop();
  }

  /** Returns what is currently known about the client. Thread-safe. */
  public ClientIdentity identity() {
    return clientInfo.identity();
  }

  /**
   * Returns a snapshot of the connection. Thread-safe. The counters are read without
   * synchronization, so that the data path pays nothing for it, and may be slightly out of date.
   */
  public ConnectionInfo info() {
    var nodeId = state.nodeId();
    return new ConnectionInfo(
        id,
        state.remoteAddress(),
        clientInfo.identity(),
        clientInfo.clientId(),
        endpoint.gateway().name(),
        nodeId.orElse(0) == NodeAddressMapping.UNASSIGNED ? OptionalInt.empty() : nodeId,
        Instant.ofEpochMilli(connectedAtMs),
        Math.max(0, closer.inFlightCount()),
        state.requestBytes(),
        state.responseBytes(),
        isClosing(),
        clientInfo.removedApiVersions());
  }

  /** Returns whether the connection is being closed or waits for its turn. Thread-safe. */
  public boolean isClosing() {
    return markedClosing || state.isClosing();
  }

  /** Records that the caller is going to close the connection. Thread-safe. */
  public void markClosing() {
    markedClosing = true;
  }

  /** Returns a future that completes when the client channel has closed. Thread-safe. */
  public Future<?> closeFuture() {
    return state.clientChannel().closeFuture();
  }

  /** Completes when the connection ends, with whether a deadline force-closed it. Thread-safe. */
  public CompletionStage<Boolean> wasForceClosed() {
    return forceClosed;
  }

  /** Counts the connection toward the limits, and returns false if it was closed instead. */
  boolean acquirePermit() {
    return permit.acquire();
  }

  /** Identifies the client and the requested node for drain scheduling. Thread-safe. */
  public ConnectionDrainKey key(long connectionId) {
    return clientInfo.connectionKey(connectionId, state.nodeId(), state.remoteAddress());
  }

  /**
   * Quiesces and closes the connection, or tightens the deadline if already quiescing. Thread-safe.
   */
  public void quiesce(QuiesceOptions options) {
    markClosing();
    eventLoop()
        .execute(
            () -> {
              generationSwitch.cancelSwitch();
              quiescer.quiesce(options);
            });
  }

  /**
   * Quiesces and closes the connection for an operator, unless that has already begun. The result
   * is left out of drain reports and drain metrics. Thread-safe.
   */
  public void quiesceOnRequest(QuiesceOptions options) {
    eventLoop()
        .execute(
            () -> {
              if (!state.isClosing() && !generationSwitch.isQuiescingToClose()) {
                quiescingOnRequest = true;
                generationSwitch.cancelSwitch();
                quiescer.quiesce(options);
              }
            });
  }

  private void maybeLogIncompleteClose(QuiesceReport report) {
    if (report.count(QuiesceOutcome.FORCED) > 0 || report.lostRequests() > 0) {
      LOG.atWarn()
          .addKeyValue("virtualCluster", state.context().name())
          .addKeyValue("client", state.remoteAddress())
          .addKeyValue("clientId", clientInfo.clientId())
          .addKeyValue("outcome", report.outcomes().keySet())
          .addKeyValue("notForwarded", report.notForwarded())
          .addKeyValue("unanswered", report.unanswered())
          .addKeyValue("acksZeroRequestsLost", report.acksZeroRequestsLost())
          .log("Connection {} closed before its requests completed", id);
    }
  }

  /** Moves the deadline earlier if the connection is quiescing. Thread-safe. */
  public void tightenDeadline(QuiesceOptions options) {
    eventLoop().execute(() -> generationSwitch.tightenDeadline(options));
  }

  /**
   * Moves this connection to another generation without disconnecting the client. Thread-safe.
   *
   * <p>A new upstream connection is opened first if needed. Reads are then suspended until nothing
   * is in flight, the generation is replaced, and reads resume.
   *
   * <p>The connection is drained instead if {@link GenerationSwitch#findReasonToClose} finds a
   * reason, or if it needs a new upstream connection and no broker is reachable. A closing
   * connection is not switched, and a newer switch replaces a pending one.
   *
   * @param options the deadlines; the mode is ignored
   */
  public void switchTo(
      ConnectionRegistry next, UpstreamReconnectPolicy reconnectPolicy, QuiesceOptions options) {
    var target =
        new GenerationSwitch.Target(
            next.context(), reconnectPolicy, () -> events.onContextSwitched(next));
    eventLoop().execute(() -> generationSwitch.switchTo(target, options));
  }

  /**
   * Predicts whether another generation would close this connection, whatever the switch mode,
   * because of its gateways or trust settings.
   */
  public Optional<ConnectionImpact> previewAccess(TrustPolicy policy) {
    var untrusted = checkClient(policy);
    if (untrusted.isPresent()) {
      return Optional.of(
          ConnectionImpact.disconnect("the client is not trusted: " + untrusted.get()));
    }
    if (policy.endpoints().successorOf(endpoint).isEmpty()) {
      return Optional.of(ConnectionImpact.disconnect(endpoint.gateway() + " is removed"));
    }
    return checkBroker(policy)
        .map(problem -> ConnectionImpact.disconnect("the broker is not trusted: " + problem));
  }

  /** Predicts the result of {@link #switchTo}, assuming that the brokers respond in time. */
  public ConnectionImpact previewSwitch(SharedConnectionContext next) {
    return generationSwitch
        .findReasonToClose(next)
        .map(ConnectionImpact::reconnect)
        .orElse(ConnectionImpact.KEPT);
  }

  /**
   * Closes the connection without waiting for in-flight requests, discarding unwritten responses
   * and canceling any generation switch. Thread-safe: the close runs later on the event loop.
   *
   * @return a future that completes once the requests left without a response have been counted for
   *     the drain report
   */
  public Future<?> forceClose() {
    return eventLoop()
        .submit(
            () -> {
              generationSwitch.cancelSwitch();
              quiescer.expireDeadline();
              closer.forceClose();
            });
  }

  /** Closes the connection if an idle or partial frame timeout has expired. Thread-safe. */
  public void checkTimeouts(long nowNanos, NetworkConfig networkConfig) {
    if (memory.isInUse() || timeouts.mayHaveTimedOut(nowNanos, networkConfig)) {
      eventLoop().execute(() -> closer.closeIfTimedOut(nowNanos, networkConfig));
    }
  }

  /**
   * Closes the connection without a drain if the newest generation does not trust the client or the
   * broker. Requests that have not been forwarded are discarded.
   */
  void closeIfUntrusted() {
    var policy = registry.trustPolicy();
    checkedPolicy = policy;
    if (policy != null) {
      checkClient(policy)
          .ifPresentOrElse(
              problem -> closeUntrusted("the client is not trusted: " + problem),
              this::closeIfBrokerUntrusted);
    }
  }

  private void closeIfBrokerUntrusted() {
    var policy = registry.trustPolicy();
    var problem = policy == null ? Optional.<String>empty() : checkBroker(policy);
    if (problem.isPresent()) {
      closeUntrusted("the broker is not trusted: " + problem.get());
      SocketChannels.forceClose(broker.channel());
    }
  }

  private void closeUntrusted(String reason) {
    closer.close(DisconnectCause.UNTRUSTED, reason);
    closer.forceClose();
  }

  /** See {@link ConnectionRegistry#prevalidate}. Thread-safe. */
  void prevalidate(TrustPolicy policy) {
    var _ = checkClient(policy).or(() -> checkBroker(policy));
  }

  private Optional<String> checkClient(TrustPolicy policy) {
    return policy.checkClient(state.clientChannel(), endpoint);
  }

  private Optional<String> checkBroker(TrustPolicy policy) {
    return broker.currentChannel().flatMap(channel -> policy.checkBroker(channel, state.context()));
  }

  /** Closes both channels gracefully, and logs the reason unless it is null. */
  void close(DisconnectCause cause, @Nullable String reason) {
    closer.close(cause, reason);
  }

  /** Describes what currently keeps this connection from draining. */
  public UndrainedConnectionInfo describeDrainBlocker(long nowNanos) {
    boolean awaitingResponse = inFlight.hasPendingResponse();
    long position = awaitingResponse ? inFlight.respondedPosition() : inFlight.writtenPosition();
    boolean hasInFlight = !inFlight.isEmpty();
    var waitTime =
        Duration.ofNanos(
            nowNanos
                - (hasInFlight ? inFlight.receivedNanos(position) : timeouts.lastActivityNanos()));
    var api =
        hasInFlight
            ? Optional.of(ApiRegistry.name(inFlight.apiKey(position)))
            : Optional.<String>empty();
    BlockedBy blockedBy;
    if (broker.isConnecting()) {
      blockedBy = BlockedBy.BROKER_CONNECT;
    } else if (hasInFlight) {
      blockedBy = awaitingResponse ? BlockedBy.BROKER_RESPONSE : BlockedBy.CLIENT_READ;
    } else {
      blockedBy = closer.isClientOutputComplete() ? BlockedBy.CLIENT_CLOSE : BlockedBy.SCHEDULED;
    }
    return new UndrainedConnectionInfo(
        clientInfo.clientId(),
        state.remoteAddress(),
        blockedBy,
        api,
        waitTime,
        closer.inFlightCount());
  }

  // Visible for testing.
  ConnectionQuiescer quiescer() {
    return quiescer;
  }

  // Visible for testing.
  SocketChannel clientChannel() {
    return state.clientChannel();
  }

  // Visible for testing.
  SocketChannel brokerChannel() {
    return broker.channel();
  }

  /** Routes the events that the parts report. */
  private final class Events
      implements ConnectionFilters.Listener,
          BrokerConnection.Listener,
          ResponseWriter.Listener,
          RequestHandler.Listener,
          ResponseHandler.Listener,
          ConnectionCloser.Listener,
          ConnectionQuiescer.Listener,
          GenerationSwitch.Listener {

    void onClientAddress(InetSocketAddress address) {
      state.setRemoteAddress(address);
      permit.onAddressKnown();
    }

    void onRequestMemoryGranted() {
      reads.scheduleResume();
    }

    void onResponseMemoryGranted() {
      try {
        onResponseFiltered();
      } catch (RuntimeException | Error e) {
        closer.onUpstreamError(e);
      }
    }

    void onReadResumed() {
      try {
        requestHandler.resume();
        closer.closeIfClientInactive();
      } catch (RuntimeException | Error e) {
        // This runs outside the pipeline, so exceptionCaught would not see the failure.
        closer.onClientError(e);
      }
    }

    @Override
    public void onBrokerConnected(
        SocketChannel channel, FilterOriginatedRequestHandler filterRequests) {
      initBrokerPipeline(channel, filterRequests);
    }

    @Override
    public void onBrokerReady() {
      closeIfBrokerUntrusted(); // A reload may have started while connecting.
    }

    @Override
    public void onFilterRequest(ByteBuf frame, CompletableFuture<ByteBuf> response) {
      broker.sendFilterRequest(frame, response);
    }

    @Override
    public void onResponseFiltered() {
      if (responseHandler != null) {
        responseHandler.consumeBuffered();
      }
    }

    @Override
    public void onServed() {
      if (!state.wasServed()) {
        state.markServed();
        registry.onFirstResponse(ClientConnection.this);
      }
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // Comparing the policies' contents would be expensive.
    public void onClientRead() {
      // An event loop can handle a read before the task that a reload has submitted to it.
      if (registry.trustPolicy() != checkedPolicy) {
        closeIfUntrusted();
      }
    }

    @Override
    public void onClientReadComplete() {
      closer.maybeClose();
    }

    @Override
    public void onRequestsCompleted() {
      closer.maybeClose();
    }

    @Override
    public void onBrokerOutputChanged() {
      closer.maybeDeregister();
    }

    @Override
    public void onClientInputClosed() {
      closer.onClientInputClosed();
    }

    @Override
    public void onClientInactive() {
      closer.onClientInactive();
    }

    @Override
    public void onUpstreamInputClosed() {
      closer.onUpstreamInputClosed();
    }

    @Override
    public void onUpstreamInactive() {
      closer.onUpstreamInactive();
    }

    @Override
    public void onHandshakeFailure(Throwable failure) {
      closer.onHandshakeFailure(failure);
    }

    @Override
    public void onClientError(Throwable failure) {
      closer.onClientError(failure);
    }

    @Override
    public void onUpstreamError(Throwable failure) {
      closer.onUpstreamError(failure);
    }

    @Override
    public void onCloseRequired(
        DisconnectCause cause, @Nullable String reason, @Nullable Throwable failure) {
      closer.close(cause, reason, failure);
    }

    @Override
    public void onClosing() {
      memory.onClosing();
      generationSwitch.cancelSwitch();
      if (responseHandler != null) {
        responseHandler.discardBuffered();
      }
      quiescer.onClosing();
      forceClosed.complete(false);
    }

    @Override
    public void onClosed(DisconnectCause cause) {
      permit.onClosed();
      memory.onClosed();
      registry.onClosed(ClientConnection.this, cause);
    }

    @Override
    public void onHalfClosed() {
      registry.onHalfClosed(ClientConnection.this);
    }

    @Override
    public void onDrained(QuiesceReport report) {
      generationSwitch.cancelSwitch();
      if (quiescingOnRequest) {
        maybeLogIncompleteClose(report);
      } else {
        registry.onQuiesced(report);
      }
      forceClosed.complete(report.count(QuiesceOutcome.FORCED) > 0);
    }

    @Override
    public void onSwitchImpossible(QuiesceOptions options) {
      if (!registry.onSwitchImpossible(ClientConnection.this)) {
        quiescer.quiesce(options.withMode(QuiesceMode.THROTTLE_AND_CLOSE));
      }
    }

    @Override
    public void onReadyToSwitch() {
      generationSwitch.onReadyToSwitch();
    }

    void onContextSwitched(ConnectionRegistry next) {
      if (!next.context().hasSameUpstreamSettings(registry.context())) {
        authentication.onUpstreamChanged();
      }
      previousRegistry = registry;
      registry = next;
      next.onSwitchedIn(ClientConnection.this);
      requestHandler.setLimits(state.limits());
      if (responseHandler != null) {
        responseHandler.onContextSwitched();
      }
    }

    @Override
    public void onSwitched(QuiesceReport report) {
      if (previousRegistry != null) {
        previousRegistry.onQuiesced(report);
        previousRegistry.onSwitchedAway(ClientConnection.this);
        previousRegistry = null;
        // The switch may have kept a broker connection that the new settings do not allow.
        eventLoop().execute(ClientConnection.this::closeIfBrokerUntrusted);
      }
    }
  }
}
