// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection.quiesce;

import dev.sluice.proxy.lifecycle.quiesce.ConnectionSnapshot;
import dev.sluice.proxy.lifecycle.quiesce.DrainDeadline;
import dev.sluice.proxy.lifecycle.quiesce.QuiesceLimits;
import dev.sluice.proxy.lifecycle.quiesce.RequestKind;
import dev.sluice.proxy.lifecycle.quiesce.Step;
import dev.sluice.proxy.lifecycle.quiesce.WaitingRequest;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.runtime.connection.forward.ForwardingPath;
import dev.sluice.proxy.runtime.connection.state.ClientInfo;
import dev.sluice.proxy.runtime.connection.state.ConnectionState;
import dev.sluice.proxy.runtime.connection.state.TrafficInterceptor;
import dev.sluice.proxy.runtime.net.ProxyProtocolHeaderReader;
import dev.sluice.proxy.runtime.net.SocketChannels;
import io.netty.util.concurrent.Future;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the state machine that closes a connection or moves it to another generation. The state
 * machine gets a snapshot of the connection after any traffic, and when its timer expires.
 *
 * <p>The state machine always advances in a task of its own, so it never sees or interrupts a frame
 * that is half handled.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
public abstract sealed class ConnectionQuiescer implements TrafficInterceptor
    permits GracefulClose, GenerationSwitch {
  private static final Logger LOG = LoggerFactory.getLogger(ConnectionQuiescer.class);

  final ForwardingPath path;
  final ConnectionState connection;

  private final long roundTripNanos;
  private DrainDeadline deadline;
  private long lastActivityAt;
  private boolean advanceScheduled;
  private @Nullable Future<?> timer;

  ConnectionQuiescer(ForwardingPath path, DrainDeadline deadline) {
    this.path = path;
    this.connection = path.state();
    this.deadline = deadline;
    this.roundTripNanos = ClientInfo.roundTripNanos(connection.clientChannel());
    this.lastActivityAt = path.timeouts().lastActivityNanos();
  }

  /** Advances the state machine, and acts on its new state. */
  abstract Step<?> advance(ConnectionSnapshot snapshot);

  /** Starts to intercept the connection's traffic. */
  public final void start() {
    connection.setInterceptor(this);
    tighten(deadline);
  }

  /** Stops intercepting. Does nothing if another interceptor has taken over. */
  public void stop() {
    cancelTimer();
    if (isActive()) {
      connection.setInterceptor(NONE);
    }
  }

  private boolean isActive() {
    return equals(connection.interceptor());
  }

  final DrainDeadline deadline() {
    return deadline;
  }

  /** Moves the deadline earlier, never later. */
  public final void tighten(DrainDeadline other) {
    deadline = deadline.min(other);
    path.broker().limitConnectDelay(deadline.maxBacklogWaitNanos(System.nanoTime()));
    run();
  }

  @Override
  public final void onProgress() {
    lastActivityAt = System.nanoTime();
    scheduleAdvance();
  }

  final void scheduleAdvance() {
    if (!advanceScheduled) {
      advanceScheduled = true;
      connection.eventLoop().execute(this::run);
    }
  }

  private void run() {
    advanceScheduled = false;
    cancelTimer();
    if (!isActive()) {
      return;
    }
    try {
      var step = advance(snapshot());
      if (!isActive()) {
        return; // That step has ended the close or the switch.
      }
      long delayNanos = step.wakeAt() - System.nanoTime();
      timer = connection.eventLoop().schedule(this::run, delayNanos, TimeUnit.NANOSECONDS);
      if (step.respondEarly()) {
        endWait();
        scheduleAdvance();
      }
    } catch (RuntimeException | Error e) {
      path.closer().onClientError(e);
    }
  }

  /** Logs the state machine's next state, unless only its times differ. */
  final void logTransition(String operation, Object from, Object to) {
    if (LOG.isDebugEnabled() && from.getClass() != to.getClass()) {
      connection
          .withLogKeys(LOG.atDebug())
          .addKeyValue("state", to.getClass().getSimpleName())
          .addKeyValue("inFlight", path.inFlight().size())
          .log("{} connection", operation);
    }
  }

  private void cancelTimer() {
    if (timer != null) {
      timer.cancel(false);
      timer = null;
    }
  }

  final ConnectionSnapshot snapshot() {
    long now = System.nanoTime();
    var inFlight = path.inFlight();
    boolean behindLoadBalancer = ProxyProtocolHeaderReader.hasHeader(connection.clientChannel());
    boolean atFrameBoundary = connection.isClosing() || path.isAtFrameBoundary();
    boolean outputAcknowledged =
        path.closer().isClientOutputAcknowledged() || !connection.clientChannel().isOpen();
    return new ConnectionSnapshot(
        now,
        deadline,
        path.clientInfo().traits(roundTripNanos, behindLoadBalancer),
        inFlight.size(),
        path.broker().pendingAcksZero(),
        inFlight.writtenPosition(),
        findAnswerableRequest(),
        brokerBusyUntil(now),
        atFrameBoundary,
        lastActivityAt,
        outputAcknowledged,
        loginDeadline());
  }

  /** Returns the oldest request that waits for the broker, if the proxy can end that wait. */
  private Optional<WaitingRequest> findAnswerableRequest() {
    var inFlight = path.inFlight();
    long oldest = inFlight.respondedPosition();
    if (!path.isWaitingForBroker() || !canEndWait(oldest)) {
      return Optional.empty();
    }
    var kind = kindOf(inFlight.apiKey(oldest));
    return Optional.of(
        new WaitingRequest(kind, inFlight.receivedNanos(oldest), maxWaitNanos(oldest)));
  }

  /** Returns until when the broker may hold the requests that the proxy has answered for it. */
  private long brokerBusyUntil(long now) {
    var inFlight = path.inFlight();
    long firstUnanswered = inFlight.respondedPosition();
    long busyUntil = now;
    for (long position = inFlight.brokerPosition(); position < firstUnanswered; position++) {
      long heldUntil = inFlight.receivedNanos(position) + maxWaitNanos(position);
      if (heldUntil - busyUntil > 0) {
        busyUntil = heldUntil;
      }
    }
    return busyUntil;
  }

  private OptionalLong loginDeadline() {
    if (!isLoggingIn()) {
      return OptionalLong.empty();
    }
    return OptionalLong.of(path.timeouts().connectedNanos() + QuiesceLimits.LOGIN_TIME.toNanos());
  }

  /** Returns whether the client has yet to log in, so that closing its connection loses nothing. */
  private boolean isLoggingIn() {
    if (connection.hasEverAuthenticated()) {
      return false;
    }
    if (connection.isClosing() || SocketChannels.isHandshaking(connection.clientChannel())) {
      return true;
    }
    // If the client has sent a request that is not part of a login, the broker may answer it, so
    // closing the connection could lose a response.
    return !path.clientInfo().hasSentRegularRequest() && connection.requiresSasl();
  }

  /** Stops waiting for the broker's response to the oldest request. */
  void endWait() {
    path.respondEarly();
  }

  /** Returns whether the proxy knows enough about a request for {@link #endWait}. */
  boolean canEndWait(long position) {
    var inFlight = path.inFlight();
    short apiKey = inFlight.apiKey(position);
    if (apiKey == ApiKeys.FETCH.id) {
      // The wait and the session of a malformed Fetch are unknown.
      return inFlight.maxWaitMs(position) >= 0;
    }
    return ApiRegistry.isDecodable(apiKey, inFlight.version(position));
  }

  /** Returns how long the broker may delay a request that it has received. */
  private long maxWaitNanos(long position) {
    var inFlight = path.inFlight();
    if (inFlight.isLocalResponse(position)) {
      return 0;
    }
    return TimeUnit.MILLISECONDS.toNanos(Math.max(0, inFlight.maxWaitMs(position)));
  }

  /** Classifies a request that has a response. */
  static RequestKind kindOf(short apiKey) {
    return switch (ApiKeys.forId(apiKey)) {
      case FETCH -> RequestKind.FETCH;
      case OFFSET_COMMIT -> RequestKind.OFFSET_COMMIT;
      case JOIN_GROUP, SYNC_GROUP -> RequestKind.GROUP_WAIT;
      case API_VERSIONS, SASL_HANDSHAKE, SASL_AUTHENTICATE -> RequestKind.HANDSHAKE;
      default -> RequestKind.ORDINARY;
    };
  }
}
