// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.client;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.NodeChange;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.FollowerStatus;
import dev.sluice.roller.planner.model.NodeAssessment;
import dev.sluice.roller.planner.model.NodeState;
import dev.sluice.roller.planner.model.RequiredAction;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.snapshot.NodeChecks;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.ServerInfo;
import java.io.IOException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.junit.jupiter.api.Test;

class PermanentErrorDetectorTest {

  private final Exception rejected = new SaslAuthenticationException("rejected");

  private final PermanentErrorDetector detector = new PermanentErrorDetector();
  private RollHistory history = RollHistory.EMPTY;

  @Test
  void shouldReportOnlyPermanentKindsAfterGracePeriod() {
    var errors =
        Map.of(
            "cannot authenticate",
            rejected,
            "not authorized",
            new ClusterAuthorizationException(""),
            "unsupported Kafka version",
            new UnsupportedVersionException(""));
    errors.forEach(
        (message, error) -> {
          detector.onSuccess("quorum");
          assertThat(observe("quorum", error, 0)).isEmpty();
          assertThat(observe("quorum", error, 5))
              .containsExactly(message + ": detail (while checking quorum)");
        });
    assertThat(observe("quorum", new IOException(), 60)).isEmpty();
  }

  @Test
  void shouldForgetErrorAfterSuccess() {
    assertThat(observe("brokers", rejected, 0)).isEmpty();
    detector.onSuccess("brokers");
    assertThat(observe("brokers", rejected, 60)).isEmpty();
  }

  @Test
  void shouldWaitLongerAndIgnoreOtherNodesDuringRestart() {
    RequiredAction restart =
        new RequiredAction.Restart(List.of(new RestartReason.NotServing("test")));
    var node =
        new NodeAssessment(
            1,
            Set.of(NodeRole.BROKER),
            true,
            new NodeState.Ready(),
            restart,
            Optional.empty(),
            Optional.empty(),
            0,
            false,
            false,
            new NodeChange.Untouched(),
            ServerInfo.UNKNOWN,
            NodeChecks.NONE,
            Optional.empty(),
            FollowerStatus.IN_SYNC);
    history =
        history.after(
            new RollDecision.Execute(
                Instant.EPOCH,
                List.of(node),
                RollStage.BROKER,
                new TreeMap<>(Map.of(1, restart)),
                List.of(),
                List.of(),
                List.of()));

    assertThat(observe("node 1", rejected, 0)).isEmpty();
    assertThat(observe("node 2", rejected, 0)).isEmpty();
    assertThat(observe("node 1", rejected, 29)).isEmpty();
    assertThat(observe("node 1", rejected, 30)).hasSize(1);
    assertThat(observe("node 2", rejected, 30)).isEmpty();
  }

  private List<String> observe(String probe, Exception error, int second) {
    var now = Instant.ofEpochSecond(second);
    detector.onFailure(probe, new ExecutionException(error), "detail", now);
    return detector.drain(history, now);
  }
}
