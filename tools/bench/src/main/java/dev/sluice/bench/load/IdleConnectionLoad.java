package dev.sluice.bench.load;

import dev.sluice.bench.stub.StubFrames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;

/** Holds idle connections. Each sends one request first, so that the variant connects upstream. */
final class IdleConnectionLoad {

  private static final int READ_BYTES = 1024;
  private static final long TIMEOUT_MS = 30_000;

  /** Below a broker's default listen backlog of 50. One at a time would take minutes. */
  private static final int BATCH_SIZE = 40;

  private final List<SocketChannel> connections = new ArrayList<>();

  /** Opens connections until the total reaches {@code count}. */
  void open(String address, int count) throws IOException {
    while (connections.size() < count) {
      int first = connections.size();
      while (connections.size() < Math.min(count, first + BATCH_SIZE)) {
        connections.add(SocketChannel.open(HostPorts.parse(address)));
        StubFrames.sendApiVersions(connections.getLast());
      }
      for (var channel : connections.subList(first, connections.size())) {
        StubFrames.skipFrame(channel);
      }
    }
  }

  /**
   * Sends a slow request on {@code count} connections, then closes every connection at EOF or after
   * a timeout. The result holds the {@link System#nanoTime} of the last response, which is
   * comparable across processes on Linux.
   */
  LoadResult awaitDrain(int count) throws IOException {
    var stopwatch = CpuStopwatch.start(0);
    try (var selector = Selector.open()) {
      for (var channel : connections) {
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ);
      }
      for (var channel : connections.subList(0, count)) {
        channel.write(StubFrames.slowRequest());
      }
      return stopwatch.stop().withExtraValues((double) readUntilClosed(selector));
    } finally {
      close();
    }
  }

  /** Returns the time of the last read. */
  private long readUntilClosed(Selector selector) throws IOException {
    var buffer = ByteBuffer.allocateDirect(READ_BYTES);
    long lastResponseNanos = System.nanoTime();
    int open = connections.size();
    while (open > 0 && selector.select(TIMEOUT_MS) > 0) {
      for (var key : selector.selectedKeys()) {
        if (((SocketChannel) key.channel()).read(buffer.clear()) >= 0) {
          lastResponseNanos = System.nanoTime();
        } else {
          key.channel().close();
          open--;
        }
      }
      selector.selectedKeys().clear();
    }
    return lastResponseNanos;
  }

  LoadResult close() throws IOException {
    var stopwatch = CpuStopwatch.start(0);
    for (var channel : connections) {
      channel.close();
    }
    connections.clear();
    return stopwatch.stop();
  }
}
