package dev.sluice.proxy;

import dev.sluice.protocol.MetadataProbe;
import dev.sluice.protocol.MetadataProbe.ClusterMetadata;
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
final class BrokerConnection {

  private final ClientConnection connection;

  private @Nullable UpstreamConnection upstream;

  /** The latest connection attempt. Results of earlier attempts are discarded. */
  private @Nullable Future<Channel> dialling;

  private int oneWayPending;

  /** Whether {@code acks=0} requests were sent on the current upstream connection. */
  private boolean sentOneWays;

  private @Nullable Runnable settling;

  BrokerConnection(ClientConnection connection) {
    this.connection = connection;
  }

  @Nullable UpstreamConnection upstream() {
    return upstream;
  }

  boolean isDialling() {
    return dialling != null || (upstream != null && upstream.route().isVerifying());
  }

  /**
   * Returns whether a request can be forwarded now. Otherwise starts to connect or to verify the
   * route.
   */
  boolean isReady(short apiKey, short apiVersion) {
    if (upstream != null) {
      return connection.node().isEmpty() || checkRoute(upstream, apiKey, apiVersion);
    }
    if (dialling == null) {
      connection.pause(ClientConnection.Pause.DIALLING);
      dial(connection.generation());
    }
    return false;
  }

  private boolean checkRoute(UpstreamConnection current, short apiKey, short apiVersion) {
    int nodeId = connection.node().getAsInt();
    current
        .route()
        .checkAddresses(nodeId, connection.generation().upstream().brokers().addresses());
    boolean metadataAllowed =
        connection.introduction().hasAuthenticated()
            || connection.generation().clusterId().isPresent();
    var action = current.route().actionFor(apiKey, apiVersion, metadataAllowed);
    if (action != BrokerRoute.Action.FORWARD && !connection.inFlight().isEmpty()) {
      connection.pause(ClientConnection.Pause.IN_FLIGHT_FULL); // Resumed after each response.
      return false;
    }
    switch (action) {
      case FORWARD -> {}
      case WAIT -> connection.pause(ClientConnection.Pause.DIALLING);
      case VERIFY -> {
        current.route().onVerificationStarted();
        connection.pause(ClientConnection.Pause.DIALLING);
        // Deferred so that preceding bytes of the current chunk are forwarded first.
        current.channel().eventLoop().execute(() -> verifyRoute(current, nodeId));
      }
      case RECONNECT -> reconnect(current, nodeId);
      case REJECT ->
          connection.end(
              DisconnectCause.UPSTREAM_UNREACHABLE,
              "broker " + nodeId + " is offline, does not exist, or is outside nodeIdRanges");
    }
    return action == BrokerRoute.Action.FORWARD;
  }

  private void verifyRoute(UpstreamConnection current, int nodeId) {
    Future<ClusterMetadata> lookup =
        connection.inFlight().awaitsResponse()
            ? current
                .channel()
                .eventLoop()
                .newFailedFuture(
                    new IOException("the connection is waiting for an earlier response"))
            : SingleResponseHandler.send(
                current.channel(), MetadataProbe::frame, MetadataProbe::parse);
    lookup.addListener(
        _ -> {
          // A reload may have replaced the upstream connection in the meantime.
          if (current.equals(upstream)) {
            onLookupComplete(current.route(), nodeId, lookup);
          }
          resumeRequests();
          connection.parting().leaveIfOver();
        });
  }

  private void onLookupComplete(BrokerRoute route, int nodeId, Future<ClusterMetadata> lookup) {
    if (!lookup.isSuccess()) {
      route.onVerified(null);
      connection.end(
          DisconnectCause.UPSTREAM_UNREACHABLE,
          "cannot look up the address of broker %d at %s: %s"
              .formatted(nodeId, route.endpoint(), lookup.cause().getMessage()));
      return;
    }
    var live = lookup.getNow().brokers();
    var brokers = connection.generation().upstream().brokers();
    brokers.update(live);
    // No address is kept for a broker that no gateway exposes, so reconnecting would not reach it.
    route.onVerified(brokers.addresses().containsKey(nodeId) ? live.get(nodeId) : null);
  }

  private void reconnect(UpstreamConnection current, int nodeId) {
    if (connection.introduction().hasAuthenticated()) {
      // A SASL session cannot be moved to another broker.
      connection.end(
          DisconnectCause.REROUTED,
          "the client authenticated with %s before the address of broker %d was known; it will reach that broker when it reconnects"
              .formatted(current.route().endpoint(), nodeId));
      return;
    }
    upstream = null;
    current.leave();
    connection.pause(ClientConnection.Pause.DIALLING);
    connection.upstreamReplaced();
    dial(connection.generation());
  }

  private void dial(Generation generation) {
    var attempt = generation.dial(connection.node(), connection.client().eventLoop());
    dialling = attempt;
    attempt.addListener((Future<Channel> _) -> dialled(attempt));
  }

  private void dialled(Future<Channel> attempt) {
    if (!attempt.equals(dialling)) {
      discard(attempt); // Superseded by an attempt for a newer generation.
      return;
    }
    dialling = null;
    if (!attempt.isSuccess()) {
      connection.end(
          DisconnectCause.UPSTREAM_UNREACHABLE,
          "no broker could be reached: " + attempt.cause().getMessage());
    } else if (connection.isEnding()) {
      discard(attempt);
    } else {
      connected((SocketChannel) attempt.getNow());
    }
    connection.parting().leaveIfOver();
  }

  /** Closes the channel of a connection attempt that is no longer needed. */
  static void discard(Future<Channel> attempt) {
    if (attempt.isSuccess()) {
      attempt.getNow().close();
    }
  }

  private void connected(SocketChannel channel) {
    adopt(channel);
    resumeRequests();
  }

  private void resumeRequests() {
    connection.resume(ClientConnection.Pause.DIALLING);
    if (connection.client().isOpen()) {
      connection.parting().endIfQuiet();
    } else {
      connection.parting().endIfClientLeft();
    }
  }

  private void adopt(SocketChannel channel) {
    sentOneWays = false;
    connection.answering().forget();
    upstream = UpstreamConnection.serving(connection, channel);
    channel.config().setAutoRead(connection.client().isWritable());
  }

  /**
   * Switches to another generation.
   *
   * @param fresh the replacement upstream channel, or null to keep the current one
   */
  void belongTo(Generation next, @Nullable SocketChannel fresh) {
    var former = upstream;
    if (dialling != null) {
      dial(next);
    } else if (fresh != null) {
      connection.inFlight().leaveDue();
      adopt(fresh);
      connection.upstreamReplaced();
      if (former != null) {
        former.leave();
      }
    } else if (former != null) {
      former.responses().serve(next);
    }
  }

  /**
   * Writes bytes to the connected broker and takes ownership of the buffer.
   *
   * @param oneWayEnds the number of {@code acks=0} requests that end in these bytes
   */
  void forward(ByteBuf bytes, int oneWayEnds) {
    if (upstream == null) {
      bytes.release();
      throw new IllegalStateException("expected a connected upstream, found none");
    }
    var to = upstream.channel();
    if (oneWayEnds == 0) {
      to.write(bytes, to.voidPromise());
    } else {
      to.write(bytes)
          .addListener(
              written -> {
                if (written.cause() instanceof OutOfMemoryError failure) {
                  connection.parting().upstreamFailed(failure);
                }
                oneWayWritten(oneWayEnds);
              });
    }
    if (!to.isWritable()) {
      connection.pause(ClientConnection.Pause.UPSTREAM_FULL);
    }
  }

  /** Counts an {@code acks=0} request as in flight until it is written. */
  void oneWayAsked() {
    oneWayPending++;
    sentOneWays = true;
  }

  /**
   * Runs the callback once the broker has processed all requests sent so far.
   *
   * <p>The broker may not have read a written {@code acks=0} request yet, so requests on a new
   * connection could overtake it. If any were sent, this shuts down the output and waits for the
   * broker's EOF.
   */
  void settle(Runnable then) {
    if (upstream == null || !sentOneWays) {
      then.run();
    } else {
      settling = then;
      upstream.farewell().close();
    }
  }

  /** Handles the broker's EOF and returns whether {@link #settle} was waiting for it. */
  boolean settled() {
    var then = settling;
    var former = upstream;
    if (then == null || former == null) {
      return false;
    }
    settling = null;
    then.run();
    former.farewell().peerEnded();
    return true;
  }

  int oneWayPending() {
    return oneWayPending;
  }

  /** Completes an {@code acks=0} request that a filter short-circuited. */
  void oneWayEnded() {
    oneWayWritten(1);
  }

  private void oneWayWritten(int count) {
    if (connection.parting().hasLeft()) {
      return;
    }
    connection.clientSide().served();
    oneWayPending -= count;
    connection.generation().meters().finished(count);
    connection.quiet().oneWaysWritten(count);
    connection.parting().endIfQuiet();
  }

  void flush() {
    if (upstream != null) {
      upstream.filterRequests().maybeWrite();
      upstream.channel().flush();
    }
  }

  void writable(boolean writable) {
    if (writable) {
      connection.resume(ClientConnection.Pause.UPSTREAM_FULL);
    }
  }

  /** Resumes the responses that were waiting for a filter. */
  void readOn() {
    if (upstream != null) {
      upstream.responses().goOn();
      read(connection.client().isWritable());
    }
  }

  void read(boolean reads) {
    if (upstream != null) {
      boolean heldUp = connection.filtering().isAnswering() && !connection.isEnding();
      var config = upstream.channel().config();
      boolean autoRead = (reads && !heldUp) || upstream.filterRequests().needsReadAhead();
      if (autoRead && !config.isAutoRead()) {
        connection.answering().isReadAgain(System.nanoTime());
      }
      config.setAutoRead(autoRead);
    }
  }

  boolean isRead() {
    return upstream != null && upstream.channel().config().isAutoRead();
  }

  /** Returns whether nothing more will be written to the broker. */
  boolean isForwarded() {
    return dialling == null && (upstream == null || upstream.farewell().isSaid());
  }
}
