package dev.sluice.simulation.quiesce;

import dev.sluice.simulation.InvariantViolation;
import java.util.function.Supplier;

/** The invariants checked by the quiesce simulation. */
public enum QuiesceInvariant {
  /** Rejected requests never reach the broker, and no request is forwarded twice. */
  NO_DUPLICATE_FORWARDING,
  /** The client gets one response per request, in request order. */
  RESPONSES_IN_ORDER,
  /** Only {@code acks=0} requests are forwarded after output is shut down. */
  NO_FORWARDING_AFTER_HALF_CLOSE,
  /** The connection is closed or switched by the deadline. */
  CLOSED_BY_DEADLINE,
  /** Before the deadline, a half-closed connection stays open while responses are in transit. */
  NO_CLOSE_BEFORE_DELIVERY,
  /** A silent client that has received all output does not keep its connection open. */
  SILENT_CLIENTS_ARE_CLOSED,
  /** Before the deadline, a half-closed connection stays open while the client is sending. */
  NO_CLOSE_WHILE_SENDING,
  /** The report counts exactly the requests that got no response. */
  REPORT_MATCHES_CLIENT,
  /** Every {@code acks=0} request that is read is forwarded while the broker is connected. */
  NO_ACKS_ZERO_LOSS,
  /** A busy {@code acks=0} producer is half-closed right after a request, not by a timer. */
  HALF_CLOSE_FOLLOWS_ACKS_ZERO_REQUEST,
  /**
   * A client that honors the throttle has nothing in flight when it is closed during the throttle
   * period.
   */
  NO_LOSS_WHEN_THROTTLE_HONORED,
  /** The throttle is not renewed while half of it remains. */
  NO_REDUNDANT_THROTTLE,
  /**
   * No request is rejected during the grace period unless it is blocked by a fetch that was
   * answered early.
   */
  NO_EARLY_REJECTION,
  /** No rejectable request is forwarded after the first rejection. */
  NO_FORWARDING_AFTER_REJECTION,
  /** Held requests are answered after a delay, because some clients would otherwise spin. */
  LOCAL_RESPONSES_ARE_DELAYED,
  /** A request is not answered during the event that reports it. */
  NO_RESPONSE_DURING_READ,
  /** The switch happens with no requests in flight. */
  NOTHING_IN_FLIGHT_AT_SWITCH,
  /** A connection that waits for its switch starts no request under the old configuration. */
  NO_FORWARDING_WHILE_SWITCHING,
  /** Reads continue for a client known to honor the throttle, as long as it can be served. */
  COMPLIANT_CLIENTS_ARE_READ,
  /** A pipelining client's backlog is not forwarded faster than a drain can complete it. */
  SLOW_BROKER_ANSWERS_FORWARDED_REQUESTS,
  /** A consumer that commits at a fixed interval has reconnected before its next commit. */
  PERIODIC_COMMITS_SUCCEED,
  /** Without faults, a drain completes within the grace period and cancels no requests. */
  FAULT_FREE_DRAIN_IS_LOSSLESS;

  InvariantViolation violation(String details) {
    return new InvariantViolation(name(), details);
  }

  void require(boolean condition, Supplier<String> details) {
    if (!condition) {
      throw violation(details.get());
    }
  }
}
