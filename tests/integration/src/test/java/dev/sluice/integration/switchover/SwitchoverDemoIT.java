package dev.sluice.integration.switchover;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.SluiceProcess;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Runs {@code sluice demo switchover}, which is a small switchover under load with MirrorMaker 2.
 */
@Tag("integration")
@ResourceLock(SwitchoverLab.LOCK)
class SwitchoverDemoIT {

  @Test
  void shouldMoveVirtualClusterAndPassAudit() throws Exception {
    try (var demo = SluiceProcess.start(SluiceProcess.toolsLauncher(), "demo", "switchover")) {
      int status = demo.awaitExit(Duration.ofMinutes(10));
      System.out.println(demo.output());

      assertThat(status).as(demo.output()).isZero();
      assertThat(demo.output())
          .contains("java-idempotent", "java-classic", "Moving back", "PASSED")
          .doesNotContain(" WARN ", " ERROR ");
      assertThat(demo.output().lines()).hasSizeLessThanOrEqualTo(20);
    }
  }
}
