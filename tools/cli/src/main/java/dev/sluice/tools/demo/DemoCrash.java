// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.LocalNode;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.ExecutionException;
import org.apache.kafka.clients.CommonClientConfigs;
import org.apache.kafka.clients.admin.Admin;

/** Demo step that kills a Kafka node, so that the roll begins in a degraded cluster. */
final class DemoCrash {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

  private DemoCrash() {}

  /** Succeeds if the process has exited and Kafka has fenced the broker. */
  static DemoStep.Result killNode(DemoEnvironment env) throws InterruptedException {
    var kafka = env.kafka();
    Map<String, Object> configs =
        Map.of(CommonClientConfigs.BOOTSTRAP_SERVERS_CONFIG, kafka.bootstrapServers());
    try (var admin = Admin.create(configs)) {
      var node = chooseNode(kafka, admin);
      if (node.kill().alive()) {
        return DemoStep.Result.failure(node + " is still running");
      }
      return awaitFencing(node, admin);
    } catch (ExecutionException e) {
      return DemoStep.Result.failure("Cannot describe the Kafka cluster: " + e.getCause());
    }
  }

  /** Spares the active controller, because an election would make the demo longer. */
  private static LocalNode chooseNode(LocalCluster kafka, Admin admin)
      throws ExecutionException, InterruptedException {
    int activeController = admin.describeMetadataQuorum().quorumInfo().get().leaderId();
    var last = kafka.nodes().getLast();
    if (last.id() == activeController) {
      return kafka.nodes().getFirst();
    }
    return last;
  }

  private static DemoStep.Result awaitFencing(LocalNode node, Admin admin)
      throws ExecutionException, InterruptedException {
    long startNanos = System.nanoTime();
    while (true) {
      var unfencedBrokers = admin.describeCluster().nodes().get();
      boolean fenced = unfencedBrokers.stream().noneMatch(broker -> broker.id() == node.id());
      var elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
      if (fenced) {
        return DemoStep.Result.success(
            "%s is down; its partitions stalled until Kafka fenced it after %ds"
                .formatted(node, elapsed.toSeconds()));
      }
      if (elapsed.compareTo(TIMEOUT) > 0) {
        return DemoStep.Result.failure(
            "Kafka did not fence %s within %ds".formatted(node, TIMEOUT.toSeconds()));
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }
}
