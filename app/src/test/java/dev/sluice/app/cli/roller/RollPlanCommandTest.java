// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.app.console.ExitStatus;
import dev.sluice.app.console.Terminal;
import dev.sluice.roller.planner.model.BlockReason;
import dev.sluice.roller.planner.model.BlockedNode;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class RollPlanCommandTest {

  private static final String DENIED = "The SSH user is not allowed to stop Kafka";

  private final StringWriter output = new StringWriter();

  @Test
  void shouldReportUnsafeRestartAlthoughPlatformCheckFails() throws Exception {
    var blocked = List.of(new BlockedNode(1, new BlockReason.QuorumLost()));

    assertThat(exitStatusWithoutSudo(blocked)).isEqualTo(ExitStatus.HALTED_FOR_SAFETY);
    assertThat(output.toString()).contains(DENIED);
  }

  @Test
  void shouldFailIfOnlyPlatformCheckFails() {
    assertThatThrownBy(() -> exitStatusWithoutSudo(List.of())).hasMessage(DENIED);
  }

  private int exitStatusWithoutSudo(List<BlockedNode> blocked) throws Exception {
    var done = new RollDecision.Done(Instant.EPOCH, List.of(), List.of(), List.of());
    var writer = new PrintWriter(output);
    return RollPlanCommand.exitStatus(
        new RollPlan(done, List.of(), blocked, Optional.empty(), List.of()),
        () -> {
          throw new IOException(DENIED);
        },
        new Terminal(writer, writer, false));
  }
}
