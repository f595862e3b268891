package dev.sluice.lifecycle.doors;

import dev.sluice.lifecycle.reload.BindAddress;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;

/** Indexes the addresses of the serving generation to decide which listeners may linger. */
final class ReachableEndpoints {

  private final Map<String, Set<String>> addresses = new HashMap<>();
  private final Set<String> everywhere = new HashSet<>();
  private final Map<Integer, List<BindAddress>> byPort = new HashMap<>();

  ReachableEndpoints(SortedMap<ListenerKey, String> served) {
    served.forEach(
        (door, gateway) -> {
          var place = door.place();
          addresses.computeIfAbsent(gateway, _ -> new HashSet<>()).add(place.address());
          byPort.computeIfAbsent(place.port(), _ -> new ArrayList<>()).add(place);
          if (place.isEverywhere()) {
            everywhere.add(gateway);
          }
        });
  }

  /** Returns when an unreferenced listener expires, or empty if it must not linger. */
  Optional<Instant> end(ListenerKey door, ListenerState one, Instant now) {
    if (addresses.isEmpty()) {
      return one.until();
    }
    return one.gateway()
        .filter(gateway -> isStillReached(gateway, door.place()))
        .map(_ -> one.until().orElseGet(() -> now.plus(ListenerSet.LONGEST)));
  }

  private boolean isStillReached(String gateway, BindAddress left) {
    var sameGateway = addresses.getOrDefault(gateway, Collections.emptySet());
    return (everywhere.contains(gateway) || sameGateway.contains(left.address()))
        && byPort.getOrDefault(left.port(), Collections.emptyList()).stream()
            .noneMatch(left::meets);
  }
}
