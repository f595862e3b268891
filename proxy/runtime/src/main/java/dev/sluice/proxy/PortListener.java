package dev.sluice.proxy;

import io.netty.channel.ChannelException;
import io.netty.channel.ChannelOption;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.InetSocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Listens on a port and passes new connections to the current acceptor. While no acceptor is set,
 * connections are queued, mostly in the kernel backlog. The acceptor is replaced atomically.
 *
 * <p>Use only on the control thread unless noted otherwise.
 */
final class PortListener {

  /** Takes ownership of new connections. */
  interface Keeper {

    /**
     * Accepts a connection on its event loop.
     *
     * @return false if this acceptor has been replaced
     */
    boolean arrived(AcceptedConnection client);
  }

  private static final Logger LOG = LoggerFactory.getLogger(PortListener.class);

  /** The backlog is considered empty if no connection arrives for this long. */
  private static final long QUIET_MILLIS = 10;

  /** Bounds the wait for an empty backlog when clients connect continuously. */
  private static final int MOST_LOOKS = 50;

  /** Further connections are rejected. */
  private static final int MOST_HELD = 10_000;

  private final EventExecutor control;

  /** Exceeds the dispatched count while connections are on the way to their event loops. */
  private final AtomicLong accepted = new AtomicLong();

  private final AtomicLong arrived = new AtomicLong();

  /**
   * Connections accepted while no acceptor was set: at most one accept batch, or {@value
   * #MOST_HELD} on an SNI port.
   */
  private final Set<AcceptedConnection> held = ConcurrentHashMap.newKeySet();

  private final Promise<Void> bound;
  private volatile @Nullable Keeper keeper;
  private @Nullable ListenerSocket listening;
  private volatile GatewayEndpoint standsFor;
  private volatile boolean lingers;

  /** The number of binds in progress that need SO_REUSEPORT on this socket. */
  private int besides;

  private boolean lettingGo;

  PortListener(GatewayEndpoint standsFor, EventExecutor control) {
    this.standsFor = standsFor;
    this.control = control;
    this.bound = control.newPromise();
  }

  /** Returns the endpoint of the most recently admitted generation. Thread-safe. */
  GatewayEndpoint standsFor() {
    return standsFor;
  }

  Future<Void> bound() {
    return bound;
  }

  /** Completes the bind with a socket that is not accepting yet. */
  void listensOn(ListenerSocket socket) {
    listening = socket;
    bound.setSuccess(null);
  }

  void cannotListen(Throwable cause) {
    bound.setFailure(cause);
  }

  /** Sets whether the listener stays open only for clients with stale metadata. */
  void lingers(boolean now) {
    lingers = now;
  }

  /** Thread-safe. */
  boolean lingers() {
    return lingers;
  }

  /**
   * Returns whether the addresses differ but conflict, because one is a wildcard on the same port.
   */
  boolean meets(InetSocketAddress other) {
    var here = standsFor.at();
    return standsFor.names().isEmpty()
        && here.getPort() == other.getPort()
        && !here.equals(other)
        && (here.getAddress().isAnyLocalAddress() || other.getAddress().isAnyLocalAddress());
  }

  /** Returns whether the other, more specific address takes over traffic from this listener. */
  boolean givesWayTo(InetSocketAddress other) {
    return meets(other) && standsFor.at().getAddress().isAnyLocalAddress();
  }

  /** Enables SO_REUSEPORT while the virtual cluster binds an overlapping address. */
  void shares(ChannelOption<Boolean> reusePort) {
    besides++;
    set(reusePort, true);
  }

  /** Disables SO_REUSEPORT after the last overlapping bind completes. */
  void sharesNoMore(ChannelOption<Boolean> reusePort) {
    besides--;
    set(reusePort, besides > 0);
  }

  private void set(ChannelOption<Boolean> reusePort, boolean shared) {
    var socket = listening;
    if (socket == null) {
      return;
    }
    try {
      socket.set(reusePort, shared);
    } catch (ChannelException | UnsupportedOperationException e) {
      // SO_REUSEPORT is unsupported; the other socket's bind will report the error.
      LOG.atDebug().setCause(e).log("A port cannot be shared");
    }
  }

  /** Counts a new connection. Called on the accepting event loop. */
  void accepted() {
    accepted.incrementAndGet();
  }

  /** Passes a connection to the acceptor, or queues it. Called on the connection's event loop. */
  void arrived(AcceptedConnection client) {
    try {
      if (!isTakenIn(client)) {
        hold(client);
      }
    } finally {
      arrived.incrementAndGet();
    }
  }

  private boolean isTakenIn(AcceptedConnection client) {
    try {
      for (var now = keeper; now != null; now = keeper) {
        if (now.arrived(client)) {
          client.entering().run();
          return true;
        }
      }
      return false;
    } catch (RuntimeException | Error e) {
      client.client().close(); // It may have no handler that would ever close it.
      throw e;
    }
  }

  private void hold(AcceptedConnection client) {
    if (held.size() >= MOST_HELD) {
      DiscardAndCloseHandler.say(client);
      client.entering().run();
      return;
    }
    client.client().config().setAutoRead(false);
    PendingConnectionHandler.hold(client.client());
    held.add(client);
    client.client().closeFuture().addListener(_ -> held.remove(client));
    letIn(client); // An acceptor may have been set meanwhile.
  }

  private void letIn(AcceptedConnection client) {
    if (keeper == null || !held.remove(client)) {
      return;
    }
    if (isTakenIn(client)) {
      // Enable reads first, because handling the replayed input may pause them again.
      client.client().config().setAutoRead(true);
      PendingConnectionHandler.handOn(client.client());
    } else {
      hold(client);
    }
  }

  /** Passes all queued and new connections to the given acceptor. */
  void open(GatewayEndpoint as, Keeper next) {
    standsFor = as;
    lettingGo = false;
    letInBy(next);
  }

  private void letInBy(Keeper next) {
    keeper = next;
    accept(true);
    letInAll();
  }

  private void letInAll() {
    held.forEach(each -> each.client().eventLoop().execute(() -> letIn(each)));
  }

  /** Removes the acceptor, so that new connections are queued. */
  void hold() {
    lettingGo = false;
    keeper = null;
    accept(false);
  }

  /** Closes the currently queued connections. Later connections are queued again. */
  void letGo() {
    if (keeper == null) {
      lettingGo = true;
      letInBy(DiscardAndCloseHandler::say);
      whenBacklogIsEmpty(
          () -> {
            if (lettingGo) {
              hold();
            }
          });
    }
  }

  private void accept(boolean accept) {
    if (listening != null) {
      listening.accept(accept);
    }
  }

  /**
   * Stops listening. If an acceptor is set, it receives the backlog first; otherwise queued
   * connections are rejected.
   */
  Future<?> close() {
    var socket = listening;
    if (socket == null) {
      return control.newSucceededFuture(null);
    }
    Promise<Void> closed = control.newPromise();
    if (keeper == null) {
      keeper = DiscardAndCloseHandler::say;
      socket.close().addListener(_ -> closed.setSuccess(null));
      letInAll();
    } else {
      whenBacklogIsEmpty(() -> socket.close().addListener(_ -> closed.setSuccess(null)));
    }
    return closed;
  }

  private void whenBacklogIsEmpty(Runnable then) {
    var socket = listening;
    if (socket == null) {
      then.run();
    } else {
      look(socket, -1, MOST_LOOKS, then);
    }
  }

  /**
   * Schedules a check on the accepting event loop. This ensures that even a busy loop polls the
   * socket between two checks, unless accepting is paused.
   */
  private void look(ListenerSocket at, long seen, int looks, Runnable then) {
    var _ =
        at.accepting()
            .schedule(
                () -> {
                  long now = accepted.get();
                  boolean pausing = at.isPausing();
                  boolean mayBeMore = now != seen || arrived.get() < now || pausing;
                  if (looks > 1 && mayBeMore) {
                    // Force another check, because the pause may end just before the next one.
                    look(at, pausing ? -1 : now, looks - 1, then);
                  } else {
                    control.execute(then);
                  }
                },
                QUIET_MILLIS,
                TimeUnit.MILLISECONDS);
  }
}
