package dev.sluice.roller.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.planner.change.RestartReason;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import dev.sluice.planner.observe.NodeRole;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.cluster.client.AdminClients;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

class ClusterRollActionExecutorTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);

  @Test
  void shouldReportCauseOfRestartThatFailsAfterBatchTimeout() throws Exception {
    var gate = new CountDownLatch(1);
    var platform =
        new Platform() {
          @Override
          public String name() {
            return "slow";
          }

          @Override
          public PlatformStatus status(RollNode node) throws IOException {
            throw new IOException("Not used by this test");
          }

          @Override
          public void restart(RollNode node, Optional<Instant> expectedSince)
              throws IOException, InterruptedException {
            gate.await();
            throw new IOException("the pod cannot be deleted");
          }

          @Override
          public List<String> logTail(RollNode node, int maxLines) {
            return List.of();
          }
        };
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
      gate.countDown();

      var results =
          await().atMost(TIMEOUT).until(executor::pollLateResults, late -> !late.isEmpty());

      assertThat(results.getFirst().failure().orElseThrow()).endsWith("the pod cannot be deleted");
      assertThat(executor.pollLateResults()).isEmpty();
    }
  }
}
