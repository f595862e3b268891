// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import dev.sluice.localcluster.ports.FreePorts;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MetadataProbeCodec;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.Arrays;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * A server on a free port that runs a script for each connection. Use it for byte-level tests;
 * tests of Kafka's behavior need real brokers.
 */
public final class StubBroker implements AutoCloseable {

  /** Serves one connection, which is closed when the script returns. */
  @FunctionalInterface
  public interface Script {
    void serve(TestSocket client) throws IOException, InterruptedException;
  }

  private final ServerSocket serverSocket;
  private final Thread acceptor;
  private final Script script;
  private final Script discoveryScript;
  private final Set<TestSocket> connections = ConcurrentHashMap.newKeySet();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final AtomicInteger connectionCount = new AtomicInteger();
  private final AtomicInteger probeCount = new AtomicInteger();
  private final CountDownLatch closed = new CountDownLatch(1);
  private volatile CountDownLatch probeGate = new CountDownLatch(0);
  private volatile boolean hung;

  /** Advertises itself as every node, without a cluster ID. */
  public StubBroker(Script script) {
    this(script, StubBroker::advertiseSelf);
  }

  /** A discovery script that shows only that the listener does not require SASL. */
  public static void advertiseNothing(TestSocket client) throws IOException {
    client.write(
        KafkaFrames.response(
            ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, new MetadataResponseData()));
  }

  static void advertiseSelf(TestSocket client) throws IOException {
    var metadata = new MetadataResponseData();
    for (int node = 1; node <= ProxyFixture.NODES; node++) {
      metadata
          .brokers()
          .add(
              new MetadataResponseBroker()
                  .setNodeId(node)
                  .setHost("127.0.0.1")
                  .setPort(client.socket().getLocalPort()));
    }
    client.write(KafkaFrames.response(ApiKeys.METADATA, MetadataProbeCodec.VERSION, 0, metadata));
  }

  public StubBroker(Script script, Script discoveryScript) {
    this(bind(), script, discoveryScript);
  }

  /** Takes ownership of the server socket. */
  public StubBroker(ServerSocket serverSocket, Script script, Script discoveryScript) {
    this.script = script;
    this.discoveryScript = discoveryScript;
    this.serverSocket = serverSocket;
    acceptor = Thread.ofPlatform().daemon().name("stub-broker").start(this::accept);
  }

  private static ServerSocket bind() {
    try {
      return new ServerSocket(FreePorts.allocate(), 100, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a broker that responds to each request with its correlation ID and its bytes. */
  public static StubBroker echo() {
    return new StubBroker(StubBroker::echo);
  }

  /** Like {@link #echo()}, for a broker that reports a cluster ID on every connection. */
  public static StubBroker echo(String clusterId) {
    var lookup = bytesOf(MetadataProbeCodec::metadataRequest);
    var metadata =
        KafkaFrames.response(
            ApiKeys.METADATA,
            MetadataProbeCodec.VERSION,
            0,
            new MetadataResponseData().setClusterId(clusterId));
    Script script =
        client -> {
          for (var frame = client.tryReadFrame();
              frame.isPresent();
              frame = client.tryReadFrame()) {
            client.write(
                Arrays.equals(frame.get(), lookup)
                    ? metadata
                    : KafkaFrames.echoResponse(frame.get()));
          }
        };
    return new StubBroker(script, client -> script.serve(client.write(metadata)));
  }

  public static void echo(TestSocket client) throws IOException {
    for (var frame = client.tryReadFrame(); frame.isPresent(); frame = client.tryReadFrame()) {
      client.write(KafkaFrames.echoResponse(frame.get()));
    }
  }

  public Endpoint endpoint() {
    return new Endpoint("127.0.0.1", serverSocket.getLocalPort());
  }

  /** Returns the number of connections served, excluding discovery and health probes. */
  public int connectionCount() {
    return connectionCount.get();
  }

  /** Returns the number of health probes that got a response. */
  public int probeCount() {
    return probeCount.get();
  }

  /** Sets whether new connections are accepted but get no response, as with a stopped process. */
  public void setHung(boolean hung) {
    this.hung = hung;
  }

  /** Withholds probe responses, so that a proxy with several bootstrap servers keeps connecting. */
  public StubBroker holdProbes() {
    probeGate = new CountDownLatch(1);
    return this;
  }

  public void releaseProbes() {
    probeGate.countDown();
  }

  /** Returns once connections are refused. A socket listens until its {@code accept} has ended. */
  public void stopAccepting() throws IOException {
    serverSocket.close();
    try {
      acceptor.join();
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** Returns the first exception thrown by a script, or null. */
  public @Nullable Throwable failure() {
    return failures.peek();
  }

  private void accept() {
    while (true) {
      try {
        var client = new TestSocket(serverSocket.accept());
        connections.add(client);
        Thread.ofVirtual().start(() -> run(client));
      } catch (IOException e) {
        return; // The server socket was closed.
      }
    }
  }

  private void run(TestSocket client) {
    try (client) {
      serve(client);
    } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
      failures.add(e);
    } finally {
      connections.remove(client);
    }
  }

  private void serve(TestSocket client) throws IOException, InterruptedException {
    if (hung) {
      client.readToEnd();
    } else if (client.skipIfNext(bytesOf(MetadataProbeCodec::healthRequest))) {
      probeGate.await();
      probeCount.incrementAndGet();
      client.write(KafkaFrames.response(ApiKeys.API_VERSIONS, 0, 0, new ApiVersionsResponseData()));
      client.awaitData(); // Kafka leaves it to the prober to close the connection.
    } else if (client.skipIfNext(bytesOf(MetadataProbeCodec::metadataRequest))) {
      discoveryScript.serve(client);
    } else {
      connectionCount.incrementAndGet();
      script.serve(client);
    }
  }

  private static byte[] bytesOf(Function<ByteBufAllocator, ByteBuf> request) {
    var frame = request.apply(UnpooledByteBufAllocator.DEFAULT);
    var bytes = new byte[frame.readableBytes()];
    frame.readBytes(bytes);
    frame.release();
    return bytes;
  }

  void awaitClose() throws InterruptedException {
    closed.await();
  }

  @Override
  public void close() throws IOException {
    closed.countDown();
    releaseProbes();
    stopAccepting();
    for (var client : connections) {
      client.close();
    }
  }
}
