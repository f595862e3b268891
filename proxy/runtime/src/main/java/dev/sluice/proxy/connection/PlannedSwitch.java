package dev.sluice.proxy.connection;

import dev.sluice.lifecycle.quiesce.QuiesceOptions.QuiesceMode;
import dev.sluice.proxy.cluster.Generation;
import dev.sluice.proxy.config.NodeAddressMapping;
import io.netty.channel.socket.SocketChannel;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A generation switch that is performed once the connection has no requests in flight.
 *
 * @param gateway the client's gateway in the next generation
 * @param reconnects whether the upstream connection is replaced
 * @param newUpstream the replacement channel, or null if none is needed or connected
 */
record PlannedSwitch(
    Generation next,
    NodeAddressMapping gateway,
    boolean reconnects,
    @Nullable SocketChannel newUpstream) {

  /**
   * The longest fetch wait for which the upstream connection is kept. Later requests queue behind
   * the fetch at the broker, even if the proxy has already responded to it.
   */
  private static final long MAX_BLOCKING_FETCH_WAIT_MS = TimeUnit.SECONDS.toMillis(1);

  PlannedSwitch withUpstream(SocketChannel channel) {
    return new PlannedSwitch(next, gateway, reconnects, channel);
  }

  PlannedSwitch withoutReconnect() {
    return new PlannedSwitch(next, gateway, false, null);
  }

  QuiesceMode mode() {
    return reconnects ? QuiesceMode.SWITCH_AND_RECONNECT : QuiesceMode.SWITCH_KEEP_UPSTREAM;
  }

  boolean isPossible() {
    return !reconnects
        || (newUpstream != null && newUpstream.isActive() && !newUpstream.isInputShutdown());
  }

  void cancel() {
    if (newUpstream != null) {
      newUpstream.close();
    }
  }

  /**
   * Returns whether the switch needs a new upstream connection. A share consumer always keeps its
   * connection, because the broker would otherwise release its acquired records. This is safe
   * because the Kafka cluster is the same.
   */
  static boolean requiresReconnect(ClientConnection connection, Generation next) {
    var clientInfo = connection.clientInfo();
    if (connection.brokerConnection().upstream() == null || clientInfo.isShareConsumer()) {
      return false;
    }
    if (!next.hasSameUpstreamSettings(connection.generation())) {
      return true;
    }
    return !clientInfo.hasAuthenticated()
        && (next.reconnectPolicy() == UpstreamReconnectPolicy.WHEN_POSSIBLE
            || hasLongFetch(connection.inFlight()));
  }

  private static boolean hasLongFetch(InFlightRequests inFlight) {
    for (long position = inFlight.writtenPosition();
        position < inFlight.nextPosition();
        position++) {
      if (inFlight.maxWaitMs(position) > MAX_BLOCKING_FETCH_WAIT_MS) {
        return true;
      }
    }
    return false;
  }
}
