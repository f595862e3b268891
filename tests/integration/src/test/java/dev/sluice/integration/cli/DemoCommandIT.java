// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.SluiceProcess;
import dev.sluice.localcluster.ports.FreePorts;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs {@code sluice demo} from the tools archive. */
@Tag("acceptance")
class DemoCommandIT {

  private static final int PORTS = 104;
  private static final Duration TIMEOUT = Duration.ofMinutes(10);

  @Test
  void shouldCompleteDemoAndPassAudit() throws Exception {
    var port = "" + FreePorts.allocateRange(PORTS);
    try (var demo =
        SluiceProcess.start(
            SluiceProcess.toolsLauncher(),
            "demo",
            "-o",
            "json",
            "--base-port",
            port,
            "--management-port",
            "0")) {
      assertThat(demo.awaitExit(TIMEOUT)).as(demo.output()).isZero();
      assertThat(demo.stdout()).contains("\"stepsAsExpected\" : true", "\"passed\" : true");
      var progress = demo.output().substring(demo.stdout().length());
      assertThat(progress.lines()).hasSizeLessThanOrEqualTo(70);
      assertThat(progress)
          .containsPattern("the killed node +\\d+ms\\Rthe roll +\\d+ms")
          .containsSubsequence(
              "payments has failed",
              "payments is serving",
              "nothing changed",
              "serving -> draining -> stopped",
              "initializing -> serving",
              "Next: start stopped nodes",
              "is needed by the quorum",
              "[3/3] node ",
              "PASSED")
          .doesNotContain(" WARN ", " ERROR ");
    }
  }
}
