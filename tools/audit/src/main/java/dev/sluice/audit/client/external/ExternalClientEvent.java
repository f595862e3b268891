// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit.client.external;

import dev.sluice.audit.ledger.LogLine;

/** An event reported by an external client on one line of its standard output. */
sealed interface ExternalClientEvent {

  /** The client received the start command. */
  record Started() implements ExternalClientEvent {}

  /** A record was passed to the producer. */
  record Sent(long sequence) implements ExternalClientEvent {}

  /** A record was acknowledged. */
  record Acknowledged(long sequence) implements ExternalClientEvent {}

  /** A record was consumed. */
  record Consumed(int partition, String value) implements ExternalClientEvent {}

  /** An error reached the application. */
  record Failed(String text) implements ExternalClientEvent {}

  /** The client library logged a message. */
  record Logged(LogLine.Level level, String text) implements ExternalClientEvent {}

  record Rebalanced() implements ExternalClientEvent {}

  /** The client completed all requests and closed. */
  record Done() implements ExternalClientEvent {}
}
