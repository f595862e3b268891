// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.QuorumStatus.Replica;
import java.time.Duration;
import java.util.List;
import java.util.OptionalInt;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class QuorumStatusTest {

  private final QuorumStatus quorum =
      new QuorumStatus(
          OptionalInt.of(1),
          List.of(voter(1, 60_000), voter(2, 59_000), voter(3, 50_000)),
          List.of(),
          Duration.ofSeconds(2));

  @Test
  void shouldRequireFetchWithinFetchTimeout() {
    assertThat(List.of(1, 2, 3, 4))
        .filteredOn(id -> quorum.isFetching(id, Duration.ofMinutes(1)))
        .containsExactly(1, 2);
  }

  @Test
  void shouldIgnoreFetchOfPreviousProcess() {
    assertThat(quorum.isFetching(2, Duration.ofMillis(500))).isFalse();
  }

  @Test
  void shouldKeepOnlyObserverEntryThatFetchedLast() {
    var former = new Replica(4, new UUID(1, 1), 59_000);
    var current = new Replica(4, new UUID(2, 2), QuorumStatus.UNKNOWN_TIMESTAMP, 60_000);
    var status =
        new QuorumStatus(
            quorum.leader(), quorum.voters(), List.of(former, current), quorum.fetchTimeout());

    assertThat(status.observers()).containsExactly(current);
    assertThat(status.isCaughtUp(4)).isFalse();
    assertThat(status.isLagging(4)).isTrue();
  }

  private static Replica voter(int id, long caughtUpAtMs) {
    return new Replica(id, QuorumStatus.NO_DIRECTORY_ID, caughtUpAtMs);
  }
}
