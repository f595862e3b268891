// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.sluice.proxy.runtime.ForkedProxy;
import dev.sluice.proxy.runtime.KafkaFrames;
import dev.sluice.proxy.runtime.StubBroker;
import dev.sluice.proxy.runtime.TestSocket;
import java.io.IOException;
import java.net.Socket;
import java.util.ArrayList;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a forked proxy with little direct memory. */
@Tag("integration")
class DirectMemoryExhaustionTest {

  private static final int LARGE_RESPONSE_BYTES = 32 << 20;
  private static final int LARGE_CORRELATION_ID = 1_000;
  private static final int READERS = 96;

  /** Less than the proxy would buffer for all stalled readers without a budget. */
  private static final String MAX_DIRECT_MEMORY_OPTION = "-XX:MaxDirectMemorySize=16m";

  private static final String OVERSIZED_BUDGET_OPTION = "-DmaxMemory=" + (1 << 30);

  private static final int SMALL_BUFFER = 64 * 1024;

  @Test
  void shouldCloseConnectionsAndRecoverWhenOutOfDirectMemory() throws Exception {
    var response = KafkaFrames.opaqueResponse(LARGE_CORRELATION_ID, LARGE_RESPONSE_BYTES);
    var readers = new ArrayList<TestSocket>();
    try (var broker = new StubBroker(client -> serve(client, response));
        var proxy =
            ForkedProxy.start(
                broker, ":", "-Xmx128m", MAX_DIRECT_MEMORY_OPTION, OVERSIZED_BUDGET_OPTION)) {
      for (int i = 0; i < READERS; i++) {
        var socket = new Socket();
        socket.setReceiveBufferSize(SMALL_BUFFER);
        var reader = TestSocket.connect(proxy.bootstrap(), socket);
        readers.add(reader);
        requestLargeResponse(reader);
      }
      proxy.awaitLine("out of buffer memory");
      for (var reader : readers) {
        reader.disconnect();
      }
      // Retries, because the proxy may not have released the memory yet.
      await().ignoreExceptions().untilAsserted(() -> assertNewClientIsServed(proxy));
    } finally {
      for (var reader : readers) {
        reader.close();
      }
    }
  }

  private static void requestLargeResponse(TestSocket reader) {
    try {
      reader.write(KafkaFrames.heartbeat(LARGE_CORRELATION_ID));
    } catch (IOException e) {
      // The proxy is already out of memory and has closed the connection.
    }
  }

  private static void assertNewClientIsServed(ForkedProxy proxy) throws IOException {
    try (var newClient = proxy.connect()) {
      newClient.write(KafkaFrames.heartbeat(1));
      assertThat(newClient.readFrame())
          .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(1)));
    }
  }

  private static void serve(TestSocket client, byte[] response) throws IOException {
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      boolean isLarge = KafkaFrames.correlationIdOfRequest(frame.get()) == LARGE_CORRELATION_ID;
      client.write(isLarge ? response : KafkaFrames.echoResponse(frame.get()));
    }
  }
}
