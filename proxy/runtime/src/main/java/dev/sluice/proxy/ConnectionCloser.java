package dev.sluice.proxy;

import dev.sluice.proxy.EndsReading.Next;
import io.netty.channel.socket.SocketChannel;
import io.netty.handler.ssl.SslHandshakeTimeoutException;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Decides when a client connection closes, and closes both channels. Bytes that were already read
 * are forwarded before EOF is propagated; see {@link GracefulChannelCloser}.
 *
 * <p>Not thread-safe; use only on the connection's event loop.
 */
final class ConnectionCloser {

  private static final Logger LOG = LoggerFactory.getLogger(ConnectionCloser.class);

  private final ClientConnection connection;
  private final SocketChannel client;
  private final GracefulChannelCloser farewell;
  private final long openedAt = System.nanoTime();

  private @Nullable DisconnectCause cause;
  private volatile boolean clientEnded;
  private boolean ending;
  private boolean left;

  ConnectionCloser(ClientConnection connection) {
    this.connection = connection;
    this.client = connection.client();
    this.farewell =
        new GracefulChannelCloser(client, connection.generation().idleTimeout(), this::leaveIfOver);
  }

  boolean isEnding() {
    return ending;
  }

  boolean hasSaidEnd() {
    return farewell.isSaid();
  }

  boolean hasLeft() {
    return left;
  }

  boolean clientHasEnded() {
    return clientEnded;
  }

  /** Handles EOF from the client, which may still be reading responses. */
  void clientEnded() {
    clientEnded = true;
    note(DisconnectCause.CLIENT_CLOSED);
    farewell.peerEnded();
    connection.quiet().clientEnded();
    endIfQuiet();
  }

  /** Handles the closed client channel. Requests already read are still forwarded. */
  void clientClosed() {
    clientEnded = true;
    note(DisconnectCause.CLIENT_CLOSED);
    connection.quiet().clientLost();
    if (!isForwarding()) {
      end(DisconnectCause.CLIENT_CLOSED, null);
    }
    leaveIfOver();
  }

  /** Returns whether a request is waiting for a broker connection or a filter. */
  private boolean isForwarding() {
    return connection.brokerSide().isDialling() || connection.filtering().isAsking();
  }

  void endIfClientLeft() {
    if (!client.isOpen() && !isForwarding()) {
      connection.brokerSide().flush();
      end(DisconnectCause.CLIENT_CLOSED, null);
    }
  }

  /** Handles a failed TLS handshake with the client. The SSL handler closes the channel. */
  void handshakeFailed(Throwable failure) {
    if (failure instanceof SslHandshakeTimeoutException) {
      connection.generation().meters().reached(LimitType.TLS_HANDSHAKE);
    }
    if (failure instanceof OutOfMemoryError want) {
      cutForWantOfMemory(want);
    } else if (TlsChannels.isDeparture(failure)) {
      note(DisconnectCause.CLIENT_CLOSED);
    } else {
      end(DisconnectCause.TLS_FAILED, TlsChannels.inWords(failure));
    }
  }

  void clientFailed(Throwable failure) {
    if (failure instanceof OutOfMemoryError want) {
      cutForWantOfMemory(want);
      return;
    }
    try {
      report(failure);
    } finally { // Close even if logging throws.
      note(DisconnectCause.FAILED);
      if (failure instanceof IOException) {
        TlsChannels.cut(client);
      } else {
        end(DisconnectCause.FAILED, null);
      }
    }
  }

  void upstreamEnded() {
    var upstream = connection.brokerSide().upstream();
    if (upstream != null) {
      upstream.farewell().peerEnded();
    }
    connection.quiet().upstreamEnded();
    end(DisconnectCause.UPSTREAM_CLOSED, null);
  }

  void upstreamClosed() {
    end(DisconnectCause.UPSTREAM_CLOSED, null);
    leaveIfOver();
  }

  void upstreamFailed(Throwable failure) {
    if (failure instanceof OutOfMemoryError want) {
      cutForWantOfMemory(want);
      return;
    }
    try {
      report(failure);
    } finally { // Close even if logging throws.
      end(
          failure instanceof IOException ? DisconnectCause.UPSTREAM_CLOSED : DisconnectCause.FAILED,
          null);
    }
  }

  /** Force-closes first to free the queued buffers, because logging needs memory too. */
  private void cutForWantOfMemory(OutOfMemoryError failure) {
    boolean known = ending;
    note(DisconnectCause.NO_MEMORY);
    cut();
    if (known) {
      return;
    }
    try {
      tell(
          DisconnectCause.NO_MEMORY,
          "no memory was left for its bytes: "
              + failure.getMessage()
              + "; raise -XX:MaxDirectMemorySize, or -Xmx, or lower limits.maxConnections",
          null);
    } catch (OutOfMemoryError _) {
      // The connection is closed and its cause is recorded, so the log line can be lost.
    }
  }

  private void report(Throwable failure) {
    if (failure instanceof IOException) {
      LOG.atDebug()
          .addKeyValue("virtualCluster", connection.generation().name())
          .setCause(failure)
          .log("Connection reset");
    } else {
      connection
          .generation()
          .log()
          .turn(DisconnectCause.FAILED)
          .ifPresent(
              leftOut ->
                  LogRateLimiter.after(leftOut, LOG.atError())
                      .addKeyValue("virtualCluster", connection.generation().name())
                      .addKeyValue("client", connection.from())
                      .setCause(failure)
                      .log("Closed a connection after a defect of the proxy"));
    }
  }

  /**
   * Closes both channels after their pending writes complete.
   *
   * @param why the message to log, or null for a routine close
   */
  void end(DisconnectCause because, @Nullable String why) {
    end(because, why, null);
  }

  /** Closes the connection and logs the reason with the stack trace of the failure, if any. */
  void end(DisconnectCause because, @Nullable String why, @Nullable Throwable failure) {
    note(because);
    if (ending) {
      return;
    }
    ending = true;
    try {
      if (why != null) {
        tell(because, why, failure);
      }
    } finally {
      endBothSides(); // Even if logging ran out of memory.
    }
  }

  private void endBothSides() {
    connection.requests().release();
    connection.clientSide().release();
    connection.filtering().release();
    connection.quiet().release();
    var upstream = connection.brokerSide().upstream();
    if (upstream != null) {
      upstream.farewell().close();
    }
    farewell.close();
  }

  private void tell(DisconnectCause because, String why, @Nullable Throwable failure) {
    connection
        .generation()
        .log()
        .turn(because)
        .ifPresent(leftOut -> say(because, why, failure, leftOut));
  }

  private void say(DisconnectCause because, String why, @Nullable Throwable failure, long leftOut) {
    LogRateLimiter.after(leftOut, because == DisconnectCause.REROUTED ? LOG.atInfo() : LOG.atWarn())
        .addKeyValue("virtualCluster", connection.generation().name())
        .addKeyValue("client", connection.from())
        .addKeyValue("cause", because.label())
        .setCause(failure)
        .log("Closed a connection: {}", why);
  }

  /** Closes the client channel immediately, discarding pending writes. */
  void cut() {
    try {
      end(DisconnectCause.FORCED, null);
      var upstream = connection.brokerSide().upstream();
      if (upstream != null) {
        upstream.farewell().closeSoon();
      }
    } finally {
      TlsChannels.cut(client);
    }
  }

  /** Sends EOF to the client after pending writes, and keeps reading. */
  void sayEnd() {
    note(DisconnectCause.DRAINED);
    farewell.sayEnd();
  }

  /** Records the cause unless one is already set, and returns the one in effect. */
  private DisconnectCause note(DisconnectCause because) {
    var first = cause;
    if (first != null) {
      return first;
    }
    cause = because;
    return because;
  }

  /** Propagates the client's EOF, or closes the connection if nothing is in flight. */
  void endIfQuiet() {
    if (!clientEnded) {
      return;
    }
    var next = reading().next();
    var upstream = connection.brokerSide().upstream();
    if (next == Next.END) {
      end(DisconnectCause.CLIENT_CLOSED, null);
    } else if (next == Next.TELL_BROKER && upstream != null) {
      upstream.farewell().sayEnd();
    }
  }

  /** Removes the connection from its registry once it has closed. Idempotent. */
  void leaveIfOver() {
    if (!left && reading().isOver()) {
      left = true;
      connection.generation().meters().finished(connection.unanswered());
      connection.generation().connections().closed(connection, note(DisconnectCause.CLIENT_CLOSED));
    }
  }

  private EndsReading reading() {
    var brokerSide = connection.brokerSide();
    return new EndsReading(
        clientEnded,
        !client.isOpen(),
        connection.requests().hasParked(),
        isForwarding(),
        brokerSide.isForwarded(),
        connection.quiet().isUnderWay(),
        ending,
        connection.unanswered());
  }

  /** Returns whether a full timeout check on the event loop is needed. Thread-safe. */
  boolean mayBeIdle(long now, NetworkConfig network) {
    long progress = network.progressTimeout().toNanos();
    return connection.asking().isStuck(now, progress)
        || connection.answering().isStuck(now, progress)
        || (clientEnded && isStill(now, network.progressTimeout()))
        || idleness(now, network, false) != Idleness.NONE;
  }

  private Idleness idleness(long now, NetworkConfig network, boolean waiting) {
    return Idleness.of(
        connection.clientSide().wasServed(),
        waiting,
        now - openedAt,
        now - connection.movedAt(),
        network);
  }

  /** Returns whether a response is outstanding and the client is not the cause of the delay. */
  private boolean isWaiting() {
    return connection.inFlight().awaitsAnswer()
        && client.isWritable()
        && !connection.requests().isWithinFrame();
  }

  private boolean isStill(long now, Duration longest) {
    return now - connection.movedAt() > longest.toNanos();
  }

  /**
   * Limits the wait for a response after the client's EOF, since the client is probably gone. The
   * idle timeout applies instead if buffered requests would be lost.
   */
  private boolean isLeftWaiting(long now, NetworkConfig network) {
    return clientEnded
        && isWaiting()
        && isStill(
            now,
            connection.requests().hasParked() ? network.idleTimeout() : network.progressTimeout());
  }

  void endIfIdle(long now, NetworkConfig network) {
    if (ending) {
      return;
    }
    if (isLeftWaiting(now, network)) {
      connection.generation().meters().reached(LimitType.PROGRESS);
      end(DisconnectCause.CLIENT_CLOSED, null);
      return;
    }
    switch (idleness(now, network, isWaiting())) {
      case NONE -> endIfStuck(now, network);
      case IDLE -> {
        connection.generation().meters().reached(LimitType.IDLE);
        end(DisconnectCause.IDLE, null);
      }
      case NEVER_SERVED -> {
        connection.generation().meters().reached(LimitType.UNAUTHENTICATED);
        end(
            DisconnectCause.IDLE,
            "no request was answered within unauthenticatedIdleTimeout of "
                + network.unauthenticatedIdleTimeout().toMillis()
                + " ms");
      }
    }
  }

  /** Applies the partial frame timeout, but only to a channel whose reads are enabled. */
  private void endIfStuck(long now, NetworkConfig network) {
    long limit = network.progressTimeout().toNanos();
    if (client.config().isAutoRead() && connection.asking().isStuck(now, limit)) {
      endStuck("a request of the client", network);
    } else if (connection.brokerSide().isRead() && connection.answering().isStuck(now, limit)) {
      endStuck("a response of the broker", network);
    }
  }

  private void endStuck(String what, NetworkConfig network) {
    connection.generation().meters().reached(LimitType.PROGRESS);
    end(
        DisconnectCause.STALLED,
        "%s had begun and did not go on within progressTimeout of %d ms"
            .formatted(what, network.progressTimeout().toMillis()));
  }
}
