package dev.sluice.roller.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.NodeRole;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.planner.snapshot.ProcessState;
import dev.sluice.roller.LogRecoveryProbe;
import dev.sluice.roller.Platform;
import dev.sluice.roller.RollNode;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

/** Tests that a single observation, as used for planning, both discovers and probes a node. */
class ClusterObserverDiscoveryTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(40);
  private static final RollNode NODE_WITHOUT_ADDRESS =
      new RollNode(3, Set.of(NodeRole.BROKER), Optional.empty());

  @Test
  void shouldProbeDiscoveredAddressInFirstObservation() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var adminClients = AdminClients.open(broker.address(), Optional.empty(), Map.of());
        var observer = new ClusterObserver(context(adminClients), Clock.systemUTC())) {
      var snapshot = observer.observe(RollHistory.EMPTY, RollPolicy.DEFAULT).snapshot();

      var responsive = requireNonNull(snapshot.nodes().get(NODE_WITHOUT_ADDRESS.id())).responsive();
      assertThat(responsive instanceof Observed.Known<Boolean>(Boolean value, _) && value)
          .as("%s", responsive)
          .isTrue();
    }
  }

  @Test
  void shouldDescribeQuorumThroughBrokersWhenControllersAreTooOld() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var controller = new SyntheticClusterServer(1, 1)) {
      controller.errors.put(ApiKeys.DESCRIBE_CLUSTER, Errors.UNSUPPORTED_VERSION);
      try (var adminClients =
              AdminClients.open(broker.address(), Optional.of(controller.address()), Map.of());
          var observer = new ClusterObserver(context(adminClients), Clock.systemUTC())) {
        var _ = observer.observe(RollHistory.EMPTY, RollPolicy.DEFAULT);

        assertThat(observer.observe(RollHistory.EMPTY, RollPolicy.DEFAULT).snapshot().quorum())
            .isInstanceOf(Observed.Known.class);
      }
    }
  }

  private static ClusterObserver.Context context(AdminClients adminClients) {
    return new ClusterObserver.Context(
        "generated",
        adminClients,
        new AlwaysRunningPlatform(),
        LogRecoveryProbe.NONE,
        DesiredConfigSource.NONE,
        List.of(NODE_WITHOUT_ADDRESS),
        Optional.empty(),
        TIMEOUT);
  }

  record AlwaysRunningPlatform() implements Platform {
    @Override
    public PlatformStatus status(RollNode node) {
      return new PlatformStatus(ProcessState.RUNNING, Instant.EPOCH, true, "", "", "", List.of());
    }

    @Override
    public String name() {
      return "always ready";
    }

    @Override
    public void restart(RollNode node, Optional<Instant> expectedSince) {}

    @Override
    public List<String> logTail(RollNode node, int maxLines) {
      return List.of();
    }
  }
}
