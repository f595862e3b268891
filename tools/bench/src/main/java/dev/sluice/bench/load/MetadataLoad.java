package dev.sluice.bench.load;

import dev.sluice.bench.stub.StubFrames;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.SocketChannel;
import java.util.List;

/** Requests the metadata of all the stub broker's topics, one request at a time. */
final class MetadataLoad {

  private static final int MAX_RESPONSE_BYTES = 8 << 20;

  private final ByteBuffer metadataRequest = StubFrames.metadataRequest();
  private final ByteBuffer response = ByteBuffer.allocateDirect(MAX_RESPONSE_BYTES);

  /** Measures {@code amount} requests, after one that opens the upstream connection. */
  LoadResult run(LoadRequest request) throws IOException {
    try (var channel = SocketChannel.open(HostPorts.parse(request.bootstrapServers()))) {
      StubFrames.exchangeApiVersions(channel);
      exchange(channel);
      var stopwatch = CpuStopwatch.start(request.pid());
      for (int i = 0; i < request.amount(); i++) {
        exchange(channel);
      }
      return stopwatch.stop();
    }
  }

  /** Checks the topics of one response, and returns its broker's port and its size in bytes. */
  LoadResult verify(LoadRequest request) throws IOException {
    var result = run(request);
    var metadata = StubFrames.parseMetadata(response);
    if (!List.copyOf(metadata.topics()).equals(List.copyOf(StubFrames.allTopics()))) {
      throw new IllegalStateException(
          "The Metadata response does not have the stub broker's topics");
    }
    return result.withExtraValues(
        (double) metadata.brokers().iterator().next().port(), (double) response.limit());
  }

  private void exchange(SocketChannel channel) throws IOException {
    channel.write(metadataRequest.duplicate());
    StubFrames.readFully(channel, response.clear().limit(StubFrames.LENGTH_BYTES));
    int length = response.getInt(0);
    StubFrames.readFully(channel, response.clear().limit(length));
    response.flip();
  }
}
