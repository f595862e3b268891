package dev.sluice.lifecycle.doors;

import java.time.Instant;
import java.util.Optional;

/**
 * The state of an open listener.
 *
 * @param names the number of generations that reference it
 * @param gateway the gateway it last served, or empty if it was never active
 * @param until the end of its linger period; kept when it is referenced again, until that
 *     generation serves
 */
public record ListenerState(int names, Optional<String> gateway, Optional<Instant> until) {

  static final ListenerState NEW = new ListenerState(0, Optional.empty(), Optional.empty());

  /** Returns whether any generation references the listener. */
  public boolean isNamed() {
    return names > 0;
  }

  /** Returns whether the listener is open only for clients with stale metadata. */
  public boolean lingers() {
    return !isNamed() && until.isPresent();
  }

  ListenerState named() {
    return new ListenerState(names + 1, gateway, until);
  }

  ListenerState unnamed() {
    return new ListenerState(names - 1, gateway, until);
  }

  ListenerState admittedAs(String gateway) {
    return new ListenerState(names, Optional.of(gateway), Optional.empty());
  }

  ListenerState until(Optional<Instant> end) {
    return new ListenerState(names, gateway, end);
  }
}
