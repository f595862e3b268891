// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.listener;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.runtime.ForkedProxy;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a forked proxy with a low limit on open files. */
@Tag("integration")
class FileDescriptorExhaustionTest {

  /** Enough for the JVM and a few dozen connections. */
  private static final int MAX_OPEN_FILES = 160;

  @Test
  void shouldPauseAcceptingAndRecoverWhenOutOfFileDescriptors() throws Exception {
    var clients = new ArrayList<TestSocket>();
    try (var broker = StubBroker.echo();
        var proxy = ForkedProxy.start(broker, "ulimit -n " + MAX_OPEN_FILES, "-Xmx128m");
        var existingClient = proxy.connect()) {
      assertRoundTrip(existingClient, 1);
      while (clients.size() < MAX_OPEN_FILES) {
        clients.add(proxy.connect());
      }
      proxy.awaitLine("Cannot accept connections");
      assertRoundTrip(existingClient, 2);
      for (var client : clients) {
        client.disconnect();
      }
      // Retries, because the proxy may not have a descriptor for the broker connection yet.
      await().ignoreExceptions().untilAsserted(() -> assertNewClientIsServed(proxy));
      assertRoundTrip(existingClient, 4);
    } finally {
      for (var client : clients) {
        client.close();
      }
    }
  }

  private static void assertNewClientIsServed(ForkedProxy proxy) throws IOException {
    try (var newClient = proxy.connect()) {
      assertRoundTrip(newClient, 3);
    }
  }

  private static void assertRoundTrip(TestSocket client, int id) throws IOException {
    client.write(KafkaFrames.heartbeat(id));
    assertThat(client.readFrame()).isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(id)));
  }
}
