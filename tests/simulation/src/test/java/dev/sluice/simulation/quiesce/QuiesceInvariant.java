package dev.sluice.simulation.quiesce;

import dev.sluice.simulation.InvariantViolation;
import java.util.function.Supplier;

/** The invariants checked by the quiesce simulation. */
public enum QuiesceInvariant {
  /** Rejected requests never reach the broker, and no request is forwarded twice. */
  NOTHING_IS_FORWARDED_TWICE,
  /** The client gets one response per request, in request order. */
  ANSWERS_KEEP_ORDER,
  /** Only {@code acks=0} requests are forwarded after output is shut down. */
  NOTHING_IS_FORWARDED_AFTER_THE_END,
  /** The connection is closed or switched by the deadline. */
  CLOSED_BY_THE_DEADLINE,
  /** The report counts exactly the requests that got no response. */
  THE_REPORT_IS_THE_CLIENTS_VIEW,
  /** Every {@code acks=0} request that is read is forwarded while the broker is connected. */
  ONE_WAYS_ARE_NEVER_LOST,
  /**
   * A client that honors the throttle has nothing in flight when it is closed during the throttle
   * period.
   */
  HONOURED_PAUSE_CANCELS_NOTHING,
  /** The throttle is not renewed while half of it remains. */
  STAMPS_ARE_FEW,
  /**
   * No request is rejected during the grace period unless it is blocked by a fetch that was
   * answered early.
   */
  NOTHING_IS_REFUSED_EARLY,
  /** No rejectable request is forwarded after the first rejection. */
  REFUSED_IS_A_SUFFIX,
  /** Held requests are answered after a delay, because some clients would otherwise spin. */
  ANSWERS_ARE_PACED,
  /** A request is not answered during the event that reports it. */
  NOTHING_IS_ANSWERED_WHILE_IT_IS_READ,
  /** The switch happens with no requests in flight. */
  SWITCHED_IN_STILLNESS,
  /** A switch never replaces a share consumer's upstream connection. */
  SHARE_CONSUMERS_STAY,
  /** Reads continue for a client known to honor the throttle, as long as it can be served. */
  WHO_PAUSES_IS_READ,
  /** Without faults, a drain completes within the grace period and cancels no requests. */
  CALM_DRAINS_ARE_NOT_NOTICED;

  InvariantViolation broken(String found) {
    return new InvariantViolation(name(), found);
  }

  void require(boolean holds, Supplier<String> found) {
    if (!holds) {
      throw broken(found.get());
    }
  }
}
