package dev.sluice.bench.load;

import dev.sluice.bench.stub.StubFrames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;

/**
 * Sends pre-encoded Produce requests over one connection with five in flight. Bypasses the Kafka
 * client so that the variant dominates the cost.
 */
final class RawProduceLoad {

  private static final int MAX_IN_FLIGHT = 5;
  private static final long WARM_UP_NANOS = 500_000_000L;
  private static final long MEASUREMENT_NANOS = 1_500_000_000L;

  private RawProduceLoad() {}

  /** Returns the numbers of measured requests and of all requests as extra values. */
  static LoadResult run(LoadRequest request) throws IOException {
    try (var channel = SocketChannel.open(HostPorts.parse(request.bootstrapServers()))) {
      channel.socket().setTcpNoDelay(true);
      StubFrames.exchangeApiVersions(channel);
      ByteBuffer frame = StubFrames.produceRequest(request.amount());
      var response = ByteBuffer.allocateDirect(StubFrames.produceResponse().remaining());
      int correlationId = 0;
      for (int i = 0; i < MAX_IN_FLIGHT; i++) {
        send(channel, frame, correlationId++);
      }
      long startNanos = System.nanoTime();
      var stopwatch = CpuStopwatch.start(request.pid());
      int responseCount = 0;
      boolean warmingUp = true;
      while (true) {
        StubFrames.readFully(channel, response.clear());
        responseCount++;
        long elapsedNanos = System.nanoTime() - startNanos;
        if (warmingUp && elapsedNanos > WARM_UP_NANOS) {
          warmingUp = false;
          responseCount = 0;
          stopwatch = CpuStopwatch.start(request.pid());
        } else if (elapsedNanos > WARM_UP_NANOS + MEASUREMENT_NANOS) {
          return stopwatch.stop().withExtraValues((double) responseCount, (double) correlationId);
        }
        send(channel, frame, correlationId++);
      }
    }
  }

  private static void send(SocketChannel channel, ByteBuffer frame, int correlationId)
      throws IOException {
    StubFrames.setCorrelationId(frame, correlationId);
    var unsent = frame.duplicate();
    while (unsent.hasRemaining()) {
      channel.write(unsent);
    }
  }
}
