// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.planner.snapshot.QuorumStatus;
import dev.sluice.roller.planner.snapshot.QuorumStatus.Replica;
import dev.sluice.roller.runtime.model.RollNode;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.common.Node;
import org.junit.jupiter.api.Test;

class ClusterObserverRolesTest {

  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  private static final RollNode COMBINED =
      new RollNode(3, Set.of(NodeRole.BROKER, NodeRole.CONTROLLER), Optional.empty());

  private static Observed<Map<Integer, Node>> brokers(Integer... ids) {
    return Observed.known(
        List.of(ids).stream()
            .collect(
                java.util.stream.Collectors.toMap(
                    id -> id, id -> new Node(id, "kafka-" + id, 9092))),
        NOW);
  }

  private static Observed<QuorumStatus> voters(Integer... ids) {
    return Observed.known(
        new QuorumStatus(
            OptionalInt.of(ids[0]),
            List.of(ids).stream()
                .map(id -> new Replica(id, QuorumStatus.NO_DIRECTORY_ID, NOW.toEpochMilli()))
                .toList(),
            List.of(),
            Duration.ofSeconds(2)),
        NOW);
  }

  @Test
  void shouldOmitBrokerRoleWhenNodeIsNotRegistered() {
    assertThat(ClusterObserver.actualRoles(COMBINED, brokers(1, 2), voters(1, 3)))
        .containsExactly(NodeRole.CONTROLLER);
  }

  @Test
  void shouldOmitControllerRoleWhenNodeIsNotVoter() {
    assertThat(ClusterObserver.actualRoles(COMBINED, brokers(1, 3), voters(1, 2)))
        .containsExactly(NodeRole.BROKER);
  }

  @Test
  void shouldUseConfiguredRolesWhenActualRolesAreUnknown() {
    assertThat(ClusterObserver.actualRoles(COMBINED, brokers(1), voters(1)))
        .isEqualTo(COMBINED.roles());
    assertThat(ClusterObserver.actualRoles(COMBINED, Observed.missing("no response"), voters(1)))
        .isEqualTo(COMBINED.roles());
  }

  @Test
  void shouldAddReportedRoleWhenOtherRoleIsUnknown() {
    var controller = new RollNode(3, Set.of(NodeRole.CONTROLLER), Optional.empty());
    var broker = new RollNode(3, Set.of(NodeRole.BROKER), Optional.empty());

    assertThat(ClusterObserver.actualRoles(controller, brokers(3), Observed.missing("timeout")))
        .isEqualTo(COMBINED.roles());
    assertThat(ClusterObserver.actualRoles(broker, Observed.missing("timeout"), voters(3)))
        .isEqualTo(COMBINED.roles());
  }

  @Test
  void shouldKeepRackOnlyWhileBrokerIsFenced() {
    var node = COMBINED.withRack(Optional.of("zone-1"));

    assertThat(ClusterObserver.withReportedRack(node, Map.of(3, new Node(3, "", -1, null, true))))
        .isEqualTo(node);
    assertThat(ClusterObserver.withReportedRack(node, Map.of(3, new Node(3, "kafka-3", 9092))))
        .isEqualTo(COMBINED);
  }

  @Test
  void shouldDistrustStoppedStatusOfRespondingNode() {
    var stopped =
        Observed.known(
            new PlatformStatus(ProcessState.ABSENT, Instant.EPOCH, false, "", "", "", List.of()),
            Instant.EPOCH);

    assertThat(ClusterObserver.discardIfContradicted(stopped, Observed.known(true, Instant.EPOCH)))
        .isInstanceOf(Observed.Missing.class);
    assertThat(ClusterObserver.discardIfContradicted(stopped, Observed.known(false, Instant.EPOCH)))
        .isEqualTo(stopped);
  }
}
