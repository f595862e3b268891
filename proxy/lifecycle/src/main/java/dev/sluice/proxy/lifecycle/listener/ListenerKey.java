// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.listener;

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
   * Returns whether this listener binds a wildcard address, such as 0.0.0.0, on a port that is not
   * shared through SNI. When a listener on a specific address of that port closes, new connections
   * to that address arrive here.
   */
  boolean isExclusiveWildcard() {
    return bindAddress.isWildcard() && !bindAddress.shared();
  }

  @Override
  public int compareTo(ListenerKey other) {
    return ORDER.compare(this, other);
  }
}
