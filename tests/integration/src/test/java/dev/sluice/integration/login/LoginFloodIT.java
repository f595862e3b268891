// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.login;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.fixture.KafkaVersion;
import dev.sluice.integration.fixture.RawKafkaClient;
import dev.sluice.integration.fixture.SecuredCluster;
import dev.sluice.integration.fixture.SharedSecuredClusters;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.LoopbackAliases;
import dev.sluice.proxy.protocol.Endpoint;
import java.io.IOException;
import java.nio.file.Path;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.apache.kafka.common.protocol.Errors;
import org.awaitility.Awaitility;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Floods a gateway with wrong PLAIN passwords, each of which costs thousands of hashes. */
@ExtendWith(SharedSecuredClusters.Extension.class)
@Tag("acceptance")
class LoginFloodIT {

  private static final int ATTACKERS = 64;
  private static final int REJECTIONS = 100;
  private static final int MIN_ROUNDS = 10;

  private final AtomicInteger rejections = new AtomicInteger();
  private volatile boolean stopped;

  @Test
  void shouldServeOtherClusterAndOtherAddress(
      SharedSecuredClusters clusters, @TempDir Path directory) throws Exception {
    assumeTrue(LoopbackAliases.exist(), LoopbackAliases.SKIP_REASON);
    var cluster = clusters.get(KafkaVersion.V4_4);
    int otherPort = FreePorts.allocateRange(4);
    try (var proxy = new LoginProxy(directory, "alice")) {
      proxy.writeLogin("app.properties", "PLAIN", cluster.newUser(), SecuredCluster.PASSWORD);
      proxy.configure(
          LoginProxy.USERS_FILE,
          LoginProxy.target(cluster, SharedSecuredClusters.PLAIN_LISTENER),
          "{ users: [alice], propertiesFile: app.properties }");
      proxy.addVirtualCluster(
          """
          - name: other
            targetCluster: { bootstrapServers: '%s' }
            gateways: [{ name: plain, portIdentifiesNode: %s }]
          """
              .formatted(cluster.kafka().bootstrapServers(), LoginProxy.ports(otherPort)));
      proxy.start(Map.of("SLUICE_LOG_LEVEL", "INFO"));
      proxy.awaitReady("other");
      try (var other = new RawKafkaClient(new Endpoint("127.0.0.1", otherPort));
          var executor = Executors.newCachedThreadPool()) {
        measure("Before the flood", proxy, other, () -> true);
        var attackers =
            Stream.generate(() -> CompletableFuture.runAsync(() -> attack(proxy), executor))
                .limit(ATTACKERS)
                .toList();
        try {
          Awaitility.await().atMost(JavaClients.TIMEOUT).until(() -> rejections.get() > 0);
          measure(
              "During the flood",
              proxy,
              other,
              () ->
                  rejections.get() >= REJECTIONS
                      || attackers.stream().anyMatch(CompletableFuture::isDone));
        } finally {
          stopped = true;
        }
        attackers.forEach(CompletableFuture::join);
      }
    }
  }

  /** Guesses the password of the real user, who must not be locked out by that. */
  private void attack(LoginProxy proxy) {
    while (!stopped) {
      try (var client = proxy.connect("127.0.0.2", proxy.bootstrap().port())) {
        assertThat(LoginProxy.logIn(client, "alice", "guess"))
            .isEqualTo(Errors.SASL_AUTHENTICATION_FAILED);
        rejections.incrementAndGet();
      } catch (IOException _) {
        // The proxy may close the connection of an attacker.
      }
    }
  }

  private static void measure(
      String phase, LoginProxy proxy, RawKafkaClient other, BooleanSupplier enough)
      throws IOException {
    var requests = new LongSummaryStatistics();
    var logins = new LongSummaryStatistics();
    while (logins.getCount() < MIN_ROUNDS || !enough.getAsBoolean()) {
      long startNanos = System.nanoTime();
      LoginProxy.assertServed(other);
      long servedNanos = System.nanoTime();
      proxy.connectAs("alice").close();
      requests.accept(servedNanos - startNanos);
      logins.accept(System.nanoTime() - servedNanos);
    }
    System.out.printf(
        "%s: request to another virtual cluster %s; login from another address %s%n",
        phase, format(requests), format(logins));
  }

  private static String format(LongSummaryStatistics nanos) {
    return "%.0f ms (max %.0f ms)".formatted(nanos.getAverage() / 1e6, nanos.getMax() / 1e6);
  }
}
