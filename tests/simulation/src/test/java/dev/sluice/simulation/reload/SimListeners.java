package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.listener.ListenerKey;
import dev.sluice.lifecycle.listener.ListenerSet;
import dev.sluice.lifecycle.reload.BindAddress;
import dev.sluice.lifecycle.reload.ConfigFingerprint;
import dev.sluice.simulation.VirtualTime;
import java.time.Instant;
import java.util.Collection;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * The simulated sockets of one virtual cluster. Independently tracks which were advertised and when
 * they were released.
 */
final class SimListeners {

  private static final String GATEWAY = "local";

  private final String owner;
  private final VirtualTime time;
  private final ReloadUnderTest logic;
  private final SortedMap<Integer, SortedSet<ListenerKey>> keysByGeneration = new TreeMap<>();
  private final SortedSet<ListenerKey> open = new TreeSet<>();
  private final SortedSet<ListenerKey> advertised = new TreeSet<>();
  private final SortedMap<ListenerKey, Instant> releasedAt = new TreeMap<>();
  private boolean active;
  private ListenerSet listeners = ListenerSet.EMPTY;

  SimListeners(String owner, VirtualTime time, ReloadUnderTest logic) {
    this.owner = owner;
    this.time = time;
    this.logic = logic;
  }

  static SortedSet<ListenerKey> keysOf(ConfigFingerprint fingerprint) {
    return fingerprint.bindAddresses().stream()
        .map(ListenerKey::new)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Retains a generation's listeners. Idempotent, because an aborted attempt may still complete.
   */
  void retain(int generation, ConfigFingerprint fingerprint) {
    if (keysByGeneration.putIfAbsent(generation, keysOf(fingerprint)) == null) {
      apply(listeners.retain(keysOf(fingerprint)), false);
    }
  }

  void release(int generation) {
    var keys = keysByGeneration.remove(generation);
    if (keys != null) {
      keys.stream()
          .filter(key -> !isReferenced(key))
          .forEach(key -> releasedAt.putIfAbsent(key, time.now()));
      apply(logic.release(listeners, keys, time.now()), false);
    }
  }

  void activate(ConfigFingerprint fingerprint) {
    var gateways = new TreeMap<ListenerKey, String>();
    keysOf(fingerprint).forEach(key -> gateways.put(key, GATEWAY));
    active = true;
    advertised.addAll(gateways.keySet());
    releasedAt.keySet().removeAll(gateways.keySet());
    apply(listeners.activate(gateways, time.now()), false);
  }

  void suspend() {
    active = false;
    listeners = listeners.suspend();
  }

  void yieldToOtherCluster(Collection<BindAddress> requested) {
    apply(logic.yieldToOtherCluster(listeners, requested, time.now()), true);
    ReloadInvariant.LINGERING_LISTENERS_YIELD.require(
        open.stream()
            .noneMatch(
                key ->
                    !isReferenced(key)
                        && requested.stream().anyMatch(key.bindAddress()::conflictsWith)),
        () -> owner + " keeps " + open + ", which conflicts with " + requested);
  }

  private void apply(ListenerSet.Update update, boolean yielding) {
    listeners = update.listeners();
    for (var key : update.toOpen()) {
      ReloadInvariant.RELEASED_ONCE.require(open.add(key), () -> owner + " opens again " + key);
    }
    for (var key : update.toClose()) {
      ReloadInvariant.RELEASED_ONCE.require(
          open.remove(key), () -> owner + " closes " + key + ", which is not open");
      ReloadInvariant.ADVERTISED_LISTENERS_LINGER.require(
          yielding || mayClose(key),
          () -> owner + " closes " + key + ", released at " + releasedAt);
      advertised.remove(key);
      releasedAt.remove(key);
    }
    listeners
        .nextExpiry()
        .filter(time.now()::isBefore)
        .ifPresent(
            at -> time.scheduleAt(at, () -> apply(logic.expire(listeners, time.now()), false)));
  }

  private boolean mayClose(ListenerKey key) {
    var releaseTime = releasedAt.get(key);
    return keysByGeneration.isEmpty()
        || !active
        || !advertised.contains(key)
        || (releaseTime != null
            && !time.now().isBefore(releaseTime.plus(ListenerSet.LINGER_TIMEOUT)));
  }

  private boolean isReferenced(ListenerKey key) {
    return keysByGeneration.values().stream().anyMatch(keys -> keys.contains(key));
  }

  boolean allClosed() {
    return open.isEmpty();
  }

  /** Checks that only referenced listeners remain. Call after the linger timeout. */
  void checkNoneLingers() {
    ReloadInvariant.LINGERING_LISTENERS_EXPIRE.require(
        open.stream().allMatch(this::isReferenced), () -> owner + " still listens on " + open);
  }
}
