// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle.listener;

import java.time.Instant;
import java.util.Optional;

/**
 * The state of an open listener.
 *
 * @param refCount the number of generations that reference it
 * @param gateway the gateway it last served, or empty if it was never active
 * @param expiry the end of its linger period; kept when it is referenced again, until that
 *     generation serves
 */
public record ListenerState(int refCount, Optional<String> gateway, Optional<Instant> expiry) {

  static final ListenerState NEW = new ListenerState(0, Optional.empty(), Optional.empty());

  /** Returns whether any generation references the listener. */
  public boolean isReferenced() {
    return refCount > 0;
  }

  /** Returns whether the listener is open only for clients with stale metadata. */
  public boolean isLingering() {
    return !isReferenced() && expiry.isPresent();
  }

  ListenerState retain() {
    return new ListenerState(refCount + 1, gateway, expiry);
  }

  ListenerState release() {
    return new ListenerState(refCount - 1, gateway, expiry);
  }

  ListenerState activate(String gateway) {
    return new ListenerState(refCount, Optional.of(gateway), Optional.empty());
  }

  ListenerState withExpiry(Optional<Instant> newExpiry) {
    return new ListenerState(refCount, gateway, newExpiry);
  }
}
