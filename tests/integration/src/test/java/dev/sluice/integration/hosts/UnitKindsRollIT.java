// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static dev.sluice.integration.hosts.UnitKind.FAILS_ON_STOP;
import static dev.sluice.integration.hosts.UnitKind.FORKING;
import static dev.sluice.integration.hosts.UnitKind.RESTART_ALWAYS;
import static dev.sluice.integration.hosts.UnitKind.SHELL_WRAPPER;
import static dev.sluice.integration.hosts.UnitKind.SIMPLE;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.docs.GuidePage;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/**
 * Rolls hosts that each run a broker and a dedicated controller, under every kind of unit. These
 * hosts run Debian 12, and those of the other tests Debian 13.
 */
@OnHosts
class UnitKindsRollIT {

  private static final String GUIDE = "docs/roller/node-discovery.md";

  private static final List<HostNode> NODES =
      List.of(
          HostNode.controller(101, 1, RESTART_ALWAYS),
          HostNode.controller(102, 2, FAILS_ON_STOP),
          HostNode.controller(103, 3, SIMPLE),
          HostNode.broker(1, FORKING),
          HostNode.broker(2, SHELL_WRAPPER),
          HostNode.broker(3, FAILS_ON_STOP));

  @Test
  void shouldRollBrokersAndControllersWithDifferentUnitsAndReportCertificates() throws Exception {
    try (var cluster = HostCluster.start(TestHosts.DEBIAN_12, KafkaVersion.V3_9, NODES)) {
      var operator = cluster.operator();
      operator.write("roll.yaml", RollTestHarness.POLICY);
      assertThat(mainProgram(cluster.host(1))).isEqualTo("java");
      assertThat(mainProgram(cluster.host(2))).isEqualTo("sh");
      for (var node : NODES) {
        if (node.id() == 1 || node.id() == 2) {
          cluster.installCertificate(node, Duration.ofDays(365));
        }
      }
      var before = cluster.startCounts();

      String output =
          operator.run(GuidePage.findBlock(GUIDE, "--systemd-unit").strip() + " -c roll.yaml");

      System.out.println(output);
      assertThat(output).contains("6 batches", "No partition was seen below min.insync.replicas.");
      assertThat(output)
          .contains("CLIENT: new on nodes 1, 2; unchanged on node 3.", "needs renewal on node 3 (");
      // The controllers' listener has no TLS, so the brokers' client settings do not work for it.
      assertThat(output).containsOnlyOnce("Cannot connect to the dedicated controllers");
      assertThat(cluster.startsSince(before))
          .isEqualTo(Map.of(1, 1, 2, 1, 3, 1, 101, 1, 102, 1, 103, 1));
      assertThat(cluster.host(3).run("journalctl UNIT=kafka.service"))
          .contains("status=143", "Failed with result 'exit-code'");
    }
  }

  private static String mainProgram(HostShell host) throws Exception {
    return host.run("cat /proc/$(systemctl show kafka -p MainPID --value)/comm");
  }
}
