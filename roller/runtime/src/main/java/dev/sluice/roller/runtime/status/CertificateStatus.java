// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.status;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.snapshot.ServedCertificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/**
 * The certificate that one listener of a node serves, and whether a run has replaced it.
 *
 * @param expiresSoon whether the certificate has expired or expires within 14 days
 * @param nodeChanged whether the roll has changed the node, in this run or an earlier one
 */
public record CertificateStatus(
    int nodeId,
    ServedCertificate certificate,
    Renewal renewal,
    boolean expiresSoon,
    boolean nodeChanged) {

  private static final Duration EXPIRY_WARNING_PERIOD = Duration.ofDays(14);

  /** How a certificate compares with what the listener served before this run changed the node. */
  public enum Renewal {
    NEW,
    UNCHANGED,
    /** This run has not changed the node, or did not see the listener before the change. */
    NOT_COMPARED
  }

  /**
   * Lists the certificates that the nodes served at the time of a decision.
   *
   * @param before see {@link RollReport#certificatesBefore}
   */
  public static List<CertificateStatus> listAll(
      RollDecision decision, Map<Integer, List<ServedCertificate>> before) {
    Instant soon = decision.time().plus(EXPIRY_WARNING_PERIOD);
    List<CertificateStatus> statuses = new ArrayList<>();
    for (NodeAssessment node : decision.nodes()) {
      boolean nodeChanged =
          before.containsKey(node.nodeId()) || node.change() instanceof NodeChange.Accepted;
      for (ServedCertificate certificate : node.certificates()) {
        Renewal renewal = compare(before.getOrDefault(node.nodeId(), List.of()), certificate);
        boolean expiresSoon = certificate.expiresAt().isBefore(soon);
        statuses.add(
            new CertificateStatus(node.nodeId(), certificate, renewal, expiresSoon, nodeChanged));
      }
    }
    return statuses;
  }

  private static Renewal compare(List<ServedCertificate> before, ServedCertificate current) {
    for (ServedCertificate previous : before) {
      if (previous.listener().equals(current.listener())) {
        return previous.equals(current) ? Renewal.UNCHANGED : Renewal.NEW;
      }
    }
    return Renewal.NOT_COMPARED;
  }
}
