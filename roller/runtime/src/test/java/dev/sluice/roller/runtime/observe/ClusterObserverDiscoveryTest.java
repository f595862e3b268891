// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.sluice.roller.planner.config.ConfigDiff;
import dev.sluice.roller.planner.config.DesiredConfig;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.TestAdminClients;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.check.VerifySettings;
import dev.sluice.roller.runtime.observe.partition.SyntheticClusterServer;
import dev.sluice.roller.runtime.observe.recovery.LogRecoveryProbe;
import dev.sluice.roller.runtime.platform.Platform;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a single observation, as used for planning, both discovers and probes a node. */
class ClusterObserverDiscoveryTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final RollNode NODE_WITHOUT_ADDRESS =
      new RollNode(3, Set.of(NodeRole.BROKER), Optional.empty());

  @Test
  void shouldProbeDiscoveredAddressInFirstObservation() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var adminClients = TestAdminClients.plaintext(broker.address(), Optional.empty());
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
              TestAdminClients.plaintext(broker.address(), Optional.of(controller.address()));
          var observer = new ClusterObserver(context(adminClients), Clock.systemUTC())) {
        var _ = observer.observe(RollHistory.EMPTY, RollPolicy.DEFAULT);

        assertThat(observer.observe(RollHistory.EMPTY, RollPolicy.DEFAULT).snapshot().quorum())
            .isInstanceOf(Observed.Known.class);
      }
    }
  }

  /** A controller also reports an unsupported version until it has loaded the metadata. */
  @Test
  @Tag("integration")
  void shouldKeepControllerClientThatHasWorkedBefore() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var controller = new SyntheticClusterServer(1, 1);
        var adminClients =
            TestAdminClients.plaintext(broker.address(), Optional.of(controller.address()));
        var observer = new ClusterObserver(context(adminClients), Clock.systemUTC())) {
      var _ = observer.observe(RollHistory.EMPTY, RollPolicy.DEFAULT);

      controller.errors.put(ApiKeys.DESCRIBE_CLUSTER, Errors.UNSUPPORTED_VERSION);
      var _ = observer.observe(RollHistory.EMPTY, RollPolicy.DEFAULT);

      assertThat(adminClients.controllers()).isPresent();
    }
  }

  @Test
  void shouldCompareConfigFileWhenControllersAreTooOld() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var controller = new SyntheticClusterServer(1, 1)) {
      controller.errors.put(ApiKeys.DESCRIBE_CLUSTER, Errors.UNSUPPORTED_VERSION);
      var node = new RollNode(9000, Set.of(NodeRole.CONTROLLER), Optional.empty());
      var edited =
          new DesiredConfig(
              new TreeMap<>(Map.of("num.io.threads", "9")),
              Set.of(),
              Optional.of(Instant.EPOCH.plusSeconds(3600)));
      try (var adminClients =
              TestAdminClients.plaintext(broker.address(), Optional.of(controller.address()));
          var observer =
              new ClusterObserver(
                  new ClusterObserver.Context(
                      "generated",
                      adminClients,
                      new AlwaysRunningPlatform(),
                      LogRecoveryProbe.NONE,
                      _ -> Optional.of(edited),
                      List.of(node),
                      Optional.empty(),
                      TIMEOUT,
                      Map.of(),
                      new VerifySettings(List.of(), Optional.empty(), Optional.empty())),
                  Clock.systemUTC())) {
        var snapshot = observer.observe(RollHistory.EMPTY, RollPolicy.DEFAULT).snapshot();

        var diff = requireNonNull(snapshot.nodes().get(node.id())).configDiff();
        assertThat(diff).isInstanceOf(Observed.Known.class);
        assertThat(((Observed.Known<ConfigDiff>) diff).value().restartKeys())
            .containsExactly("num.io.threads");
      }
    }
  }

  @Test
  @Tag("integration")
  void shouldNotMistakeRejectedCredentialsForOutageWhenControllersAreUnreachable()
      throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var adminClients =
            TestAdminClients.plaintext(broker.address(), Optional.of("127.0.0.1:1"))) {
      assertThat(adminClients.brokersRespond(TIMEOUT)).isTrue();
      broker.errors.put(ApiKeys.DESCRIBE_CLUSTER, Errors.SASL_AUTHENTICATION_FAILED);

      // Each call waits for the controllers until its timeout, which a slow broker can also miss.
      await()
          .atMost(TIMEOUT)
          .untilAsserted(
              () ->
                  assertThatThrownBy(() -> adminClients.fetchClusterId(Duration.ofSeconds(1)))
                      .hasRootCauseInstanceOf(SaslAuthenticationException.class));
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
        TIMEOUT,
        Map.of(),
        new VerifySettings(List.of(), Optional.empty(), Optional.empty()));
  }

  static class AlwaysRunningPlatform implements Platform {
    @Override
    public PlatformStatus status(RollNode node) {
      return new PlatformStatus(
          ProcessState.RUNNING, Instant.EPOCH.plusSeconds(1), true, "", "", "", List.of());
    }

    @Override
    public String name() {
      return "always ready";
    }

    @Override
    public StepExecutor stepExecutor(List<RollNode> nodes) {
      throw new AssertionError("The test restarts no node");
    }

    @Override
    public List<String> logTail(RollNode node, int maxLines) {
      return List.of();
    }
  }
}
