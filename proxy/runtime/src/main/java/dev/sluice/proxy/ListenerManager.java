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
 * The sockets that a virtual cluster listens on, whichever of its generations is behind them: one
 * for each address and port that some generation names, and those that linger: {@link ListenerSet}
 * decides which are open. What two generations name is bound once, and stays bound while one hands
 * over to the other.
 *
 * <p>Bound, a socket accepts nobody until {@link #admit}: who arrives before waits in the kernel's
 * backlog. The exception is one that is bound beside another that listens at all addresses: the
 * kernel gives it those who would have come to that, so it lets them in at once. Belongs to the
 * control thread, but what is said to be safe from elsewhere.
 */
final class ListenerManager {

  private static final Logger LOG = LoggerFactory.getLogger(ListenerManager.class);

  private final String virtualCluster;
  private final NetworkContext engine;
  private final ClusterTimers alarms;
  private final NavigableMap<ListenerKey, PortListener> open = new TreeMap<>();
  private volatile ListenerSet doors = ListenerSet.NONE;

  /** Who serves whoever arrives; null: nobody. */
  private @Nullable Generation admitted;

  /** Succeeds when every socket that was given up so far is closed. */
  private Future<?> closed;

  ListenerManager(String virtualCluster, NetworkContext engine) {
    this.virtualCluster = virtualCluster;
    this.engine = engine;
    this.alarms = new ClusterTimers(engine);
    this.closed = engine.control().newSucceededFuture(null);
  }

  /**
   * Ports that are open only for clients that do not know yet where else to go, and until when.
   * Safe from every thread.
   */
  SortedMap<Integer, Instant> lingeringPorts() {
    var ports = new TreeMap<Integer, Instant>();
    doors.lingering().forEach((doorway, until) -> ports.put(doorway.place().port(), until));
    return ports;
  }

  // ---- what is listened on -------------------------------------------------------------------

  /**
   * Names entrances: listens where nobody does yet. Who only lingers there leaves.
   *
   * @return the doors that are named, for {@link #forget}; fails with {@link PortBindException},
   *     and then nothing is named that was not before
   */
  Future<Set<ListenerKey>> name(Collection<GatewayEndpoint> entrances) {
    Promise<Set<ListenerKey>> named = engine.control().newPromise();
    var places = entrances.stream().map(entrance -> entrance.doorway().place()).toList();
    follow(doors.wantedByItself(places, engine.clock().instant()));
    // A port that is being closed is still busy.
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
   * A set-up gives up what it named. What could not be opened is gone for all who named it; the
   * next one tries again. It may be another door by now, which is none of its business.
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

  /** Doors that were named are so once less. */
  Future<?> forget(Collection<ListenerKey> named) {
    follow(doors.unnamed(named, engine.clock().instant()));
    return closed;
  }

  /** Somebody else wants these places: succeeds when nobody lingers there any more. */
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

  /** Succeeds when every socket that was given up so far is closed. */
  Future<?> closed() {
    return closed;
  }

  /** A port that is listened on at another address already is shared just while that is done. */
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

  /** Takes a place at a port that others may have places at, too. */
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
    // Whoever waits for it goes on within: it may be given up again right away.
    door.listensOn(ListenerSocket.alone(bound.channel()));
    var now = admitted;
    if (now != null
        && door.equals(open.get(door.standsFor().doorway()))
        && beside.stream().anyMatch(one -> one.givesWayTo(at))) {
      open(door, now);
    }
  }

  // ---- who is behind -------------------------------------------------------------------------

  /** From now on this generation serves who arrives, at whatever socket, and who has waited. */
  void admit(Generation generation) {
    admitted = generation;
    open.values().forEach(door -> open(door, generation));
    follow(doors.admitted(generation.gatewayNames(), engine.clock().instant()));
  }

  private static void open(PortListener door, Generation generation) {
    var entrance = generation.entrance(door.standsFor());
    door.open(entrance, client -> generation.connections().arrived(client, entrance));
  }

  /** From now on who arrives waits. */
  void hold() {
    admitted = null;
    doors = doors.held();
    open.values().forEach(PortListener::hold);
  }

  /** Who waits is told the end. */
  void letGo() {
    open.values().forEach(PortListener::letGo);
  }

  /** Listens on nothing any more, though generations name it: clients are to look elsewhere. */
  void shut() {
    admitted = null;
    follow(doors.shut());
  }
}
