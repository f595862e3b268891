package dev.sluice.integration.switchover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.switchover.SwitchoverLoad.Disruption;
import dev.sluice.integration.switchover.SwitchoverScenario.Scope;
import dev.sluice.localcluster.mirror.ClusterAging;
import java.nio.file.Path;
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
        2,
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
        2,
        scenario -> {
          moveAllClients(scenario);
          scenario.checkUnlistedInstance();
          assertThat(scenario.sluice("status", "-o", "json").phase()).isEqualTo("committed");
          scenario.verify(Disruption.NONE);
        });
  }

  @Test
  void shouldSurviveLeaderChangesRebalanceAndRestartsAfterMove() throws Exception {
    SwitchoverScenario.run(
        lab,
        Scope.TENANT,
        2,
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

  /** The load is light, because six brokers and some 20 clients share the machine. */
  static void moveAllClients(SwitchoverScenario scenario) throws Exception {
    scenario.startLoad("java-acks0,java-acks1,java-idempotent,java-classic,others", 4);
    scenario.prepare();
    scenario.plan();
    scenario.move();
    scenario.checkAfterMove();
  }
}
