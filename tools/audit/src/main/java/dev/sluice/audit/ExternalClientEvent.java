package dev.sluice.audit;

import dev.sluice.audit.ledger.LogLine;

/** What a client program tells, one line each. */
sealed interface ExternalClientEvent {

  /** A record was given to the client. */
  record Sent(long sequence) implements ExternalClientEvent {}

  /** The client said that it is written. */
  record Acknowledged(long sequence) implements ExternalClientEvent {}

  /** A record was read. */
  record Seen(int partition, String value) implements ExternalClientEvent {}

  /** An error reached the application. */
  record Excepted(String text) implements ExternalClientEvent {}

  /** The client wrote into its log. */
  record Logged(LogLine.Level level, String text) implements ExternalClientEvent {}

  record Rebalanced() implements ExternalClientEvent {}

  /** Everything is answered, and the client left. */
  record Done() implements ExternalClientEvent {}
}
