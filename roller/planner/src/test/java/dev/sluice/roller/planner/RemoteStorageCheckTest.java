// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static dev.sluice.roller.planner.MockCluster.replicas;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.roller.planner.model.UnverifiedChecks;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.RemoteRead;
import dev.sluice.roller.planner.snapshot.RemoteRead.Outcome;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class RemoteStorageCheckTest {

  private final MockCluster cluster =
      MockCluster.create()
          .brokers(1, 2, 3)
          .topic("a", 2, replicas(1, 2, 3), 1, 2, 3)
          .outdated(1, 2);

  @ParameterizedTest
  @CsvSource({"FAILED, DEFECT", "NO_REMOTE_RECORDS, DEFECT", "NOT_YET, UNCONFIRMED"})
  void shouldHaltAtBrokerThatNoLongerReadsRemoteRecords(Outcome outcome, Failure.Type type) {
    var roll = RollTestDriver.begin(answer(Outcome.SUCCEEDED), RollPolicy.DEFAULT);
    answer(outcome);

    assertThat(roll.finish().haltReason())
        .isInstanceOfSatisfying(
            HaltReason.RestartFailed.class, failed -> assertThat(failed.type()).isEqualTo(type));
    assertThat(roll.lastMessage()).contains("remote records of a-0");
    assertThat(roll.restartOrder()).containsExactly(1);
  }

  @Test
  void shouldWarnOnlyOfBrokerWithoutRemoteRecords() {
    assertThat(warnings(RollTestDriver.run(answer(Outcome.SUCCEEDED))))
        .singleElement()
        .asString()
        .startsWith("the remote-storage check of node 2:");
  }

  @Test
  void shouldWarnOfStoreThatCouldNotBeReadBefore() {
    assertThat(warnings(RollTestDriver.run(answer(Outcome.FAILED))))
        .singleElement()
        .asString()
        .startsWith("the remote-storage check of nodes 1, 2:");
  }

  @Test
  void shouldNotWarnWithoutTieredTopics() {
    assertThat(warnings(RollTestDriver.run(cluster))).isEmpty();
  }

  @Test
  void shouldNotChangeBrokerWhoseBaselineCannotBeRead() {
    var roll = RollTestDriver.run(cluster.remoteReads(1, Observed.missing("timed out")));

    assertThat(roll.restartOrder()).containsExactly(2);
    assertThat(roll.lastMessage()).contains("its remote storage cannot be read: timed out");
  }

  private MockCluster answer(Outcome outcome) {
    var read = new RemoteRead("a-0", outcome, "UNKNOWN_SERVER_ERROR");
    return cluster.tiered("a").remoteReads(1, Observed.known(List.of(read), cluster.now));
  }

  private static List<String> warnings(RollTestDriver roll) {
    assertThat(roll.isDone()).as(roll.lastMessage()).isTrue();
    return UnverifiedChecks.skippedCheckWarnings(roll.lastDecision().nodes());
  }
}
