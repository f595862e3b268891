package dev.sluice.proxy;

import dev.sluice.protocol.Endpoint;
import dev.sluice.protocol.MetadataProbe;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.MetadataResponseData.MetadataResponseBroker;
import org.apache.kafka.common.protocol.ApiKeys;
import org.jspecify.annotations.Nullable;

/**
 * A server on an ephemeral port that runs a script for each connection. Use it for byte-level
 * tests; tests of Kafka's behavior need real brokers.
 */
final class StubBroker implements AutoCloseable {

  /** Serves one connection, which is closed when the script returns. */
  @FunctionalInterface
  interface Script {
    void serve(Peer client) throws IOException, InterruptedException;
  }

  private final ServerSocket listening;
  private final Script script;
  private final Script whenAskedForBrokers;
  private final Set<Peer> open = ConcurrentHashMap.newKeySet();
  private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();
  private final AtomicInteger served = new AtomicInteger();
  private final CountDownLatch ended = new CountDownLatch(1);

  /** Advertises itself as every node, without a cluster ID. */
  StubBroker(Script script) {
    this(script, StubBroker::advertiseSelf);
  }

  static void advertiseSelf(Peer client) throws IOException {
    var metadata = new MetadataResponseData();
    for (int node = 1; node <= ProxyUnderTest.NODES; node++) {
      metadata
          .brokers()
          .add(
              new MetadataResponseBroker()
                  .setNodeId(node)
                  .setHost("127.0.0.1")
                  .setPort(client.socket().getLocalPort()));
    }
    client.write(Frames.response(ApiKeys.METADATA, MetadataProbe.VERSION, 0, metadata));
  }

  StubBroker(Script script, Script whenAskedForBrokers) {
    this(listening(), script, whenAskedForBrokers);
  }

  /** Takes ownership of the server socket. */
  StubBroker(ServerSocket listening, Script script, Script whenAskedForBrokers) {
    this.script = script;
    this.whenAskedForBrokers = whenAskedForBrokers;
    this.listening = listening;
    Thread.ofPlatform().daemon().name("stub-broker").start(this::accept);
  }

  private static ServerSocket listening() {
    try {
      return new ServerSocket(0, 100, InetAddress.getLoopbackAddress());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Returns a broker that responds to each request with its correlation ID and its bytes. */
  static StubBroker echo() {
    return new StubBroker(StubBroker::echo);
  }

  static void echo(Peer client) throws IOException {
    for (var frame = client.tryFrame(); frame.isPresent(); frame = client.tryFrame()) {
      client.write(Frames.echoed(frame.get()));
    }
  }

  Endpoint endpoint() {
    return new Endpoint("127.0.0.1", listening.getLocalPort());
  }

  /** Returns the number of connections served, excluding those for broker discovery. */
  int served() {
    return served.get();
  }

  void takeNobodyNew() throws IOException {
    listening.close();
  }

  /** Returns the first exception thrown by a script, or null. */
  @Nullable Throwable failure() {
    return failures.peek();
  }

  private void accept() {
    while (true) {
      try {
        var socket = listening.accept();
        Thread.ofVirtual().start(() -> serve(socket));
      } catch (IOException e) {
        return; // The server socket was closed.
      }
    }
  }

  private void serve(Socket socket) {
    try (var client = new Peer(socket)) {
      open.add(client);
      try {
        serve(client);
      } finally {
        open.remove(client);
      }
    } catch (IOException | InterruptedException | RuntimeException | AssertionError e) {
      failures.add(e);
    }
  }

  private void serve(Peer client) throws IOException, InterruptedException {
    if (client.skipIfNext(question())) {
      whenAskedForBrokers.serve(client);
    } else {
      served.incrementAndGet();
      script.serve(client);
    }
  }

  private static byte[] question() {
    var frame = MetadataProbe.frame(UnpooledByteBufAllocator.DEFAULT);
    var bytes = new byte[frame.readableBytes()];
    frame.readBytes(bytes);
    frame.release();
    return bytes;
  }

  void untilClosed() throws InterruptedException {
    ended.await();
  }

  @Override
  public void close() throws IOException {
    ended.countDown();
    listening.close();
    for (var client : open) {
      client.close();
    }
  }
}
