// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.upstream;

/**
 * Says whether a virtual cluster may use a broker connection, or a topic prefix. It may not if, for
 * example, the broker belongs to another Kafka cluster or the prefix is taken.
 */
public sealed interface Admission {

  /** The virtual cluster may use the connection or the topic prefix. */
  record Granted() implements Admission {}

  /**
   * The virtual cluster must not use the connection or the topic prefix.
   *
   * @param reason a sentence fragment for the operator
   */
  record Refused(String reason) implements Admission {}
}
