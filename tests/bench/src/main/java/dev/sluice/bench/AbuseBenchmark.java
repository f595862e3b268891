// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench;

import dev.sluice.bench.process.OwnedProcess;
import dev.sluice.localcluster.LocalCluster;
import dev.sluice.localcluster.config.LocalClusterConfig;
import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.localcluster.ports.KafkaSockets;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Executors;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.common.message.ApiVersionsRequestData;

/** Measures the request latency of one virtual cluster while another is abused. */
public final class AbuseBenchmark {

  private static final int REQUESTS_PER_SECOND = 500;
  private static final int ATTACKERS = 4;
  private static final int SOCKETS_PER_ATTACKER = 50;
  private static final long ATTACK_PAUSE_NANOS = 5_000_000;
  private static final int CONNECT_ATTEMPTS = 600;

  private enum Attack {
    NONE,
    GARBAGE,
    CONNECTION_RESETS,
    PARTIAL_REQUESTS,
    UNREAD_RESPONSES
  }

  private AbuseBenchmark() {}

  /** Runs the benchmark. The arguments are the path of {@code sluice} and the seconds per phase. */
  public static void main(String[] args) throws IOException, InterruptedException {
    int requests = REQUESTS_PER_SECOND * Integer.parseInt(args[1]);
    int healthyPort = FreePorts.allocateRange(2);
    int abusedPort = FreePorts.allocateRange(2);
    try (var kafka = LocalCluster.start(LocalClusterConfig.combined(1));
        var abusedKafka = LocalCluster.start(LocalClusterConfig.combined(1))) {
      var config =
          Files.writeString(
              kafka.dir().resolve("proxy.yaml"),
              "management: { port: %d }\nvirtualClusters:\n".formatted(FreePorts.allocate())
                  + virtualCluster("healthy", kafka, healthyPort)
                  + virtualCluster("abused", abusedKafka, abusedPort));
      var command = List.of(args[0], "proxy", "-c", config.toString());
      try (var _ = OwnedProcess.start(command, kafka.dir().resolve("proxy.log"));
          var probe = connectWhenListening(healthyPort)) {
        System.out.println("| Attack | p50 (ms) | p99 (ms) |\n| --- | ---: | ---: |");
        for (var attack : Attack.values()) {
          var latencies = measureDuring(attack, abusedPort, probe, requests);
          System.out.printf(
              Locale.ROOT,
              "| %s | %.2f | %.2f |%n",
              attack.name().toLowerCase(Locale.ROOT).replace('_', ' '),
              latencies[requests / 2] / 1e6,
              latencies[requests * 99 / 100] / 1e6);
        }
      }
    }
  }

  private static String virtualCluster(String name, LocalCluster kafka, int port) {
    return """
      - name: %s
        targetCluster: { bootstrapServers: "%s" }
        gateways:
          - name: local
            portIdentifiesNode:
              bootstrapAddress: "127.0.0.1:%d"
              nodeIdRanges: [ { name: all, start: 1, end: 1 } ]
    """
        .formatted(name, kafka.bootstrapServers(), port);
  }

  private static SocketChannel connectWhenListening(int port)
      throws IOException, InterruptedException {
    for (int attempt = 1; attempt < CONNECT_ATTEMPTS; attempt++) {
      try {
        return connect(port);
      } catch (ConnectException _) {
        Thread.sleep(100);
      }
    }
    return connect(port);
  }

  private static SocketChannel connect(int port) throws IOException {
    return SocketChannel.open(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
  }

  private static long[] measureDuring(Attack attack, int port, SocketChannel probe, int requests)
      throws IOException {
    try (var executor = Executors.newCachedThreadPool()) {
      try {
        for (int i = 0; attack != Attack.NONE && i < ATTACKERS; i++) {
          executor.execute(() -> repeatUntilInterrupted(attack, port));
        }
        var _ = measure(probe, requests); // Warms up the JIT compiler.
        return measure(probe, requests);
      } finally {
        executor.shutdownNow();
      }
    }
  }

  /** Returns sorted nanoseconds from the scheduled send time, which avoids coordinated omission. */
  private static long[] measure(SocketChannel probe, int requests) throws IOException {
    var responses = new DataInputStream(probe.socket().getInputStream());
    var request = apiVersionsRequest();
    var nanos = new long[requests];
    long startNanos = System.nanoTime();
    for (int i = 0; i < requests; i++) {
      long dueNanos = startNanos + i * 1_000_000_000L / REQUESTS_PER_SECOND;
      LockSupport.parkNanos(dueNanos - System.nanoTime());
      probe.write(request.duplicate());
      responses.skipNBytes(responses.readInt());
      nanos[i] = System.nanoTime() - dueNanos;
    }
    Arrays.sort(nanos);
    return nanos;
  }

  private static ByteBuffer apiVersionsRequest() {
    var request =
        new ApiVersionsRequestData().setClientSoftwareName("bench").setClientSoftwareVersion("1");
    return ByteBuffer.wrap(KafkaSockets.encode(request, (short) 3, 0));
  }

  private static void repeatUntilInterrupted(Attack attack, int port) {
    var request = apiVersionsRequest();
    var open = new ArrayDeque<SocketChannel>();
    while (!Thread.currentThread().isInterrupted()) {
      try {
        open.add(connect(port));
        if (open.size() > SOCKETS_PER_ATTACKER) {
          open.remove().close();
        }
        abuse(attack, open.getLast(), request);
      } catch (IOException _) {
        // The proxy may close the connection of an attacker.
      }
      LockSupport.parkNanos(ATTACK_PAUSE_NANOS);
    }
    try {
      for (var channel : open) {
        channel.close();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static void abuse(Attack attack, SocketChannel channel, ByteBuffer request)
      throws IOException {
    switch (attack) {
      case NONE -> {}
      case GARBAGE -> channel.write(ByteBuffer.allocate(100).putInt(0, -1));
      case CONNECTION_RESETS -> channel.setOption(StandardSocketOptions.SO_LINGER, 0).close();
      case PARTIAL_REQUESTS -> channel.write(request.slice(0, request.limit() / 2));
      case UNREAD_RESPONSES -> {
        for (int i = 0; i < 10; i++) {
          channel.write(request.duplicate());
        }
      }
    }
  }
}
