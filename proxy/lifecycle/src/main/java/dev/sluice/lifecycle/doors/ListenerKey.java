package dev.sluice.lifecycle.doors;

import dev.sluice.lifecycle.reload.BindAddress;
import java.util.Comparator;

/**
 * Identifies a listener.
 *
 * @param names the SNI host names that select it on a shared port; empty for an exclusive port
 */
public record ListenerKey(BindAddress place, String names) implements Comparable<ListenerKey> {

  private static final Comparator<ListenerKey> ORDER =
      Comparator.comparing(ListenerKey::place).thenComparing(ListenerKey::names);

  /** Creates the key of a listener on an exclusive port. */
  public ListenerKey(BindAddress place) {
    this(place, "");
  }

  /**
   * Returns whether this listener gets the connections of a closed specific address on its port.
   */
  boolean isWide() {
    return place.isEverywhere() && !place.shared();
  }

  @Override
  public int compareTo(ListenerKey other) {
    return ORDER.compare(this, other);
  }
}
