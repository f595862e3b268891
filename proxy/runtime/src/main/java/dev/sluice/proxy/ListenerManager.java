package dev.sluice.proxy;

import dev.sluice.lifecycle.doors.ListenerKey;
import dev.sluice.lifecycle.doors.ListenerSet;
import dev.sluice.lifecycle.reload.BindAddress;
import io.netty.channel.ChannelFuture;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Owns the listeners of a virtual cluster across its generations. {@link ListenerSet} decides which
 * are open. An address that two generations use is bound once and stays bound during a handover.
 *
 * <p>A new listener does not accept until {@link #admit}; connections wait in the kernel backlog.
 * The exception is a specific address bound alongside a wildcard listener: it takes over that
 * listener's traffic, so it accepts immediately.
 *
 * <p>Use only on the control thread unless noted otherwise.
 */
final class ListenerManager {

  private static final Logger LOG = LoggerFactory.getLogger(ListenerManager.class);

  private final String virtualCluster;
  private final NetworkContext engine;
  private final ClusterTimers alarms;
  private final NavigableMap<ListenerKey, PortListener> open = new TreeMap<>();
  private volatile ListenerSet doors = ListenerSet.NONE;

  /** The generation that receives new connections, or null while accepting is paused. */
  private @Nullable Generation admitted;

  private Future<?> closed;

  ListenerManager(String virtualCluster, NetworkContext engine) {
    this.virtualCluster = virtualCluster;
    this.engine = engine;
    this.alarms = new ClusterTimers(engine);
    this.closed = engine.control().newSucceededFuture(null);
  }

  /**
   * Returns the ports kept open only for clients with stale metadata, with their closing times.
   * Thread-safe.
   */
  SortedMap<Integer, Instant> lingeringPorts() {
    var ports = new TreeMap<Integer, Instant>();
    doors.lingering().forEach((doorway, until) -> ports.put(doorway.place().port(), until));
    return ports;
  }

  /**
   * Acquires a reference to the listener of each endpoint, binding it if necessary. Conflicting
   * retired listeners are closed first.
   *
   * @return the keys to pass to {@link #forget}; fails with {@link PortBindException}, in which
   *     case nothing is acquired
   */
  Future<Set<ListenerKey>> name(Collection<GatewayEndpoint> entrances) {
    Promise<Set<ListenerKey>> named = engine.control().newPromise();
    var places = entrances.stream().map(entrance -> entrance.doorway().place()).toList();
    follow(doors.wantedByItself(places, engine.clock().instant()));
    // A port stays in use until its close completes.
    engine
        .lingerers()
        .giveUp(places, this)
        .addListener(_ -> whenClosed(() -> nameNow(entrances, named)));
    return named;
  }

  private void whenClosed(Runnable then) {
    if (closed.isDone()) {
      then.run();
    } else {
      closed.addListener(_ -> whenClosed(then));
    }
  }

  private void nameNow(Collection<GatewayEndpoint> entrances, Promise<Set<ListenerKey>> named) {
    var wanted = new LinkedHashMap<ListenerKey, GatewayEndpoint>();
    entrances.forEach(entrance -> wanted.put(entrance.doorway(), entrance));
    var turn = doors.named(wanted.keySet());
    turn.opening()
        .forEach(doorway -> open.put(doorway, bind(Objects.requireNonNull(wanted.get(doorway)))));
    follow(turn);
    var attempted = new LinkedHashMap<ListenerKey, PortListener>();
    wanted.keySet().forEach(doorway -> attempted.put(doorway, door(doorway)));
    List<PortBindException.Refused> refused = new ArrayList<>();
    var attempts = new PromiseCombiner(engine.control());
    wanted.forEach(
        (doorway, entrance) -> {
          Promise<Void> attempt = engine.control().newPromise();
          attempts.add((Future<?>) attempt);
          door(doorway)
              .bound()
              .addListener(
                  bound -> {
                    if (!bound.isSuccess()) {
                      refused.add(PortBindException.Refused.at(entrance, bound.cause()));
                    }
                    attempt.setSuccess(null);
                  });
        });
    all(attempts)
        .addListener(
            _ -> {
              if (refused.isEmpty()) {
                named.setSuccess(wanted.keySet());
              } else {
                abandon(attempted)
                    .addListener(_ -> named.setFailure(new PortBindException(refused)));
              }
            });
  }

  /**
   * Undoes a failed acquisition. Listeners that failed to bind are removed for all generations, so
   * that the next attempt binds again. Listeners that were replaced meanwhile are left alone.
   */
  private Future<?> abandon(Map<ListenerKey, PortListener> attempted) {
    var own = new LinkedHashMap<>(attempted);
    own.entrySet().removeIf(each -> !each.getValue().equals(open.get(each.getKey())));
    follow(
        doors.failed(
            own.entrySet().stream()
                .filter(each -> !each.getValue().bound().isSuccess())
                .map(Map.Entry::getKey)
                .toList()));
    return forget(own.keySet());
  }

  /** Releases one reference to each listener. */
  Future<?> forget(Collection<ListenerKey> named) {
    follow(doors.unnamed(named, engine.clock().instant()));
    return closed;
  }

  /** Closes retired listeners on addresses that another virtual cluster needs. */
  Future<?> giveUp(Collection<BindAddress> wanted) {
    follow(doors.wanted(wanted, engine.clock().instant()));
    return closed;
  }

  private void follow(ListenerSet.Turn turn) {
    var lingered = doors.lingering().keySet();
    doors = turn.doors();
    if (!turn.closing().isEmpty()) {
      var closing = new PromiseCombiner(engine.control());
      closing.add((Future<?>) closed);
      turn.closing().forEach(doorway -> closing.add((Future<?>) close(doorway)));
      closed = all(closing);
    }
    open.forEach((doorway, door) -> door.lingers(doors.lingers(doorway)));
    tell("Still listens, for clients that know no other address yet", turn.leaving());
    tell(
        "Listens no more, even for clients that know no other address",
        turn.closing().stream().filter(lingered::contains).toList());
    var lingers = doors.next();
    engine.lingerers().note(this, lingers.isPresent());
    lingers.ifPresentOrElse(
        at -> alarms.set(ClusterTimers.Kind.LINGERING, at, () -> follow(doors.at(at))),
        () -> alarms.cancel(ClusterTimers.Kind.LINGERING));
  }

  private void tell(String what, Collection<ListenerKey> where) {
    if (!where.isEmpty()) {
      LOG.atInfo()
          .addKeyValue("virtualCluster", virtualCluster)
          .addKeyValue(
              "ports",
              ListFormat.of(where.stream().map(each -> each.place().port()).distinct().toList()))
          .log(what);
    }
  }

  private PortListener door(ListenerKey doorway) {
    return Objects.requireNonNull(open.get(doorway), doorway::toString);
  }

  private Future<?> close(ListenerKey doorway) {
    var door = door(doorway);
    open.remove(doorway);
    engine.portHolders().listensNoMore(door.standsFor().at(), virtualCluster);
    return door.close();
  }

  private Future<Void> all(PromiseCombiner some) {
    Promise<Void> all = engine.control().newPromise();
    some.finish(all);
    return all;
  }

  /** Returns a future that succeeds once all sockets released so far are closed. */
  Future<?> closed() {
    return closed;
  }

  /**
   * Binds an endpoint. If it overlaps another listener, SO_REUSEPORT is set only during the bind.
   */
  private PortListener bind(GatewayEndpoint entrance) {
    var door = new PortListener(entrance, engine.control());
    if (entrance.names().isPresent()) {
      take(entrance, door);
      return door;
    }
    var beside = atPortOf(entrance).stream().filter(one -> one.meets(entrance.at())).toList();
    var reusePort = engine.transport().reusePort();
    beside.forEach(one -> one.shares(reusePort));
    var bootstrap =
        SocketDefaults.bootstrap(
            engine,
            _ -> door.accepted(),
            client -> door.arrived(AcceptedConnection.unread(client)));
    if (!beside.isEmpty()) {
      bootstrap.option(reusePort, true);
    }
    bootstrap
        .bind(entrance.at())
        .addListener(
            (ChannelFuture bound) ->
                engine
                    .control()
                    .execute(
                        () -> {
                          beside.forEach(one -> one.sharesNoMore(reusePort));
                          bound(door, bound, beside);
                        }));
    return door;
  }

  private Collection<PortListener> atPortOf(GatewayEndpoint entrance) {
    int port = entrance.at().getPort();
    return open.subMap(
            new ListenerKey(new BindAddress("", port)),
            true,
            new ListenerKey(new BindAddress("", port + 1)),
            false)
        .values();
  }

  private void take(GatewayEndpoint entrance, PortListener door) {
    engine
        .sharedPorts()
        .open(entrance, door, engine)
        .addListener(
            (Future<ListenerSocket> taken) -> {
              if (taken.isSuccess()) {
                engine.portHolders().listens(entrance.at(), virtualCluster);
                door.listensOn(taken.getNow());
              } else {
                door.cannotListen(taken.cause());
              }
            });
  }

  private void bound(PortListener door, ChannelFuture bound, List<PortListener> beside) {
    var at = door.standsFor().at();
    if (!bound.isSuccess()) {
      door.cannotListen(bound.cause());
      return;
    }
    if (!beside.isEmpty()) {
      bound.channel().config().setOption(engine.transport().reusePort(), false);
    }
    engine.portHolders().listens(at, virtualCluster);
    // This runs callbacks synchronously, and they may release the listener again.
    door.listensOn(ListenerSocket.alone(bound.channel()));
    var now = admitted;
    if (now != null
        && door.equals(open.get(door.standsFor().doorway()))
        && beside.stream().anyMatch(one -> one.givesWayTo(at))) {
      open(door, now);
    }
  }

  /** Routes queued and new connections on all listeners to the given generation. */
  void admit(Generation generation) {
    admitted = generation;
    open.values().forEach(door -> open(door, generation));
    follow(doors.admitted(generation.gatewayNames(), engine.clock().instant()));
  }

  private static void open(PortListener door, Generation generation) {
    var entrance = generation.entrance(door.standsFor());
    door.open(entrance, client -> generation.connections().arrived(client, entrance));
  }

  /** Queues new connections until the next {@link #admit}. */
  void hold() {
    admitted = null;
    doors = doors.held();
    open.values().forEach(PortListener::hold);
  }

  /** Closes the queued connections. */
  void letGo() {
    open.values().forEach(PortListener::letGo);
  }

  /** Closes all listeners, even those still referenced, so that clients connect elsewhere. */
  void shut() {
    admitted = null;
    follow(doors.shut());
  }
}
