package dev.sluice.lifecycle.doors;

import dev.sluice.lifecycle.reload.BindAddress;
import java.util.Comparator;

/**
 * What makes a door the same as another.
 *
 * @param names by which its clients ask for it at a place that is shared; empty: they just arrive
 */
public record ListenerKey(BindAddress place, String names) implements Comparable<ListenerKey> {

  private static final Comparator<ListenerKey> ORDER =
      Comparator.comparing(ListenerKey::place).thenComparing(ListenerKey::names);

  /** Of somebody who shares it with nobody. */
  public ListenerKey(BindAddress place) {
    this(place, "");
  }

  /** Whether whoever arrives at its port at a narrower address arrives here when that is closed. */
  boolean isWide() {
    return place.isEverywhere() && !place.shared();
  }

  @Override
  public int compareTo(ListenerKey other) {
    return ORDER.compare(this, other);
  }
}
