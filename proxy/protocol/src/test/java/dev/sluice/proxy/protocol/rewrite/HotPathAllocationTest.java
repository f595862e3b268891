// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.ThreadMXBean;
import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.FetchRequestParser;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.ReferenceCodec;
import dev.sluice.proxy.protocol.RequestHeaderParser;
import dev.sluice.proxy.protocol.scan.ErrorCodeListener;
import dev.sluice.proxy.protocol.scan.ErrorCodeScanner;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.SplittableRandom;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Verifies that the code run for every request and response does not allocate. */
@Tag("integration")
class HotPathAllocationTest {

  private static final int ITERATIONS = 20_000;

  /** Less than one byte per iteration, to allow for JVM background allocation. */
  private static final long TOLERATED_BYTES = ITERATIONS / 2;

  private interface Operation {
    void run() throws MalformedFrameException;
  }

  @Test
  void shouldNotAllocateWhenParsingHeader() throws MalformedFrameException {
    var body = new ProduceRequestData().setAcks((short) -1).setTransactionalId("tx");
    var frame = untrackedCopy(ReferenceCodec.request(ApiKeys.PRODUCE, (short) 13, "client", body));
    var parser = new RequestHeaderParser(1 << 20);
    assertThat(allocatedBytes(() -> parser.parse(frame, 0, frame.writerIndex())))
        .isLessThan(TOLERATED_BYTES);
  }

  @Test
  void shouldNotAllocateWhenParsingFetch() throws MalformedFrameException {

    var fetch =
        untrackedCopy(
            ReferenceCodec.request(ApiKeys.FETCH, (short) 18, "client", new FetchRequestData()));
    var parser = new FetchRequestParser();
    assertThat(allocatedBytes(() -> parser.parse(fetch, 0, fetch.writerIndex())))
        .isLessThan(TOLERATED_BYTES);
  }

  @Test
  void shouldNotAllocateWhenLookingUpApi() throws MalformedFrameException {
    assertThat(
            allocatedBytes(
                () -> {
                  ApiRegistry.isDecodable((short) 1, (short) 16);
                  ApiRegistry.responseDecodeMode((short) 1, (short) 16);
                  ApiRegistry.requestHeaderVersion((short) 1, (short) 16);
                  ApiRegistry.name((short) 1);
                  ApiRegistry.name((short) 4);
                }))
        .isLessThan(TOLERATED_BYTES);
  }

  @Test
  void shouldNotAllocateWhenResponseHasNoEndpoints() throws MalformedFrameException {
    for (var key : EndpointResponseGenerator.keys()) {
      var version = EndpointResponseGenerator.versions(key).getLast();
      var message =
          new EndpointResponseGenerator(new SplittableRandom(7), 1_000)
              .response(key, version, List.of());
      var frame = untrackedCopy(ReferenceCodec.response(key, version, message));
      var rewriter =
          new NodeEndpointsRewriter(
              id -> null,
              (id, host, port, rack) -> {},
              ErrorCodeListener.NONE,
              UnpooledByteBufAllocator.DEFAULT);
      var middle = frame.writerIndex() / 2;
      Operation operation =
          () -> {
            rewriter.start(key.id, version, frame.writerIndex() - 4, true);
            rewriter.feed(frame, 4, middle);
            rewriter.feed(frame, middle, frame.writerIndex());
          };
      assertThat(allocatedBytes(operation)).as(key.name).isLessThan(TOLERATED_BYTES);
    }
  }

  @Test
  void shouldNotAllocateWhenScanningOldVersionForErrors() throws MalformedFrameException {
    var version = (short) 11;
    var topic = new FetchableTopicResponse().setPartitions(nCopies(10, new PartitionData()));
    var message = new FetchResponseData().setResponses(List.of(topic));
    var frame = untrackedCopy(ReferenceCodec.response(ApiKeys.FETCH, version, message));
    var scanner = new ErrorCodeScanner(ErrorCodeListener.NONE);
    Operation operation =
        () -> {
          scanner.start(ApiKeys.FETCH.id, version, frame.writerIndex() - 4);
          scanner.feed(frame, 4, 100);
          scanner.feed(frame, 100, frame.writerIndex());
        };
    assertThat(allocatedBytes(operation)).isLessThan(TOLERATED_BYTES);
  }

  @Test
  void shouldNotAllocateWhenWritingThrottleTime() throws MalformedFrameException {
    var version = (short) 13;
    var message =
        new EndpointResponseGenerator(new SplittableRandom(7), 10)
            .response(ApiKeys.PRODUCE, version, List.of());
    var frame = untrackedCopy(ReferenceCodec.response(ApiKeys.PRODUCE, version, message));
    var throttleWriter = new ThrottleTimeWriter();
    Operation operation =
        () -> {
          throttleWriter.start(ApiKeys.PRODUCE.id, version, frame.writerIndex() - 4, 100);
          throttleWriter.feed(frame, 4, 20);
          throttleWriter.feed(frame, 20, frame.writerIndex());
        };
    assertThat(allocatedBytes(operation)).isLessThan(TOLERATED_BYTES);
    assertThat(
            allocatedBytes(
                () -> {
                  ThrottleFields.hasThrottleTime((short) 1, (short) 16);
                  ThrottleSupport.shouldClientThrottle((short) 1, (short) 16);
                }))
        .isLessThan(TOLERATED_BYTES);
  }

  /** Bypasses the leak detector, which allocates on every access. */
  private static ByteBuf untrackedCopy(ByteBuf frame) {
    var bytes = new byte[frame.readableBytes()];
    frame.readBytes(bytes);
    return Unpooled.wrappedBuffer(bytes);
  }

  private static long allocatedBytes(Operation operation) throws MalformedFrameException {
    repeat(operation);
    var threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    var before = threads.getCurrentThreadAllocatedBytes();
    repeat(operation);
    return threads.getCurrentThreadAllocatedBytes() - before;
  }

  private static void repeat(Operation operation) throws MalformedFrameException {
    for (var i = 0; i < ITERATIONS; i++) {
      operation.run();
    }
  }
}
