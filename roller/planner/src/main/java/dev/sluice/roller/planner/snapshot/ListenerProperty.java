// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

/**
 * Something that clients rely on at one listener of a node. A property that held before a change
 * must hold after it. The address is not part of it, so a listener may move.
 *
 * @param listener the listener's name, in upper case
 * @param value the security protocol or SASL mechanism; empty for the other kinds
 */
public record ListenerProperty(String listener, Kind kind, String value) {

  /** The kinds of property, in the order in which a client needs them. The names are journaled. */
  public enum Kind {
    PROTOCOL("uses "),
    CONNECTS("accepts connections"),
    CERTIFICATE_DATES("presents a certificate within its validity period"),
    CERTIFICATE_NAME("presents a certificate for its advertised name"),
    ANSWERS("answers Kafka requests"),
    SASL_MECHANISM("offers the SASL mechanism "),
    OWN_ADDRESS("has an address of its own"),
    TRUSTED("completes a TLS handshake with Sluice's stores"),
    CLUSTER("leads to the right cluster"),
    NODE("leads to the right node");

    private final String predicate;

    Kind(String predicate) {
      this.predicate = predicate;
    }
  }

  /** Returns a phrase whose subject is the listener, such as "accepts connections". */
  public String predicate() {
    return kind.predicate + value;
  }
}
