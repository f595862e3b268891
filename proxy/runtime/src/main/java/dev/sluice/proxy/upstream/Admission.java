package dev.sluice.proxy.upstream;

/** Says whether a generation may use a broker connection, or its tenant in a Kafka cluster. */
public sealed interface Admission {

  /** The generation may use the connection or the tenant. */
  record Granted() implements Admission {}

  /**
   * The generation must not use the connection or the tenant.
   *
   * @param reason a sentence fragment for the operator
   */
  record Refused(String reason) implements Admission {}
}
