package dev.sluice.bench;

/** The backend to which a variant forwards traffic. */
enum BackendType {
  /** A Kafka broker over plaintext. */
  BROKER,
  /** A Kafka broker, with TLS on both sides of the variant. */
  TLS_BROKER,
  /** A stub broker that responds immediately. */
  STUB
}
