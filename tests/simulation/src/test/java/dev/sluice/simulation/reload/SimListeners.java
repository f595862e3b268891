package dev.sluice.simulation.reload;

import dev.sluice.lifecycle.doors.ListenerKey;
import dev.sluice.lifecycle.doors.ListenerSet;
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
  private final ReloadDecisions decisions;
  private final SortedMap<Integer, SortedSet<ListenerKey>> namedBy = new TreeMap<>();
  private final SortedSet<ListenerKey> open = new TreeSet<>();
  private final SortedSet<ListenerKey> known = new TreeSet<>();
  private final SortedMap<ListenerKey, Instant> leftAt = new TreeMap<>();
  private boolean admitted;
  private ListenerSet doors = ListenerSet.NONE;

  SimListeners(String owner, VirtualTime time, ReloadDecisions decisions) {
    this.owner = owner;
    this.time = time;
    this.decisions = decisions;
  }

  static SortedSet<ListenerKey> of(ConfigFingerprint blueprint) {
    return blueprint.places().stream()
        .map(ListenerKey::new)
        .collect(Collectors.toCollection(TreeSet::new));
  }

  /**
   * Retains a generation's listeners. Idempotent, because an aborted attempt may still complete.
   */
  void name(int generation, ConfigFingerprint blueprint) {
    if (namedBy.putIfAbsent(generation, of(blueprint)) == null) {
      follow(doors.named(of(blueprint)), false);
    }
  }

  void forget(int generation) {
    var left = namedBy.remove(generation);
    if (left != null) {
      left.stream()
          .filter(door -> !isNamed(door))
          .forEach(door -> leftAt.putIfAbsent(door, time.now()));
      follow(decisions.leave(doors, left, time.now()), false);
    }
  }

  void admit(ConfigFingerprint blueprint) {
    var served = new TreeMap<ListenerKey, String>();
    of(blueprint).forEach(door -> served.put(door, GATEWAY));
    admitted = true;
    known.addAll(served.keySet());
    leftAt.keySet().removeAll(served.keySet());
    follow(doors.admitted(served, time.now()), false);
  }

  void hold() {
    admitted = false;
    doors = doors.held();
  }

  void giveUp(Collection<BindAddress> wanted) {
    follow(decisions.want(doors, wanted, time.now()), true);
    ReloadInvariant.WHO_WANTS_A_LEFT_DOOR_GETS_IT.require(
        open.stream()
            .noneMatch(door -> !isNamed(door) && wanted.stream().anyMatch(door.place()::meets)),
        () -> owner + " keeps " + open + ", wanted are " + wanted);
  }

  private void follow(ListenerSet.Turn turn, boolean wanted) {
    doors = turn.doors();
    for (var door : turn.opening()) {
      ReloadInvariant.RELEASED_ONCE.require(open.add(door), () -> owner + " opens again " + door);
    }
    for (var door : turn.closing()) {
      ReloadInvariant.RELEASED_ONCE.require(
          open.remove(door), () -> owner + " closes " + door + ", which is not open");
      ReloadInvariant.KNOWN_DOORS_STAY_OPEN.require(
          wanted || mayClose(door), () -> owner + " closes " + door + ", left at " + leftAt);
      known.remove(door);
      leftAt.remove(door);
    }
    doors
        .next()
        .filter(time.now()::isBefore)
        .ifPresent(at -> time.at(at, () -> follow(decisions.tick(doors, time.now()), false)));
  }

  private boolean mayClose(ListenerKey door) {
    var left = leftAt.get(door);
    return namedBy.isEmpty()
        || !admitted
        || !known.contains(door)
        || (left != null && !time.now().isBefore(left.plus(ListenerSet.LONGEST)));
  }

  private boolean isNamed(ListenerKey door) {
    return namedBy.values().stream().anyMatch(some -> some.contains(door));
  }

  boolean areClosed() {
    return open.isEmpty();
  }

  /** Checks that only referenced listeners remain. Call after the linger timeout. */
  void checkNoneLingers() {
    ReloadInvariant.NOTHING_LINGERS_FOR_EVER.require(
        open.stream().allMatch(this::isNamed), () -> owner + " listens at " + open + " still");
  }
}
