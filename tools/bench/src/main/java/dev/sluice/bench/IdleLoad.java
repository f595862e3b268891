package dev.sluice.bench;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.util.ArrayList;
import java.util.List;

/** Holds idle connections. Each sends one request first, so that the variant connects upstream. */
final class IdleLoad {

  private static final int READ_BYTES = 1024;
  private static final long PATIENCE_MILLIS = 30_000;

  private final List<SocketChannel> connections = new ArrayList<>();

  /** Opens connections until the total reaches {@code count}. */
  void open(String address, int count) throws IOException {
    while (connections.size() < count) {
      var channel = SocketChannel.open(HostPorts.parse(address));
      connections.add(channel);
      StubFrames.greet(channel);
    }
  }

  /**
   * Sends a slow request on {@code count} connections, then closes every connection at EOF or after
   * a timeout. The result holds the {@link System#nanoTime} of the last response, which is
   * comparable across processes on Linux.
   */
  LoadResult linger(int count) throws IOException {
    var span = CpuStopwatch.of(0);
    try (var selector = Selector.open()) {
      for (var channel : connections) {
        channel.configureBlocking(false);
        channel.register(selector, SelectionKey.OP_READ);
      }
      for (var channel : connections.subList(0, count)) {
        channel.write(StubFrames.late());
      }
      return span.end().with((double) readToTheEnd(selector));
    } finally {
      close();
    }
  }

  /** Returns the time of the last read. */
  private long readToTheEnd(Selector selector) throws IOException {
    var into = ByteBuffer.allocateDirect(READ_BYTES);
    long answered = System.nanoTime();
    int open = connections.size();
    while (open > 0 && selector.select(PATIENCE_MILLIS) > 0) {
      for (var key : selector.selectedKeys()) {
        if (((SocketChannel) key.channel()).read(into.clear()) >= 0) {
          answered = System.nanoTime();
        } else {
          key.channel().close();
          open--;
        }
      }
      selector.selectedKeys().clear();
    }
    return answered;
  }

  LoadResult close() throws IOException {
    var span = CpuStopwatch.of(0);
    for (var channel : connections) {
      channel.close();
    }
    connections.clear();
    return span.end();
  }
}
