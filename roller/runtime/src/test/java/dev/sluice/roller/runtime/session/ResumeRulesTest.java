// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.session;

import static dev.sluice.roller.planner.change.MaintenanceStep.AFTER_READY;
import static dev.sluice.roller.planner.change.MaintenanceStep.BEFORE_STOP;
import static dev.sluice.roller.planner.change.MaintenanceStep.RESTART;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.HookCommands;
import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.journal.UnfinishedRoll;
import dev.sluice.roller.planner.snapshot.Hosts;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.platform.CommandPlatform;
import dev.sluice.roller.runtime.platform.CommandTemplate;
import dev.sluice.roller.runtime.platform.StepCommand;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Nodes 1 and 2 share a host, and node 3 has another. */
class ResumeRulesTest {
  private static final Instant NOW = Instant.EPOCH;
  private static final RollRequest REQUEST = new RollRequest(NOW, Optional.of("patch"), Set.of());
  private static final RollOptions OPTIONS = RollOptions.of(REQUEST.reason(), Set.of());
  private static final List<RollNode> NODES =
      Stream.of(1, 2, 3)
          .map(id -> new RollNode(id, Set.of(NodeRole.BROKER), Optional.empty()))
          .toList();

  private final SortedMap<Integer, Map<String, String>> variables = new TreeMap<>();
  private RollHistory history = RollHistory.EMPTY;

  @Test
  void shouldRefuseAddedHookAndOfferWaysOutThatWork() {
    useHooks(Map.of(BEFORE_STOP, "drain"));
    runHook(1, new StepResult.Succeeded());
    assertThat(findRefusal(OPTIONS)).isEmpty();

    useHooks(Map.of(BEFORE_STOP, "drain", AFTER_READY, "undrain"));

    assertThat(findRefusal(OPTIONS).orElseThrow())
        .contains("afterReady hook", "node 1", "add --resume", "earlier hooks", "add --no-resume")
        .doesNotContain("beforeStop");
    assertThat(findRefusal(OPTIONS.withResume(RollOptions.Resume.ALWAYS))).isEmpty();
    assertThat(findRefusal(OPTIONS.withResume(RollOptions.Resume.NEVER))).isEmpty();
  }

  @Test
  void shouldNotOfferNewRollWhileHookRuns() {
    useHooks(Map.of(BEFORE_STOP, "drain"));
    history = history.after(1, new NodeEvent.HookBegan(NOW, List.of(BEFORE_STOP, RESTART)));

    useHooks(Map.of(BEFORE_STOP, "drain --all"));

    assertThat(findRefusal(OPTIONS).orElseThrow()).doesNotContain("--no-resume");
  }

  @Test
  void shouldAcceptCorrectionOfFailedHookUnlessAnotherHostHasHadOldOne() {
    useHooks(Map.of(BEFORE_STOP, "drain"));
    runHook(1, new StepResult.Succeeded());
    runHook(2, new StepResult.Failed("exited with status 1"));
    useHooks(Map.of(BEFORE_STOP, "drain --all"));
    assertThat(findRefusal(OPTIONS)).isEmpty();

    useHooks(Map.of(BEFORE_STOP, "drain"));
    runHook(3, new StepResult.Succeeded());
    useHooks(Map.of(BEFORE_STOP, "drain --all"));

    assertThat(findRefusal(OPTIONS).orElseThrow())
        .contains("node 3")
        .doesNotContain("node 1", "nodes 1", "earlier hooks");
  }

  @Test
  void shouldNoticeOnlyVariablesThatHookUsesForRestartedNode() {
    variables.put(1, Map.of("token", "s3cret"));
    useHooks(Map.of(BEFORE_STOP, "drain {token}"));
    runHook(1, new StepResult.Succeeded());
    assertThat(history.forNode(1).toString()).doesNotContain("s3cret");

    variables.putAll(Map.of(1, Map.of("token", "s3cret", "rack", "a"), 3, Map.of("token", "new")));
    useHooks(Map.of(BEFORE_STOP, "drain {token}"));
    assertThat(findRefusal(OPTIONS)).isEmpty();

    variables.put(1, Map.of("token", "other"));
    useHooks(Map.of(BEFORE_STOP, "drain {token}"));
    assertThat(findRefusal(OPTIONS)).isPresent();
  }

  @Test
  void shouldResumeRestartThatHasNoDigest() {
    runHook(1, new StepResult.Succeeded());

    useHooks(Map.of(BEFORE_STOP, "drain"));

    assertThat(findRefusal(OPTIONS)).isEmpty();
  }

  private void runHook(int nodeId, StepResult result) {
    history =
        history
            .after(nodeId, new NodeEvent.HookBegan(NOW, List.of(BEFORE_STOP, RESTART)))
            .after(nodeId, new NodeEvent.StepEnded(NOW, result));
  }

  private void useHooks(Map<MaintenanceStep, String> scripts) {
    Map<MaintenanceStep, StepCommand> hooks = new HashMap<>();
    scripts.forEach(
        (hook, script) ->
            hooks.put(hook, new StepCommand(new CommandTemplate(List.of(script)), Duration.ZERO)));
    var command = new CommandTemplate(List.of("true"));
    var commands =
        new CommandPlatform.Commands(
            Optional.empty(),
            command,
            command,
            Optional.empty(),
            Optional.empty(),
            Duration.ZERO,
            Duration.ZERO,
            hooks);
    var platform = new CommandPlatform(commands, variables, Path.of("unused"));
    history =
        history
            .withSteps(platform.stepExecutor(NODES).steps())
            .withHookCommands(
                HookCommands.ALL_DIFFERENT.withDigests(platform.hookDigests(NODES, "salt")));
  }

  private Optional<String> findRefusal(RollOptions options) {
    SortedMap<Integer, Hosts.Location> locations = new TreeMap<>();
    Map.of(1, "a", 2, "a", 3, "b")
        .forEach(
            (id, host) ->
                locations.put(id, new Hosts.Location(Optional.of(host), Optional.empty())));
    return new ResumeRules(options, locations.keySet(), new Hosts(locations), NOW)
        .findRefusal(new UnfinishedRoll(REQUEST, history, NOW, Optional.empty()));
  }
}
