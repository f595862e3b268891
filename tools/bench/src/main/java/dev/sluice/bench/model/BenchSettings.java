package dev.sluice.bench.model;

/** The settings on which the load generator, the brokers and the variants must agree. */
public final class BenchSettings {

  /** The only protocol that the Kafka clients and the broker enable. */
  public static final String TLS_PROTOCOL = "TLSv1.3";

  /**
   * The only cipher suite that the Kafka clients and the broker enable, because TLS libraries
   * prefer different ones. A broker selects this one by default.
   */
  public static final String CIPHER_SUITE = "TLS_AES_256_GCM_SHA384";

  /** The prefix that {@code TopicPrefix} adds. */
  public static final String TOPIC_PREFIX = "tenant.";

  /** The header that {@code ProduceValidation} requires. */
  public static final String REQUIRED_HEADER = "trace-id";

  private BenchSettings() {}
}
