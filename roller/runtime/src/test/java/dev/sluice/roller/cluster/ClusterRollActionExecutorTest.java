package dev.sluice.roller.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RestartReason;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.platform.CommandPlatform;
import dev.sluice.roller.platform.CommandTemplate;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ClusterRollActionExecutorTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void shouldReportCauseOfCommandThatFailsAfterBatchTimeout(@TempDir Path dir) throws Exception {
    Path gate = dir.resolve("gate");
    var command =
        new CommandTemplate(
            List.of("sh", "-c", "seq 1000; mkfifo \"$0\"; cat \"$0\"; exit 1", gate.toString()));

    var platform =
        new CommandPlatform(
            new CommandPlatform.Commands(
                command, command, Optional.empty(), Optional.empty(), TIMEOUT, TIMEOUT),
            new TreeMap<>(),
            dir);
    var node = new RollNode(1, Set.of(NodeRole.BROKER), Optional.empty());
    RequiredAction restart =
        new RequiredAction.Restart(List.of(new RestartReason.RevisionChanged("a", "b")));
    var batch =
        new RollDecision.Execute(
            Instant.EPOCH,
            List.of(),
            RollStage.BROKER,
            new TreeMap<>(Map.of(1, restart)),
            List.of(),
            List.of(),
            List.of());
    try (var clients = AdminClients.open("127.0.0.1:1", Optional.empty(), Map.of());
        var executor =
            new ClusterRollActionExecutor(
                clients, platform, List.of(node), TIMEOUT, Duration.ZERO)) {
      assertThat(executor.execute(batch).getFirst().failure()).isEmpty();
      await().atMost(TIMEOUT).until(() -> Files.exists(gate));
      Files.writeString(gate, "sudo: a password is required");

      var results =
          await().atMost(TIMEOUT).until(executor::pollLateResults, late -> !late.isEmpty());

      assertThat(results.getFirst().failure().orElseThrow())
          .endsWith("sudo: a password is required");
      assertThat(executor.pollLateResults()).isEmpty();
    }
  }
}
