package dev.sluice.proxy;

import dev.sluice.lifecycle.quiesce.QuiesceOptions.Way;
import io.netty.channel.socket.SocketChannel;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A generation switch that is performed once the connection has no requests in flight.
 *
 * @param gateway the client's gateway in the next generation
 * @param renews whether the upstream connection is replaced
 * @param fresh the replacement channel, or null if none is needed or connected
 */
record PlannedSwitch(
    Generation next, NodeAddressMapping gateway, boolean renews, @Nullable SocketChannel fresh) {

  /**
   * The longest fetch wait for which the upstream connection is kept. Later requests queue behind
   * the fetch at the broker, even if the proxy has already responded to it.
   */
  private static final long LONGEST_BLOCKING_POLL_MILLIS = TimeUnit.SECONDS.toMillis(1);

  PlannedSwitch with(SocketChannel reached) {
    return new PlannedSwitch(next, gateway, renews, reached);
  }

  PlannedSwitch keeping() {
    return new PlannedSwitch(next, gateway, false, null);
  }

  Way way() {
    return renews ? Way.IN_PLACE : Way.BETWEEN;
  }

  boolean isPossible() {
    return !renews || (fresh != null && fresh.isActive() && !fresh.isInputShutdown());
  }

  void abandon() {
    if (fresh != null) {
      fresh.close();
    }
  }

  /**
   * Returns whether the switch needs a new upstream connection. A share consumer always keeps its
   * connection, because the broker would otherwise release its acquired records. This is safe
   * because the Kafka cluster is the same.
   */
  static boolean renews(ClientConnection connection, Generation next) {
    var introduction = connection.introduction();
    if (connection.brokerSide().upstream() == null || introduction.isSharing()) {
      return false;
    }
    if (!next.reachesAs(connection.generation())) {
      return true;
    }
    return !introduction.hasAuthenticated()
        && (next.upstreams() == UpstreamReconnectPolicy.ANEW || isBlocked(connection.inFlight()));
  }

  private static boolean isBlocked(InFlightRequests inFlight) {
    for (long at = inFlight.writtenPosition(); at < inFlight.nextPosition(); at++) {
      if (inFlight.maxWaitMillis(at) > LONGEST_BLOCKING_POLL_MILLIS) {
        return true;
      }
    }
    return false;
  }
}
