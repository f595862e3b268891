// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.campaign;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static dev.sluice.integration.fixture.RollTestHarness.ROLL_TIMEOUT;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.RollMarks;
import dev.sluice.integration.fixture.RollScript;
import dev.sluice.integration.fixture.RollTestHarness;
import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.ScramCredentialInfo;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.clients.admin.UserScramCredentialUpsertion;
import org.apache.kafka.common.ElectionType;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

/** Breaks something else while a healthy broker is stopped, and checks whom the roll blames. */
@Tag("acceptance")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class BlameIT {

  private static final int HALTED = 3;
  private static final String LISTENER = "CLIENT";
  private static final String ROLLER = "roller";
  private static final String APP = "app";
  private static final String PASSWORD = "first-password";
  private static final String SCRAM = "org.apache.kafka.common.security.scram.ScramLoginModule";

  /** A restart command that keeps a node stopped for as long as its file "hold" exists. */
  private static final String RESTART =
      """
      set -e
      here=$(dirname "$0") script=$1 cluster=$2 id=$4
      bash "$script" "$cluster" stop "$id"
      touch "$here/stopped-$id"
      while [ -e "$here/hold-$id" ]; do sleep 0.1; done
      bash "$script" "$cluster" start "$id"
      """;

  private final BrokerLinks links = new BrokerLinks();

  /** Relays a listener that only Sluice's checks use. The one test that needs it closes it. */
  private final BrokerLinks externalRoute = new BrokerLinks();

  private LocalCluster kafka;
  private Admin admin;
  @TempDir private Path dir;

  @BeforeAll
  void startCluster() throws Exception {
    var config =
        LocalClusterConfig.isolated(1, 3)
            .withListener("INTERNAL", "PLAINTEXT")
            .withListener("EXTERNAL", "PLAINTEXT")
            .withListener(LISTENER, "SASL_PLAINTEXT")
            .withProperty("sasl.enabled.mechanisms", "SCRAM-SHA-512")
            .withProperty(
                "listener.name.client.scram-sha-512.sasl.jaas.config", SCRAM + " required;")
            .withProperty("replica.lag.time.max.ms", "8000")
            .withProperty("broker.session.timeout.ms", "8000")
            .withProperty("broker.heartbeat.interval.ms", "500");
    for (int id : CampaignCluster.BROKER_IDS) {
      String direct =
          "PLAINTEXT://127.0.0.1:%d,CLIENT://127.0.0.1:%d,"
              .formatted(FreePorts.allocate(), FreePorts.allocate());
      int internal = FreePorts.allocate();
      int external = FreePorts.allocate();
      String advertised = relayed(links.relay(id, internal), externalRoute.relay(id, external));
      config =
          config
              .withNodeProperty(id, "inter.broker.listener.name", "INTERNAL")
              .withNodeProperty(id, "listeners", direct + relayed(internal, external))
              .withNodeProperty(id, "advertised.listeners", direct + advertised);
    }
    kafka = LocalCluster.start(config);
    admin = Admin.create(new JavaClients(kafka.bootstrapServers()).config(Map.of()));
    var replicas = Map.of(0, List.of(1, 2, 3), 1, List.of(2, 3, 1), 2, List.of(3, 1, 2));
    getResult(admin.createTopics(List.of(new NewTopic(CampaignCluster.BUSY, replicas))).all());
  }

  private static String relayed(int internalPort, int externalPort) {
    return "INTERNAL://127.0.0.1:%d,EXTERNAL://127.0.0.1:%d".formatted(internalPort, externalPort);
  }

  @AfterAll
  void stopCluster() {
    admin.close(Duration.ZERO);
    kafka.close();
    links.close();
    externalRoute.close();
  }

  @BeforeEach
  void restoreCluster() throws Exception {
    links.apply(_ -> Optional.of(Duration.ZERO));
    CampaignCluster.BROKER_IDS.forEach(id -> kafka.node(id).start());
    RollMarks.clear(admin);
    setPassword(ROLLER, PASSWORD);
    setPassword(APP, PASSWORD);
    RollScript.awaitFullIsr(admin);
    getResult(admin.electLeaders(ElectionType.PREFERRED, null).partitions());
  }

  @Test
  void shouldNameLeaderThatNeitherChangedNorUnchangedBrokerCanFollow() throws Throwable {
    Executable cutOffNode1 =
        () ->
            links.apply(
                link -> link.leaderId() == 1 ? Optional.empty() : Optional.of(Duration.ZERO));

    String output = haltAfterFault(2, cutOffNode1, "--node=1,2");

    assertThat(output)
        .contains("node 1  OK", "halted: node 1 may be at fault", "node 3", "acks=all writes");
  }

  @Test
  void shouldNameSluicesLoginIfItsPasswordChanges() throws Throwable {
    String output = haltAfterFault(1, () -> setPassword(ROLLER, "second"), "--node=1");

    assertThat(output).contains("halted: Sluice's login fails", "nodes 2, 3");
  }

  @Test
  void shouldNameCanarysLoginIfItsPasswordChanges() throws Throwable {
    String canary = "--canary=" + writeLogin(APP);

    String output = haltAfterFault(1, () -> setPassword(APP, "second"), "--node=1", canary);

    assertThat(output).contains("halted: the login of the canary app.properties fails");
  }

  @Test
  void shouldNameListenerThatSluiceCanReachOnNoBroker() throws Throwable {
    String output = haltAfterFault(1, externalRoute::close, "--node=1");

    assertThat(output).contains("halted: Sluice's login or connection to the listener EXTERNAL");
  }

  @Test
  void shouldNameReplicationThrottleInPlan() throws Exception {
    var throttle = new ConfigEntry("leader.replication.throttled.rate", "50000000");
    alterBroker3(new AlterConfigOp(throttle, AlterConfigOp.OpType.SET));
    try {
      await().atMost(JavaClients.TIMEOUT).until(() -> isSetOnBroker3(throttle.name()));
      try (var plan = start("plan", RollTestHarness.PLAN_POLICY, List.of())) {
        assertThat(plan.awaitExit()).as(plan.output()).isZero();
        assertThat(plan.output()).contains(throttle.name(), "on node 3");
      }
    } finally {
      alterBroker3(new AlterConfigOp(throttle, AlterConfigOp.OpType.DELETE));
    }
  }

  /** Injects a fault while a node is stopped. The roll must halt without blaming that node. */
  private String haltAfterFault(int nodeId, Executable fault, String... extraOptions)
      throws Throwable {
    Path hold = Files.createFile(dir.resolve("hold-" + nodeId));
    Path stopped = dir.resolve("stopped-" + nodeId);
    Path rolledBack = dir.resolve("rolled-back");
    var options = new ArrayList<>(List.of(extraOptions));
    options.addAll(List.of("--no-lock", "--rollback-command=touch '" + rolledBack + "'"));
    int starts = kafka.node(nodeId).status().startCount();
    try (var _ = new CampaignClients(kafka, /* writesInBulk= */ false);
        var roll =
            start("run", RollTestHarness.policyWith("restartProgressTimeout: 45s"), options)) {
      try {
        awaitFileOrExit(stopped, roll);
        fault.execute();
      } finally {
        Files.delete(hold);
      }
      awaitFileOrExit(rolledBack, roll);
      System.out.println(roll.output());

      assertThat(rolledBack).as(roll.output()).doesNotExist();
      assertThat(roll.awaitExit()).as(roll.output()).isEqualTo(HALTED);
      assertThat(kafka.node(nodeId).status().startCount()).isEqualTo(starts + 1);
      assertThat(roll.output())
          .contains("node " + nodeId + "  UNCONFIRMED")
          .doesNotContain(PASSWORD);
      return roll.output();
    }
  }

  private static void awaitFileOrExit(Path file, SluiceProcess process) {
    await()
        .atMost(ROLL_TIMEOUT)
        .until(() -> Files.exists(file) || process.exitsWithin(Duration.ZERO));
  }

  private SluiceProcess start(String command, String policy, List<String> options)
      throws IOException {
    Path restart = Files.writeString(dir.resolve("restart.sh"), RESTART);
    String platform =
        CommandPlatformConfig.yaml(kafka, dir)
            .replace("restart: [bash, ", "restart: [bash, '" + restart + "', ");
    var arguments =
        new ArrayList<>(
            List.of(
                "roll",
                command,
                "--config=" + Files.writeString(dir.resolve("roll.yaml"), platform + policy),
                "--state-dir=" + dir.resolve("state"),
                "--bootstrap-server=" + kafka.bootstrapServers(LISTENER),
                "--command-config=" + writeLogin(ROLLER),
                "--reason=a test"));
    arguments.addAll(options);
    return SluiceProcess.start(arguments.toArray(String[]::new));
  }

  private Path writeLogin(String user) throws IOException {
    return Files.writeString(
        dir.resolve(user + ".properties"),
        """
        security.protocol=SASL_PLAINTEXT
        sasl.mechanism=SCRAM-SHA-512
        sasl.jaas.config=%s required username="%s" password="%s";
        """
            .formatted(SCRAM, user, PASSWORD));
  }

  private void setPassword(String user, String password) throws Exception {
    var credential = new ScramCredentialInfo(ScramMechanism.SCRAM_SHA_512, 4096);
    var upsertion = new UserScramCredentialUpsertion(user, credential, password);
    getResult(admin.alterUserScramCredentials(List.of(upsertion)).all());
  }

  private void alterBroker3(AlterConfigOp operation) throws Exception {
    getResult(admin.incrementalAlterConfigs(Map.of(broker3(), List.of(operation))).all());
  }

  private boolean isSetOnBroker3(String key) throws Exception {
    var configs = getResult(admin.describeConfigs(List.of(broker3())).all());
    ConfigEntry entry = requireNonNull(configs.get(broker3())).get(key);
    return entry != null && entry.source() == ConfigEntry.ConfigSource.DYNAMIC_BROKER_CONFIG;
  }

  private static ConfigResource broker3() {
    return new ConfigResource(ConfigResource.Type.BROKER, "3");
  }
}
