package dev.sluice.integration.switchover;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.availability.HaProxy;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.switchover.SwitchoverInstances.Layout;
import dev.sluice.integration.switchover.SwitchoverLoad.Disruption;
import dev.sluice.integration.switchover.SwitchoverScenario.Scope;
import dev.sluice.localcluster.mirror.ClusterAging;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Moves every non-transactional client between clusters with TLS, SASL and ACLs, through two
 * instances.
 */
@Tag("acceptance")
@ResourceLock(SwitchoverLab.LOCK)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SecuredSwitchoverIT {

  private SwitchoverLab lab;

  @BeforeAll
  void startLab(@TempDir Path keys) throws Exception {
    lab = SwitchoverLab.secured(KafkaVersion.V4_4, keys);
  }

  @AfterAll
  void stopLab() {
    lab.close();
  }

  @Test
  void shouldMoveWholeCluster() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.WHOLE_CLUSTER,
        Layout.BEHIND_HAPROXY,
        scenario -> {
          moveAllClients(scenario);
          scenario.verify(Disruption.NONE);
        });
  }

  @Test
  void shouldMoveTenantAndFenceUnlistedInstance() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.BEHIND_HAPROXY,
        scenario -> {
          try (var unlisted = scenario.startUnlistedInstance()) {
            moveAllClients(scenario);
            await("the unlisted instance to stop serving")
                .atMost(JavaClients.TIMEOUT)
                .until(() -> unlisted.output(0).contains("Refusing all clients"));
            unlisted.stop(0);
            assertThat(unlisted.tryStart()).contains("A switchover has moved these topics");
          }
          assertThat(scenario.sluice("status", "-o", "json").phase()).isEqualTo("committed");
          scenario.verify(Disruption.NONE);
        });
  }

  @Test
  void shouldSurviveLeaderChangesRebalanceAndRestartsAfterMove() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.BEHIND_HAPROXY,
        scenario -> {
          moveAllClients(scenario);
          ClusterAging.changeLeaders(lab.targetAdmin(), scenario.topics(), 1);
          scenario.load().awaitProgress("leader changes");
          scenario.load().rebalance();
          scenario.load().awaitProgress("a rebalance");
          for (int instance = 0; instance < 2; instance++) {
            scenario.instances().stop(instance);
            scenario.instances().start();
          }
          assertThat(scenario.instances().serving()).containsOnly("target");
          scenario.load().awaitProgress("restarts");
          scenario.verify(Disruption.LEADER_CHANGES);
        });
  }

  @Test
  void shouldAppendBatchOnceIfItsRetryReachesOtherInstanceAndLeader() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.BEHIND_RELAY,
        scenario -> {
          scenario.load().start(scenario.auditConfig("java-idempotent", 20), Set.of());
          scenario.prepare();
          scenario.plan();

          scenario.loseResponses(ResponseDroppingRelay.Victims.ALL);
          scenario.move();
          ClusterAging.changeLeaders(lab.targetAdmin(), scenario.topics(), 1);
          scenario.instances().relay().heal(HaProxy.SERVERS.getLast());

          scenario.load().awaitProgress("the move");
          scenario.verify(Disruption.NONE);
        });
  }

  /** The stopped consumers keep their positions through all three moves. */
  @Test
  void shouldMoveThereAndBackAndThereAgain() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        Layout.BEHIND_HAPROXY,
        scenario -> {
          scenario.startLoad("java-idempotent,java-classic,franz-go", 4);
          var servers = scenario.instances().bootstrapServers();
          var ledger = new OffsetLedger(servers, lab.clientConfig(SwitchoverLab.APP));
          for (var topic : List.of("kept", "recreated", "grown")) {
            ledger.create(topic);
          }
          scenario.load().beginEvents();

          for (int move = 0; move < 3; move++) {
            ledger.age();
            scenario.addSwitchover();
            scenario.awaitNoMembersOnTarget();
            if (move == 1) {
              var run = scenario.sluiceJson("run", "--yes");
              assertThat(run.refusals()).singleElement().asString().contains("--delete-old-topics");
              assertThat(SwitchoverLab.topics(lab.sourceAdmin())).contains(scenario.topic());
            }
            scenario.move("--delete-old-topics");
            scenario.finish();

            ledger.verify(servers);
            scenario.tryEarlierConfigurations(ledger::verify);
            if (move == 0) {
              ledger.create("recreated");
            } else if (move == 1) {
              ledger.addSecondPartition("grown");
              scenario.instances().stop(0);
              scenario.instances().start();
            }
          }

          scenario.load().releaseConsumers();
          scenario.load().awaitProgress("three moves");
          scenario.verify(Disruption.NONE);
        });
  }

  /** The load is light, because six brokers and some 20 clients share the machine. */
  static void moveAllClients(SwitchoverScenario scenario) throws Exception {
    scenario.startLoad("java-acks0,java-acks1,java-idempotent,java-classic,others", 4);
    scenario.prepare();
    scenario.plan();
    scenario.move();
    scenario.checkAfterMove();
  }
}
