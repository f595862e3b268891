// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.quiesce;

import dev.sluice.simulation.InvariantViolation;
import java.util.function.Supplier;

/** The invariants checked by the simulation of closing and switching a connection. */
enum QuiesceInvariant {
  /** The client gets one response per request, in request order. */
  RESPONSES_IN_ORDER,
  /** Only {@code acks=0} requests are forwarded after the EOF or after a discarded request. */
  NO_FORWARDING_AFTER_DISCARD,
  /** Every {@code acks=0} request that is read is forwarded. */
  NO_ACKS_ZERO_LOSS,
  /** A forwarded request gets its response, or its connection is reported as force-closed. */
  FORWARDED_REQUESTS_ARE_ANSWERED,
  /** The connection is closed or switched by the deadline. */
  CLOSED_BY_DEADLINE,
  /** Before the deadline, a half-closed connection stays open while responses are in transit. */
  NO_CLOSE_BEFORE_DELIVERY,
  /** Before the deadline, a half-closed connection stays open while the client is sending. */
  NO_CLOSE_WHILE_SENDING,
  /** A silent client that has received all output does not keep its connection open. */
  SILENT_CLIENTS_ARE_CLOSED,
  /** A busy {@code acks=0} producer is half-closed right after a request, not by a timer. */
  HALF_CLOSE_FOLLOWS_ACKS_ZERO_REQUEST,
  /** The switch happens with no requests in flight, except for a group wait that may be kept. */
  NOTHING_IN_FLIGHT_AT_SWITCH,
  /** A switch does not answer a JoinGroup that it could have kept in flight. */
  NO_AVOIDABLE_REJOIN,
  /**
   * However late the new broker connection is, the old one gets no request after the grace period.
   */
  NO_REQUEST_WITH_PREVIOUS_LOGIN,
  /** Neither a pipelining client's backlog nor a long poll makes a drain time out. */
  NO_AVOIDABLE_TIMEOUT,
  /** A client that has not logged in holds up a switch or close only while it is new. */
  ANONYMOUS_CLIENTS_DO_NOT_DELAY,

  /** A consumer that commits at a fixed interval has reconnected before its next commit. */
  PERIODIC_COMMITS_SUCCEED,
  /** Without faults, a client that honors the throttle has no request canceled. */
  FAULT_FREE_DRAIN_IS_LOSSLESS;

  void require(boolean condition, Supplier<String> details) {
    if (!condition) {
      throw new InvariantViolation(name(), details.get());
    }
  }
}
