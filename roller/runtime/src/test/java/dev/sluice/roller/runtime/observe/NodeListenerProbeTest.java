// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.planner.snapshot.NodeRole;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ProcessState;
import dev.sluice.roller.runtime.StepExecutor;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.ApiVersionsProbe;
import dev.sluice.roller.runtime.client.MissingAclCollector;
import dev.sluice.roller.runtime.client.TestAdminClients;
import dev.sluice.roller.runtime.model.RollNode;
import dev.sluice.roller.runtime.observe.check.VerifySettings;
import dev.sluice.roller.runtime.observe.partition.SyntheticClusterServer;
import dev.sluice.roller.runtime.observe.recovery.LogRecoveryProbe;
import dev.sluice.roller.runtime.platform.Platform;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.junit.jupiter.api.Test;

class NodeListenerProbeTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration STARTUP_TIMEOUT = Duration.ofMinutes(5);
  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");

  private static RollNode node(String address) {
    return new RollNode(3, Set.of(NodeRole.BROKER), Optional.of(address));
  }

  private static NodeListenerProbe newProbe(
      AdminClients adminClients, String clusterId, RollNode node) {
    return new NodeListenerProbe(
        new ClusterObserver.Context(
            clusterId,
            adminClients,
            new Platform() {
              @Override
              public String name() {
                return "none";
              }

              @Override
              public PlatformStatus status(RollNode target) throws IOException {
                throw new IOException("Not used by this test");
              }

              @Override
              public StepExecutor stepExecutor(List<RollNode> nodes) {
                throw new AssertionError("The test restarts no node");
              }

              @Override
              public List<String> logTail(RollNode target, int maxLines) {
                return List.of();
              }
            },
            LogRecoveryProbe.NONE,
            DesiredConfigSource.NONE,
            List.of(node),
            Optional.empty(),
            TIMEOUT,
            Map.of(),
            new VerifySettings(List.of(), Optional.empty(), Optional.empty())),
        new MissingAclCollector());
  }

  private static Observed<PlatformStatus> running(Instant since) {
    return Observed.known(
        new PlatformStatus(ProcessState.RUNNING, since, true, "", "", "", List.of()), NOW);
  }

  private static NodeListenerProbe.Result refused() {
    return new NodeListenerProbe.Result(
        new ApiVersionsProbe.Result.Refused(), Observed.missing("no response"));
  }

  @Test
  void shouldReportClusterIdButNoActiveControllerForBroker() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var adminClients = TestAdminClients.plaintext(broker.address(), Optional.empty())) {
      var node = node(broker.address());

      var result = newProbe(adminClients, "generated", node).probe(node);

      assertThat(((ApiVersionsProbe.Result.Responded) result.handshake()).clusterInfo())
          .contains(new ApiVersionsProbe.ClusterInfo("generated", OptionalInt.empty()));
      assertThat(result.reportsNoActiveController()).isFalse();
    }
  }

  @Test
  void shouldReportVersionAndOfflineLogDirectories() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var adminClients = TestAdminClients.plaintext(broker.address(), Optional.empty())) {
      var node = node(broker.address());
      var probe = newProbe(adminClients, "generated", node);
      broker.kafka39 = true;
      broker.offlineLogDirs.add("/failed");

      var server = NodeListenerProbe.serverOf(Observed.known(probe.probe(node), NOW));
      assertThat(server.version()).contains("3.9");
      assertThat(server.knownOfflineLogDirs()).containsExactly("/failed");

      broker.errors.put(ApiKeys.DESCRIBE_LOG_DIRS, Errors.CLUSTER_AUTHORIZATION_FAILED);
      server = NodeListenerProbe.serverOf(Observed.known(probe.probe(node), NOW));
      assertThat(server.offlineLogDirs()).isInstanceOf(Observed.Missing.class);
    }
  }

  @Test
  void shouldRejectNodeOfAnotherCluster() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var adminClients = TestAdminClients.plaintext(broker.address(), Optional.empty())) {
      var node = node(broker.address());

      assertThatThrownBy(() -> newProbe(adminClients, "ours", node).probe(node))
          .isInstanceOf(IOException.class)
          .hasMessageContaining("belongs to generated instead of ours");
    }
  }

  @Test
  void shouldRejectMembershipOfAnotherCluster() throws Exception {
    try (var broker = new SyntheticClusterServer(1, 1);
        var adminClients = TestAdminClients.plaintext(broker.address(), Optional.empty())) {
      var options = new org.apache.kafka.clients.admin.DescribeClusterOptions();

      assertThat(
              ClusterMembershipProbe.describe(
                  adminClients.brokers(), options, "generated", TIMEOUT))
          .hasSize(50);
      assertThatThrownBy(
              () ->
                  ClusterMembershipProbe.describe(adminClients.brokers(), options, "ours", TIMEOUT))
          .isInstanceOf(IOException.class)
          .hasMessage("cluster ID mismatch: connected to generated instead of ours");
    }
  }

  @Test
  void shouldReportRefusedWhenPortIsClosed() throws Exception {
    // Outside the ephemeral range, so that no other test can be assigned this port.
    var address = "127.0.0.1:1";
    try (var adminClients = TestAdminClients.plaintext(address, Optional.empty())) {
      var node = node(address);

      assertThat(newProbe(adminClients, "ours", node).probe(node).handshake())
          .isEqualTo(new ApiVersionsProbe.Result.Refused());
    }
  }

  @Test
  void shouldReportUnresponsiveOnlyAfterThreshold() throws Exception {
    try (var adminClients = TestAdminClients.plaintext("127.0.0.1:1", Optional.empty())) {
      var node = node("127.0.0.1:1");
      var probe = newProbe(adminClients, "ours", node);
      var longRunning = running(NOW.minus(Duration.ofHours(1)));

      assertThat(
              probe.responsiveness(
                  node, Observed.known(refused(), NOW), longRunning, STARTUP_TIMEOUT))
          .isEqualTo(Observed.missing("connection refused"));
      var beforeThreshold = NOW.plusSeconds(29);
      assertThat(
              probe.responsiveness(
                  node, Observed.known(refused(), beforeThreshold), longRunning, STARTUP_TIMEOUT))
          .isEqualTo(Observed.missing("connection refused for 29s"));
      var atThreshold = NOW.plusSeconds(30);
      assertThat(
              probe.responsiveness(
                  node, Observed.known(refused(), atThreshold), longRunning, STARTUP_TIMEOUT))
          .isEqualTo(Observed.known(false, atThreshold));
    }
  }

  @Test
  void shouldReportUnresponsiveImmediatelyDuringStartup() throws Exception {
    try (var adminClients = TestAdminClients.plaintext("127.0.0.1:1", Optional.empty())) {
      var node = node("127.0.0.1:1");
      var starting = running(NOW.minus(Duration.ofSeconds(10)));

      assertThat(
              newProbe(adminClients, "ours", node)
                  .responsiveness(node, Observed.known(refused(), NOW), starting, STARTUP_TIMEOUT))
          .isEqualTo(Observed.known(false, NOW));
    }
  }
}
