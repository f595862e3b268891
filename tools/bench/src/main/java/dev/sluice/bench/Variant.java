package dev.sluice.bench;

import java.util.Locale;

/** The intermediary between the clients and the backend. */
enum Variant {
  /** A direct connection. */
  DIRECT,
  /** A second direct connection, which shows the measurement noise. */
  DIRECT2,
  /** A minimal Netty TCP relay. */
  RELAY,
  /** Sluice without filters. */
  SLUICE,
  /** Sluice with one filter that handles only Metadata. */
  FILTERED,
  /** HAProxy in TCP mode. */
  HAPROXY,
  /** Kroxylicious without filters. */
  KROXYLICIOUS;

  String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  boolean isBetween() {
    return this != DIRECT && this != DIRECT2;
  }

  boolean isJava() {
    return isBetween() && this != HAPROXY;
  }

  /**
   * Returns whether the variant cannot rewrite addresses, so that the broker must advertise its
   * port.
   */
  boolean isBlind() {
    return this == RELAY || this == HAPROXY;
  }
}
