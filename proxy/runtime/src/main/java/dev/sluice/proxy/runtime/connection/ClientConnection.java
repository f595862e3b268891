// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.lifecycle.quiesce.DrainCounts;
import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.runtime.config.NetworkConfig;
import dev.sluice.proxy.runtime.config.NodeAddressMapping;
import dev.sluice.proxy.runtime.connection.forward.ForwardingPath;
import dev.sluice.proxy.runtime.connection.quiesce.ConnectionImpact;
import dev.sluice.proxy.runtime.connection.quiesce.ConnectionQuiescer;
import dev.sluice.proxy.runtime.connection.quiesce.GenerationSwitch;
import dev.sluice.proxy.runtime.connection.quiesce.GracefulClose;
import dev.sluice.proxy.runtime.connection.quiesce.Successor;
import dev.sluice.proxy.runtime.connection.setup.ConnectionLimiter;
import dev.sluice.proxy.runtime.connection.setup.ConnectionSetup;
import dev.sluice.proxy.runtime.connection.state.ClientRoute;
import dev.sluice.proxy.runtime.connection.state.ConnectionOwner;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.listener.GatewayEndpoint;
import dev.sluice.proxy.runtime.metrics.DisconnectCause;
import dev.sluice.proxy.runtime.net.AcceptedConnection;
import dev.sluice.proxy.runtime.net.ProxyProtocolHeaderReader;
import dev.sluice.proxy.runtime.net.SocketChannels;
import io.netty.channel.EventLoop;
import io.netty.util.concurrent.Future;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.spi.LoggingEventBuilder;

/**
 * A client connection together with the broker connection that serves it, as its generation and the
 * management API see it.
 *
 * <p>{@link ConnectionSetup} admits it, and its {@link ForwardingPath} then carries the traffic.
 * When its generation ends, {@link Successor#decide} chooses between a {@link GenerationSwitch} and
 * a {@link GracefulClose}.
 *
 * <p>Public methods are thread-safe , except for the callbacks. All others run on the connection's
 * event loop.
 */
public final class ClientConnection implements ConnectionOwner, GracefulClose.Listener {

  private static final Logger LOG = LoggerFactory.getLogger(ClientConnection.class);
  private final long connectedAtMs;
  private final GatewayEndpoint endpoint;
  private final ConnectionState state;
  private final ForwardingPath path;
  private final ConnectionSetup setup;
  private final CompletableFuture<DrainCounts> outcome = new CompletableFuture<>();

  private ConnectionRegistry registry;

  /** The policy against which the connection was last checked. */
  private @Nullable TrustPolicy checkedPolicy;

  /** Whether a drain or an operator has decided to close the connection. */
  private volatile boolean markedClosing;

  ClientConnection(
      ConnectionRegistry registry,
      ConnectionLimiter limiter,
      GatewayEndpoint endpoint,
      AcceptedConnection accepted) {
    this.registry = registry;
    this.endpoint = endpoint;
    connectedAtMs = registry.context().proxy().clock().millis();
    state = new ConnectionState(registry.context(), endpoint, accepted, this);
    path = new ForwardingPath(state);
    setup = new ConnectionSetup(path, limiter);
    setup.initPipeline(endpoint, this::closeIfUntrusted);
  }

  /** Applies the limits and the trust settings. Returns false if a limit closed the connection. */
  boolean admit() {
    state
        .withLogKeys(LOG.atDebug())
        .addKeyValue("gateway", endpoint.gateway().name())
        .addKeyValue("port", state.localPort())
        .log("Accepted connection");
    if (!setup.acquirePermit()) {
      return false;
    }
    var channel = state.clientChannel();
    var gateway = endpoint.gateway().config();
    var local = channel.localAddress();
    if (local != null && !local.getAddress().isLoopbackAddress() && gateway.isLoopbackOnly()) {
      // The previous generation's sockets stay open until its last connection has left.
      closeUntrusted(endpoint.gateway() + " listens only on loopback");
    } else if (endpoint.sniHosts().isPresent()) {
      // An SNI port reads the header before it knows the gateway.
      ProxyProtocolHeaderReader.findSenderProblem(channel, gateway).ifPresent(this::closeUntrusted);
    }
    closeIfUntrusted();
    return true;
  }

  /** Returns the event loop of both channels. */
  public EventLoop eventLoop() {
    return state.eventLoop();
  }

  /** Returns what is currently known about the client. */
  public ClientIdentity identity() {
    return path.clientInfo().identity();
  }

  /** See {@link ConnectionState#withLogKeys}. */
  public LoggingEventBuilder withLogKeys(LoggingEventBuilder event) {
    return state.withLogKeys(event);
  }

  public ClientRoute route() {
    return ClientRoute.of(state, path.clientInfo());
  }

  /**
   * Returns a snapshot of the connection. The counters are read without synchronization, so that
   * the data path pays nothing for it, and may be slightly out of date.
   */
  public ConnectionInfo info() {
    var nodeId = state.nodeId();
    var client = path.clientInfo();
    return new ConnectionInfo(
        state.id(),
        state.remoteAddress(),
        client.identity(),
        client.clientId(),
        endpoint.gateway().name(),
        nodeId.orElse(0) == NodeAddressMapping.UNASSIGNED ? OptionalInt.empty() : nodeId,
        Instant.ofEpochMilli(connectedAtMs),
        Math.max(0, path.closer().inFlightCount()),
        state.requestBytes(),
        state.responseBytes(),
        isClosing(),
        client.removedApiVersions(),
        client.lastError());
  }

  /** Returns whether the connection is being closed or waits for its turn. */
  public boolean isClosing() {
    return markedClosing || state.isClosing();
  }

  /** Records that the caller is going to close the connection. */
  public void markClosing() {
    markedClosing = true;
  }

  /** Completes on the event loop when the connection has ended, with how it did. */
  public CompletionStage<DrainCounts> outcome() {
    return outcome;
  }

  /** See {@link Successor.InPlace#needsNewBroker}. */
  public boolean needsNewBroker(Successor.InPlace successor) {
    return successor.needsNewBroker(path);
  }

  /** See {@link Successor#decide}. */
  public ConnectionImpact decide(Successor successor) {
    return successor.decide(path);
  }

  /**
   * Moves the connection to another generation without disconnecting the client. A closing
   * connection is not switched, and a newer switch replaces a pending one.
   *
   * @param next the connections of the successor
   * @param graceEnd the last time at which the previous broker connection gets a new request
   */
  public void switchTo(
      ConnectionRegistry next, Successor.InPlace successor, long graceEnd, DrainDeadline deadline) {
    eventLoop().execute(() -> startSwitch(next, successor, graceEnd, deadline));
  }

  private void startSwitch(
      ConnectionRegistry next, Successor.InPlace successor, long graceEnd, DrainDeadline deadline) {
    boolean alreadySwitched = next.equals(registry);
    if (isClosing() || alreadySwitched) {
      return;
    }
    cancelSwitch();
    new GenerationSwitch(path, successor, graceEnd, deadline, new SwitchListener(next)).start();
  }

  private void cancelSwitch() {
    if (state.interceptor() instanceof GenerationSwitch pending) {
      pending.stop();
    }
  }

  /** Closes the connection gracefully, or moves the deadline earlier if that has begun. */
  public void closeGracefully(DrainDeadline deadline) {
    markClosing();
    eventLoop().execute(() -> closeBy(deadline));
  }

  private void closeBy(DrainDeadline deadline) {
    cancelSwitch();
    if (state.interceptor() instanceof GracefulClose close) {
      close.tighten(deadline);
    } else if (!outcome.isDone()) {
      new GracefulClose(path, deadline, this).start();
    }
  }

  /** Moves the deadline earlier if the connection is being switched or closed. */
  public void tightenDeadline(DrainDeadline deadline) {
    eventLoop()
        .execute(
            () -> {
              if (state.interceptor() instanceof ConnectionQuiescer quiescer) {
                quiescer.tighten(deadline);
              }
            });
  }

  /**
   * Closes the connection without waiting for in-flight requests, and discards unwritten responses.
   *
   * @return a future that completes once the connection has been counted for the drain report
   */
  public Future<?> forceClose() {
    return eventLoop().submit(this::closeNow);
  }

  private void closeNow() {
    // Only a graceful close adds the connection to the drain report, so start one whose deadline
    // has already passed.
    closeBy(DrainDeadline.after(System.nanoTime(), Duration.ZERO));
    path.closer().forceClose();
  }

  /** Closes the connection if an idle or partial frame timeout has expired. */
  public void checkTimeouts(long nowNanos, NetworkConfig networkConfig) {
    path.checkTimeouts(nowNanos, networkConfig);
  }

  /** Returns why a generation does not trust the client or the broker, if it does not. */
  public Optional<String> findDistrust(TrustPolicy policy) {
    var problem = policy.findClientProblem(state.clientChannel(), endpoint);
    if (problem.isEmpty()) {
      problem = path.clientInfo().verified().flatMap(policy::findLoginProblem);
    }
    if (problem.isPresent()) {
      return Optional.of("the client is not trusted: " + problem.get());
    }
    return findBrokerDistrust(policy);
  }

  private Optional<String> findBrokerDistrust(TrustPolicy policy) {
    return path.broker()
        .currentChannel()
        .flatMap(channel -> policy.findBrokerProblem(channel, state.context()))
        .map(problem -> "the broker is not trusted: " + problem);
  }

  /** Predicts what a generation and its trust settings would do to this connection. */
  public ConnectionImpact predict(TrustPolicy policy, Successor successor) {
    var distrust = findDistrust(policy);
    if (distrust.isPresent()) {
      return ConnectionImpact.disconnect(distrust.get());
    }
    if (policy.endpoints().successorOf(endpoint).isEmpty()) {
      return ConnectionImpact.disconnect(endpoint.gateway() + " is removed");
    }
    return decide(successor);
  }

  /**
   * Closes the connection without a drain if the newest generation does not trust the client or the
   * broker. Requests that have not been forwarded are discarded.
   */
  void closeIfUntrusted() {
    var policy = registry.trustPolicy();
    checkedPolicy = policy;
    if (policy == null) {
      return;
    }
    var problem = findDistrust(policy);
    if (problem.isPresent()) {
      closeUntrusted(problem.get());
      if (findBrokerDistrust(policy).isPresent()) {
        SocketChannels.forceClose(path.broker().channel());
      }
    }
  }

  private void closeUntrusted(String reason) {
    state.close(DisconnectCause.UNTRUSTED, reason);
    path.closer().forceClose();
  }

  /** Finds out what currently keeps this connection from draining. */
  public CompletableFuture<UndrainedConnectionInfo> describeDrainBlocker() {
    return CompletableFuture.supplyAsync(
        () -> UndrainedConnectionInfo.of(path, System.nanoTime()), eventLoop());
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
  public void onClientVerified() {
    closeIfUntrusted();
  }

  @Override
  public void onBrokerConnected() {
    closeIfUntrusted(); // A reload may have started while connecting.
  }

  @Override
  public void onServed() {
    state
        .withLogKeys(LOG.atDebug())
        .addKeyValue("clientId", path.clientInfo().clientId())
        .addKeyValue("software", identity().softwareName().orElse(""))
        .log("Served the first request");
    registry.onFirstResponse(this);
  }

  @Override
  public void onHalfClosed() {
    registry.onHalfClosed(this);
  }

  @Override
  public void onClosing() {
    cancelSwitch();
    if (state.interceptor() instanceof GracefulClose close) {
      close.onClosing();
    }
  }

  @Override
  public void onEnded(boolean forced) {
    end(forced, state.hasEverAuthenticated() ? path.inFlight().size() : 0);
  }

  private void end(boolean forced, int unanswered) {
    var broker = path.broker();
    var counts =
        DrainCounts.ofClosed(
            forced, unanswered + broker.pendingAcksZero() + broker.failedAcksZero());
    if (outcome.complete(counts)) {
      registry.count(counts);
    }
  }

  @Override
  public void onClosed(DisconnectCause cause) {
    if (state.interceptor() instanceof ConnectionQuiescer quiescer) {
      quiescer.stop();
    }
    // A client that disconnects has given up its responses, and an untrusted one must not get them.
    boolean expectsResponses =
        state.hasEverAuthenticated()
            && cause != DisconnectCause.CLIENT_CLOSED
            && cause != DisconnectCause.UNTRUSTED;
    end(false, expectsResponses ? path.inFlight().size() : 0);
    setup.releasePermit();
    registry.onClosed(this, cause);
    state
        .withLogKeys(LOG.atDebug())
        .addKeyValue("cause", cause.label())
        .addKeyValue("inFlight", path.closer().inFlightCount())
        .addKeyValue("requestBytes", state.requestBytes())
        .addKeyValue("responseBytes", state.responseBytes())
        .log("Connection ended");
  }

  // Visible for testing.
  ForwardingPath path() {
    return path;
  }

  private final class SwitchListener implements GenerationSwitch.Listener {
    private final ConnectionRegistry next;

    SwitchListener(ConnectionRegistry next) {
      this.next = next;
    }

    @Override
    public void onSwitched() {
      state.withLogKeys(LOG.atDebug()).log("Switched to the new configuration");
      var previous = registry;
      registry = next;
      next.onSwitchedIn(ClientConnection.this);
      previous.onSwitchedAway(ClientConnection.this);
      setup.onSwitchedFrom(previous.context());
      // The switch may have kept a broker connection that the new settings do not allow.
      closeIfUntrusted();
    }

    @Override
    public void onSwitchFailed(DrainDeadline deadline) {
      state.withLogKeys(LOG.atDebug()).log("Cannot keep the connection after all");
      markClosing();
      if (!registry.onSwitchFailed(ClientConnection.this)) {
        closeBy(deadline);
      }
    }

    @Override
    public void onSwitchTimedOut() {
      closeNow();
    }
  }
}
