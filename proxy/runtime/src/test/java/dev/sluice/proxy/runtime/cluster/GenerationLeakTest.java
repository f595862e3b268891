// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.ProxyFixture;
import dev.sluice.proxy.runtime.ProxyOperations;
import dev.sluice.proxy.runtime.StubBroker;
import io.micrometer.core.instrument.Meter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that replaced generations release their sockets, threads and meters. */
@Tag("integration")
class GenerationLeakTest {

  private static final Path OPEN_FILES = Path.of("/proc/self/fd");

  @Test
  void shouldNotLeakAcrossGenerations() throws IOException {
    int generations = 6;
    try (var broker = StubBroker.echo();
        var proxy = ProxyFixture.serving(broker)) {
      int initialPort = proxy.bootstrap().port();
      int otherPort = FreePorts.allocateRange(ProxyFixture.NODES + 1);
      handOver(proxy, broker, otherPort);
      handOver(proxy, broker, initialPort);
      var meterIds = meterIds(proxy);
      long threadCount = threadCount();
      long socketCount = socketCountWhenIdle(proxy);
      for (int i = 0; i < generations; i++) {
        handOver(proxy, broker, i % 2 == 0 ? otherPort : initialPort);
      }
      assertThat(proxy.status().lifecycle().generation()).isEqualTo(generations + 3);
      assertThat(meterIds(proxy)).isEqualTo(meterIds);
      assertThat(threadCount()).isEqualTo(threadCount);
      await().untilAsserted(() -> assertThat(socketCount()).isLessThanOrEqualTo(socketCount));
    }
  }

  /** Moves the virtual cluster to other ports while one client is connected. */
  private static void handOver(ProxyFixture proxy, StubBroker broker, int firstPort)
      throws IOException {
    try (var client = proxy.connect()) {
      client.write(KafkaFrames.heartbeat(1));
      client.readFrame();
      ProxyOperations.switchTo(
          proxy,
          ProxyFixture.clusterConfig(ProxyFixture.NAME, broker.endpoint(), firstPort),
          SwitchMode.HANDOVER);
      assertThat(client.readToEnd()).isEmpty();
    }
    ProxyOperations.awaitReloadComplete(proxy);
  }

  private static Set<Meter.Id> meterIds(ProxyFixture proxy) {
    return proxy.registry().getMeters().stream().map(Meter::getId).collect(Collectors.toSet());
  }

  private static long threadCount() {
    return Thread.getAllStackTraces().keySet().stream()
        .filter(thread -> thread.getName().startsWith("sluice-"))
        .count();
  }

  private static long socketCountWhenIdle(ProxyFixture proxy) throws IOException {
    proxy.awaitNoConnections();
    return socketCount();
  }

  private static long socketCount() throws IOException {
    try (var files = Files.list(OPEN_FILES)) {
      return files.filter(GenerationLeakTest::isSocket).count();
    }
  }

  private static boolean isSocket(Path file) {
    try {
      return Files.readSymbolicLink(file).toString().startsWith("socket:");
    } catch (IOException e) {
      return false; // The descriptor was closed after it was listed.
    }
  }
}
