// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.badchange;

import java.util.List;
import java.util.stream.Stream;

/** A row of {@code docs/reference/bad-changes.md}: a bad change, and how Sluice rolls it out. */
enum BadChangeScenario {
  CANNOT_START(
      "Process cannot start",
      BadChange.CANNOT_START,
      "Invalid value 0 for configuration num.partitions"),
  INTER_BROKER_ADDRESS(
      "Wrong inter-broker address",
      BadChange.INTER_BROKER_ADDRESS,
      "PLAINTEXT no longer accepts connections"),
  CLIENT_ADDRESS(
      "Wrong client address", BadChange.CLIENT_ADDRESS, "CLIENT no longer accepts connections"),
  CLIENT_ADDRESS_WITHOUT_CANARY(
      "Wrong client address, no canary",
      BadChange.CLIENT_ADDRESS,
      "CLIENT no longer accepts connections",
      Mode.WITHOUT_CANARY),
  EXPIRED_CERTIFICATE("Expired certificate", BadChange.EXPIRED_CERTIFICATE, "CN=broker expired"),
  EXPIRED_CERTIFICATE_FOR_SLUICE(
      "Expired certificate on Sluice's listener",
      BadChange.EXPIRED_CERTIFICATE,
      "SSL handshake failed",
      Mode.THROUGH_CLIENT_LISTENER),
  WRONG_HOST_CERTIFICATE(
      "Wrong-host certificate",
      BadChange.WRONG_HOST_CERTIFICATE,
      "No subject alternative names matching"),
  FOREIGN_CERTIFICATE(
      "Certificate from another CA, seen only by the canary",
      BadChange.FOREIGN_CERTIFICATE,
      "SSL handshake failed",
      Mode.WITHOUT_LISTENER_CHECK),
  REMOVED_MECHANISM(
      "Removed SASL mechanism",
      BadChange.REMOVED_MECHANISM,
      "no longer offers the SASL mechanism PLAIN"),
  CHANGED_PASSWORD("Changed password", BadChange.CHANGED_PASSWORD, "Invalid username or password"),
  DENYING_AUTHORIZER(
      "Authorizer denies clients", BadChange.DENYING_AUTHORIZER, "Not authorized to access group"),
  SMALL_MESSAGES(
      "Tiny `message.max.bytes`", BadChange.SMALL_MESSAGES, "larger than the max message size"),
  SMALL_MESSAGES_DYNAMIC(
      "Tiny `message.max.bytes`, set dynamically",
      BadChange.SMALL_MESSAGES,
      "larger than the max message size",
      Mode.DYNAMIC_WITH_CRASH),
  OLD_BINARY("Old binary", BadChange.OLD_BINARY, "runs Kafka 3.9 instead of 4.4", Mode.UPGRADE),
  MISSING_LOG_DIRECTORY("Missing log directory", BadChange.MISSING_LOG_DIRECTORY, "missing-disk");

  /**
   * How a roll differs from one with a canary that restarts the brokers whose files have changed.
   */
  enum Mode {
    RESTART,
    WITHOUT_CANARY,
    /** Sluice shares the listener that the change breaks. */
    THROUGH_CLIENT_LISTENER,
    /** Only the canary can notice the change. */
    WITHOUT_LISTENER_CHECK,
    /** Sluice updates the running brokers, and is killed during the rollback. */
    DYNAMIC_WITH_CRASH,
    UPGRADE
  }

  private final String title;
  private final BadChange change;
  private final String cause;
  private final Mode mode;

  BadChangeScenario(String title, BadChange change, String cause) {
    this(title, change, cause, Mode.RESTART);
  }

  BadChangeScenario(String title, BadChange change, String cause, Mode mode) {
    this.title = title;
    this.change = change;
    this.cause = cause;
    this.mode = mode;
  }

  /** Returns the scenarios that the system property {@code scenarios} names, or else all. */
  static List<BadChangeScenario> selected() {
    var names = System.getProperty("scenarios");
    return names == null
        ? List.of(values())
        : Stream.of(names.split(",")).map(BadChangeScenario::valueOf).toList();
  }

  String title() {
    return title;
  }

  BadChange change() {
    return change;
  }

  /** Returns what Sluice must print, without the addresses of listeners. */
  String cause() {
    return cause;
  }

  Mode mode() {
    return mode;
  }
}
