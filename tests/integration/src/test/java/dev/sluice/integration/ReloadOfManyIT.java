package dev.sluice.integration;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import dev.sluice.localcluster.EmbeddedCluster;
import dev.sluice.localcluster.FreePorts;
import dev.sluice.protocol.Endpoint;
import dev.sluice.proxy.GatewayConfig;
import dev.sluice.proxy.GatewayConfig.NodeIdRange;
import dev.sluice.proxy.LifecycleListener;
import dev.sluice.proxy.Proxy;
import dev.sluice.proxy.VirtualClusterConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Tests reloads with many virtual clusters, and resource usage after many reloads. */
@ExtendWith(KafkaCluster.class)
class ReloadOfManyIT {

  private static final int RELOADS = 20;

  @Test
  void one_of_fifty_is_changed_and_the_others_get_no_action(EmbeddedCluster kafka)
      throws Exception {
    changeOneOf(50, kafka);
  }

  @Test
  @Tag("acceptance")
  void one_of_five_hundred_is_changed_and_the_others_get_no_action(EmbeddedCluster kafka)
      throws Exception {
    changeOneOf(500, kafka);
  }

  private static void changeOneOf(int many, EmbeddedCluster kafka) throws Exception {
    var specs = specs(many, kafka);
    try (var running = RunningProxy.start(specs, RunningProxy.REMAINING)) {
      running.awaitServing();
      var stepped = new ConcurrentLinkedQueue<String>();
      LifecycleListener witness = (_, after, step) -> note(stepped, after, step);
      try (var _ = running.proxy().listen(witness)) {
        var changed = specs.get(many / 2);
        var next = new ArrayList<>(specs);
        next.set(many / 2, Reloads.withLimits(changed, 7));
        var report = Reloads.reload(running.proxy(), next.toArray(VirtualClusterConfig[]::new));

        Reloads.switched(report, changed.name(), Way.IN_PLACE);
        assertThat(stepped).isNotEmpty().containsOnly(changed.name());
        System.out.println(
            "ONE OF " + many + " CHANGED: " + report.took().toMillis() + " ms to the result");
      }
    }
  }

  /** Skips ignored events, such as the completion of startup. */
  private static void note(Queue<String> stepped, LifecycleSnapshot after, TransitionResult step) {
    if (!(step instanceof TransitionResult.Stayed)) {
      stepped.add(after.name());
    }
  }

  @Test
  void reloads_leave_no_socket_no_thread_and_no_series_behind(EmbeddedCluster kafka)
      throws Exception {
    var here = RunningProxy.spec("orders", kafka);
    var guest = RunningProxy.spec("guest", kafka);
    int otherPorts = FreePorts.inARow(3);
    try (var buffers = LiveBuffers.counted();
        var running = RunningProxy.start(List.of(here), RunningProxy.REMAINING)) {
      running.awaitServing();
      var proxy = running.proxy();
      round(proxy, here, guest, otherPorts);
      var first = Usage.of(running, buffers);
      for (int i = 1; i < RELOADS; i++) {
        round(proxy, here, guest, otherPorts);
      }
      System.out.println("AFTER THE FIRST ROUND: " + first);
      first.awaitAgain(running, buffers);
    }
  }

  /**
   * Covers an in-place switch, two handovers, an added and removed cluster, and a failed
   * initialization.
   */
  private static void round(
      Proxy proxy, VirtualClusterConfig here, VirtualClusterConfig guest, int otherPorts)
      throws Exception {
    Reloads.reload(proxy, Reloads.withLimits(here, 9_000), guest);
    Reloads.reload(proxy, Reloads.withNodesFrom(here, otherPorts));
    var nowhere = List.of(new Endpoint("nowhere.invalid", 9092));
    Reloads.reload(proxy, Reloads.withServers(here, nowhere));
    Reloads.reload(proxy, here);
  }

  private static List<VirtualClusterConfig> specs(int many, EmbeddedCluster kafka) {
    var like = RunningProxy.spec("like", kafka);
    int first = FreePorts.inARow(2 * many);
    return IntStream.range(0, many)
        .mapToObj(i -> spec(like, "tenant-" + i, first + 2 * i))
        .toList();
  }

  private static VirtualClusterConfig spec(VirtualClusterConfig like, String name, int port) {
    var gateway =
        new GatewayConfig(
            "local",
            Optional.of("127.0.0.1"),
            new Endpoint("127.0.0.1", port),
            port + 1,
            List.of(new NodeIdRange("one", 1, 1)),
            "127.0.0.1");
    return new VirtualClusterConfig(
        name, Duration.ofSeconds(5), like.bootstrapServers(), List.of(gateway), like.limits());
  }
}
