// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static dev.sluice.proxy.runtime.ProxyOperations.awaitResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.VirtualClusterConfigs;
import dev.sluice.proxy.runtime.config.GatewayConfig;
import dev.sluice.proxy.runtime.config.LimitsConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.connection.quiesce.ConnectionImpact;
import dev.sluice.proxy.runtime.connection.quiesce.ConnectionImpact.Effect;
import dev.sluice.proxy.runtime.reload.ReloadReport;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.common.message.SaslHandshakeRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the predictions of dry runs with what the operations then do. */
class DryRunTest {

  private final StubBroker broker = StubBroker.echo("cluster-a");
  private final ProxyFixture proxy = ProxyFixture.serving(broker);
  private final VirtualClusterConfig config = proxy.status().config();

  @AfterEach
  void tearDown() throws IOException {
    proxy.close();
    broker.close();
  }

  @ParameterizedTest
  @CsvSource({
    "drainTimeout, IN_PLACE, KEEP, KEEP",
    "same Kafka cluster, IN_PLACE, KEEP, RECONNECT",
    "other Kafka cluster, DRAIN, RECONNECT, RECONNECT",
    "ports, HANDOVER, RECONNECT, RECONNECT",
    "gateway removed, HANDOVER, DISCONNECT, DISCONNECT",
    "renamed, , RECONNECT, RECONNECT",
    "removed, , DISCONNECT, DISCONNECT"
  })
  @Tag("integration")
  void shouldPredictWhichConnectionsSurviveReload(
      String change, SwitchMode mode, Effect anonymousEffect, Effect saslEffect) throws Exception {
    try (var other = StubBroker.echo(change.startsWith("same") ? "cluster-a" : "cluster-b");
        var anonymous = connect(false);
        var sasl = connect(true)) {
      var request = List.of(changed(change, other));
      var before = proxy.status().lifecycle();

      var plan = planReload(request);

      assertThat(plan.impact().warning()).isEmpty();
      assertThat(plan.decision().map(SwitchDecision::mode)).isEqualTo(Optional.ofNullable(mode));
      for (var effect : Effect.values()) {
        assertThat(plan.impact().count(effect))
            .as("%s", effect)
            .isEqualTo(Stream.of(anonymousEffect, saslEffect).filter(effect::equals).count());
      }
      assertThat(proxy.status().lifecycle()).isEqualTo(before);
      InPlaceSwitchTest.assertRoundTrip(anonymous, 3);
      InPlaceSwitchTest.assertRoundTrip(sasl, 3);

      var reload = proxy.proxy().reload(request);
      awaitCloseUnlessKept(anonymous, anonymousEffect);
      awaitCloseUnlessKept(sasl, saslEffect);
      var result = awaitResult(reload).clusters().getFirst();
      assertThat(result.outcome()).isEqualTo(ReloadReport.Outcome.APPLIED);
      plan.decision()
          .ifPresent(decision -> assertThat(result.message()).isEqualTo(decision.message()));
      assertServedIfKept(anonymous, anonymousEffect);
      assertServedIfKept(sasl, saslEffect);
    }
  }

  @ParameterizedTest
  @CsvSource({"1, 5, maxConnections would be 1", "5, 1, maxConnectionsPerAddress would be 1"})
  void shouldWarnOfLimitBelowOpenConnections(int total, int perAddress, String warning)
      throws Exception {
    var current = config.limits();
    var limits =
        new LimitsConfig(
            current.maxFrameSize(),
            total,
            current.maxInFlightRequests(),
            perAddress,
            current.maxMemory());
    try (var _ = connect(false);
        var _ = connect(false)) {
      var request = List.of(ConfigOverrides.withLimits(config, limits));

      assertThat(planReload(request).impact().warning().orElseThrow())
          .contains("2 connections", warning);
      assertThat(awaitResult(proxy.proxy().planReload(request)).clusters().getFirst().message())
          .isEqualTo(
              "Changed limits. Sets maxConnections from 10000 to %d, maxConnectionsPerAddress from unlimited to %d.",
              total, perAddress);
    }
  }

  private VirtualClusterConfig changed(String change, StubBroker other) {
    var gateway =
        ProxyFixture.gatewayConfig("127.0.0.1", FreePorts.allocateRange(ProxyFixture.NODES + 1));
    return switch (change) {
      case "drainTimeout" -> copy(config.name(), config.gateways());
      case "ports" -> copy(config.name(), List.of(gateway));
      case "gateway removed" ->
          copy(
              config.name(),
              List.of(
                  new GatewayConfig(
                      "other",
                      gateway.bindAddress(),
                      gateway.bootstrapAddress(),
                      gateway.nodeRouting(),
                      gateway.advertisedBrokerAddressPattern())));
      case "renamed" -> copy("two", config.gateways());
      case "removed" -> copy("two", List.of(gateway));
      case "other Kafka cluster" ->
          ConfigOverrides.withClusterId(changed("servers", other), "cluster-b");
      default -> ConfigOverrides.withUpstream(config, List.of(other.endpoint()), Optional.empty());
    };
  }

  @Test
  void shouldNotBindPortsOfNewConfiguration() throws Exception {
    var next = changed("ports", broker);

    planReload(List.of(next));

    ProxyFixture.assertRefusedAt(next.gateways().getFirst().bootstrapAddress());
  }

  @Test
  void shouldPredictFailureWhenNewBootstrapServerDoesNotRespond() {
    var server = new Endpoint("127.0.0.1", FreePorts.allocate());
    var next = ConfigOverrides.withUpstream(config, List.of(server), Optional.empty());

    var report = awaitResult(proxy.proxy().planReload(List.of(next)));

    assertThat(report.warnings())
        .singleElement()
        .asString()
        .contains("would fail", server + ": connection refused");
  }

  @Test
  void shouldWarnOfOutageWhenPreviewingRestart() throws Exception {
    broker.stopAccepting();

    var plan = awaitResult(proxy.proxy().planRestart(config.name(), RestartMode.KEEP_CONNECTIONS));

    assertThat(((DryRunResult.Planned) plan).impact().warning()).isPresent();
  }

  @Test
  void shouldHashPlannedConfiguration() {
    var moved = changed("ports", broker);

    assertThat(hashOf(moved))
        .isEqualTo(hashOf(moved))
        .isNotEqualTo(hashOf(changed("ports", broker)));
  }

  private String hashOf(VirtualClusterConfig next) {
    var request = List.of(next);
    return awaitResult(proxy.proxy().planReload(request)).configHash().orElseThrow();
  }

  @ParameterizedTest
  @ValueSource(strings = {ProxyFixture.NAME, "added"})
  void shouldWarnThatReloadWouldFail(String name) {
    var servers = List.of(new Endpoint("missing.invalid", 9092));
    var next =
        ConfigOverrides.withUpstream(copy(name, config.gateways()), servers, Optional.empty());

    var report = awaitResult(proxy.proxy().planReload(List.of(next)));

    assertThat(report.clusters().getFirst().outcome()).isEqualTo(ReloadReport.Outcome.FAILED);
    assertThat(report.warnings())
        .singleElement()
        .asString()
        .contains(name + " would fail: Cannot resolve bootstrap server missing.invalid:9092");
  }

  @ParameterizedTest
  @CsvSource({"KEEP_CONNECTIONS, KEEP", "CLOSE_CONNECTIONS, RECONNECT"})
  void shouldPredictWhichConnectionsSurviveRestart(RestartMode mode, Effect effect)
      throws Exception {
    try (var sasl = connect(true)) {
      var plan = (DryRunResult.Planned) awaitResult(proxy.proxy().planRestart(config.name(), mode));
      assertThat(plan.impact().count(effect)).isOne();

      awaitResult(proxy.proxy().restart(config.name(), mode));
      awaitCloseUnlessKept(sasl, effect);
      ProxyOperations.awaitReloadComplete(proxy);
      assertServedIfKept(sasl, effect);
    }
  }

  @Test
  void shouldGroupConnectionsOfClientWhenPreviewingDrain() throws Exception {
    try (var first = connect(false);
        var _ = connect(false)) {
      var plan = (DryRunResult.Planned) awaitResult(proxy.proxy().planDrain(config.name()));

      assertThat(plan.impact().clients())
          .extracting(group -> group.client().impact(), ImpactPreview.ClientGroup::connections)
          .containsExactly(tuple(ConnectionImpact.disconnect("the virtual cluster stops"), 2));
      InPlaceSwitchTest.assertRoundTrip(first, 3);
    }
  }

  @Test
  void shouldRejectRestartOfStoppedCluster() {
    awaitResult(proxy.proxy().drain(config.name()));
    proxy.awaitState(config.name(), Stopped.class);

    assertThat(awaitResult(proxy.proxy().planRestart(config.name(), RestartMode.KEEP_CONNECTIONS)))
        .isEqualTo(new DryRunResult.Rejected("Cannot restart a virtual cluster that is stopped."));
  }

  private DryRunResult.Planned planReload(List<VirtualClusterConfig> request) {
    var report = awaitResult(proxy.proxy().planReload(request));
    return (DryRunResult.Planned) report.clusters().getFirst().dryRun().orElseThrow();
  }

  private VirtualClusterConfig copy(String name, List<GatewayConfig> gateways) {
    return VirtualClusterConfigs.create(
        name, Duration.ofSeconds(77), config.bootstrapServers(), gateways, config.limits());
  }

  private TestSocket connect(boolean sasl) throws IOException {
    var client = proxy.connect();
    if (sasl) {
      client.write(
          KafkaFrames.request(ApiKeys.SASL_HANDSHAKE, 1, 1, new SaslHandshakeRequestData()));
      client.readFrame();
    }
    InPlaceSwitchTest.assertRoundTrip(client, 2);
    return client;
  }

  private static void awaitCloseUnlessKept(TestSocket client, Effect effect) throws IOException {
    if (effect != Effect.KEEP) {
      assertThat(client.readToEnd()).isEmpty();
      client.disconnect();
    }
  }

  private static void assertServedIfKept(TestSocket client, Effect effect) throws IOException {
    if (effect == Effect.KEEP) {
      InPlaceSwitchTest.assertRoundTrip(client, 4);
    }
  }
}
