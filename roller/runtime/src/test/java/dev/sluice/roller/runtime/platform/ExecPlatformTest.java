// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.StepResult;
import dev.sluice.roller.planner.change.Steps;
import dev.sluice.roller.planner.model.Remedy;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.model.RollNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ExecPlatformTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final RollNode NODE =
      new RollNode(3, Set.of(NodeRole.BROKER), Optional.of("kafka-3:9092"));

  private final NodeChange step =
      new NodeChange.Preparing(
          Steps.running(List.of(MaintenanceStep.RESTART), Instant.now()), Optional.empty());
  private final AtomicInteger listenerChecks = new AtomicInteger();
  private volatile boolean listenerClosed;

  @TempDir private Path dir;

  @Test
  void shouldReportNewProcessOnlyOnceListenerHasClosed() throws Exception {
    var platform = platform(new ReadOnlyPlatform(), "test", "{host}", "=", "kafka-3");
    Instant before = platform.status(NODE).since();
    var executor = stepExecutor(platform);

    executor.start(NODE.id(), step);
    assertThat(awaitResult(executor)).isEqualTo(new StepResult.Succeeded());
    await().atMost(TIMEOUT).until(() -> listenerChecks.get() > 1);
    assertThat(platform.status(NODE).since()).isEqualTo(before);

    listenerClosed = true;
    var laterRun = platform(new ReadOnlyPlatform(), "true");
    await().atMost(TIMEOUT).until(() -> laterRun.status(NODE).since().isAfter(before));
  }

  @Test
  void shouldWatchListenerForCommandOfEarlierRun() throws Exception {
    stepExecutor(platform(commandPlatform(), "true")).start(NODE.id(), step);
    var platform = platform(new ReadOnlyPlatform(), "false");
    Instant before = platform.status(NODE).since();
    listenerClosed = true;

    assertThat(awaitResult(stepExecutor(platform))).isEqualTo(new StepResult.Succeeded());
    await().atMost(TIMEOUT).until(() -> platform.status(NODE).since().isAfter(before));
  }

  @Test
  void shouldReplaceOnlyRestartCommandOfConfiguredPlatform() throws Exception {
    var platform = platform(commandPlatform(), "true");
    var executor = stepExecutor(platform);
    listenerClosed = true;

    executor.start(NODE.id(), step);

    assertThat(awaitResult(executor)).isEqualTo(new StepResult.Succeeded());
    assertThat(platform.status(NODE).since()).isEqualTo(Instant.ofEpochSecond(7));
    assertThat(listenerChecks).hasValue(0);
  }

  @Test
  void shouldReportStorageAndExitsOfConfiguredPlatform() throws Exception {
    var status = Files.writeString(dir.resolve("status"), "state=running\nsince=7\nstorage=x");
    var cat = new CommandTemplate(List.of("cat", status.toString()));
    var commands =
        new CommandPlatform.Commands(
            Optional.empty(),
            cat,
            cat,
            Optional.empty(),
            Optional.empty(),
            TIMEOUT,
            TIMEOUT,
            Map.of());
    var platform = platform(new CommandPlatform(commands, new TreeMap<>(), dir), "true");
    Instant startedAt = platform.status(NODE).since();

    assertThat(platform.storageIds(NODE, List.of("/a"))).isEqualTo(Map.of("/a", "x"));
    Files.writeString(status, "state=stopped\nexit=137");
    assertThat(platform.status(NODE).isStopped()).isTrue();
    assertThat(platform.exitOf(NODE, startedAt)).isPresent();
  }

  @Test
  void shouldOfferToCheckRestoredStorageOnlyWithConfiguredPlatform() {
    var remedy = new Remedy.RestoreStorage(NODE.id());

    assertThat(platform(new ReadOnlyPlatform(), "true").remedies().describe(remedy))
        .contains("start it yourself", "waive")
        .doesNotContain("run the same command");
    assertThat(platform(commandPlatform(), "true").remedies().describe(remedy))
        .contains("run the same command");
  }

  @Test
  void shouldRejectSelectedNodeWithoutAddressOrPlaceholderValue() throws Exception {
    var platform = platform(new ReadOnlyPlatform(), "echo", "{unit}");
    var controller = new RollNode(9, Set.of(NodeRole.CONTROLLER), Optional.empty());
    var nodes = List.of(NODE, controller);

    assertThatThrownBy(() -> platform.verify(nodes, Set.of(3)))
        .hasMessageContaining("Cannot tell when node 9 restarts");
    assertThatThrownBy(() -> platform.verify(nodes, Set.of(9))).hasMessageContaining("{unit}");
  }

  /** Before Kafka 4.0, a broker that is down has no address. */
  @Test
  void shouldAcceptNodeThatHasBeenDownSinceEarlierCommand() throws Exception {
    var executor = stepExecutor(platform(new ReadOnlyPlatform(), "true"));
    executor.start(NODE.id(), step);
    assertThat(awaitResult(executor)).isEqualTo(new StepResult.Succeeded());
    var down = new RollNode(NODE.id(), NODE.roles(), Optional.empty());

    platform(new ReadOnlyPlatform(), "true").verify(List.of(down), Set.of());
  }

  @Test
  void shouldAskToStartBrokerThatKafkaOmits() {
    var down = new RollNode(4, Set.of(NodeRole.BROKER), Optional.empty());

    assertThatThrownBy(
            () -> platform(new ReadOnlyPlatform(), "true").verify(List.of(down), Set.of()))
        .hasMessageContainingAll("Node 4 is down", "Start it");
  }

  private ExecPlatform platform(Platform delegate, String... command) {
    return new ExecPlatform(
        delegate,
        new StepCommand(new CommandTemplate(List.of(command)), TIMEOUT),
        Map.of(),
        dir,
        _ -> {
          listenerChecks.incrementAndGet();
          return listenerClosed;
        });
  }

  private Platform commandPlatform() {
    return new CommandPlatform(
        new CommandPlatform.Commands(
            Optional.empty(),
            new CommandTemplate(List.of("false")),
            new CommandTemplate(List.of("echo", "state=running\nsince=7")),
            Optional.empty(),
            Optional.empty(),
            TIMEOUT,
            TIMEOUT,
            Map.of()),
        new TreeMap<>(),
        dir);
  }

  private static StepExecutor stepExecutor(Platform platform) {
    return platform.stepExecutor(List.of(NODE));
  }

  private StepResult awaitResult(StepExecutor executor) {
    return await()
        .atMost(TIMEOUT)
        .until(() -> executor.poll(NODE.id(), step.steps()), Optional::isPresent)
        .orElseThrow();
  }
}
