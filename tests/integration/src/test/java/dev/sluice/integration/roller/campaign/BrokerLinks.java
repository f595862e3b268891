// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.roller.campaign;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Relays the inter-broker listeners, so that the link from a follower to a leader can be broken.
 */
final class BrokerLinks implements AutoCloseable {

  /**
   * The client ID of a replica fetcher (BrokerBlockingSender). Other clients are never affected.
   */
  private static final Pattern FETCHER = Pattern.compile("broker-(\\d+)-fetcher");

  private final ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor();
  private final CountDownLatch closed = new CountDownLatch(1);
  private final Map<Integer, Instant> firstFetchTimes = new ConcurrentHashMap<>();
  private volatile Rules rules = _ -> Optional.of(Duration.ZERO);

  /** A link, and for how long the leader's current process has had followers. */
  record Link(int leaderId, int followerId, Duration sinceFirstFetch) {}

  interface Rules {
    /** Returns how long each response takes, or empty if the link is cut. */
    Optional<Duration> delayOf(Link link);
  }

  void apply(Rules newRules) {
    rules = newRules;
  }

  /** Relays to a broker's port, and returns the port to advertise instead. */
  int relay(int brokerId, int brokerPort) throws IOException {
    var server = new ServerSocket(0, 0, InetAddress.getLoopbackAddress());
    threads.execute(() -> accept(server, brokerId, brokerPort));
    return server.getLocalPort();
  }

  void onNewProcess(int brokerId) {
    firstFetchTimes.remove(brokerId);
  }

  private void accept(ServerSocket server, int brokerId, int brokerPort) {
    try (server) {
      while (true) {
        Socket client = server.accept();
        threads.execute(() -> serve(client, brokerId, brokerPort));
      }
    } catch (IOException _) {
      // Closing the relay interrupts this thread.
    }
  }

  private void serve(Socket client, int leaderId, int brokerPort) {
    try (client;
        var broker = new Socket(InetAddress.getLoopbackAddress(), brokerPort)) {
      client.setTcpNoDelay(true);
      broker.setTcpNoDelay(true);
      byte[] first = readFrame(client);
      Matcher fetcher = FETCHER.matcher(new String(first, StandardCharsets.ISO_8859_1));
      boolean isFetcher = fetcher.find();
      // A fetch request alone would let the follower back into the ISR, so it must not arrive.
      if (isFetcher && !awaitLink(leaderId, Integer.parseInt(fetcher.group(1)))) {
        return;
      }
      broker.getOutputStream().write(first);
      threads.execute(() -> copyRequests(client, broker));
      while (true) {
        byte[] response = readFrame(broker);
        if (isFetcher && !awaitLink(leaderId, Integer.parseInt(fetcher.group(1)))) {
          return;
        }
        client.getOutputStream().write(response);
      }
    } catch (IOException | InterruptedException _) {
      // Either side has closed its connection.
    }
  }

  /** Returns false if the link is cut. */
  private boolean awaitLink(int leaderId, int followerId) throws InterruptedException {
    Instant firstFetch = firstFetchTimes.computeIfAbsent(leaderId, _ -> Instant.now());
    var link = new Link(leaderId, followerId, Duration.between(firstFetch, Instant.now()));
    Optional<Duration> delay = rules.delayOf(link);
    return delay.isPresent() && !closed.await(delay.get().toMillis(), TimeUnit.MILLISECONDS);
  }

  private static void copyRequests(Socket client, Socket broker) {
    try (broker) {
      client.getInputStream().transferTo(broker.getOutputStream());
    } catch (IOException _) {
      // Either side has closed its connection.
    }
  }

  private static byte[] readFrame(Socket socket) throws IOException {
    var in = new DataInputStream(socket.getInputStream());
    int size = in.readInt();
    if (size < 0 || size > 100 << 20) {
      throw new IOException("Not a Kafka frame, but perhaps a probe for TLS");
    }
    byte[] frame = ByteBuffer.allocate(Integer.BYTES + size).putInt(size).array();
    in.readFully(frame, Integer.BYTES, size);
    return frame;
  }

  @Override
  public void close() {
    closed.countDown();
    threads.shutdownNow();
  }
}
