package dev.sluice.proxy;

import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.EventLoop;
import io.netty.channel.socket.SocketChannel;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A port shared by several listeners, which are selected by SNI host name. Accepts connections
 * while any of its listeners does.
 *
 * <p>Registrations change on the control thread; routing runs on the clients' event loops.
 */
final class SniPort {

  private static final Logger LOG = LoggerFactory.getLogger(SniPort.class);

  private final InetSocketAddress at;
  private final SniPortRegistry all;
  private final NetworkContext engine;
  private final Consumer<SniPort> whenLeft;
  private final Promise<Void> bound;
  private final Promise<Void> gone;
  private final LogRateLimiter<SniRejectReason> log;
  private final List<Seat> seats = new CopyOnWriteArrayList<>();
  private @Nullable Channel socket;
  private @Nullable AcceptController acceptance;

  SniPort(
      InetSocketAddress at,
      SniPortRegistry all,
      NetworkContext engine,
      Consumer<SniPort> whenLeft) {
    this.at = at;
    this.all = all;
    this.engine = engine;
    this.whenLeft = whenLeft;
    this.bound = engine.control().newPromise();
    this.gone = engine.control().newPromise();
    this.log =
        new LogRateLimiter<>(
            SniRejectReason.class, engine.network().repeatedLogInterval(), System::nanoTime);
    SocketDefaults.bootstrap(engine, _ -> {}, this::arrived)
        .bind(at)
        .addListener((ChannelFuture done) -> engine.control().execute(() -> bound(done)));
  }

  InetSocketAddress at() {
    return at;
  }

  Future<Void> bound() {
    return bound;
  }

  private void bound(ChannelFuture done) {
    if (done.isSuccess()) {
      socket = done.channel();
      acceptance = ListenerSocket.acceptance(socket);
      bound.setSuccess(null);
      if (seats.isEmpty()) {
        close(socket);
      }
    } else {
      bound.setFailure(done.cause());
      left();
    }
  }

  private void close(Channel listening) {
    listening.close().addListener(_ -> engine.control().execute(this::left));
  }

  private void left() {
    whenLeft.accept(this);
    gone.trySuccess(null);
  }

  /** Returns whether no listener is registered, in which case the port is closing. */
  boolean isLeft() {
    return seats.isEmpty();
  }

  Future<Void> gone() {
    return gone;
  }

  Seat seat(GatewayEndpoint entrance, PortListener door) {
    var seat = new Seat(entrance.names().orElseThrow(), door);
    seats.addFirst(seat);
    return seat;
  }

  /** One listener's view of the shared socket. */
  final class Seat implements ListenerSocket {
    private final SniHostPattern names;
    private final PortListener door;
    private volatile boolean open;

    private Seat(SniHostPattern names, PortListener door) {
      this.names = names;
      this.door = door;
    }

    /** Returns the routing precedence; the lowest value wins. */
    private int rank() {
      return (open ? 0 : 1) + (door.lingers() ? 2 : 0);
    }

    @Override
    public void accept(boolean accept) {
      open = accept;
      listenIfWanted();
    }

    @Override
    public Future<?> close() {
      seats.remove(this);
      if (!seats.isEmpty()) {
        listenIfWanted();
        return engine.control().newSucceededFuture(null);
      }
      if (socket != null) {
        SniPort.this.close(socket);
      }
      return gone;
    }

    @Override
    public boolean isPausing() {
      return acceptance != null && acceptance.isPausing();
    }

    @Override
    public EventLoop accepting() {
      return socket == null ? engine.loops().next() : socket.eventLoop();
    }
  }

  private void listenIfWanted() {
    if (acceptance != null) {
      acceptance.want(seats.stream().anyMatch(seat -> seat.open));
    }
  }

  /** Counts a rejection and returns the result of {@link LogRateLimiter#turn}. */
  OptionalLong unled(SniRejectReason reason) {
    engine.meters().unled(reason);
    return log.turn(reason);
  }

  /** Counts a rejection that is not logged, because the client will retry. */
  void nobodyThere() {
    engine.meters().unled(SniRejectReason.NOBODY_THERE);
  }

  /** Logs the number of suppressed rejection messages. Called on the control thread. */
  void tellLeftOut() {
    log.tellLeftOut(
        (reason, count) ->
            LOG.atWarn()
                .addKeyValue("port", at.getPort())
                .addKeyValue("reason", reason.label())
                .addKeyValue("leftOut", count)
                .log("Refused more clients"));
  }

  private void arrived(SocketChannel client) {
    var newest = seats.stream().findFirst();
    if (newest.isEmpty()) {
      DiscardAndCloseHandler.say(client);
      return;
    }
    SniRoutingHandler.read(
        client,
        newest.get().door.standsFor().gateway().proxyProtocol(),
        this,
        engine.network().tlsHandshakeTimeout());
  }

  /**
   * Finds the listener for a host name. Accepting listeners are preferred, so that clients do not
   * wait for a generation that is being prepared. Retired listeners come last, and the newest wins
   * a tie.
   */
  Optional<Led> led(String name) {
    @Nullable Led best = null;
    int rank = Integer.MAX_VALUE;
    for (var seat : seats) {
      var node = seat.names.node(name);
      if (node.isPresent() && seat.rank() < rank) {
        rank = seat.rank();
        best = new Led(seat.door, node.get());
      }
    }
    return Optional.ofNullable(best);
  }

  /**
   * The destination of a host name.
   *
   * @param node the requested node, or empty for bootstrap
   */
  record Led(PortListener door, OptionalInt node) {}

  /** Returns whether the host name is or was configured, even if it has no listener now. */
  boolean isKnown(String name) {
    return all.isKnown(name);
  }

  /** Returns the registered host patterns, for log messages. */
  List<String> names() {
    return seats.stream().map(seat -> seat.names.toString()).distinct().toList();
  }
}
