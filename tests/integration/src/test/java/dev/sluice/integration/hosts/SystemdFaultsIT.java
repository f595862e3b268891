// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.KafkaVersion;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;

/** Breaks one broker, or the operator's rights on its host, in ways that only the host reveals. */
@OnHosts
@Order(4)
class SystemdFaultsIT {

  private static final int NODE_ID = 2;
  private static final int HALTED = 3;
  private static final String OPTIONS =
      HostCluster.KAFKA_OPTIONS + " -c roll.yaml --ssh --systemd-unit kafka --reason test --node 2";
  private static final String PLAN = "sluice roll plan" + OPTIONS;
  private static final String RUN = "exec sluice roll run --no-lock" + OPTIONS;
  private static final String DROP_IN = "/etc/systemd/system/kafka.service.d/fault.conf";

  /** A log recovery thread reads this file. */
  private static final String CHECKPOINT =
      "/var/lib/kafka/" + HostCluster.TOPIC + "-0/leader-epoch-checkpoint";

  /** Replaces the checkpoint with a pipe, which blocks the thread like a disk that hangs. */
  private static final String FREEZE_RECOVERY =
      "ExecStartPre=/bin/sh -c 'rm -f %1$s /var/lib/kafka/.kafka_cleanshutdown; mkfifo %1$s'"
          .formatted(CHECKPOINT);

  /**
   * Keeps the thread busy with the leading zeros of an empty checkpoint, until the pipe is deleted.
   */
  private static final String FEED_RECOVERY =
      """
      exec >%1$s
      while [ -p %1$s ]; do for i in {1..200}; do printf 0; done; sleep 0.01; done
      printf '0\\n0\\n'
      """
          .formatted(CHECKPOINT);

  private static HostCluster cluster;
  private static HostShell host;
  private static HostShell operator;

  @BeforeAll
  static void startCluster() throws Exception {
    cluster = start(KafkaVersion.V4_4, UnitKind.SIMPLE);
    host = cluster.host(NODE_ID);
    operator = cluster.operator();
    host.run(
        "tar -cf pristine.tar /etc/kafka /etc/sudoers.d; sed -i '1i echo Welcome' ~sluice/.bashrc");
  }

  @AfterAll
  static void stopCluster() throws Exception {
    cluster.close();
  }

  @BeforeEach
  void awaitHealthyCluster() throws Exception {
    setPolicy(operator, "");
    await()
        .atMost(HostCluster.TIMEOUT)
        .untilAsserted(() -> assertThat(operator.run(PLAN)).containsPattern("kafka-2 .* ready "));
  }

  @AfterEach
  void removeFaults() throws Exception {
    cluster.forgetRolls();
    host.run(
        """
        tar -C / -xf pristine.tar
        mount -o remount,hidepid=0 /proc
        rm -f %1$s
        systemctl daemon-reload
        if [ -p %2$s ]; then rm %2$s; systemctl kill -s KILL kafka; systemctl restart kafka; fi
        """
            .formatted(DROP_IN, CHECKPOINT));
  }

  @Test
  void shouldHaltIfSystemdKillsBrokerAfterItsHandover() throws Exception {
    // Kafka writes this file last, after it has closed its port and flushed its logs.
    String marker = "/var/lib/kafka/.kafka_cleanshutdown";
    host.as("kafka").run("mkfifo " + marker);
    configureUnit(host, "TimeoutStopSec=15\nExecStopPost=/bin/rm " + marker);

    assertThat(operator.run(RUN, HALTED))
        .contains(
            "node 2 was not shut down in a controlled way", "systemd killed it after a timeout")
        .doesNotContain("OK in");
  }

  @Test
  void shouldHaltForCrashLoopWithKafkasErrorAndFinishAfterUndo() throws Exception {
    configureUnit(host, "Restart=always\nRestartSec=5");
    host.run("echo num.partitions=0 >> /etc/kafka/server.properties");

    assertThat(operator.run(RUN, HALTED))
        .containsPattern("crash loop.* at least \\d+ restart")
        .contains("Invalid value 0 for configuration num.partitions")
        .doesNotContain("Welcome");

    host.run("sed -i /num.partitions/d /etc/kafka/server.properties");
    assertThat(operator.run(RUN)).contains("OK in");
  }

  @Test
  void shouldRestartNothingUntilSystemdHasLoadedEditedUnit() throws Exception {
    var starts = cluster.startCounts();
    host.write(DROP_IN, "[Service]\nEnvironment=PATCHED=1\n");

    assertThat(operator.run(RUN, HALTED))
        .contains("Cannot restart node 2", "systemctl daemon-reload");
    assertThat(cluster.startsSince(starts)).isEmpty();

    host.run("systemctl daemon-reload");
    assertThat(operator.run(PLAN)).doesNotContain("daemon-reload");
  }

  @Test
  void shouldRollAfterUnrelatedUnitWasEnabled() throws Exception {
    host.write(
        "/etc/systemd/system/other.service",
        "[Service]\nExecStart=/bin/true\n[Install]\nWantedBy=multi-user.target\n");
    host.run("systemctl enable --no-reload other");
    assertThat(host.run("systemctl show kafka -p NeedDaemonReload --value")).isEqualTo("yes");

    assertThat(operator.run(RUN)).contains("was enabled or disabled without a reload", "OK in");
  }

  @Test
  void shouldStartDeadBrokerWhoseUnitRemainsActive() throws Exception {
    configureUnit(host, "RemainAfterExit=yes");
    host.run(
        "systemctl kill kafka; until systemctl show kafka | grep -q SubState=exited; do sleep 0.2; done");
    setPolicy(operator, "startupTimeout: 15s, blockedTimeout: 45s");

    assertThat(operator.run(RUN)).contains("OK in");
  }

  @Test
  void shouldResetStartLimitOrNameMissingPermission() throws Exception {
    configureUnit(
        host,
        "ExecStartPre=/bin/test ! -e /run/broken\n[Unit]\nStartLimitIntervalSec=1h\nStartLimitBurst=1");
    host.run("systemctl reset-failed kafka; touch /run/broken");
    assertThat(operator.run(RUN, HALTED)).doesNotContain("reset-failed");

    host.run("rm /run/broken; sed -i /reset-failed/d /etc/sudoers.d/kafka");
    assertThat(operator.run(RUN, HALTED)).contains("'systemctl reset-failed kafka' on kafka-2");

    host.run("tar -C / -xf pristine.tar");
    assertThat(operator.run(RUN)).contains("OK in");
  }

  @Test
  void shouldNameEachMissingPermissionInPlan() throws Exception {
    assertThat(operator.run(PLAN)).doesNotContain("sudoers");

    host.run("echo Defaults requiretty >> /etc/sudoers.d/kafka");
    assertThat(operator.run(PLAN, 1))
        .contains("Defaults:sluice !requiretty (node 2)")
        .doesNotContain("systemctl stop");

    host.run("rm /etc/sudoers.d/kafka");
    assertThat(operator.run(PLAN, 1))
        .contains(
            "/usr/bin/systemctl stop kafka (node 2)",
            "/usr/bin/systemctl start kafka (node 2)",
            "/usr/bin/journalctl -u kafka -n 2000 -o cat --no-pager (node 2)",
            "/usr/bin/cat /var/lib/kafka/meta.properties");

    // A start that needs a password would leave the node stopped.
    host.write(
        "/etc/sudoers.d/kafka",
        "sluice ALL=(ALL) ALL\nsluice ALL=(root) NOPASSWD: /usr/bin/systemctl stop kafka\n");
    assertThat(operator.run(RUN, 1))
        .contains("systemctl start kafka (node 2)")
        .doesNotContain("systemctl stop");
  }

  @Test
  void shouldHaltForFrozenRecoveryAndAwaitSlowOne() throws Exception {
    configureUnit(host, FREEZE_RECOVERY);
    var starts = cluster.startCounts();
    // The short timeouts must not apply to the start of the JVM.
    try (var roll = operator.start(RUN)) {
      awaitRecoveryThread(host);
      roll.kill();
    }
    setPolicy(operator, "restartProgressTimeout: 5s");
    assertThat(operator.run(RUN, HALTED)).contains("recovering: loading its logs", "stalled");

    setPolicy(operator, "restartProgressTimeout: 25s");
    try (var _ = host.start(FEED_RECOVERY);
        var roll = operator.start(RUN)) {
      roll.awaitOutput("node 2");
      assertThat(roll.exitsWithin(Duration.ofSeconds(35))).as(roll::output).isFalse();
      host.run("rm " + CHECKPOINT);

      assertThat(roll.awaitExit(HostCluster.TIMEOUT)).as(roll::output).isZero();
    }
    assertThat(cluster.startsSince(starts)).isEqualTo(Map.of(NODE_ID, 1));
  }

  @Test
  void shouldShowRecoveryAfterKillAndNotRestartNodeWhoseThreadsAreHidden() throws Exception {
    assertPlanShowsRecoveryAfterKill(cluster);
    var starts = cluster.startCounts();

    host.run("mount -o remount,hidepid=2 /proc");
    setPolicy(operator, "startupTimeout: 1s, blockedTimeout: 5s");

    assertThat(operator.run(RUN, HALTED))
        .contains("log recovery")
        .doesNotContain("loading its logs");
    assertThat(cluster.startsSince(starts)).isEmpty();
  }

  @Test
  void shouldShowRecoveryOfKafka39BehindShell() throws Exception {
    try (var older = start(KafkaVersion.V3_9, UnitKind.SHELL_WRAPPER)) {
      setPolicy(older.operator(), "");
      // Kafka 3.9 does not list a fenced broker, so Sluice must have seen its host before.
      older.operator().run(PLAN);

      assertPlanShowsRecoveryAfterKill(older);
    }
  }

  @Test
  void shouldLogInOnceForChecksAndOnceEachForStopAndStart() throws Exception {
    String countLogins = "journalctl --sync; journalctl -u ssh | grep -c 'Accepted publickey'";
    int before = Integer.parseInt(host.run(countLogins));
    String socketDirs = operator.run("echo /tmp/sluice-ssh-*");

    assertThat(operator.run(RUN)).contains("OK in").doesNotContain("shutdown check", "sudoers");

    assertThat(Integer.parseInt(host.run(countLogins)) - before).isEqualTo(3);
    assertThat(operator.run("echo /tmp/sluice-ssh-*")).isEqualTo(socketDirs);
  }

  private static void assertPlanShowsRecoveryAfterKill(HostCluster kafka) throws Exception {
    HostShell broker = kafka.host(NODE_ID);
    configureUnit(broker, FREEZE_RECOVERY);
    broker.run("systemctl kill -s KILL kafka; systemctl restart kafka");
    awaitRecoveryThread(broker);

    assertThat(kafka.operator().run(PLAN + " || true")).containsPattern("kafka-2 .* recovering ");
  }

  private static void awaitRecoveryThread(HostShell broker) throws Exception {
    broker.run("until grep -qs ^log-recovery- /proc/*/task/*/comm; do sleep 0.5; done");
  }

  private static HostCluster start(KafkaVersion version, UnitKind kind) throws Exception {
    return HostCluster.start(
        version, List.of(HostNode.combined(1, UnitKind.SIMPLE), HostNode.broker(NODE_ID, kind)));
  }

  private static void configureUnit(HostShell broker, String settings) throws Exception {
    broker.write(DROP_IN, "[Service]\n" + settings + "\n");
    broker.run("systemctl daemon-reload");
  }

  private static void setPolicy(HostShell shell, String settings) throws Exception {
    shell.write("roll.yaml", "policy: { minReadyTime: 0s, " + settings + " }\n");
  }
}
