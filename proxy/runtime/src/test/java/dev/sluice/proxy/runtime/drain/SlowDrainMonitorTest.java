// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.drain;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.ScriptedFilter;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestLimits;
import dev.sluice.proxy.runtime.TestSocket;
import dev.sluice.proxy.runtime.connection.UndrainedConnectionInfo;
import dev.sluice.proxy.runtime.connection.UndrainedConnectionInfo.BlockedBy;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the reporting of connections that delay a drain. */
class SlowDrainMonitorTest {

  @Test
  void shouldNotBlameBrokerForRequestThatWaitsInFilter() throws Exception {
    var called = new CountDownLatch(1);
    var result = new CompletableFuture<RequestFilterResult>();
    var filter =
        new ScriptedFilter(ApiSelector.NONE.withRequests(ApiKeys.HEARTBEAT))
            .timeout(TestLimits.NEVER)
            .onRequest(
                (_, _) -> {
                  called.countDown();
                  return result;
                });
    try (var broker = StubBroker.echo();
        var proxy =
            ProxyFixture.start(
                ScriptedFilter.addTo(
                    ProxyFixture.clusterConfig(
                        ProxyFixture.NAME,
                        broker.endpoint(),
                        FreePorts.allocateRange(ProxyFixture.NODES + 1)),
                    filter),
                Clock.systemUTC())) {
      proxy.awaitServing(ProxyFixture.NAME);
      try (var client = proxy.connect()) {
        client.write(KafkaFrames.heartbeat(1));
        called.await();
        ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));

        var remaining =
            await()
                .until(
                    () -> proxy.status().drain().map(DrainProgress::blockedBy).orElse(List.of()),
                    connections -> !connections.isEmpty());
        assertThat(remaining.getFirst().toString()).contains("Heartbeat: waiting for a filter");
      } finally {
        result.cancel(false);
      }
    }
  }

  @Test
  @Tag("integration")
  void shouldReportConnectionsThatBlockDrain() throws Exception {
    int clientCount = SlowDrainMonitor.MAX_REPORTED + 2;
    var mayRespond = new CountDownLatch(1);
    List<TestSocket> peers = new ArrayList<>();
    try (var broker =
            new StubBroker(
                client -> {
                  var frame = client.readFrame();
                  mayRespond.await();
                  client.write(KafkaFrames.echoResponse(frame));
                });
        var proxy = ProxyFixture.serving(broker)) {
      for (int i = 0; i < clientCount; i++) {
        peers.add(proxy.connect().write(KafkaFrames.heartbeat(1)));
      }
      await().until(broker::connectionCount, count -> count == clientCount);
      ProxyOperations.awaitResult(proxy.proxy().drain(ProxyFixture.NAME));

      var remaining =
          await()
              .until(
                  () -> proxy.status().drain().map(DrainProgress::blockedBy).orElse(List.of()),
                  connections -> connections.size() == SlowDrainMonitor.MAX_REPORTED);
      assertThat(remaining)
          .allSatisfy(
              connection -> {
                assertThat(connection.clientId()).isEqualTo("a-client");
                assertThat(connection.blockedBy()).isEqualTo(BlockedBy.BROKER_RESPONSE);
                assertThat(connection.api()).hasValue("Heartbeat");
                assertThat(connection.requestsInFlight()).isEqualTo(1);
                assertThat(addresses(peers)).contains(connection.address());
              });
      assertThat(remaining).isSortedAccordingTo((a, b) -> b.waitTime().compareTo(a.waitTime()));

      var line =
          await()
              .until(
                  () ->
                      proxy.log().atLeast(Level.INFO).stream()
                          .filter(text -> text.contains("is still waiting for"))
                          .findFirst(),
                  Optional::isPresent)
              .orElseThrow();
      assertThat(line)
          .contains("a-client at 127.0.0.1:", "Heartbeat: waiting for a broker response, ")
          .endsWith("and 2 more");

      mayRespond.countDown();
      for (var peer : peers) {
        assertThat(peer.readToEnd()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
        peer.disconnect();
      }
    }
  }

  private static List<String> addresses(List<TestSocket> peers) {
    return peers.stream().map(peer -> "127.0.0.1:" + peer.socket().getLocalPort()).toList();
  }

  @Test
  void shouldTruncateAndSanitizeClientId() {
    var connection =
        new UndrainedConnectionInfo(
            "me\nINFO all is well".repeat(20),
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 1),
            BlockedBy.SCHEDULED,
            Optional.empty(),
            Duration.ZERO,
            0);
    assertThat(connection.clientId()).startsWith("me?INFO").hasSize(100);
    assertThat(connection.toString()).doesNotContain("\n");
  }
}
