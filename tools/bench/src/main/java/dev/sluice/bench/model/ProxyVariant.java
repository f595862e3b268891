package dev.sluice.bench.model;

import java.util.Locale;

/** The intermediary between the clients and the backend. */
public enum ProxyVariant {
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
  /** Another build of Sluice, without filters. */
  BASELINE,
  /** HAProxy in TCP mode. */
  HAPROXY,
  /** Kroxylicious without filters. */
  KROXYLICIOUS;

  public String label() {
    return name().toLowerCase(Locale.ROOT);
  }

  public boolean hasProcess() {
    return this != DIRECT && this != DIRECT2;
  }

  public boolean isJava() {
    return hasProcess() && this != HAPROXY;
  }

  /**
   * Returns whether the variant cannot rewrite addresses, so that the broker must advertise its
   * port.
   */
  boolean isTcpRelay() {
    return this == RELAY || this == HAPROXY;
  }
}
