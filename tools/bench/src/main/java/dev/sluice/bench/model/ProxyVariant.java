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
  /** Sluice without filters, restricted to the JDK's TLS engine. */
  SLUICE_JDK,
  /** Sluice with the workload's filter. */
  FILTERED,
  /** Another build of Sluice, without filters. */
  BASELINE,
  /** HAProxy in TCP mode. */
  HAPROXY,
  /** HAProxy in TCP mode with buffers of 256 KiB. */
  HAPROXY_TUNED,
  /** Kroxylicious without filters. */
  KROXYLICIOUS;

  public String label() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }

  /** Returns the label, which is also the name on the command line. */
  @Override
  public String toString() {
    return label();
  }

  /** Returns whether the variant is this build of Sluice. */
  public boolean isSluice() {
    return this == SLUICE || this == SLUICE_JDK || this == FILTERED;
  }

  public boolean isHaproxy() {
    return this == HAPROXY || this == HAPROXY_TUNED;
  }

  public boolean hasProcess() {
    return this != DIRECT && this != DIRECT2;
  }

  public boolean isJava() {
    return hasProcess() && !isHaproxy();
  }

  /**
   * Returns whether the variant cannot rewrite addresses, so that the broker must advertise its
   * port.
   */
  boolean isTcpRelay() {
    return this == RELAY || isHaproxy();
  }
}
