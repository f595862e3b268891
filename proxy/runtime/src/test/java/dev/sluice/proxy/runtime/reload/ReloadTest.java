// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.lifecycle.TransitionReason;
import dev.sluice.proxy.lifecycle.TransitionResult;
import dev.sluice.proxy.lifecycle.VirtualClusterFailurePolicy;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.VirtualClusterConfigs;
import dev.sluice.proxy.runtime.cluster.ConfigSection;
import dev.sluice.proxy.runtime.cluster.RestartMode;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ReloadReport.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reloads of a running proxy with two virtual clusters. */
class ReloadTest {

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
          .extracting(cluster -> cluster.change().kind().label())
          .containsExactly("changed", "unchanged");
      assertThat(proxy.status().config().drainTimeout()).isEqualTo(Duration.ofSeconds(3));
    }
  }

  @Test
  void shouldWarnThatRenameEndsDrain() {
    try (var proxy = startProxy()) {
      var config = drain(proxy);
      var renamed =
          VirtualClusterConfigs.create(
              "uno",
              config.drainTimeout(),
              config.bootstrapServers(),
              config.gateways(),
              config.limits());

      assertThat(reload(proxy, renamed, otherCluster).warnings())
          .singleElement()
          .asString()
          .contains("is drained", "serves clients");
    }
  }

  @Test
  void shouldKeepClusterDrainedWhenItIsEdited() {
    try (var proxy = startProxy()) {
      var config = drain(proxy);
      assertThat(reload(proxy, config, otherCluster).outcome()).isEqualTo(Outcome.UNCHANGED);

      var report = reload(proxy, withDrainTimeout(config, 3), otherCluster).clusters().getFirst();

      assertThat(report.outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(report.message()).contains("stays drained");
      assertThat(proxy.status().lifecycle().state())
          .isInstanceOf(VirtualClusterState.Stopped.class);
      assertThat(proxy.status().config().drainTimeout()).hasSeconds(3);
    }
  }

  @Test
  void shouldSupersedeQueuedReloadWithNewerOne() throws Exception {
    try (var proxy = startProxy();
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      var config = proxy.status().config();
      // The first reload removes a cluster, so it runs until the client disconnects.
      var first = startReload(proxy, otherCluster);
      var second = startReload(proxy, withDrainTimeout(config, 4), otherCluster);
      var third = startReload(proxy, withDrainTimeout(config, 5), otherCluster);
      client.readToEnd();
      client.disconnect();

      assertThat(ProxyOperations.awaitResult(first).outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(ProxyOperations.awaitResult(second).outcome()).isEqualTo(Outcome.SUPERSEDED);
      assertThat(ProxyOperations.awaitResult(third).outcome()).isEqualTo(Outcome.APPLIED);
      assertThat(proxy.status().config().drainTimeout()).isEqualTo(Duration.ofSeconds(5));
    }
  }

  @Test
  void shouldLeaveDrainedClusterAsItWasWhenItCouldNotStart() {
    try (var proxy = startProxy()) {
      var config = drain(proxy);
      var mistyped =
          ProxyFixture.clusterConfig(
              ProxyFixture.NAME, new Endpoint("typo.temporary.test", 9092), firstPort);

      assertThat(reload(proxy, mistyped, otherCluster).outcome()).isEqualTo(Outcome.FAILED);

      assertThat(proxy.status().lifecycle().state())
          .isInstanceOf(VirtualClusterState.Stopped.class);
      assertThat(proxy.status().config()).isEqualTo(config);
      assertThat(proxy.proxy().isStopping()).isFalse();
    }
  }

  private static VirtualClusterConfig drain(ProxyFixture proxy) {
    ProxyOperations.awaitResult(
        proxy.proxy().runToCompletion(ProxyFixture.NAME, proxy.proxy()::drain));
    return proxy.status().config();
  }

  @Test
  void shouldTransferPortsToRenamedCluster() {
    try (var proxy = startProxy()) {
      var config = proxy.status().config();
      var renamed =
          VirtualClusterConfigs.create(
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

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void shouldKeepServingOldClusterWhenRenameFails(boolean predictable) throws Exception {
    try (var proxy = startProxy();
        var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1)).readFrame();
      var config = proxy.status().config();
      var servers =
          predictable
              ? List.of(new Endpoint("typo.temporary.test", 9092))
              : config.bootstrapServers();
      var renamed =
          ScriptedFilter.addTo(
              VirtualClusterConfigs.create(
                  "uno", config.drainTimeout(), servers, config.gateways(), config.limits()),
              new ScriptedFilter(ApiSelector.NONE).failOnInitialize("broken"));

      var report = reload(proxy, renamed, otherCluster);

      assertThat(report.outcome()).isEqualTo(Outcome.FAILED);
      assertThat(proxy.proxy().virtualCluster("uno")).isEmpty();
      assertThat(proxy.status().config()).isEqualTo(config);
      ProxyFixture.assertEchoedAt(proxy.bootstrap());
      assertThat(client.write(KafkaFrames.heartbeat(2)).awaitData())
          .as("kept")
          .isEqualTo(predictable);
    }
  }

  @Test
  void shouldCompleteReloadsOnShutdown() {
    try (var proxy = startProxy()) {
      var config = proxy.status().config();
      var activeReload = startReload(proxy, withDrainTimeout(config, 3), otherCluster);
      var queuedReload = startReload(proxy, withDrainTimeout(config, 4), otherCluster);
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
      var activeReload = startReload(proxy, otherCluster);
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
      var request = List.of(withDrainTimeout(config, 3));
      var report = ProxyOperations.awaitResult(proxy.proxy().planReload(request));

      assertThat(report.outcome()).isEqualTo(Outcome.PLANNED);
      assertThat(report.clusters().getFirst().change().changedSections())
          .containsExactly(ConfigSection.DRAIN_TIMEOUT);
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
    return VirtualClusterConfigs.create(
        config.name(),
        Duration.ofSeconds(seconds),
        config.bootstrapServers(),
        config.gateways(),
        config.limits());
  }

  private static ReloadReport reload(ProxyFixture proxy, VirtualClusterConfig... clusters) {
    return ProxyOperations.awaitResult(startReload(proxy, clusters));
  }

  private static CompletionStage<ReloadReport> startReload(
      ProxyFixture proxy, VirtualClusterConfig... clusters) {
    return proxy.proxy().reload(List.of(clusters));
  }
}
