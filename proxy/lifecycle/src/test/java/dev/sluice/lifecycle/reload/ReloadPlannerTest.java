package dev.sluice.lifecycle.reload;

import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.DRAINED;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.DRAINING;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.FAILED;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.INITIALIZING;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.REMOVED;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.SERVING;
import static dev.sluice.lifecycle.reload.ReloadPlanFixtures.fingerprint;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.reload.ClusterChange.Added;
import dev.sluice.lifecycle.reload.ClusterChange.Changed;
import dev.sluice.lifecycle.reload.ClusterChange.Removed;
import dev.sluice.lifecycle.reload.ClusterChange.Unchanged;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import org.junit.jupiter.api.Test;

/** Tests how configuration differences are classified and ordered. */
class ReloadPlannerTest {

  private static final ConfigFingerprint CURRENT = fingerprint("few", "east:9092", 9192);
  private static final ConfigFingerprint OTHER_LIMITS = fingerprint("many", "east:9092", 9192);
  private static final ConfigFingerprint SECOND_PORT = fingerprint("few", "east:9092", 9392);
  private static final ConfigFingerprint THIRD_PORT = fingerprint("few", "east:9092", 9592);

  @Test
  void shouldLeaveServingClusterUnchangedWhenConfigMatches() {
    assertThat(changeOf(SERVING, CURRENT)).isEqualTo(new Unchanged("orders"));
  }

  @Test
  void shouldReportOnlyChangedSections() {
    assertThat(changeOf(SERVING, OTHER_LIMITS))
        .isEqualTo(new Changed("orders", Set.of(ConfigSection.LIMITS), true, new TreeSet<>()));
  }

  @Test
  void shouldRetryFailedClusterWhenConfigMatches() {
    assertThat(changeOf(FAILED, CURRENT)).isEqualTo(ReloadPlanFixtures.retried("orders"));
  }

  @Test
  void shouldChangeFailedClusterWhenConfigDiffers() {
    assertThat(changeOf(FAILED, OTHER_LIMITS))
        .isEqualTo(new Changed("orders", Set.of(ConfigSection.LIMITS), false, new TreeSet<>()));
  }

  @Test
  void shouldLeaveInitializingClusterUnchangedWhenConfigMatches() {
    assertThat(changeOf(INITIALIZING, CURRENT)).isEqualTo(new Unchanged("orders"));
  }

  @Test
  void shouldKeepClusterDrainedUntilItsConfigChanges() {
    assertThat(changeOf(DRAINED, CURRENT)).isEqualTo(new Unchanged("orders"));
    assertThat(changeOf(DRAINING, CURRENT)).isEqualTo(new Unchanged("orders"));
    assertThat(changeOf(DRAINED, OTHER_LIMITS))
        .isEqualTo(new Added("orders", new TreeSet<>(), Optional.empty()));
  }

  @Test
  void shouldAddPreviouslyRemovedCluster() {
    assertThat(changeOf(REMOVED, CURRENT)).isInstanceOf(Added.class);
  }

  @Test
  void shouldNotRemoveClusterTwice() {
    assertThat(
            ReloadPlanner.plan(
                List.of(new RunningCluster("orders", REMOVED, CURRENT)), new TreeMap<>()))
        .isEqualTo(ReloadPlanFixtures.plan());
  }

  @Test
  void shouldWarnAboutRenameWhenEndpointsMatch() {
    var plan =
        ReloadPlanner.plan(
            List.of(new RunningCluster("orders", SERVING, CURRENT)),
            new TreeMap<>(Map.of("bestellungen", OTHER_LIMITS)));

    assertThat(plan.changes())
        .containsExactly(
            ReloadPlanFixtures.renamed("orders", "bestellungen"), new Removed("orders"));
    assertThat(plan.warnings()).singleElement().asString().contains("orders", "bestellungen");
  }

  @Test
  void shouldNotDetectRenameWhenGatewaysDiffer() {
    var plan =
        ReloadPlanner.plan(
            List.of(new RunningCluster("orders", SERVING, CURRENT)),
            new TreeMap<>(Map.of("bestellungen", SECOND_PORT)));

    assertThat(plan.changes())
        .containsExactly(ReloadPlanFixtures.added("bestellungen"), new Removed("orders"));
    assertThat(plan.warnings()).isEmpty();
  }

  @Test
  void shouldWaitForRemovedPortOwner() {
    var plan =
        ReloadPlanner.plan(
            List.of(
                new RunningCluster("orders", SERVING, CURRENT),
                new RunningCluster("payments", SERVING, SECOND_PORT)),
            new TreeMap<>(Map.of("payments", CURRENT)));

    assertThat(plan.changes())
        .containsExactly(
            new Removed("orders"), ReloadPlanFixtures.changedAfter("payments", "orders"));
  }

  @Test
  void shouldWaitForPortOwnerToMove() {
    var plan =
        ReloadPlanner.plan(
            List.of(
                new RunningCluster("orders", SERVING, CURRENT),
                new RunningCluster("payments", SERVING, SECOND_PORT)),
            new TreeMap<>(Map.of("orders", THIRD_PORT, "payments", CURRENT)));

    assertThat(plan.changes())
        .containsExactly(
            ReloadPlanFixtures.changed("orders", ConfigSection.GATEWAYS),
            ReloadPlanFixtures.changedAfter("payments", "orders"));
    assertThat(plan.rejectionReason()).isEmpty();
  }

  @Test
  void shouldWaitForPortOwnerWhileInitializingWithSamePort() {
    var plan =
        ReloadPlanner.plan(
            List.of(
                new RunningCluster("orders", SERVING, CURRENT),
                new RunningCluster("payments", INITIALIZING, CURRENT)),
            new TreeMap<>(Map.of("orders", SECOND_PORT, "payments", OTHER_LIMITS)));

    assertThat(plan.changes().getLast().dependencies()).containsExactly("orders");
  }

  @Test
  void shouldNotWaitForFailedCluster() {
    var plan =
        ReloadPlanner.plan(
            List.of(
                new RunningCluster("orders", FAILED, CURRENT),
                new RunningCluster("payments", SERVING, SECOND_PORT)),
            new TreeMap<>(Map.of("orders", SECOND_PORT, "payments", CURRENT)));

    assertThat(plan.changes().getLast().dependencies()).isEmpty();
    assertThat(plan.rejectionReason()).isEmpty();
  }

  @Test
  void shouldNotWaitForSamePortOnOtherAddress() {
    var firstAddress = boundTo("10.0.0.1", 9192, "few");
    var secondAddress = boundTo("10.0.0.2", 9192, "few");
    var plan =
        ReloadPlanner.plan(
            List.of(
                new RunningCluster("orders", SERVING, firstAddress),
                new RunningCluster("payments", SERVING, secondAddress)),
            new TreeMap<>(Map.of("payments", boundTo("10.0.0.2", 9192, "many"))));

    assertThat(plan.changes().getFirst()).isEqualTo(new Removed("orders"));
    assertThat(plan.changes().getLast().dependencies()).isEmpty();
  }

  @Test
  void shouldWaitForSpecificAddressWhenBindingWildcard() {
    var firstAddress = boundTo("10.0.0.1", 9192, "few");
    var secondAddress = boundTo("10.0.0.2", 9192, "few");
    var plan =
        ReloadPlanner.plan(
            List.of(
                new RunningCluster("orders", SERVING, firstAddress),
                new RunningCluster("payments", SERVING, secondAddress)),
            new TreeMap<>(Map.of("payments", boundTo("", 9192, "few"))));

    assertThat(plan.changes().getLast().dependencies()).containsExactly("orders");
  }

  @Test
  void shouldRejectPortSwapAndNameBothClusters() {
    var plan =
        ReloadPlanner.plan(
            List.of(
                new RunningCluster("audit", SERVING, THIRD_PORT),
                new RunningCluster("orders", SERVING, CURRENT),
                new RunningCluster("payments", SERVING, SECOND_PORT)),
            new TreeMap<>(Map.of("audit", CURRENT, "orders", SECOND_PORT, "payments", CURRENT)));

    assertThat(plan.rejectionReason())
        .hasValueSatisfying(
            reason ->
                assertThat(reason)
                    .contains("orders, payments cannot swap")
                    .doesNotContain("audit"));
  }

  private static ConfigFingerprint boundTo(String address, int port, String limits) {
    return new ConfigFingerprint(
        Map.of(ConfigSection.LIMITS, limits, ConfigSection.GATEWAYS, address + ":" + port),
        new TreeSet<>(Set.of(new BindAddress(address, port))));
  }

  @Test
  void shouldListOnlyChangedClustersAsAffected() {
    var plan =
        ReloadPlanner.plan(
            List.of(
                new RunningCluster("orders", SERVING, CURRENT),
                new RunningCluster("payments", SERVING, SECOND_PORT)),
            new TreeMap<>(Map.of("orders", OTHER_LIMITS, "payments", SECOND_PORT)));

    assertThat(plan.affected()).extracting(ClusterChange::name).containsExactly("orders");
  }

  private static ClusterChange changeOf(VirtualClusterState state, ConfigFingerprint desired) {
    var clusters = List.of(new RunningCluster("orders", state, CURRENT));
    return ReloadPlanner.plan(clusters, new TreeMap<>(Map.of("orders", desired)))
        .changes()
        .getFirst();
  }
}
