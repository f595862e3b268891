package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.VirtualClusterState.Way;
import dev.sluice.lifecycle.quiesce.QuiesceOutcome;
import dev.sluice.lifecycle.reload.ClusterOutcome;
import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.DrainReport;
import dev.sluice.proxy.ReloadReport;
import dev.sluice.proxy.ReloadReport.Verdict;
import dev.sluice.proxy.VirtualClusterConfig;
import io.micrometer.core.instrument.Counter;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * An in-process proxy with three virtual clusters for reload tests.
 *
 * <p>{@link #ORDERS} is reloaded in place and by handover, {@link #MOVING} moves between Kafka
 * clusters by drain, and {@link #NEIGHBOUR} never changes.
 */
final class ReloadStage implements AutoCloseable {

  static final String ORDERS = "orders";
  static final String NEIGHBOUR = "neighbour";
  static final String MOVING = "moving";

  private static final int PORTS = 4;

  private final RunningProxy proxy;
  private final VirtualClusterConfig neighbour;
  private final int nodesFirst;
  private final int nodesElsewhere = FreePorts.inARow(PORTS - 1);
  private VirtualClusterConfig orders;
  private VirtualClusterConfig moving;
  private int changes;

  ReloadStage(EmbeddedCluster kafka) {
    orders = RunningProxy.spec(ORDERS, kafka);
    moving = RunningProxy.spec(MOVING, kafka);
    neighbour = RunningProxy.spec(NEIGHBOUR, kafka);
    nodesFirst = orders.gateways().getFirst().nodeStartPort();
    proxy = RunningProxy.start(List.of(orders, moving, neighbour), RunningProxy.REMAINING);
  }

  RunningProxy proxy() {
    return proxy;
  }

  VirtualClusterConfig orders() {
    return orders;
  }

  /** Alternates between changing the connection limit and the drain timeout. */
  void changeInPlace() throws Exception {
    changes++;
    orders =
        changes % 2 == 0
            ? Reloads.withLimits(orders, 9_000 + changes)
            : Reloads.withDrainTimeout(orders, Duration.ofSeconds(8 + changes % 4));
    var departure = switched(Way.IN_PLACE);
    assertThat(departure.counted().noticed()).as("%s", departure).isZero();
  }

  /** Alternates between two ranges of node ports. */
  void changeByHandover() throws Exception {
    boolean isHome = orders.gateways().getFirst().nodeStartPort() == nodesFirst;
    takeOver(Reloads.withNodesFrom(orders, isHome ? nodesElsewhere : nodesFirst));
  }

  /** Applies a configuration by handover and asserts that no Produce request was lost. */
  void takeOver(VirtualClusterConfig next) throws Exception {
    orders = next;
    var departure = switched(Way.HANDOVER);
    assertThat(departure.connections()).as("under load").isPositive();
    assertThat(departure.counted().oneWaysLost()).as("%s", departure).isZero();
    assertThat(departure.counted().unanswered()).doesNotContainKey("Produce");
  }

  /** Points the migrating virtual cluster at another Kafka cluster and asserts a clean drain. */
  void moveTo(EmbeddedCluster kafka) throws Exception {
    moving = Reloads.withServers(moving, RunningProxy.endpoints(kafka.bootstrapServers()));
    Reloads.movedUnderLoad(reload(orders), MOVING);
  }

  private DrainReport switched(Way way) throws Exception {
    var departure = Reloads.switched(reload(orders), ORDERS, way).departure().orElseThrow();
    assertThat(departure.counted().count(QuiesceOutcome.FORCED)).as("cut: %s", departure).isZero();
    return departure;
  }

  private ReloadReport reload(VirtualClusterConfig next) throws Exception {
    return Reloads.reload(proxy.proxy(), next, moving, neighbour);
  }

  /** Submits a configuration twice and asserts that both attempts fail with the given cause. */
  void assertRefused(VirtualClusterConfig bad, String cause) throws Exception {
    for (int time = 0; time < 2; time++) {
      var report = reload(bad);
      assertThat(report.verdict()).isEqualTo(Verdict.FAILED);
      assertThat(Reloads.of(report, ORDERS).outcome().orElseThrow())
          .isInstanceOfSatisfying(
              ClusterOutcome.Kept.class, kept -> assertThat(kept.cause()).contains(cause));
    }
  }

  /** Returns the bootstrap address of {@link #ORDERS}. */
  Endpoint bootstrap() {
    return orders.gateways().getFirst().bootstrapAddress();
  }

  /** Returns the initial address of the first node, which clients may still have cached. */
  Endpoint firstNodeAtFirst() {
    return new Endpoint(bootstrap().host(), nodesFirst);
  }

  double disconnects(String name) {
    return proxy
        .registry()
        .get("sluice.disconnects")
        .tag("virtual_cluster", name)
        .counters()
        .stream()
        .mapToDouble(Counter::count)
        .sum();
  }

  /** Returns the socket inodes of the neighbor's client connections. */
  Set<String> neighbourSockets() {
    int first = neighbour.gateways().getFirst().bootstrapAddress().port();
    return OpenSockets.acceptedAt(
        IntStream.range(first, first + PORTS).boxed().collect(Collectors.toSet()));
  }

  @Override
  public void close() {
    proxy.close();
  }
}
