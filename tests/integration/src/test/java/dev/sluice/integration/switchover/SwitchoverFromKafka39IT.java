package dev.sluice.integration.switchover;

import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.switchover.SwitchoverInstances.Layout;
import dev.sluice.integration.switchover.SwitchoverLoad.Disruption;
import dev.sluice.integration.switchover.SwitchoverScenario.Scope;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

/** Like {@link SecuredSwitchoverIT}, from Kafka 3.9 to Kafka 4.4. */
@Tag("acceptance")
@ResourceLock(SwitchoverLab.LOCK)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class SwitchoverFromKafka39IT {

  private SwitchoverLab lab;

  @BeforeAll
  void startLab(@TempDir Path keys) throws Exception {
    lab = SwitchoverLab.secured(KafkaVersion.V3_9, keys);
  }

  @AfterAll
  void stopLab() {
    lab.close();
  }

  @Test
  void shouldMoveWholeCluster() throws Exception {
    move(Scope.WHOLE_CLUSTER);
  }

  @Test
  void shouldMoveTenant() throws Exception {
    move(Scope.TENANT);
  }

  private void move(Scope scope) throws Exception {
    SwitchoverScenario.run(
        lab,
        scope,
        Layout.BEHIND_HAPROXY,
        scenario -> {
          SecuredSwitchoverIT.moveAllClients(scenario);
          scenario.verify(Disruption.NONE);
        });
  }
}
