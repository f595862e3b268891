package dev.sluice.lifecycle.doors;

import dev.sluice.lifecycle.reload.BindAddress;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiPredicate;
import java.util.stream.Collectors;

/**
 * The open listeners of one virtual cluster.
 *
 * <p>A listener is open while a generation references it. It then lingers for clients with stale
 * metadata, provided that:
 *
 * <ul>
 *   <li>it was active at some point, so clients may know it;
 *   <li>its gateway still exists on the same local address, because removing a gateway or an
 *       address is meant to revoke access;
 *   <li>no active listener conflicts with it.
 * </ul>
 *
 * <p>A lingering listener closes after {@link #LONGEST}, when its address is needed, or when none
 * of the cluster's listeners is referenced.
 *
 * @param standing the state of each open listener
 * @param served the gateway name for each listener of the serving generation; empty if none is
 *     serving
 */
public record ListenerSet(
    SortedMap<ListenerKey, ListenerState> standing, SortedMap<ListenerKey, String> served) {

  /**
   * The time a listener lingers. Matches the defaults of {@code metadata.max.age.ms} and {@code
   * topic.metadata.refresh.interval.ms}, after which clients have refreshed their metadata.
   */
  public static final Duration LONGEST = Duration.ofMinutes(5);

  /** The maximum number of lingering listeners. The oldest are closed first. */
  public static final int MOST_LINGERING = 1_000;

  /** The set without listeners. */
  public static final ListenerSet NONE = new ListenerSet(new TreeMap<>(), new TreeMap<>());

  public ListenerSet {
    standing = Collections.unmodifiableSortedMap(new TreeMap<>(standing));
    served = Collections.unmodifiableSortedMap(new TreeMap<>(served));
  }

  /**
   * The new set and the socket changes it requires.
   *
   * @param opening the listeners to bind
   * @param leaving the listeners that start lingering
   * @param closing the listeners to close, which are no longer in the set
   */
  public record Turn(
      ListenerSet doors,
      SortedSet<ListenerKey> opening,
      SortedSet<ListenerKey> leaving,
      SortedSet<ListenerKey> closing) {}

  /** Adds a generation's references to the given listeners, which must be distinct. */
  public Turn named(Collection<ListenerKey> wanted) {
    var next = new TreeMap<>(standing);
    var opening = new TreeSet<ListenerKey>();
    for (var door : wanted) {
      if (!next.containsKey(door)) {
        opening.add(door);
      }
      next.put(door, next.getOrDefault(door, ListenerState.NEW).named());
    }
    return new Turn(new ListenerSet(next, served), opening, new TreeSet<>(), new TreeSet<>());
  }

  /** Removes a generation's references, ignoring listeners that are already closed. */
  public Turn unnamed(Collection<ListenerKey> left, Instant now) {
    var next = new TreeMap<>(standing);
    left.forEach(door -> next.computeIfPresent(door, (_, before) -> before.unnamed()));
    return settled(next, served, now);
  }

  /**
   * Records that a generation now serves connections from all open listeners.
   *
   * @param named the gateway name for each of the generation's listeners
   */
  public Turn admitted(SortedMap<ListenerKey, String> named, Instant now) {
    var next = new TreeMap<>(standing);
    named.forEach(
        (door, gateway) -> next.computeIfPresent(door, (_, before) -> before.admittedAs(gateway)));
    return settled(next, named, now);
  }

  /**
   * Records that no generation is serving. Lingering listeners stay open, but no others start
   * lingering.
   */
  public ListenerSet held() {
    return new ListenerSet(standing, new TreeMap<>());
  }

  /** Removes listeners that could not be bound, even if they are referenced. */
  public Turn failed(Collection<ListenerKey> refused) {
    var next = new TreeMap<>(standing);
    refused.forEach(next::remove);
    return turn(next, served);
  }

  /** Closes unreferenced listeners that conflict with addresses another cluster needs. */
  public Turn wanted(Collection<BindAddress> places, Instant now) {
    return givenUp(places, BindAddress::meets, now);
  }

  /**
   * Closes unreferenced listeners that conflict with a new generation of this cluster. Only a
   * change between an SNI port and an exclusive port conflicts; other listeners coexist or are
   * reused.
   */
  public Turn wantedByItself(Collection<BindAddress> places, Instant now) {
    return givenUp(places, (one, other) -> one.shared() != other.shared() && one.meets(other), now);
  }

  private Turn givenUp(
      Collection<BindAddress> places, BiPredicate<BindAddress, BindAddress> inTheWay, Instant now) {
    var byPort = places.stream().collect(Collectors.groupingBy(BindAddress::port));
    var next = new TreeMap<>(standing);
    next.entrySet()
        .removeIf(
            door -> {
              var place = door.getKey().place();
              return !door.getValue().isNamed()
                  && byPort.getOrDefault(place.port(), Collections.emptyList()).stream()
                      .anyMatch(wanted -> inTheWay.test(place, wanted));
            });
    return settled(next, served, now);
  }

  /** Closes lingering listeners that have expired. Call this at {@link #next}. */
  public Turn at(Instant now) {
    return settled(new TreeMap<>(standing), served, now);
  }

  /** Closes all listeners, even if they are referenced. */
  public Turn shut() {
    return turn(new TreeMap<>(), new TreeMap<>());
  }

  /** Returns the earliest expiry time of a lingering listener. */
  public Optional<Instant> next() {
    return lingering().values().stream().min(Comparator.naturalOrder());
  }

  /** Returns whether the listener is lingering. */
  public boolean lingers(ListenerKey door) {
    var one = standing.get(door);
    return one != null && one.lingers();
  }

  /** Returns the lingering listeners and their expiry times. */
  public SortedMap<ListenerKey, Instant> lingering() {
    var lingering = new TreeMap<ListenerKey, Instant>();
    standing.forEach(
        (door, one) -> {
          if (one.lingers()) {
            one.until().ifPresent(until -> lingering.put(door, until));
          }
        });
    return lingering;
  }

  private Turn settled(
      SortedMap<ListenerKey, ListenerState> next,
      SortedMap<ListenerKey, String> admitted,
      Instant now) {
    var left = new TreeMap<>(next);
    left.values().removeIf(ListenerState::isNamed);
    if (left.size() == next.size()) {
      return turn(new TreeMap<>(), new TreeMap<>());
    }
    var reach = new ReachableEndpoints(admitted);
    var ends = new TreeMap<ListenerKey, Instant>();
    left.forEach(
        (door, one) ->
            reach.end(door, one, now).filter(now::isBefore).ifPresent(end -> ends.put(door, end)));
    dropTheOldest(ends);
    var covering = new HashSet<Integer>();
    next.forEach(
        (door, one) -> {
          if (door.isWide() && (one.isNamed() || ends.containsKey(door))) {
            covering.add(door.place().port());
          }
        });
    for (var door : left.keySet()) {
      var end = Optional.ofNullable(ends.get(door));
      // Keep a listener covered by a wildcard open: closing it would reset the connections in its
      // accept queue.
      if (end.isPresent() || covering.contains(door.place().port())) {
        next.computeIfPresent(door, (_, one) -> one.until(end));
      } else {
        next.remove(door);
      }
    }
    return turn(next, admitted);
  }

  private static void dropTheOldest(NavigableMap<ListenerKey, Instant> ends) {
    ends.entrySet().stream()
        .sorted(Map.Entry.comparingByValue())
        .limit(Math.max(0, ends.size() - MOST_LINGERING))
        .map(Map.Entry::getKey)
        .toList()
        .forEach(ends::remove);
  }

  private Turn turn(
      SortedMap<ListenerKey, ListenerState> next, SortedMap<ListenerKey, String> admitted) {
    var doors = new ListenerSet(next, admitted);
    var leaving = new TreeSet<>(doors.lingering().keySet());
    leaving.removeAll(lingering().keySet());
    var closing = new TreeSet<>(standing.keySet());
    closing.removeAll(next.keySet());
    return new Turn(doors, new TreeSet<>(), leaving, closing);
  }
}
