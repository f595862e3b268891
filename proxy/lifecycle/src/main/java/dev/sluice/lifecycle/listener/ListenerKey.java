package dev.sluice.lifecycle.listener;

import dev.sluice.lifecycle.reload.BindAddress;
import java.util.Comparator;

/**
 * Identifies a listener.
 *
 * @param hostNames the SNI host names that select it on a shared port; empty for an exclusive port
 */
public record ListenerKey(BindAddress bindAddress, String hostNames)
    implements Comparable<ListenerKey> {

  private static final Comparator<ListenerKey> ORDER =
      Comparator.comparing(ListenerKey::bindAddress).thenComparing(ListenerKey::hostNames);

  /** Creates the key of a listener on an exclusive port. */
  public ListenerKey(BindAddress bindAddress) {
    this(bindAddress, "");
  }

  /**
   * Returns whether this listener gets the connections of a closed specific address on its port.
   */
  boolean isExclusiveWildcard() {
    return bindAddress.isWildcard() && !bindAddress.shared();
  }

  @Override
  public int compareTo(ListenerKey other) {
    return ORDER.compare(this, other);
  }
}
