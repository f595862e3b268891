// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.docs.GuidePage;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import java.io.IOException;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/** Follows the guide "Patch hosts every week" with real apt, under writes with acks=all. */
@OnHosts
@Order(5)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class WeeklyPatchingIT {
  private static final String GUIDE = HostCluster.WEEKLY_PATCHING;
  private static final String PROPERTIES = "/etc/kafka/server.properties";

  private HostCluster cluster;
  private HostShell ops;

  @BeforeAll
  void startCluster() throws Exception {
    cluster = HostCluster.start(KafkaVersion.V3_9);
    ops = cluster.host("ops");
  }

  @AfterAll
  void stopCluster() throws IOException {
    cluster.close();
  }

  @Test
  void shouldPatchOnlyHostsThatNeedItAndCallOperatorOnlyForFailure() throws Exception {
    for (int id = 1; id <= 3; id++) {
      new AptRepository(cluster.host(id)).offerUpdates();
    }
    for (int id : List.of(1, 3)) {
      cluster.host(id).run("patch-host; rm /run/reboot-required");
    }

    try (var writes = new SteadyWrites(cluster)) {
      followGuide();
      notifyAtDeadlineWhileBrokerLags();
      patchOneHostAndThenNone();
      failWithoutSudoRight();
      haltAtFirstHostAndFinishAfterUndo();
      writes.assertNoneFailed();
    }
  }

  private void followGuide() throws Exception {
    ops.run(
        """
        ln -sT /usr/local/lib/sluice /opt/sluice
        mkdir /etc/sluice
        sed 's|ca.pem|/home/sluice/&|' ~sluice/client.properties > /etc/sluice/client.properties
        """);
    ops.write("/usr/local/bin/mail", "#!/bin/sh\ncat >> /var/mail-sent\n");
    ops.write(
        "/etc/sluice/roll.yaml",
        GuidePage.findBlock(GUIDE, "kafka:") + "\n" + RollTestHarness.POLICY);
    ops.write("/etc/sluice/patch", GuidePage.findBlock(GUIDE, "#!/bin/sh"));
    ops.run("chmod +x /etc/sluice/patch /usr/local/bin/mail");

    assertThat(ops.run(GuidePage.findBlock(GUIDE, "--dry-run")))
        .contains("1. reboot host kafka-2")
        .doesNotContain("2. reboot");
    ops.run(GuidePage.findBlock(GUIDE, "sluice-roll.timer"));
    assertThat(ops.run("systemctl list-timers sluice-roll.timer"))
        .containsPattern("Tue \\S+ 02:00:00");
  }

  /** Host 2 is the only one with updates, and its download lasts until the deadline has passed. */
  private void notifyAtDeadlineWhileBrokerLags() throws Exception {
    String cutReplication = "ip rule add dport 9094 prohibit";
    cluster.host(2).run(cutReplication);
    try (var admin = cluster.admin()) {
      await().atMost(HostCluster.TIMEOUT).until(() -> !HostCluster.isInSync(admin));
      assertThat(rollUntilDownloadOf(2))
          .contains("stopped: reached the deadline", "node 2 is out of sync", "finished no node");
    } finally {
      cluster.host(2).run(cutReplication.replace("add", "delete"));
    }
    assertThat(bootCounts()).containsExactly(1, 1, 1);
    assertThat(cluster.operator().run("sluice roll status -c /etc/sluice/roll.yaml"))
        .doesNotContain("mark-");
  }

  /** Runs the service with a deadline that passes while a host downloads its updates. */
  private String rollUntilDownloadOf(int nodeId) throws Exception {
    long deadline = Instant.now().plusSeconds(90).truncatedTo(ChronoUnit.MINUTES).getEpochSecond();
    String gate = "/etc/apt/apt.conf.d/gate";
    String early = "/run/systemd/system/sluice-roll.service.d/until.conf";
    cluster
        .host(nodeId)
        .write(
            gate,
            "APT::Update::Pre-Invoke { \"while pgrep -f 'host --downloa[d]' >/dev/null && [ $(date +%%s) -le %d ]; do sleep 1; done\"; };\n"
                .formatted(deadline));
    String time = ops.run("date -d @" + deadline + " +%H:%M");
    ops.write(early, "[Service]\nExecStart=\nExecStart=/etc/sluice/patch --until " + time + "\n");
    ops.run("systemctl daemon-reload");
    try {
      return roll();
    } finally {
      cluster.host(nodeId).run("rm " + gate);
      ops.run("rm " + early + "; systemctl daemon-reload");
    }
  }

  private void patchOneHostAndThenNone() throws Exception {
    var starts = cluster.startCounts();
    ops.run("rm /var/mail-sent");
    fireTimerIn("1s");
    await()
        .atMost(HostCluster.TIMEOUT)
        .until(() -> ops.run("journalctl -u sluice-roll").contains("Resuming the roll"));
    // Without an active timer, systemd unloads the finished service, and forgets its exit status.
    fireTimerIn("1y");

    assertThat(awaitRoll()).isEmpty();
    assertThat(bootCounts()).containsExactly(1, 2, 1);
    assertThat(new AptRepository(cluster.host(2)).installed()).isEqualTo(AptRepository.UPDATED);

    assertThat(roll()).isEmpty();
    assertThat(ops.run("journalctl -u sluice-roll")).contains("--only-if has selected no host");
    assertThat(cluster.startsSince(starts)).isEqualTo(Map.of(2, 1));
  }

  private void fireTimerIn(String timeSpan) throws Exception {
    ops.write(
        "/run/systemd/system/sluice-roll.timer.d/now.conf",
        "[Timer]\nOnCalendar=\nOnActiveSec=" + timeSpan + "\nAccuracySec=1\n");
    ops.run("systemctl stop sluice-roll.timer; systemctl daemon-reload");
    ops.run("systemctl start sluice-roll.timer");
  }

  private void failWithoutSudoRight() throws Exception {
    cluster
        .host(3)
        .run(
            "cp /etc/sudoers.d/reboot .; sed -i 's|, /usr/sbin/patch-host||' /etc/sudoers.d/reboot");
    assertThat(roll()).contains("--only-if command must exit", "node 3: ");
    cluster.host(3).run("mv reboot /etc/sudoers.d");
  }

  private void haltAtFirstHostAndFinishAfterUndo() throws Exception {
    for (int id : List.of(1, 3)) {
      new AptRepository(cluster.host(id))
          .offerUpdate("plain", 3, "echo allow.everyone.if.no.acl.found=true >> " + PROPERTIES);
    }
    assertThat(roll()).contains("halted", "allow.everyone.if.no.acl.found");
    assertThat(bootCounts()).containsExactly(1, 2, 1);
    int failedId =
        cluster.host(1).run("systemctl is-active kafka || true").equals("active") ? 3 : 1;

    // The operator's own account has another journal.
    var starts = cluster.startCounts();
    HostShell colleague = cluster.operator();
    String run =
        "sluice roll run -c /etc/sluice/roll.yaml --ssh --systemd-unit kafka --reason mine";
    assertThat(colleague.run(run, 1))
        .contains(
            "Another roll (OS patch)",
            "node " + failedId,
            "/var/lib/sluice/rolls",
            "sluice on ops");
    assertThat(colleague.run("sluice roll status -c /etc/sluice/roll.yaml", 3))
        .contains("Its mark in Kafka is mark-");
    assertThat(cluster.startsSince(starts)).isEmpty();

    assertThat(ops.run(GuidePage.findBlock(GUIDE, "sudo journalctl")))
        .contains("halted: on host kafka-" + failedId);
    cluster.host(failedId).run("sed -i /allow.everyone/d " + PROPERTIES);
    new AptRepository(cluster.host(4 - failedId)).offerUpdate("plain", 4, "true");
    // The repair has no deadline. It finishes a host, so the stop before the last host is healthy.
    assertThat(rollUntilDownloadOf(4 - failedId)).isEmpty();
    assertThat(ops.run("systemctl show sluice-roll -p ExecMainStatus -p Result"))
        .contains("=6", "=success");
    System.out.println(ops.run(GuidePage.findBlock(GUIDE, "reset-failed")));

    assertThat(bootCounts()).containsExactly(2, 2, 2);

    assertThat(colleague.run("sluice roll status -c /etc/sluice/roll.yaml"))
        .doesNotContain("mark-");
  }

  /** Starts the service as the timer does, and returns what the failure unit has sent. */
  private String roll() throws Exception {
    ops.run("rm -f /var/mail-sent; systemctl start sluice-roll");
    return awaitRoll();
  }

  private String awaitRoll() throws Exception {
    String state =
        "systemctl show --value -p ActiveState sluice-roll; systemctl list-jobs --no-legend";
    await()
        .atMost(RollTestHarness.ROLL_TIMEOUT)
        .until(() -> ops.run(state).matches("inactive|failed"));
    System.out.println(ops.run("journalctl -u sluice-roll -o cat -I"));
    return ops.run("cat /var/mail-sent 2>/dev/null || true");
  }

  private List<Integer> bootCounts() throws IOException {
    return List.of(
        cluster.host(1).bootCount(), cluster.host(2).bootCount(), cluster.host(3).bootCount());
  }
}
