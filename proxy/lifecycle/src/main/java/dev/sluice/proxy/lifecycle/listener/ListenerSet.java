// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.listener;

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
 * <p>A lingering listener closes after {@link #LINGER_TIMEOUT}, when its address is needed, or when
 * none of the cluster's listeners is referenced.
 *
 * @param states the state of each open listener
 * @param activeGateways the gateway name for each listener of the serving generation; empty if none
 *     is serving
 */
public record ListenerSet(
    SortedMap<ListenerKey, ListenerState> states, SortedMap<ListenerKey, String> activeGateways) {

  /**
   * The time a listener lingers. Matches the defaults of {@code metadata.max.age.ms} and {@code
   * topic.metadata.refresh.interval.ms}, after which clients have refreshed their metadata.
   */
  public static final Duration LINGER_TIMEOUT = Duration.ofMinutes(5);

  /** The maximum number of lingering listeners. The oldest are closed first. */
  public static final int MAX_LINGERING = 1_000;

  /** The set without listeners. */
  public static final ListenerSet EMPTY = new ListenerSet(new TreeMap<>(), new TreeMap<>());

  public ListenerSet {
    states = Collections.unmodifiableSortedMap(new TreeMap<>(states));
    activeGateways = Collections.unmodifiableSortedMap(new TreeMap<>(activeGateways));
  }

  /**
   * The new set and the socket changes it requires.
   *
   * @param toOpen the listeners to bind
   * @param toLinger the listeners that start lingering
   * @param toClose the listeners to close, which are no longer in the set
   */
  public record Update(
      ListenerSet listeners,
      SortedSet<ListenerKey> toOpen,
      SortedSet<ListenerKey> toLinger,
      SortedSet<ListenerKey> toClose) {}

  /** Adds a generation's references to the given listeners, which must be distinct. */
  public Update retain(Collection<ListenerKey> keys) {
    var next = new TreeMap<>(states);
    var toOpen = new TreeSet<ListenerKey>();
    for (var key : keys) {
      if (!next.containsKey(key)) {
        toOpen.add(key);
      }
      next.put(key, next.getOrDefault(key, ListenerState.NEW).retain());
    }
    return new Update(
        new ListenerSet(next, activeGateways), toOpen, new TreeSet<>(), new TreeSet<>());
  }

  /** Removes a generation's references, ignoring listeners that are already closed. */
  public Update release(Collection<ListenerKey> keys, Instant now) {
    var next = new TreeMap<>(states);
    keys.forEach(key -> next.computeIfPresent(key, (_, state) -> state.release()));
    return reconcile(next, activeGateways, now);
  }

  /**
   * Records that a generation now serves connections from all open listeners.
   *
   * @param gateways the gateway name for each of the generation's listeners
   */
  public Update activate(SortedMap<ListenerKey, String> gateways, Instant now) {
    var next = new TreeMap<>(states);
    gateways.forEach(
        (key, gateway) -> next.computeIfPresent(key, (_, state) -> state.activate(gateway)));
    return reconcile(next, gateways, now);
  }

  /**
   * Records that no generation is serving. Lingering listeners stay open, but no others start
   * lingering.
   */
  public ListenerSet suspend() {
    return new ListenerSet(states, new TreeMap<>());
  }

  /** Removes listeners that could not be bound, even if they are referenced. */
  public Update onBindFailed(Collection<ListenerKey> keys) {
    var next = new TreeMap<>(states);
    keys.forEach(next::remove);
    return updateTo(next, activeGateways);
  }

  /** Closes unreferenced listeners that conflict with addresses another cluster needs. */
  public Update yieldToOtherCluster(Collection<BindAddress> bindAddresses, Instant now) {
    return closeConflicting(bindAddresses, BindAddress::conflictsWith, now);
  }

  /**
   * Closes unreferenced listeners that conflict with a new generation of this cluster. Only a
   * change between an SNI port and an exclusive port conflicts; other listeners coexist or are
   * reused.
   */
  public Update yieldToOwnGeneration(Collection<BindAddress> bindAddresses, Instant now) {
    return closeConflicting(
        bindAddresses,
        (lingering, requested) ->
            lingering.shared() != requested.shared() && lingering.conflictsWith(requested),
        now);
  }

  private Update closeConflicting(
      Collection<BindAddress> bindAddresses,
      BiPredicate<BindAddress, BindAddress> conflicts,
      Instant now) {
    var byPort = bindAddresses.stream().collect(Collectors.groupingBy(BindAddress::port));
    var next = new TreeMap<>(states);
    next.entrySet()
        .removeIf(
            entry -> {
              var bindAddress = entry.getKey().bindAddress();
              return !entry.getValue().isReferenced()
                  && byPort.getOrDefault(bindAddress.port(), Collections.emptyList()).stream()
                      .anyMatch(requested -> conflicts.test(bindAddress, requested));
            });
    return reconcile(next, activeGateways, now);
  }

  /** Closes lingering listeners that have expired. Call this at {@link #nextExpiry}. */
  public Update expire(Instant now) {
    return reconcile(new TreeMap<>(states), activeGateways, now);
  }

  /** Closes all listeners, even if they are referenced. */
  public Update closeAll() {
    return updateTo(new TreeMap<>(), new TreeMap<>());
  }

  /** Returns the earliest expiry time of a lingering listener. */
  public Optional<Instant> nextExpiry() {
    return lingering().values().stream().min(Comparator.naturalOrder());
  }

  /** Returns whether the listener is lingering. */
  public boolean isLingering(ListenerKey key) {
    var state = states.get(key);
    return state != null && state.isLingering();
  }

  /** Returns the lingering listeners and their expiry times. */
  public SortedMap<ListenerKey, Instant> lingering() {
    var lingering = new TreeMap<ListenerKey, Instant>();
    states.forEach(
        (key, state) -> {
          if (state.isLingering()) {
            state.expiry().ifPresent(expiry -> lingering.put(key, expiry));
          }
        });
    return lingering;
  }

  private Update reconcile(
      SortedMap<ListenerKey, ListenerState> next,
      SortedMap<ListenerKey, String> gateways,
      Instant now) {
    var unreferenced = new TreeMap<>(next);
    unreferenced.values().removeIf(ListenerState::isReferenced);
    if (unreferenced.size() == next.size()) {
      return updateTo(new TreeMap<>(), new TreeMap<>());
    }
    var reachable = new ListenerLingerPolicy(gateways);
    var expiries = new TreeMap<ListenerKey, Instant>();
    unreferenced.forEach(
        (key, state) ->
            reachable
                .lingerExpiry(key, state, now)
                .filter(now::isBefore)
                .ifPresent(expiry -> expiries.put(key, expiry)));
    evictOldest(expiries);
    var wildcardPorts = new HashSet<Integer>();
    next.forEach(
        (key, state) -> {
          if (key.isExclusiveWildcard() && (state.isReferenced() || expiries.containsKey(key))) {
            wildcardPorts.add(key.bindAddress().port());
          }
        });
    for (var key : unreferenced.keySet()) {
      var expiry = Optional.ofNullable(expiries.get(key));
      // Keep a listener covered by a wildcard open: closing it would reset the connections in its
      // accept queue.
      if (expiry.isPresent() || wildcardPorts.contains(key.bindAddress().port())) {
        next.computeIfPresent(key, (_, state) -> state.withExpiry(expiry));
      } else {
        next.remove(key);
      }
    }
    return updateTo(next, gateways);
  }

  private static void evictOldest(NavigableMap<ListenerKey, Instant> expiries) {
    expiries.entrySet().stream()
        .sorted(Map.Entry.comparingByValue())
        .limit(Math.max(0, expiries.size() - MAX_LINGERING))
        .map(Map.Entry::getKey)
        .toList()
        .forEach(expiries::remove);
  }

  private Update updateTo(
      SortedMap<ListenerKey, ListenerState> next, SortedMap<ListenerKey, String> gateways) {
    var listeners = new ListenerSet(next, gateways);
    var toLinger = new TreeSet<>(listeners.lingering().keySet());
    toLinger.removeAll(lingering().keySet());
    var toClose = new TreeSet<>(states.keySet());
    toClose.removeAll(next.keySet());
    return new Update(listeners, new TreeSet<>(), toLinger, toClose);
  }
}
