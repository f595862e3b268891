package dev.sluice.proxy.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.TransitionReason;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.reload.ClusterChange.Changed;
import dev.sluice.lifecycle.reload.ClusterOutcome;
import dev.sluice.lifecycle.reload.ConfigSection;
import dev.sluice.lifecycle.reload.ReloadMode;
import dev.sluice.lifecycle.reload.ReloadPolicy;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.proxy.KafkaFrames;
import dev.sluice.proxy.ProxyFixture;
import dev.sluice.proxy.ProxyOperations;
import dev.sluice.proxy.StubBroker;
import dev.sluice.proxy.TestLimits;
import dev.sluice.proxy.cluster.RestartMode;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.reload.ReloadReport.ClusterReport;
import dev.sluice.proxy.reload.ReloadReport.Outcome;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests reloads of a running proxy with two virtual clusters. */
class ReloadCoordinatorTest {

  private static final ReloadPolicy ATOMIC =
      new ReloadPolicy(
          ReloadMode.ATOMIC, ReloadPolicy.DEFAULT.strategy(), ReloadPolicy.DEFAULT.onFailure());
  private static final String OTHER = "two";

  private final int firstPort = FreePorts.allocateRange(2 * (ProxyFixture.NODES + 1));
  private final StubBroker broker = StubBroker.echo();
  private VirtualClusterConfig otherCluster;

  @BeforeEach
  void setUp() {
    otherCluster =
        ProxyFixture.clusterConfig(OTHER, broker.endpoint(), firstPort + ProxyFixture.NODES + 1);
  }

  @AfterEach
  void tearDown() throws Exception {
    broker.close();
  }

  @Test
  void shouldReloadOnlyChangedClusters() {
    try (var proxy = startProxy()) {
      var config = proxy.status().config();
      var report = reload(proxy, withDrainTimeout(config, 3), otherCluster);

      assertThat(report.outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(report.clusters())
          .extracting(cluster -> cluster.change().kind())
          .containsExactly("changed", "unchanged");
      assertThat(proxy.status().config().drainTimeout()).isEqualTo(Duration.ofSeconds(3));
    }
  }

  @Test
  void shouldFingerprintEveryConfigComponent() {
    assertThat(VirtualClusterConfig.class.getRecordComponents())
        .as("new components must be added to ConfigFingerprinter")
        .extracting(java.lang.reflect.RecordComponent::getName)
        .filteredOn(name -> !name.equals("source")) // Only displayed, so a change needs no reload.
        .containsExactly(
            "name",
            "drain",
            "bootstrapServers",
            "gateways",
            "limits",
            "filters",
            "upstreamTls",
            "discoveryProperties",
            "clusterId");
  }

  @Test
  void shouldSupersedeQueuedReloadWithNewerOne() throws Exception {
    try (var proxy = startProxy();
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      var config = proxy.status().config();
      // The first reload removes a cluster, so it runs until the client disconnects.
      var first = startReload(proxy, ReloadPolicy.DEFAULT, otherCluster);
      var second =
          startReload(proxy, ReloadPolicy.DEFAULT, withDrainTimeout(config, 4), otherCluster);
      var third =
          startReload(proxy, ReloadPolicy.DEFAULT, withDrainTimeout(config, 5), otherCluster);
      client.readToEnd();
      client.disconnect();

      assertThat(ProxyOperations.awaitResult(first).outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(ProxyOperations.awaitResult(second).outcome()).isEqualTo(Outcome.SUPERSEDED);
      assertThat(ProxyOperations.awaitResult(third).outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(proxy.status().config().drainTimeout()).isEqualTo(Duration.ofSeconds(5));
    }
  }

  @Test
  void shouldSwitchNothingWhenAtomicReloadFails() throws Exception {
    try (var proxy = startProxy();
        var _ = ProxyFixture.occupyPort(firstPort + 1)) {
      var config = proxy.status().config();
      var conflicting = ProxyFixture.clusterConfig(OTHER, broker.endpoint(), firstPort);
      var report =
          ProxyOperations.awaitResult(
              startReload(proxy, ATOMIC, withDrainTimeout(config, 3), conflicting));

      assertThat(report.outcome()).isEqualTo(Outcome.FAILED);
      assertThat(outcome(report, ProxyFixture.NAME)).isEqualTo(new ClusterOutcome.Cancelled(OTHER));
      assertThat(proxy.status().config()).isEqualTo(config);
    }
  }

  @Test
  void shouldTransferPortsToRenamedCluster() {
    try (var proxy = startProxy()) {
      var config = proxy.status().config();
      var renamed =
          new VirtualClusterConfig(
              "uno",
              config.drainTimeout(),
              config.bootstrapServers(),
              config.gateways(),
              config.limits());
      var report = reload(proxy, renamed, otherCluster);

      assertThat(report.outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(report.warnings()).hasSize(1);
      assertThat(proxy.proxy().virtualCluster(ProxyFixture.NAME)).isEmpty();
      assertThat(proxy.proxy().virtualCluster("uno").orElseThrow().lifecycle().state())
          .isInstanceOf(Serving.class);
      reload(proxy, config, otherCluster);
    }
  }

  @Test
  void shouldCompleteReloadsOnShutdown() {
    try (var proxy = startProxy()) {
      var config = proxy.status().config();
      var activeReload =
          startReload(proxy, ReloadPolicy.DEFAULT, withDrainTimeout(config, 3), otherCluster);
      var queuedReload =
          startReload(proxy, ReloadPolicy.DEFAULT, withDrainTimeout(config, 4), otherCluster);
      proxy.stop();

      assertThat(activeReload.toCompletableFuture()).isCompleted();
      assertThat(ProxyOperations.awaitResult(queuedReload).outcome())
          .isIn(Outcome.ABORTED, Outcome.APPLIED);
    }
  }

  @Test
  void shouldRejectRestartDuringReload() throws Exception {
    try (var proxy = startProxy();
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      var config = proxy.status().config();
      var activeReload = startReload(proxy, ReloadPolicy.DEFAULT, otherCluster);
      var result =
          ProxyOperations.awaitResult(
              proxy.proxy().restart(ProxyFixture.NAME, RestartMode.CLOSE_CONNECTIONS));

      assertThat(result).isInstanceOf(TransitionResult.Rejected.class);
      assertThat(result.reason().code()).isEqualTo(TransitionReason.Code.RELOAD_IN_PROGRESS);
      client.readToEnd();
      client.disconnect();
      assertThat(ProxyOperations.awaitResult(activeReload).outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(reload(proxy, config, otherCluster).outcome()).isEqualTo(Outcome.APPLIED);
    }
  }

  @Test
  void shouldPlanReloadWithoutApplyingIt() {
    try (var proxy = startProxy()) {
      var config = proxy.status().config();
      var request = new ReloadRequest(List.of(withDrainTimeout(config, 3)), ReloadPolicy.DEFAULT);
      var report = ProxyOperations.awaitResult(proxy.proxy().planReload(request));

      assertThat(report.outcome()).isEqualTo(Outcome.PLANNED);
      assertThat(report.clusters())
          .extracting(ClusterReport::change)
          .first()
          .isInstanceOfSatisfying(
              Changed.class,
              change ->
                  assertThat(change.changedSections())
                      .containsExactly(ConfigSection.DRAIN_TIMEOUT));
      assertThat(proxy.status().config()).isEqualTo(config);
    }
  }

  private ProxyFixture startProxy() {
    var cluster =
        ProxyFixture.clusterConfig(
            ProxyFixture.NAME, broker.endpoint(), FreePorts.allocateRange(ProxyFixture.NODES + 1));
    var proxy =
        ProxyFixture.start(
            TestLimits.NETWORK,
            VirtualClusterFailurePolicy.DEFAULT,
            List.of(cluster, otherCluster));
    proxy.awaitServing(ProxyFixture.NAME);
    proxy.awaitServing(OTHER);
    return proxy;
  }

  private static VirtualClusterConfig withDrainTimeout(VirtualClusterConfig config, int seconds) {
    return new VirtualClusterConfig(
        config.name(),
        Duration.ofSeconds(seconds),
        config.bootstrapServers(),
        config.gateways(),
        config.limits());
  }

  private static ReloadReport reload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    return ProxyOperations.awaitResult(startReload(proxy, ReloadPolicy.DEFAULT, clusters));
  }

  private static CompletionStage<ReloadReport> startReload(
      ProxyFixture proxy, ReloadPolicy policy, VirtualClusterConfig... clusters) {
    return proxy.proxy().reload(new ReloadRequest(Arrays.asList(clusters), policy));
  }

  private static ClusterOutcome outcome(ReloadReport report, String name) {
    return report.clusters().stream()
        .filter(cluster -> cluster.change().name().equals(name))
        .findFirst()
        .flatMap(ClusterReport::outcome)
        .orElseThrow();
  }
}
