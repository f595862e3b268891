// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.abuse;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.integration.abuse.AbuseTestHarness.VirtualCluster;
import dev.sluice.integration.fixture.SharedClusterExtension;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.tls.TestCertificateAuthority;
import java.nio.file.Path;
import java.time.Duration;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that abuse of one virtual cluster does not affect the clients of another. */
@ExtendWith(SharedClusterExtension.class)
class AbuseIsolationIT {

  /** A broken client, a broken broker and a slow reader. */
  private static final EnumSet<AbuseScenario> SAMPLE_SCENARIOS =
      EnumSet.of(
          AbuseScenario.GARBAGE,
          AbuseScenario.MALFORMED_RESPONSES,
          AbuseScenario.SLOW_FETCH_READERS);

  @TempDir Path dir;

  @Test
  @Tag("integration")
  void shouldIsolateOtherVirtualClusterInSampleScenarios(LocalCluster kafka) throws Exception {
    runScenarios(kafka, SAMPLE_SCENARIOS);
  }

  @Test
  @Tag("acceptance")
  void shouldIsolateOtherVirtualClusterInRemainingScenarios(LocalCluster kafka) throws Exception {
    runScenarios(kafka, EnumSet.complementOf(SAMPLE_SCENARIOS));
  }

  @Test
  @Tag("acceptance")
  void shouldIsolateOtherVirtualClusterFromAttackOnMemoryAndCpu(LocalCluster kafka)
      throws Exception {
    // The attack would overload the shared cluster.
    var config = LocalClusterConfig.combined(1).withProperty("socket.listen.backlog.size", "4096");
    try (var attackedKafka = LocalCluster.start(config);
        var topic = new LargeTopic(attackedKafka)) {
      runResourceAttack(kafka, attackedKafka, topic.name(), false);
      runResourceAttack(
          kafka, attackedKafka, topic.name().substring(LargeTopic.PREFIX.length()), true);
    }
  }

  private void runScenarios(LocalCluster kafka, Set<AbuseScenario> scenarios) throws Exception {
    var certificate = TestCertificateAuthority.create("abuse").issue("gateway", "ip:127.0.0.1");
    certificate.writeCertificateChain(dir.resolve("gateway.crt"));
    certificate.writePrivateKey(dir.resolve("gateway.key"));
    var tls = "tls: { key: { certificateFile: gateway.crt, privateKeyFile: gateway.key } }";
    var limits =
        "limits: { maxFrameSize: 40MiB, maxConnections: %d, maxInFlightRequests: 16 }"
            .formatted(AbuseScenario.MAX_CONNECTIONS);
    try (var broker = new FaultyBroker();
        var topic = new LargeTopic(kafka)) {
      var plaintext = new VirtualCluster("plaintext", kafka.bootstrapServers(), limits, "");
      var secured = new VirtualCluster("secured", kafka.bootstrapServers(), limits, tls);
      var faulty = new VirtualCluster("faulty", broker.endpoint().toString(), limits, "");
      var unreachable =
          new VirtualCluster("unreachable", "127.0.0.1:" + FreePorts.allocate(), limits, "");
      var targets =
          new AbuseTargets(
              plaintext.endpoint(0),
              secured.endpoint(0),
              faulty.endpoint(0),
              unreachable.endpoint(0),
              plaintext.endpoint(topic.leaderId()),
              topic.name());
      try (var harness =
          new AbuseTestHarness(
              dir,
              "-Dio.netty.leakDetection.level=paranoid",
              // Ends the connections whose broker never responds.
              "network: { proxy: { partialFrameTimeout: 5s } }\n",
              VirtualCluster.healthy(kafka.bootstrapServers(), ""),
              plaintext,
              secured,
              faulty,
              unreachable)) {
        harness.assertNoImpact(
            awaitLoad -> {
              for (var scenario : scenarios) {
                System.out.println("Starting " + scenario);
                try (var client = scenario.start(targets, broker)) {
                  awaitThat(scenario + " has connected", client::hasOpenedEnoughConnections);
                  awaitLoad.run();
                }
                harness.awaitAbusiveConnectionsClosed();
              }
            });
        harness.assertNoBufferLeaks();
      }
    }
  }

  /**
   * Attacks a proxy that would run out of memory if it buffered what the attacker demands.
   *
   * @param tenants whether both virtual clusters use {@code TopicPrefix}, which checks patterns and
   *     buffers Fetch responses; otherwise responses are streamed
   */
  private void runResourceAttack(
      LocalCluster kafka, LocalCluster attackedKafka, String topic, boolean tenants)
      throws Exception {
    var settings =
        """
        network: { proxy: { unauthenticatedIdleTimeout: 10m, partialFrameTimeout: 10m, connectTimeout: 10m } }
        filterDefinitions:
          - { name: validation, type: ProduceValidation }
          - { name: healthy, type: TopicPrefix, config: { prefix: "healthy-" } }
          - { name: attacked, type: TopicPrefix, config: { prefix: "%s" } }
        """
            .formatted(LargeTopic.PREFIX);
    var healthy =
        VirtualCluster.healthy(kafka.bootstrapServers(), tenants ? "filters: [ healthy ]" : "");
    var attacked =
        new VirtualCluster(
            "attacked",
            attackedKafka.bootstrapServers(),
            tenants ? "filters: [ validation, attacked ]" : "filters: [ validation ]",
            "");
    try (var attack = new ResourceAttack(attacked.endpoint(1), topic);
        var harness = new AbuseTestHarness(dir, "-Xmx512m", settings, healthy, attacked)) {
      harness.assertNoImpact(
          awaitLoad -> {
            attack.sendBombs();
            awaitThat("a bomb of each codec is rejected", attack::isEveryCodecRejected);
            if (tenants) {
              attack.sendPatterns();
              awaitThat("a pattern is answered", attack::isPatternAnswered);
            }
            attack.holdMemory();
            awaitThat(
                "every reader has sent its request",
                () ->
                    harness.metric("sluice_requests_total{api=\"Fetch\"", attacked)
                        >= ResourceAttack.READERS);
            awaitThat(
                "the memory budget is used up",
                () ->
                    harness.metric("sluice_limit_reached_total{limit=\"maxMemory\"", attacked) > 0);
            for (int i = 0; i < 10; i++) {
              awaitLoad.run();
            }

            assertThat(harness.metric("sluice_client_connections", attacked))
                .isGreaterThanOrEqualTo(ResourceAttack.READERS + ResourceAttack.UNFINISHED_FRAMES);
          });
    }
  }

  private static void awaitThat(String description, Callable<Boolean> condition) {
    await(description)
        .atMost(AbuseTestHarness.TIMEOUT)
        .pollInterval(Duration.ofMillis(250))
        .until(condition);
  }
}
