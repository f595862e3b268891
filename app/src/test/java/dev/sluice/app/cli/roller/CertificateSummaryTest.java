// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.ServedCertificate;
import dev.sluice.roller.runtime.status.CertificateStatus;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class CertificateSummaryTest {

  private static final Instant NOW = Instant.parse("2027-01-01T00:00:00Z");
  private static final ServedCertificate OLD = certificate("CLIENT", "01", 13);
  private static final ServedCertificate RENEWED = certificate("CLIENT", "02", 365);
  private static final ServedCertificate INTERNAL = certificate("INTERNAL", "03", 15);

  @Test
  void shouldNameNodeThatMissedItsKeystore() {
    var before = Map.of(1, List.of(OLD), 2, List.of(OLD), 3, List.of(OLD));

    assertThat(summarize(before, node(1, RENEWED), node(2, RENEWED), node(3, OLD)))
        .satisfiesExactly(
            line -> assertThat(line).endsWith("CLIENT: new on nodes 1, 2; unchanged on node 3."),
            line ->
                assertThat(line).contains("needs renewal on node 3 (earliest expiry: 2027-01-14)"));
  }

  @Test
  void shouldCompareEachListenerSeparately() {
    assertThat(summarize(Map.of(1, List.of(OLD, INTERNAL)), node(1, RENEWED, INTERNAL)))
        .containsExactly(
            "Certificate of listener CLIENT: new on node 1.",
            "Certificate of listener INTERNAL: unchanged on node 1.");
  }

  @Test
  void shouldGiveExpiryOfChangedNodeThatWasNotSeenBefore() {
    assertThat(summarize(Map.of(1, List.of()), node(1, RENEWED), node(2, OLD)))
        .satisfiesExactly(
            line -> assertThat(line).contains("not compared on node 1,", "2028-01-01"),
            line -> assertThat(line).contains("needs renewal on node 2 "));
  }

  @Test
  void shouldShowEarliestExpiryOnlyInClusterWithTls() {
    assertThat(RollTable.format(List.of(node(1, RENEWED, INTERNAL), node(2))).toString())
        .contains("CERT EXPIRES", "2027-01-16");
    assertThat(RollTable.format(List.of(node(1))).toString()).doesNotContain("CERT");
  }

  private static List<String> summarize(
      Map<Integer, List<ServedCertificate>> before, NodeAssessment... nodes) {
    var done = new RollDecision.Done(NOW, List.of(nodes), List.of(), List.of());
    return CertificateSummary.format(CertificateStatus.listAll(done, before));
  }

  private static ServedCertificate certificate(String listener, String sha256, int daysLeft) {
    return new ServedCertificate(listener, sha256, NOW.plus(Duration.ofDays(daysLeft)));
  }

  private static NodeAssessment node(int id, ServedCertificate... certificates) {
    var report =
        new ListenerReport(
            List.of(),
            Optional.empty(),
            Optional.empty(),
            Map.of(),
            List.of(certificates),
            Optional.empty());
    var checks =
        new NodeChecks(
            Observed.known(report, NOW),
            List.of(),
            Optional.empty(),
            NodeChecks.NONE.storage(),
            Optional.empty(),
            Optional.empty(),
            Map.of(),
            NodeChecks.NONE.coordinatorsLoaded());
    return RollTableTest.readyNode(id).withChecks(checks);
  }
}
