// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.util.OptionalInt;

/**
 * An expired certificate of a listener to which other nodes connect. Their open connections keep
 * working, but a node that restarts cannot open a new one.
 *
 * @param nodeId the node that serves it; empty for a controller of which only the address is known
 * @param description names the listener, the node, the certificate and when it expired
 */
public record ExpiredCertificate(OptionalInt nodeId, String description) {

  /** What the operator must do, as sentences. */
  public static final String REMEDY =
      "After a restart, a node would be unable to connect there. Install new keystores. If one node is affected, roll it alone with --node; otherwise follow 'Replace expired certificates' in the guide to secured clusters.";

  /** Returns whether the node could not rejoin the cluster after a restart. */
  public boolean locksOut(int restartedId) {
    return !nodeId.equals(OptionalInt.of(restartedId));
  }
}
