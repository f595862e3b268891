package dev.sluice.proxy;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.File;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests a forked proxy with limited memory, many connections or a full log disk. */
@Tag("integration")
class ProxyLoadTest {

  private static final int LARGE_RESPONSE_BYTES = 32 << 20;
  private static final int READERS = 64;
  private static final int IDLE_CLIENTS = 10_000;
  private static final int BUSY_CLIENTS = 1_000;

  /** Each busy client sends one request per interval, independently of the others. */
  private static final Duration REQUEST_INTERVAL = Duration.ofMillis(200);

  private static final int REQUESTS_PER_CLIENT = 100;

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
      long peakRssMib = proxy.peakRssMib();
      System.out.printf(
          "ProxyLoadTest: %d readers of %,d bytes: %d MiB%n",
          READERS, LARGE_RESPONSE_BYTES, peakRssMib);
      assertThat(peakRssMib).isLessThan(MAX_RSS_MIB);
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
      var latenciesNanos = runBusyClients(proxy);
      Arrays.sort(latenciesNanos);
      System.out.printf(
          "ProxyLoadTest: %,d idle, %,d busy: %,d round trips, one per client every %d ms; latency from scheduled send p50 %.1f, p99 %.1f, max %.1f ms; %d MiB%n",
          IDLE_CLIENTS,
          BUSY_CLIENTS,
          latenciesNanos.length,
          REQUEST_INTERVAL.toMillis(),
          latenciesNanos[latenciesNanos.length / 2] / 1e6,
          latenciesNanos[(int) (latenciesNanos.length * 0.99)] / 1e6,
          latenciesNanos[latenciesNanos.length - 1] / 1e6,
          proxy.peakRssMib());
      assertThat(latenciesNanos).hasSize(BUSY_CLIENTS * REQUESTS_PER_CLIENT);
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

  /** Returns each request's latency in nanoseconds, measured from its scheduled send time. */
  private static long[] runBusyClients(ForkedProxy proxy) throws Exception {
    var latenciesNanos = new ArrayList<Long>();
    try (var threads = Executors.newVirtualThreadPerTaskExecutor()) {
      var peers = new ArrayList<TestSocket>();
      for (int i = 0; i < BUSY_CLIENTS; i++) {
        peers.add(proxy.connect());
      }
      long startNanos = System.nanoTime();
      var clients = new ArrayList<Callable<List<Long>>>();
      for (int i = 0; i < BUSY_CLIENTS; i++) {
        var peer = peers.get(i);
        long firstDueNanos = startNanos + REQUEST_INTERVAL.toNanos() * i / BUSY_CLIENTS;
        clients.add(() -> sendAtFixedRate(peer, firstDueNanos));
      }
      for (var future : threads.invokeAll(clients)) {
        latenciesNanos.addAll(future.get());
      }
    }
    return latenciesNanos.stream().mapToLong(Long::longValue).toArray();
  }

  private static List<Long> sendAtFixedRate(TestSocket peer, long firstDueNanos)
      throws IOException {
    var latenciesNanos = new ArrayList<Long>();
    try (var client = peer) {
      for (int id = 0; id < REQUESTS_PER_CLIENT; id++) {
        long dueNanos = firstDueNanos + REQUEST_INTERVAL.toNanos() * id;
        for (long remainingNanos = dueNanos - System.nanoTime();
            remainingNanos > 0;
            remainingNanos = dueNanos - System.nanoTime()) {
          LockSupport.parkNanos(remainingNanos);
        }
        client.write(KafkaFrames.heartbeat(id));
        assertThat(client.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(id)));
        latenciesNanos.add(System.nanoTime() - dueNanos);
      }
    }
    return latenciesNanos;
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
        client.write(KafkaFrames.heartbeat(id));
        assertThat(client.readFrame())
            .isEqualTo(KafkaFrames.echoResponse(KafkaFrames.heartbeat(id)));
      }
    }
  }
}
