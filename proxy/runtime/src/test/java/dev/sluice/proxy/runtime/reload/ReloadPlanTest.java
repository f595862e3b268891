// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.reload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.lifecycle.InitializationFailure;
import dev.sluice.proxy.lifecycle.RetryDecision;
import dev.sluice.proxy.lifecycle.VirtualClusterState;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.runtime.ConfigOverrides;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.cluster.ConfigSection;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.reload.ClusterChange.Kind;
import dev.sluice.proxy.runtime.reload.ReloadPlan.Existing;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests how differences are classified, and who waits for whose ports. */
class ReloadPlanTest {

  private static final Map<String, VirtualClusterState> STATES =
      Map.of(
          "initializing", new VirtualClusterState.Initializing(1, 1, Setup.FRESH, Barrier.OPEN),
          "serving", new VirtualClusterState.Serving(1, VirtualClusterState.GenerationChange.NONE),
          "draining",
              new VirtualClusterState.Draining(
                  1, new VirtualClusterState.DrainPurpose.Manual(), Instant.EPOCH),
          "failed",
              new VirtualClusterState.Failed(
                  new InitializationFailure(Instant.EPOCH, 1, 1, "port_busy", "Taken."),
                  new RetryDecision.Exhausted(),
                  Barrier.OPEN),
          "stopped",
              new VirtualClusterState.Stopped(
                  1, VirtualClusterState.StopReason.DRAINED, Optional.empty()));

  @ParameterizedTest
  @CsvSource({
    "initializing, UNCHANGED",
    "serving, UNCHANGED",
    "draining, UNCHANGED",
    "failed, RETRIED",
    "stopped, UNCHANGED"
  })
  void shouldClassifyExistingCluster(String state, Kind withSameConfig) {
    var existing = List.of(existing(state, cluster("a", 100)));

    assertThat(plan(existing, cluster("a", 100)).changes())
        .extracting(ClusterChange::kind)
        .containsExactly(withSameConfig);
    assertThat(plan(existing, cluster("a", 200)).changes())
        .containsExactly(
            new ClusterChange("a", Kind.CHANGED, Set.of(ConfigSection.GATEWAYS), Set.of()));
    assertThat(plan(existing).changes())
        .extracting(ClusterChange::kind)
        .containsExactly(Kind.REMOVED);
  }

  @Test
  void shouldDetectRenameOnlyWhenEndpointsMatch() {
    var existing = List.of(existing("serving", cluster("a", 100)));
    var renamed = plan(existing, cluster("b", 100));
    var replaced = plan(existing, cluster("b", 200));

    assertThat(renamed.renamedTo(renamed.changes().getFirst())).contains("b");
    assertThat(renamed.changes().getLast().portOwners()).containsExactly("a");
    assertThat(replaced.renamedTo(replaced.changes().getFirst())).isEmpty();
    assertThat(replaced.changes().getLast().portOwners()).isEmpty();
  }

  /** One that is initializing or has failed may not hold the ports that it is configured with. */
  @ParameterizedTest
  @CsvSource({
    "serving, serving, 200, true",
    "serving, initializing, 100, true",
    "serving, failed, 100, true",
    "failed, serving, 200, false",
    "stopped, serving, 200, false"
  })
  void shouldWaitOnlyForOwnerThatListens(String ownerState, String state, int port, boolean waits) {
    var existing =
        List.of(existing(ownerState, cluster("a", 100)), existing(state, cluster("b", port)));

    var plan =
        plan(existing, cluster("a", 300), ConfigOverrides.withClusterId(cluster("b", 100), "id"));

    assertThat(plan.changes().getLast().portOwners().contains("a")).isEqualTo(waits);
    assertThat(plan.findPortSwapError()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"10.0.0.3, false", "10.0.0.1, true", "0.0.0.0, true"})
  void shouldWaitOnlyForConflictingAddress(String address, boolean waits) {
    var existing =
        List.of(
            existing("serving", boundTo("a", "10.0.0.1")),
            existing("serving", boundTo("b", "10.0.0.2")));

    var plan = plan(existing, boundTo("b", address));

    assertThat(plan.changes().getLast().portOwners().contains("a")).isEqualTo(waits);
  }

  @Test
  void shouldNameOnlyClustersThatSwapPorts() {
    var existing =
        List.of(
            existing("serving", cluster("a", 100)),
            existing("serving", cluster("b", 200)),
            existing("serving", cluster("c", 300)));

    var plan = plan(existing, cluster("a", 200), cluster("b", 300), cluster("c", 200));

    assertThat(plan.findPortSwapError().orElseThrow())
        .startsWith("Virtual clusters b, c cannot swap");
  }

  private static ReloadPlan plan(List<Existing> existing, VirtualClusterConfig... desired) {
    return new ReloadPlan(existing, List.of(desired));
  }

  private static Existing existing(String state, VirtualClusterConfig config) {
    return new Existing(config, Objects.requireNonNull(STATES.get(state)));
  }

  private static VirtualClusterConfig cluster(String name, int port) {
    return ProxyFixture.clusterConfig(name, new Endpoint("127.0.0.1", 1), port);
  }

  private static VirtualClusterConfig boundTo(String name, String address) {
    return cluster(name, 100).withGateways(List.of(ProxyFixture.gatewayConfig(address, 100)));
  }
}
