// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.kubernetes;

import static dev.sluice.integration.fixture.RollScript.poll;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.integration.fixture.KafkaStatefulSets;
import dev.sluice.integration.fixture.RollScript;
import dev.sluice.integration.fixture.RollTimer;
import dev.sluice.integration.fixture.SteadyWriter;
import dev.sluice.roller.kubernetes.HelmChart;
import dev.sluice.roller.kubernetes.cluster.RequiresKubernetes;
import dev.sluice.roller.kubernetes.cluster.TestKubernetes;
import java.nio.file.Path;
import java.security.Security;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Times a healthy roll of three secured pods under writes, with {@code sluice roll serve} and then
 * with the {@link RollScript}. It runs only when it is named, and asserts no duration.
 */
@RequiresKubernetes
class PodRollTimeBenchmark {

  private static final List<Integer> NODE_IDS = List.of(0, 1, 2);

  /** The default poll interval of {@code serve}, plus the wait for the lock. */
  private static final Duration MAX_TIME_TO_BEGIN = Duration.ofSeconds(30 + 5);

  /**
   * The fixture's Admin client would wait for up to 30 seconds for the address of a deleted pod.
   */
  private static final Map<String, Object> ADMIN_CONFIG =
      Map.of("bootstrap.servers", KafkaStatefulSets.PLAINTEXT_SERVERS, "request.timeout.ms", 1_000);

  @TempDir private Path dir;

  /** Lets the script and the writer find a pod's new address as soon as Sluice does. */
  @BeforeAll
  static void limitDnsCache() {
    Security.setProperty("networkaddress.cache.ttl", "1");
    Security.setProperty("networkaddress.cache.negative.ttl", "1");
  }

  @Test
  void shouldTimeThreePods() throws Exception {
    try (var kubernetes = new TestKubernetes();
        var kafka = KafkaStatefulSets.combined(kubernetes, NODE_IDS.size());
        var admin = Admin.create(ADMIN_CONFIG);
        var writer =
            new SteadyWriter(
                kafka.admin(), KafkaStatefulSets.SECURE_SERVERS, kafka.clientConfig("orders-1"))) {
      var roller = new RollerRelease(kubernetes, dir);
      roller.apply(kafka, "{ replicaCount: 1, config: { policy: { minReadyTime: 10s } } }");
      writer.awaitProgress();
      var sluice = rollWithSluice(kubernetes, admin, roller);
      // An idle roller observes the cluster whenever a pod changes, which would slow the script.
      kubernetes.helm("uninstall", "--wait", HelmChart.ROLLER.chartName());
      RollTimer.printComparison(sluice, rollWithScript(kubernetes, admin, sluice.restartOrder()));
      writer.awaitProgress();
    }
  }

  /** The roll's clock starts when {@code serve} has noticed the request, and asks for the lock. */
  private static RollTimer.Result rollWithSluice(
      TestKubernetes kubernetes, Admin admin, RollerRelease roller) throws Exception {
    String leader = roller.awaitLeader().getMetadata().getName();
    IntPredicate wasToldToStop = id -> kubernetes.podEvents().contains("stop " + podName(id));
    IntPredicate wasReplaced = id -> kubernetes.creationCount(podName(id)) > 1;
    poll(() -> roller.get("/readyz").contains("idle"));
    kubernetes.kubectl("annotate", "statefulset", "combined", "sluice.dev/restart=benchmark");
    var requestedAt = Instant.now();
    poll(() -> kubernetes.logs(leader).contains("Taking the lock"));
    var timeToNotice = Duration.between(requestedAt, Instant.now());
    try (var timer = new RollTimer(admin, NODE_IDS, wasToldToStop, wasReplaced)) {
      poll(() -> kubernetes.logs(leader).contains("Roll ended"));
      assertThat(kubernetes.logs(leader)).doesNotContain("halted");
      var result = timer.finish();
      var timeToBegin = timeToNotice.plus(result.time(RollTimer.Phase.BEFORE_FIRST_STOP));
      RollTimer.print("From the request to the first stop", timeToBegin);
      RollTimer.print("Target", MAX_TIME_TO_BEGIN);
      return result;
    } finally {
      System.out.println(roller.logs());
    }
  }

  private static Duration rollWithScript(
      TestKubernetes kubernetes, Admin admin, List<Integer> nodeIds) {
    var startedAt = Instant.now();
    for (int id : nodeIds) {
      var pod = kubernetes.client().pods().withName(podName(id));
      int earlierPods = kubernetes.creationCount(podName(id));
      pod.delete();
      poll(() -> kubernetes.creationCount(podName(id)) > earlierPods);
      poll(() -> pod.require().getStatus().getPodIP() != null);
      RollScript.awaitPort(pod.require().getStatus().getPodIP() + ":9092");
      RollScript.awaitFullIsr(admin);
    }
    return Duration.between(startedAt, Instant.now());
  }

  private static String podName(int nodeId) {
    return "combined-" + nodeId;
  }
}
