// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.NodeChecks.HookResult;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class CommandVerifyHookTest {

  @Test
  void shouldNotBlameNodeForMistypedCommand() throws Exception {
    HookResult result = run("./no-such-check");

    assertThat(result.temporary()).isTrue();
    assertThat(result.failure().orElseThrow()).contains("no-such-check");
  }

  @Test
  void shouldGiveLastLineAsReasonForNotYet() throws Exception {
    assertThat(run("echo asking; echo 'lag is 1200'; echo; exit 75"))
        .isEqualTo(HookResult.notYet("lag is 1200"));
    assertThat(run("exit 75")).isEqualTo(HookResult.notYet("'exit ...' exited with status 75"));
  }

  @Test
  void shouldFailOnAnyOtherStatusThanZero() throws Exception {
    assertThat(run("echo broken; exit 1"))
        .isEqualTo(HookResult.failed("'echo ...' exited with status 1: broken"));
    assertThat(run("echo fine")).isEqualTo(HookResult.PASSED);
  }

  @Test
  void shouldNameOperatorsProgramButNoSecret() throws Exception {
    assertThat(run("false --password=secret").failure())
        .contains("'false ...' exited with status 1");
    assertThat(run("TOKEN=secret false").failure()).contains("'sh' exited with status 1");
  }

  private static HookResult run(String script) throws Exception {
    var command =
        new StepCommand(new CommandTemplate(List.of("sh", "-c", script)), Duration.ofMinutes(5));
    var node = new RollNode(1, Set.of(NodeRole.BROKER), Optional.empty());
    return new CommandVerifyHook(command, (argument, _) -> argument).verify(node);
  }
}
