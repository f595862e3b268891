package dev.sluice.bench.model;

/**
 * The server behind the benchmarked proxy or relay ({@link ProxyVariant}): a real broker or a stub.
 */
public enum BackendType {
  /** A Kafka broker over plaintext. */
  BROKER,
  /** A Kafka broker, with TLS on both sides of the variant. */
  TLS_BROKER,
  /** A stub broker that responds immediately. */
  STUB,
  /** The stub broker, with TLS on both sides of the variant. */
  TLS_STUB;

  public boolean isTls() {
    return this == TLS_BROKER || this == TLS_STUB;
  }

  public boolean isStub() {
    return this == STUB || this == TLS_STUB;
  }
}
