// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

import static dev.sluice.integration.hosts.UnitKind.SIMPLE;
import static java.util.Objects.requireNonNull;
import static org.apache.kafka.clients.admin.ConfigEntry.ConfigSource.DYNAMIC_BROKER_CONFIG;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RollTestHarness;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Edits the unit and the properties file of broker 1, which shares its host with a controller,
 * under writes with acks=all.
 */
@OnHosts
@Order(2)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class HostInspectionIT {
  private static final int HALTED = 3;
  private static final List<HostNode> NODES =
      List.of(
          HostNode.controller(101, 1, SIMPLE),
          HostNode.broker(1, SIMPLE),
          HostNode.broker(2, SIMPLE),
          HostNode.broker(3, SIMPLE));
  private static final String OPTIONS =
      HostCluster.KAFKA_OPTIONS
          + " -c roll.yaml --ssh --systemd-unit kafka --controller-systemd-unit kafka-controller --reason test";
  private static final String PLAN = "sluice roll plan --node 1" + OPTIONS;
  private static final String RUN = "sluice roll run --no-lock --node 1" + OPTIONS;
  private static final String FILE = "/etc/kafka/server.properties";
  private static final String DROP_IN = "/etc/systemd/system/kafka.service.d/test.conf";
  private static final String RUN_KAFKA = "/opt/kafka/bin/kafka-run-class kafka.Kafka " + FILE;
  private static final String RETENTION = "log.retention.ms";
  private static final ConfigResource BROKER = new ConfigResource(ConfigResource.Type.BROKER, "1");

  private HostCluster cluster;
  private HostShell operator;
  private HostShell host;
  private SteadyWrites writes;
  private Admin admin;
  private Map<Integer, Integer> initialStarts = Map.of();

  @BeforeAll
  void startCluster() throws Exception {
    cluster = HostCluster.start(KafkaVersion.V4_4, NODES, "zookeeper.connect=obsolete:2181");
    operator = cluster.operator();
    host = cluster.host(1);
    admin = cluster.admin();
    writes = new SteadyWrites(cluster);
    operator.write("roll.yaml", RollTestHarness.POLICY);
    host.write("/etc/sudoers.d/hook", "sluice ALL=(root) NOPASSWD: /usr/sbin/hook\n");
    host.run(
        "chown kafka "
            + FILE
            + "; chmod 600 "
            + FILE
            + "; mkdir /etc/systemd/system/kafka.service.d");
    // Sets a terminal's title, without a newline.
    host.run("sed -i \"1i printf '\\\\\\\\033]0;title\\\\\\\\007'\" ~sluice/.bashrc");
  }

  @AfterAll
  void stopCluster() throws IOException {
    writes.close();
    admin.close();
    cluster.close();
  }

  @BeforeEach
  void awaitHealthyCluster() throws Exception {
    cluster.forgetRolls();
    awaitInSync();
    host.run("cp " + FILE + " /var/saved");
    initialStarts = cluster.startCounts();
  }

  @AfterEach
  void removeUnitEdits() throws Exception {
    host.run(
        "rm -f " + DROP_IN + "; systemctl daemon-reload; systemctl start kafka kafka-controller");
    writes.assertNoneFailed();
  }

  @Test
  void shouldRefuseShorterRetentionBeforeStopAndAfterHookUntilApproved() throws Exception {
    host.run("echo log.retention.hours=100 >> " + FILE);
    try {
      assertThat(operator.run(RUN, HALTED))
          .contains("Cannot restart node 1", "log.retention.hours=100");
      assertThat(operator.run(PLAN, HALTED))
          .containsPattern("log.retention.ms.* 604800000 +360000000 .*destructive");
      assertThat(starts()).isEmpty();
    } finally {
      restoreFile();
    }

    String command = RUN + " --before-stop " + hook("echo log.retention.hours=100 >> " + FILE);
    assertThat(operator.run(command, HALTED)).contains("Cannot restart node 1");
    assertThat(starts()).isEmpty();
    operator.run(command + " --allow-destructive-config log.retention.hours=100");
    assertThat(valueOf("log.retention.hours")).isEqualTo("100");
  }

  @Test
  void shouldNeitherRebootNorStartWithEditOfHookInAnyRunUntilApproved() throws Exception {
    // Only broker 2 has a host to itself. Its file is found through the process alone.
    HostShell other = cluster.host(2);
    other.write(
        "/usr/local/bin/start", "#!/bin/sh\nexec " + RUN_KAFKA + " --override num.partitions=2\n");
    other.write(DROP_IN, "[Service]\nExecStart=\nExecStart=/bin/sh /usr/local/bin/start\n");
    other.run("chown sluice " + FILE + "; systemctl daemon-reload");
    String edit = "log.retention.ms=86400000";
    String command =
        RUN.replace("--node 1", "--node 2")
            + " --reboot --while-stopped 'echo %s >> %s'".formatted(edit, FILE);
    int boots = other.bootCount();
    try {
      assertThat(operator.run(command, HALTED))
          .contains("to 86400000, which can delete data", "reboot command of node 2 cannot run");
      assertThat(operator.run(command, HALTED)).contains("to 86400000, which can delete data");
      assertThat(starts()).isEmpty();
      assertThat(other.bootCount()).isEqualTo(boots);

      assertThat(operator.run(command + " --allow-destructive-config " + edit))
          .contains("OK in")
          .doesNotContain("Not verified: the config");
      assertThat(other.bootCount()).isEqualTo(boots + 1);
    } finally {
      other.run("systemctl start kafka");
    }
    assertThat(operator.run(PLAN.replace("--node 1", "--node 2"))).doesNotContain("num.partitions");
  }

  @Test
  void shouldUndoNewAuthorizerWithoutApproval() throws Exception {
    HostShell other = cluster.host(3);
    String removeAuthorizer = "sed -i /^authorizer.class.name/d " + FILE;
    String command =
        RUN.replace("--node 1", "--node 3").replace("roll.yaml", "short.yaml")
            + " --verify-command 'ssh {host} test ! -s /run/authorizer'";
    // The check fails for as long as the broker runs with an authorizer.
    other.write(
        DROP_IN,
        "[Service]\nExecStartPre=+/bin/sh -c 'sed -n /^authorizer/p "
            + FILE
            + " > /run/authorizer'\n");
    operator.write("short.yaml", RollTestHarness.policyWith("observationTimeout: 5s"));
    other.run(
        "cp %s /var/saved; %s; systemctl daemon-reload; systemctl restart kafka"
            .formatted(FILE, removeAuthorizer));
    awaitInSync();

    other.run("cat /var/saved > " + FILE);
    assertThat(operator.run(command, HALTED)).contains("node 3 failed");

    other.run(removeAuthorizer);
    assertThat(operator.run(command)).contains("OK in");
    assertThat(starts()).isEqualTo(Map.of(3, 3));
  }

  @Test
  void shouldRollWithBrokerIdPlaceholderAndOwnOverrideOfLongerRetention() throws Exception {
    try {
      operator.write(
          "desired.properties", host.run("cat " + FILE) + "\n" + RETENTION + "=1209600000\n");
      operator.write(
          "desired.yaml",
          RollTestHarness.POLICY
              + "configuration: { file: desired.properties, ignored: [listener.name., super.users, zookeeper.] }\n");
      operator.run(RUN.replace("roll.yaml", "desired.yaml").replace(" --reason test", ""));
      assertThat(describe(RETENTION).source()).isEqualTo(DYNAMIC_BROKER_CONFIG);

      host.write(DROP_IN, "[Service]\nEnvironment=MINUTES=10080\n");
      host.write(
          FILE,
          host.run("sed s/^node.id/broker.id/ " + FILE)
              + """

              config.providers=env
              config.providers.env.class=org.apache.kafka.common.config.provider.EnvVarConfigProvider
              offsets.retention.minutes=${env:MINUTES}
              """);
      host.run("systemctl daemon-reload");

      assertThat(operator.run(RUN)).contains("OK in");
      assertThat(operator.run(PLAN)).doesNotContain("offsets.retention.minutes");
      assertThat(starts()).isEqualTo(Map.of(1, 1));
    } finally {
      restoreFile();
      setDynamic(RETENTION, null);
    }
  }

  @Test
  void shouldNameSudoersLineForUnreadableFileAndRefuseMissingOne() throws Exception {
    host.run("cp /etc/sudoers.d/kafka /var; sed -i /server.properties/d /etc/sudoers.d/kafka");
    try {
      assertThat(operator.run(PLAN))
          .containsPattern("Note: .*/usr/bin/cat " + FILE + "' in sudoers");
      host.run("mv " + FILE + " /var/away");
      assertThat(operator.run(PLAN, HALTED)).contains(FILE + " does not exist");
    } finally {
      host.run("cp /var/kafka /etc/sudoers.d; [ -e %1$s ] || mv /var/away %1$s".formatted(FILE));
    }
  }

  @Test
  void shouldHaltUntilOverrideNoLongerHidesLongerRetention() throws Exception {
    setDynamic(RETENTION, "3600000");
    host.run("echo log.retention.ms=2592000000 >> " + FILE);
    try {
      assertThat(operator.run(RUN, HALTED))
          .contains("would have no effect", "--delete-config " + RETENTION);
      assertThat(starts()).isEmpty();

      // Without the file, the edit shows only after the restart.
      host.run("cp /etc/sudoers.d/kafka /var; sed -i /server.properties/d /etc/sudoers.d/kafka");
      assertThat(operator.run(RUN, HALTED))
          .contains("does not follow its properties file", "--waive config-1-");
    } finally {
      host.run("[ ! -e /var/kafka ] || cp /var/kafka /etc/sudoers.d");
      setDynamic(RETENTION, null);
    }
    operator.run(RUN);
    assertThat(starts()).isEqualTo(Map.of(1, 1));
    assertThat(valueOf(RETENTION)).isEqualTo("2592000000");
    host.run("sed -i /log.retention.ms/d " + FILE + "; systemctl restart kafka");
  }

  @Test
  void shouldRemoveFirstDiskOnlyWithoutCordon() throws Exception {
    host.run(
        """
        install -d -o kafka /var/lib/first; echo log.dirs=/var/lib/first,/var/lib/kafka >> %1$s
        systemctl stop kafka; rm -r /var/lib/kafka/__cluster_metadata-0
        { grep -v directory.id /var/lib/kafka/meta.properties; echo directory.id=AAAAAAAAAAEAAAAAAAABAA; } > /var/lib/first/meta.properties
        systemctl start kafka
        """
            .formatted(FILE));
    await()
        .atMost(HostCluster.TIMEOUT)
        .ignoreExceptions()
        .until(() -> valueOf("log.dirs").contains("first") && HostCluster.isInSync(admin));
    setDynamic("cordoned.log.dirs", "/var/lib/first");
    restoreFile();
    String command = RUN + " --allow-destructive-config log.dirs=/var/lib/kafka";
    try {
      assertThat(operator.run(command, HALTED))
          .contains("Lift the cordon", "--delete-config cordoned.log.dirs");
      assertThat(starts()).isEqualTo(Map.of(1, 1));
    } finally {
      setDynamic("cordoned.log.dirs", null);
    }
    assertThat(operator.run(command)).contains("OK in");
  }

  @Test
  void shouldChangeJvmFlagOnlyAfterReload() throws Exception {
    String edit = "printf '[Service]\\nEnvironment=KAFKA_OPTS=-Dflag=new\\n' > " + DROP_IN;
    String command = RUN + " --before-stop " + hook(edit);

    assertThat(operator.run(command, HALTED)).contains("systemctl daemon-reload");
    assertThat(starts()).isEmpty();
    host.run("systemctl daemon-reload");
    operator.run(command);
    host.run("pgrep -f 'Dflag=ne[w]'");
  }

  @Test
  void shouldLeaveNoDependentServiceStopped() throws Exception {
    host.write(
        "/etc/systemd/system/connect.service",
        "[Unit]\nRequires=kafka.service\n[Service]\nExecStart=/bin/tail -f /dev/null\n");
    host.run("systemctl daemon-reload; systemctl start connect");
    try {
      String refusal = operator.run(RUN, HALTED);
      assertThat(starts()).isEmpty();

      assertThat(operator.run(RUN + " --after-ready true", HALTED))
          .contains("connect.service on its host stopped");
      host.run("systemctl start connect");
      operator.run(RUN + " --after-ready true");
      assertThat(starts()).isEqualTo(Map.of(1, 1));

      host.write("/etc/sudoers.d/connect", find("`(sluice ALL.*?)`", refusal) + "\n");
      operator.run(RUN + " " + find("(--after-ready '.*?')", refusal));
      host.run("systemctl is-active connect");
    } finally {
      host.run("systemctl stop connect");
    }
  }

  @Test
  void shouldRefuseStopScriptAndHaltIfWrapperStopsNeighbor() throws Exception {
    String dropIn = "/etc/systemd/system/kafka-controller.service.d/test.conf";
    String command = RUN.replace("--node 1", "--node 101");
    host.write("/usr/local/bin/kafka-server-stop.sh", "pkill -f 'kafka[.]Kafka'\n");
    host.write("/usr/local/bin/stop", ". /usr/local/bin/kafka-server-stop.sh\n");
    try {
      host.write(dropIn, "[Service]\nExecStop=/bin/sh /usr/local/bin/kafka-server-stop.sh\n");
      host.run("systemctl daemon-reload");
      assertThat(operator.run(command, HALTED)).contains("Delete that line");

      host.write(dropIn, "[Service]\nExecStop=/bin/sh /usr/local/bin/stop\n");
      host.run("systemctl daemon-reload");
      cluster.host(2).run("systemctl stop kafka");
      assertThat(operator.run("sluice roll check --node 101" + HostCluster.KAFKA_OPTIONS, HALTED))
          .contains("shares its host with node 1");
      cluster.host(2).run("systemctl start kafka");
      awaitInSync();

      assertThat(operator.run(command, HALTED))
          .contains("node 1 stopped serving during the restart of node 101");
    } finally {
      cluster.host(2).run("systemctl start kafka");
      host.run("rm " + dropIn + "; systemctl daemon-reload; systemctl restart kafka");
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldRollKafkaThatRunsOutsideItsUnit(boolean detaches) throws Exception {
    // As with Docker, a daemon starts Kafka in a cgroup of its own.
    host.write(
        "/usr/local/bin/docker",
        """
        #!/bin/sh
        case $1 in
          up) exec systemd-run --collect --unit container --uid kafka $2 %s ;;
          down) exec systemctl stop container ;;
        esac
        """
            .formatted(RUN_KAFKA));
    host.run("chmod +x /usr/local/bin/docker; systemctl stop kafka");
    String start =
        detaches ? "up\nType=oneshot\nRemainAfterExit=yes" : "up --wait\nKillSignal=SIGCONT";
    host.write(
        DROP_IN,
        "[Service]\nUser=root\nExecStop=/usr/local/bin/docker down\nExecStart=\nExecStart=/usr/local/bin/docker "
            + start
            + "\n");
    try {
      host.run("systemctl daemon-reload; systemctl start kafka");
      awaitInSync();
      operator.write("short.yaml", RollTestHarness.policyWith("blockedTimeout: 20s"));

      assertThat(operator.run(RUN.replace("roll.yaml", "short.yaml")))
          .contains("OK in", "runs in a container");
      assertThat(starts()).isEqualTo(Map.of(1, 2));
    } finally {
      host.run("systemctl stop kafka");
    }
  }

  @Test
  void shouldNoticeWrongUnitByBrokerIdAndUnusableHookLock() throws Exception {
    host.run(
        "sed -i 's/^node.id=1/broker.id = 7/' "
            + FILE
            + "; chmod 644 "
            + FILE
            + "; chmod u-w ~sluice");
    try {
      assertThat(operator.run(PLAN + " 2>&1 || true")).contains("runs node 7, not node 1");
      restoreFile();
      assertThat(operator.run(RUN + " --after-ready true", 1))
          .contains("/home/sluice is not a writable directory");
      assertThat(operator.run(RUN + " --only-if 'echo real error; exit 5'", 1))
          .contains("status 5: real error");
    } finally {
      restoreFile();
      host.run("chmod 600 " + FILE + "; chmod u+w ~sluice");
    }
  }

  private void restoreFile() throws Exception {
    host.run("cat /var/saved > " + FILE);
  }

  private String hook(String script) throws Exception {
    host.write("/usr/sbin/hook", "#!/bin/sh -e\n" + script + "\n");
    host.run("chmod +x /usr/sbin/hook");
    return "'sudo -n hook'";
  }

  private Map<Integer, Integer> starts() throws Exception {
    return cluster.startsSince(initialStarts);
  }

  private void awaitInSync() {
    await().atMost(HostCluster.TIMEOUT).ignoreExceptions().until(() -> HostCluster.isInSync(admin));
  }

  private String valueOf(String key) throws Exception {
    return describe(key).value();
  }

  private ConfigEntry describe(String key) throws Exception {
    return requireNonNull(admin.describeConfigs(List.of(BROKER)).all().get().get(BROKER)).get(key);
  }

  /**
   * Sets or, with null, deletes a dynamic config of broker 1, and waits until the broker has it.
   */
  private void setDynamic(String key, @Nullable String value) throws Exception {
    var type = value == null ? AlterConfigOp.OpType.DELETE : AlterConfigOp.OpType.SET;
    admin
        .incrementalAlterConfigs(
            Map.of(BROKER, List.of(new AlterConfigOp(new ConfigEntry(key, value), type))))
        .all()
        .get();
    await()
        .atMost(HostCluster.TIMEOUT)
        .until(
            () -> {
              var source = describe(key).source();
              return (source == DYNAMIC_BROKER_CONFIG) == (value != null);
            });
  }

  private static String find(String pattern, String text) {
    return Pattern.compile(pattern).matcher(text).results().findFirst().orElseThrow().group(1);
  }
}
