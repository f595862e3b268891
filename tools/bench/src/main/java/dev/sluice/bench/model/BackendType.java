package dev.sluice.bench.model;

/** The backend to which a variant forwards traffic. */
public enum BackendType {
  /** A Kafka broker over plaintext. */
  BROKER,
  /** A Kafka broker, with TLS on both sides of the variant. */
  TLS_BROKER,
  /** A stub broker that responds immediately. */
  STUB
}
