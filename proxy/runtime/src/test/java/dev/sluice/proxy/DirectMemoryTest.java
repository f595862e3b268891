package dev.sluice.proxy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.Socket;
import java.time.Duration;
import java.util.ArrayList;
import org.junit.jupiter.api.Test;

/** Tests a forked proxy with little direct memory. */
class DirectMemoryTest {

  private static final int LARGE = 32 << 20;
  private static final int LARGE_ID = 1_000;
  private static final int READERS = 32;

  /** Less than the proxy would buffer for all stalled readers. */
  private static final String MOST = "-XX:MaxDirectMemorySize=16m";

  private static final int SMALL_BUFFER = 64 * 1024;
  private static final Duration PATIENCE = Duration.ofSeconds(60);

  @Test
  void when_no_memory_for_bytes_is_left_connections_are_cut_and_the_process_goes_on()
      throws Exception {
    var answer = Frames.answer(LARGE_ID, LARGE);
    var readers = new ArrayList<Peer>();
    try (var broker = new StubBroker(client -> serve(client, answer));
        var proxy = ChildProxy.before(broker, ":", "-Xmx128m", MOST)) {
      for (int i = 0; i < READERS; i++) {
        var socket = new Socket();
        socket.setReceiveBufferSize(SMALL_BUFFER);
        var reader = Peer.connect(proxy.bootstrap(), socket);
        readers.add(reader);
        ask(reader);
      }
      proxy.awaitLine("no memory was left for its bytes");
      for (var one : readers) {
        one.leave();
      }
      // Retries, because the proxy may not have released the memory yet.
      await().atMost(PATIENCE).ignoreExceptions().untilAsserted(() -> comeAndGo(proxy));
    } finally {
      for (var one : readers) {
        one.close();
      }
    }
  }

  private static void ask(Peer reader) {
    try {
      reader.write(Frames.heartbeat(LARGE_ID));
    } catch (IOException cut) {
      // The proxy is already out of memory and has closed the connection.
    }
  }

  private static void comeAndGo(ChildProxy proxy) throws IOException {
    try (var late = proxy.connect()) {
      late.write(Frames.heartbeat(1));
      assertThat(late.frame()).isEqualTo(Frames.echoed(Frames.heartbeat(1)));
    }
  }

  private static void serve(Peer client, byte[] answer) throws IOException {
    for (var frame = client.tryFrame(); frame.isPresent(); frame = client.tryFrame()) {
      boolean isLarge = Frames.correlationIdOfRequest(frame.get()) == LARGE_ID;
      client.write(isLarge ? answer : Frames.echoed(frame.get()));
    }
  }
}
