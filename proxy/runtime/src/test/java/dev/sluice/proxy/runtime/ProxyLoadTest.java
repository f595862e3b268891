// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a forked proxy with limited memory, many connections or a full log disk. */
@Tag("integration")
class ProxyLoadTest {

  private static final int LARGE_RESPONSE_BYTES = 32 << 20;
  private static final int READERS = 64;
  private static final int IDLE_CLIENTS = 10_000;
  private static final int BUSY_CLIENTS = 1_000;

  private static final int REQUESTS_PER_CLIENT = 10;

  /** The slow readers take turns reading chunks of this size. */
  private static final int READ_CHUNK_BYTES = 256 * 1024;

  /** Far less than the 2 GiB needed to buffer every response. */
  private static final long MAX_RSS_MIB = 700;

  @Test
  @Tag("acceptance")
  void shouldBoundMemoryWithSlowReadersOfLargeResponses() throws Exception {
    var response = KafkaFrames.opaqueResponse(1, LARGE_RESPONSE_BYTES);
    var clients = new ArrayList<TestSocket>();
    try (var broker = new StubBroker(client -> respondOnce(client, response));
        var proxy = ForkedProxy.start(broker, ":", "-Xmx256m")) {
      for (int i = 0; i < READERS; i++) {
        var socket = new Socket();
        socket.setReceiveBufferSize(READ_CHUNK_BYTES);
        clients.add(TestSocket.connect(proxy.bootstrap(), socket).write(KafkaFrames.heartbeat(1)));
      }
      for (int offset = 0; offset < response.length; offset += READ_CHUNK_BYTES) {
        var expected =
            Arrays.copyOfRange(
                response, offset, Math.min(response.length, offset + READ_CHUNK_BYTES));
        for (var client : clients) {
          assertThat(Arrays.equals(client.read(expected.length), expected)).isTrue();
        }
      }
      assertThat(proxy.peakRssMib()).isLessThan(MAX_RSS_MIB);
      for (var client : clients) {
        client.disconnect();
      }
    } finally {
      for (var client : clients) {
        client.close();
      }
    }
  }

  private static void respondOnce(TestSocket client, byte[] response) throws IOException {
    client.readFrame();
    client.write(response);
    client.readToEnd();
  }

  @Test
  @Tag("acceptance")
  void shouldSustainManyIdleAndBusyConnections() throws Exception {
    var idle = new ArrayList<SocketChannel>();
    try (var broker = StubBroker.echo();
        var proxy = ForkedProxy.start(broker, "ulimit -n 20000", "-Xmx512m")) {
      var address = new InetSocketAddress(proxy.bootstrap().host(), proxy.bootstrap().port());
      for (int i = 0; i < IDLE_CLIENTS; i++) {
        idle.add(SocketChannel.open(address));
      }
      runBusyClients(proxy);
      for (var channel : idle) {
        assertThat(channel.isConnected()).isTrue();
        channel.configureBlocking(false);
        assertThat(channel.read(ByteBuffer.allocate(1)))
            .as("bytes read from an idle connection")
            .isZero();
      }
      for (var channel : idle) {
        channel.close();
      }
    } finally {
      for (var channel : idle) {
        channel.close();
      }
    }
  }

  private static void runBusyClients(ForkedProxy proxy) throws Exception {
    var clients = new ArrayList<Callable<Boolean>>();
    for (int i = 0; i < BUSY_CLIENTS; i++) {
      var client = proxy.connect();
      // One at a time, so that the broker's backlog does not overflow.
      assertRoundTrip(client, 0);
      clients.add(
          () -> {
            try (client) {
              for (int id = 1; id < REQUESTS_PER_CLIENT; id++) {
                assertRoundTrip(client, id);
              }
            }
            return true;
          });
    }
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (var future : threads.invokeAll(clients)) {
        future.get();
      }
    }
  }

  private static void assertRoundTrip(TestSocket client, int id) throws IOException {
    var request = KafkaFrames.heartbeat(id);
    assertThat(client.write(request).readFrame()).isEqualTo(KafkaFrames.echoResponse(request));
  }

  @Test
  void shouldKeepServingWhenLogDiskIsFull() throws Exception {
    try (var broker = StubBroker.echo();
        var proxy = ForkedProxy.startWithLogFile(new File("/dev/full"), broker);
        var client = proxy.connect()) {
      for (int id = 0; id < 20; id++) {
        try (var malformedClient = proxy.connect()) {
          malformedClient.write(new byte[] {-1, -1, -1, -1, 0, 0, 0, 0});
          assertThat(malformedClient.readToEnd()).isEmpty();
        }
        assertRoundTrip(client, id);
      }
    }
  }
}
