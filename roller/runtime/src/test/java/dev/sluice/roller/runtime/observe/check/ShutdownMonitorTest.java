// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.ShutdownReport;
import dev.sluice.roller.planner.snapshot.ShutdownReport.Outcome;
import dev.sluice.roller.runtime.platform.ProcessExits;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ShutdownMonitorTest {

  @ParameterizedTest
  @CsvSource({
    "true, HANDED_OVER, 143, CONTROLLED",
    "true, HANDED_OVER, 137, UNCONTROLLED",
    "true, HANDED_OVER, , HANDED_OVER",
    "true, UNCONTROLLED, 143, UNCONTROLLED",
    "true, , 143, ",
    "true, , 137, UNCONTROLLED",
    "false, , 143, CONTROLLED"
  })
  void shouldNeedHandoverAndExitStatusForControlledShutdownOfBroker(
      boolean broker,
      @Nullable Outcome watched,
      @Nullable Integer exitStatus,
      @Nullable Outcome expected) {
    var report =
        ShutdownMonitor.withExit(
            broker,
            Optional.ofNullable(watched)
                .map(outcome -> new ShutdownReport(outcome, "it was watched")),
            Optional.ofNullable(exitStatus).map(ProcessExits::fromStatus));

    assertThat(report.map(ShutdownReport::outcome)).isEqualTo(Optional.ofNullable(expected));
  }
}
