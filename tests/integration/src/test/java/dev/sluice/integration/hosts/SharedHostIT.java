// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static dev.sluice.integration.hosts.HostCluster.KAFKA_OPTIONS;
import static dev.sluice.integration.hosts.UnitKind.FAILS_ON_STOP;
import static dev.sluice.integration.hosts.UnitKind.RESTART_ALWAYS;
import static dev.sluice.integration.hosts.UnitKind.SIMPLE;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.docs.GuidePage;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;

/**
 * Patches and reboots three hosts that each run a broker and a dedicated controller, under writes
 * with acks=all.
 */
@OnHosts
@Order(1)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SharedHostIT {
  private static final int HALTED = 3;
  private static final List<HostNode> NODES =
      List.of(
          HostNode.controller(101, 1, SIMPLE),
          HostNode.controller(102, 2, SIMPLE),
          HostNode.controller(103, 3, RESTART_ALWAYS),
          HostNode.broker(1, SIMPLE),
          HostNode.broker(2, SIMPLE),
          HostNode.broker(3, FAILS_ON_STOP));

  /**
   * Lets the operator's client settings work for the controllers too. The nodes log in with PLAIN.
   */
  private static final String SECURED_CONTROLLERS =
      """
      listener.security.protocol.map=CLIENT:SASL_SSL,INTERNAL:PLAINTEXT,REPORTS:PLAINTEXT,CONTROLLER:SASL_SSL
      sasl.mechanism.controller.protocol=PLAIN
      listener.name.controller.sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512
      listener.name.controller.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required username="node" password="secret" user_node="secret";
      listener.name.controller.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
      ssl.truststore.type=PEM
      ssl.truststore.location=/etc/kafka/ca.pem
      super.users=User:ANONYMOUS;User:node
      """;

  private static final String OPTIONS =
      KAFKA_OPTIONS
          + " -c roll.yaml --ssh --systemd-unit kafka --controller-systemd-unit kafka-controller --reason patch";
  private static final String RUN = "exec sluice roll run" + OPTIONS;

  private static final String PATCH_OPTIONS =
      "--before-stop 'sudo -n patch-host --download' --while-stopped 'sudo -n patch-host' --reboot";

  private static final String BROKER_FILE = "/etc/kafka/server.properties";
  private static final String RESTORE_FILES =
      "for f in /etc/kafka*/server.properties; do cp $f.good $f; done";

  /** A roller that was killed keeps its lock in Kafka for a while. */
  private static final String RUN_WITHOUT_LOCK = RUN + " --no-lock";

  private HostCluster cluster;
  private HostShell operator;
  private SteadyWrites writes;
  private List<Integer> initialBoots = List.of();

  @BeforeAll
  void startCluster() throws Exception {
    cluster = HostCluster.start(KafkaVersion.V4_4, NODES, SECURED_CONTROLLERS);
    operator = cluster.operator();

    writes = new SteadyWrites(cluster);
  }

  @AfterAll
  void stopCluster() throws IOException {
    writes.close();
    cluster.close();
  }

  @BeforeEach
  void awaitHealthyCluster() throws Exception {
    cluster.forgetRolls();
    operator.write("roll.yaml", RollTestHarness.POLICY);
    await()
        .atMost(HostCluster.TIMEOUT)
        .untilAsserted(() -> operator.run("sluice roll plan --reboot" + OPTIONS));
    initialBoots = bootCounts();
  }

  @AfterEach
  void assertNoSendFailed() throws Exception {
    writes.assertNoneFailed();
  }

  @Test
  void shouldPatchAndRebootEachHostOnceWithGuidesCommand() throws Exception {
    assertThat(GuidePage.findBlock("README.md", "--reboot")).contains(PATCH_OPTIONS);
    for (int id = 1; id <= 3; id++) {
      new AptRepository(cluster.host(id)).offerUpdates();
    }
    String command =
        GuidePage.findBlock(HostCluster.MAINTENANCE, PATCH_OPTIONS).strip() + " -c roll.yaml";
    var starts = cluster.startCounts();

    assertThat(operator.run(command.replace("roll run", "roll plan")))
        .containsPattern("reboot host kafka-1.*: node 1, node 101");
    String output = operator.run(command);

    System.out.println(output);
    assertThat(output)
        .contains("3 batches", "No partition was seen below min.insync.replicas.")
        .containsPattern("host kafka-2 has rebooted, and was away for at most \\d")
        .doesNotContain("Not verified", "postponed", "another roll");
    // The test's certificates are valid for a week.
    assertThat(output.lines())
        .filteredOn(line -> line.contains("Warning"))
        .allMatch(line -> line.contains("needs renewal"));
    assertThat(reboots()).containsExactly(1, 1, 1);
    assertThat(cluster.startsSince(starts))
        .isEqualTo(Map.of(1, 1, 2, 1, 3, 1, 101, 1, 102, 1, 103, 1));
    for (int id = 1; id <= 3; id++) {
      assertThat(new AptRepository(cluster.host(id)).installed()).isEqualTo(AptRepository.UPDATED);
    }
  }

  @Test
  void shouldStartNoUnitUntilBootHasFinished() throws Exception {
    HostShell host = cluster.host(2);
    host.write(
        "/etc/systemd/system/slow-disk.service",
        "[Service]\nType=oneshot\nExecStart=/bin/cat /gate\nExecStart=/bin/touch /run/disk\n[Install]\nWantedBy=multi-user.target\n");
    host.write(
        "/etc/systemd/system/kafka.service.d/disk.conf",
        "[Service]\nExecStartPre=/bin/test -e /run/disk\n");
    host.run("mkfifo /gate; systemctl enable slow-disk; systemctl disable kafka");
    String startLog = "cat .local/state/sluice/rolls/*/node-2/start.log || true";
    try (var roll = operator.start(RUN + " --node 2 --reboot")) {
      await()
          .atMost(HostCluster.TIMEOUT)
          .until(
              () ->
                  roll.exitsWithin(Duration.ZERO)
                      || operator.run(startLog).contains("slow-disk.service"));
      String plan = "sluice roll plan --reboot" + OPTIONS.replace("patch", "another");
      assertThat(operator.run("XDG_STATE_HOME=$PWD/other " + plan + " || true"))
          .contains("has not finished booting (running jobs: slow-disk.service");
      host.run("echo > /gate");

      assertThat(roll.awaitExit(HostCluster.TIMEOUT)).as(roll::output).isZero();
    } finally {
      host.run(
          """
          rm /etc/systemd/system/kafka.service.d/disk.conf
          systemctl disable slow-disk; systemctl enable --now kafka
          """);
    }
    assertThat(reboots()).containsExactly(0, 1, 0);
  }

  @Test
  void shouldRefuseToRebootHostWhoseLogsAreInMemory() throws Exception {
    HostShell host = cluster.host(3);
    String restart = "systemctl stop kafka; %s; systemctl start kafka";
    host.run(restart.formatted("mv /var/lib/kafka /run; ln -s /run/kafka /var/lib/kafka"));
    try {
      await()
          .atMost(HostCluster.TIMEOUT)
          .untilAsserted(
              () ->
                  assertThat(operator.run("sluice roll plan" + OPTIONS))
                      .containsPattern("\n *3 .* ready "));
      var starts = cluster.startCounts();

      assertThat(operator.run(RUN + " --reboot --node 3", HALTED))
          .contains("Cannot reboot host kafka-3", "/var/lib/kafka of node 3");
      assertThat(cluster.startsSince(starts)).isEmpty();
      operator.run("sluice roll plan --reboot --node 3 --ephemeral-storage" + OPTIONS);
    } finally {
      host.run(restart.formatted("rm /var/lib/kafka; mv /run/kafka /var/lib"));
    }
  }

  @Test
  void shouldRebootNoHostThatClusterNeedsWhileBrokerIsInLogRecovery() throws Exception {
    HostShell broker = cluster.host(3);
    // A log recovery thread reads this file, and blocks on a pipe as on a disk that hangs.
    String checkpoint = "/var/lib/kafka/" + HostCluster.TOPIC + "-0/leader-epoch-checkpoint";
    broker.run(
        "systemctl stop kafka; rm -f %1$s /var/lib/kafka/.kafka_cleanshutdown; sudo -u kafka mkfifo %1$s; systemctl start kafka"
            .formatted(checkpoint));
    try {
      broker.run("until grep -qs ^log-recovery- /proc/*/task/*/comm; do sleep 0.5; done");
      operator.write("roll.yaml", RollTestHarness.policyWith("blockedTimeout: 5s"));
      var starts = cluster.startCounts();

      // The active controller has another reason to wait.
      int other = activeController() == 101 ? 2 : 1;
      for (String option : List.of(" --while-stopped 'sudo -n systemctl reboot'", " --reboot")) {
        assertThat(operator.run(RUN + option, HALTED))
            .contains("node %d shares its host with node %d".formatted(100 + other, other));
      }

      assertThat(reboots()).containsExactly(0, 0, 0);
      assertThat(cluster.startsSince(starts)).isEmpty();
    } finally {
      broker.run("rm " + checkpoint + "; systemctl kill -s KILL kafka; systemctl restart kafka");
    }
  }

  @Test
  void shouldRebootOnceIfRollerIsKilledBeforeDuringAndAfterReboot() throws Exception {
    HostShell host = cluster.host(2);
    host.run("systemctl disable kafka kafka-controller");
    host.as(operator.user()).run("mkfifo gate");
    host.stayAwayAfterReboot();
    String command =
        RUN_WITHOUT_LOCK
            + " --verbose --node 2 --reboot --while-stopped 'echo >> hook-runs; cat gate'";
    try {
      try (var roll = operator.start(command)) {
        host.run("until [ -e ~sluice/hook-runs ]; do sleep 0.2; done");
        roll.kill();
      }
      host.run("echo > ~sluice/gate");
      try (var roll = operator.start(command)) {
        await().atMost(HostCluster.TIMEOUT).until(host::isAway);
        roll.kill();
      }
      try (var roll = operator.start(command)) {
        roll.awaitOutput("Resuming");
        host.powerOn();
        roll.awaitOutput("has rebooted");
        roll.kill();
      }

      System.out.println(operator.run(command));

      assertThat(reboots()).containsExactly(0, 1, 0);
      assertThat(host.run("wc -l < ~sluice/hook-runs")).isEqualTo("1");
    } finally {
      host.powerOn();
    }
    host.run("systemctl is-active kafka kafka-controller; systemctl enable kafka kafka-controller");
  }

  @Test
  void shouldHaltForHostThatStaysAwayOrLacksItsVolumeAndFinishAfterRepair() throws Exception {
    // The active controller's host comes last, so the host that fails must be another one.
    int first = activeController() == 101 ? 2 : 1;
    HostShell host = cluster.host(first);
    // Once the broker has stopped, only an empty mount point is left of its volume.
    host.write(
        "/etc/systemd/system/kafka.service.d/volume.conf",
        "[Service]\nExecStopPost=+/bin/sh -c 'test -e /srv/volume || { mv /var/lib/kafka /srv/volume; install -d -o kafka /var/lib/kafka; }'\n");
    host.run("systemctl daemon-reload");
    host.stayAwayAfterReboot();
    String command = RUN + " --reboot --node " + first + "," + (activeController() - 100);
    String shortTimeout = "platform: { command: { restartTimeout: 40s } }\n";
    operator.write("roll.yaml", RollTestHarness.POLICY + shortTimeout);
    try {
      assertThat(operator.run(command, HALTED))
          .contains("host kafka-" + first + " has not come back");
    } finally {
      host.powerOn();
    }
    operator.write("roll.yaml", RollTestHarness.POLICY);
    await()
        .atMost(HostCluster.TIMEOUT)
        .untilAsserted(() -> operator.run("ssh kafka-" + first + " true"));

    assertThat(operator.run(command, HALTED))
        .contains("node " + first + " failed", "meta.properties");
    assertThat(reboots()).containsOnlyOnce(1);

    host.run("rm /etc/systemd/system/kafka.service.d/volume.conf; systemctl daemon-reload");
    host.run("rm -r /var/lib/kafka; mv /srv/volume /var/lib/kafka");
    System.out.println(operator.run(command));
    assertThat(reboots()).containsExactlyInAnyOrder(0, 1, 1);
  }

  @Test
  void shouldFinishWithOptionAfterHookHasRebootedHostAndLostItsConnection() throws Exception {
    String command = RUN + " --node 103";
    String hook = " --while-stopped 'sudo -n systemctl reboot; sleep 600'";

    assertThat(operator.run(command + hook, HALTED)).contains("pass --reboot instead");

    await().atMost(HostCluster.TIMEOUT).untilAsserted(() -> operator.run("ssh kafka-3 true"));
    System.out.println(operator.run(command + " --reboot"));
    assertThat(reboots()).containsExactly(0, 0, 2);
  }

  @Test
  void shouldRefuseOwnMachineSwappedUnitsAndMissingPermission() throws Exception {
    var starts = cluster.startCounts();
    HostShell onBroker = cluster.host(1).as(operator.user());
    cluster.writeClientProperties(onBroker);
    for (String file : List.of(".ssh/id_ed25519", ".ssh/known_hosts", "roll.yaml")) {
      onBroker.write(file, operator.run("cat " + file) + "\n");
    }
    onBroker.run("chmod 600 .ssh/id_ed25519");

    assertThat(onBroker.run(RUN + " --reboot", 1))
        .contains("Sluice runs on the host of nodes 1, 101");

    String swapped =
        RUN.replace("-unit kafka --", "-unit kafka-controller --")
            .replace("kafka-controller --reason", "kafka --reason");
    assertThat(operator.run(swapped, 1))
        .contains("the unit kafka-controller on kafka-1 runs node 101, not node 1");

    cluster.host(2).run("mv /etc/sudoers.d/reboot .");
    try {
      assertThat(operator.run("sluice roll plan --reboot" + OPTIONS, 1))
          .contains("/usr/bin/systemctl reboot (nodes 2, 102)");
    } finally {
      cluster.host(2).run("mv reboot /etc/sudoers.d");
    }
    assertThat(cluster.startsSince(starts)).isEmpty();
  }

  @Test
  void shouldStopControllerOnlyTogetherWithBrokerThatRequiresIt() throws Exception {
    HostShell host = cluster.host(1);
    // The broker depends on the controller only through a third unit.
    host.write(
        "/etc/systemd/system/exporter.service",
        "[Unit]\nPartOf=kafka-controller.service\n[Service]\nExecStart=/bin/tail -f /dev/null\n");
    host.write(
        "/etc/systemd/system/kafka.service.d/requires.conf", "[Unit]\nRequires=exporter.service\n");
    host.run("systemctl daemon-reload; systemctl start exporter");
    String command = RUN + " --node 101";
    var starts = cluster.startCounts();
    try {
      cluster.host(2).run("systemctl stop kafka");
      operator.write("roll.yaml", RollTestHarness.policyWith("blockedTimeout: 5s"));
      assertThat(operator.run(command, HALTED)).contains("node 101 shares its host with node 1");
      assertThat(cluster.startsSince(starts)).isEmpty();

      cluster.host(2).run("systemctl start kafka");
      operator.write("roll.yaml", RollTestHarness.POLICY);

      operator.run(command);
      host.run("systemctl is-active exporter");
      assertThat(cluster.startsSince(starts)).isEqualTo(Map.of(1, 1, 2, 1, 101, 1));

      // Even the stop of a dead unit would stop the units that depend on it.
      starts = cluster.startCounts();
      host.run("systemctl kill -s KILL kafka-controller");
      host.run("until systemctl is-failed kafka-controller; do sleep 0.2; done");
      operator.run(command);
      assertThat(cluster.startsSince(starts)).isEqualTo(Map.of(101, 1));
    } finally {
      cluster.host(2).run("systemctl start kafka");
      host.run(
          """
          rm /etc/systemd/system/kafka.service.d/requires.conf; systemctl daemon-reload
          systemctl stop exporter; systemctl start kafka kafka-controller
          """);
    }
  }

  @Test
  void shouldStopBrokerOnlyTogetherWithControllerThatStopsWhenUnneeded() throws Exception {
    HostShell host = cluster.host(1);
    host.write(
        "/etc/systemd/system/kafka.service.d/unneeded.conf",
        "[Unit]\nWants=kafka-controller.service shared.target\n");
    // The roll starts both units at once. If the controller won, systemd would stop it again.
    host.write(
        "/etc/systemd/system/kafka-controller.service.d/unneeded.conf",
        """
        [Unit]
        StopWhenUnneeded=yes
        [Service]
        ExecStartPre=+/bin/sh -c 'until systemctl is-active kafka; do sleep 0.2; done'
        """);
    // The agent keeps the target needed, so the broker's stop does not reach it.
    host.write("/etc/systemd/system/shared.target", "[Unit]\nStopWhenUnneeded=yes\n");
    host.write(
        "/etc/systemd/system/agent.service",
        "[Unit]\nRequires=shared.target\n[Service]\nExecStart=/bin/tail -f /dev/null\n");
    host.run("systemctl disable kafka-controller; systemctl start agent");
    String command = RUN + " --node 1";
    var starts = cluster.startCounts();
    try {
      assertThat(operator.run(command.replace("roll run", "roll plan")))
          .doesNotContain("agent.service");

      cluster.host(2).run("systemctl stop kafka-controller");
      operator.write("roll.yaml", RollTestHarness.policyWith("blockedTimeout: 5s"));
      String output = operator.run(command, HALTED);
      assertThat(cluster.startsSince(starts)).as(output).isEmpty();
      assertThat(output).contains("node 1 shares its host with node 101");

      cluster.host(2).run("systemctl start kafka-controller");
      operator.write("roll.yaml", RollTestHarness.POLICY);
      assertThat(operator.run(command)).containsPattern("node 101 +OK");
      assertThat(cluster.startsSince(starts)).isEqualTo(Map.of(1, 1, 101, 1, 102, 1));
    } finally {
      cluster.host(2).run("systemctl start kafka-controller");
      host.run(
          """
          rm /etc/systemd/system/kafka*.service.d/unneeded.conf
          systemctl enable --now kafka kafka-controller; systemctl stop agent
          """);
    }
  }

  @Test
  void shouldHaltAtFirstHostIfHookDamagesAndRestartsBroker() throws Exception {
    String restart = "\nsystemctl restart kafka";
    String hook = installHook("sed -i 's|,REPORTS://.*||' " + BROKER_FILE + restart);
    String command = RUN + " --while-stopped " + hook;
    var starts = cluster.startCounts();
    try {
      assertThat(operator.run(command, HALTED)).contains("REPORTS");
      assertThat(hookRuns()).containsExactlyInAnyOrder(0, 0, 1);

      // The corrected hook is what repairs the broker, so the repair must run it.
      int damaged = hookRuns().indexOf(1) + 1;
      assertThat(cluster.startsSince(starts)).containsOnlyKeys(damaged, 100 + damaged);
      installHook(RESTORE_FILES);
      System.out.println(operator.run(command + " --node " + damaged));
      assertThat(hookRuns()).containsExactlyInAnyOrder(0, 0, 1);
    } finally {
      restoreFiles();
    }
  }

  @Test
  void shouldRestartBrokerThatStartedBeforeHookHadEnded() throws Exception {
    String hook =
        installHook(
            """
            systemctl start kafka
            until (: </dev/tcp/kafka-2/9092) 2>/dev/null; do sleep 0.2; done
            echo num.io.threads=5 >> %s
            """
                .formatted(BROKER_FILE));

    System.out.println(operator.run(RUN + " --node 2 --while-stopped " + hook));

    try (var admin = cluster.admin()) {
      var broker = new ConfigResource(ConfigResource.Type.BROKER, "2");
      assertThat(admin.describeConfigs(List.of(broker)).all().get().values())
          .extracting(config -> config.get("num.io.threads").value())
          .containsExactly("5");
    }
    assertThat(hookRuns()).containsExactly(0, 1, 0);
  }

  @Test
  void shouldNotJudgeControllerByVerifyCommandWhileBrokerOnItsHostStarts() throws Exception {
    HostShell host = cluster.host(2);
    host.write(
        "/etc/systemd/system/kafka.service.d/slow.conf",
        "[Service]\nExecStartPre=+/bin/cat /slow-start\nTimeoutStartSec=10min\n");
    host.run("mkfifo /slow-start; systemctl daemon-reload");
    operator.write("roll.yaml", RollTestHarness.policyWith("observationTimeout: 5s"));
    operator.write("failures", "");
    operator.write("verify", "(: </dev/tcp/$1/9092) || { echo >> failures; exit 1; }\n");
    String options =
        " --node 2 --reboot --verify-command 'bash verify {host}' --rollback-command true";

    try (var roll = operator.start(RUN + options)) {
      // The command runs every five seconds, so five failures outlast the check timeout.
      await()
          .atMost(HostCluster.TIMEOUT)
          .until(
              () ->
                  Integer.parseInt(operator.run("wc -l < failures")) >= 5
                      || roll.exitsWithin(Duration.ZERO));
      // If the roll ended before it started the broker, the write would wait for a reader forever.
      assertThat(roll.exitsWithin(Duration.ZERO)).as(roll::output).isFalse();
      host.run("echo > /slow-start");
      assertThat(roll.awaitExit(HostCluster.TIMEOUT)).as(roll::output).isZero();
    } finally {
      host.run("rm /etc/systemd/system/kafka.service.d/slow.conf; systemctl daemon-reload");
      // Releases a broker that still waits. On Linux, a read-write open never blocks: see fifo(7).
      host.run(": <> /slow-start");
    }
  }

  @Test
  void shouldRollBackHostWithOneRunOfCommand() throws Exception {
    HostShell host = cluster.host(2);
    String hook =
        installHook(
            """
            case $1 in
              apply) echo num.io.threads=none | tee -a /etc/kafka*/server.properties ;;
              undo) %s ;;
            esac
            """
                .formatted(RESTORE_FILES));
    operator.write("roll.yaml", RollTestHarness.policyWith("observationTimeout: 5s"));
    String options =
        " --node 2 --reboot --while-stopped %1$s' apply' --rollback-command %1$s' undo'"
            .formatted(hook);
    try {
      String output = operator.run(RUN + options, HALTED);

      System.out.println(output);
      assertThat(output).contains("rolled back");
      assertThat(host.run("cat /var/hook-runs").lines()).containsExactly("run apply", "run undo");
      host.run("systemctl is-active kafka; systemctl is-active kafka-controller");
    } finally {
      restoreFiles();
    }
  }

  /** Installs a script that runs as root on each host, and returns its quoted command. */
  private String installHook(String script) throws Exception {
    for (int id = 1; id <= 3; id++) {
      HostShell host = cluster.host(id);
      host.write("/usr/sbin/hook", "#!/bin/bash -e\necho run $1 >> /var/hook-runs\n" + script);
      host.write("/etc/sudoers.d/hook", "sluice ALL=(root) NOPASSWD: /usr/sbin/hook\n");
      host.run("chmod +x /usr/sbin/hook; : > /var/hook-runs");
      host.run("for f in /etc/kafka*/server.properties; do [ -e $f.good ] || cp $f $f.good; done");
    }
    return "'sudo -n hook'";
  }

  private List<Integer> hookRuns() throws Exception {
    List<Integer> runs = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      runs.add(Integer.valueOf(cluster.host(id).run("wc -l < /var/hook-runs")));
    }
    return runs;
  }

  private void restoreFiles() throws Exception {
    for (int id = 1; id <= 3; id++) {
      cluster.host(id).run(RESTORE_FILES + "; systemctl start kafka kafka-controller");
    }
  }

  private int activeController() throws Exception {
    try (var admin = cluster.admin()) {
      return admin.describeMetadataQuorum().quorumInfo().get().leaderId();
    }
  }

  /** Returns how often each host has rebooted during the current test. */
  private List<Integer> reboots() throws IOException {
    List<Integer> reboots = bootCounts();
    for (int i = 0; i < reboots.size(); i++) {
      reboots.set(i, reboots.get(i) - initialBoots.get(i));
    }
    return reboots;
  }

  private List<Integer> bootCounts() throws IOException {
    List<Integer> counts = new ArrayList<>();
    for (int id = 1; id <= 3; id++) {
      counts.add(cluster.host(id).bootCount());
    }
    return counts;
  }
}
