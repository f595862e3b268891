// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.protocol.rewrite.ApiVersionsRewriter;
import dev.sluice.proxy.protocol.rewrite.BrokerAddressRewriter;
import dev.sluice.proxy.protocol.rewrite.NodeEndpointsRewriter;
import dev.sluice.proxy.protocol.rewrite.ThrottleFields;
import dev.sluice.proxy.protocol.rewrite.ThrottleTimeWriter;
import dev.sluice.proxy.protocol.scan.ErrorCodeListener;
import io.netty.buffer.ByteBuf;
import java.util.Set;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Runs a frame through every parser and rewriter, counts it as accepted or rejected, and propagates
 * unexpected exceptions.
 */
final class FrameProcessingHarness {

  static final int MAX_FRAME_BYTES = 1 << 20;

  private static final int THROTTLE_TIME_MS = 100;

  private final BufferLeakTracker buffers = new BufferLeakTracker();
  private final RequestHeaderParser parser = new RequestHeaderParser(MAX_FRAME_BYTES);
  private final FetchRequestParser fetchParser = new FetchRequestParser();
  private final ThrottleTimeWriter throttleWriter = new ThrottleTimeWriter();
  private final NodeEndpointsRewriter endpointsRewriter =
      new NodeEndpointsRewriter(
          FrameProcessingHarness::advertisedAddress,
          (_, _, _, _) -> {},
          ErrorCodeListener.NONE,
          buffers.allocator);
  private final BrokerAddressRewriter addressRewriter =
      new BrokerAddressRewriter(
          FrameProcessingHarness::advertisedAddress, (_, _, _, _) -> {}, _ -> {});
  private final RandomGenerator random;

  private long acceptedCount;
  private long rejectedCount;

  /** Creates a harness that splits frames into random chunks. */
  FrameProcessingHarness(RandomGenerator random) {
    this.random = random;
  }

  private static Endpoint advertisedAddress(int nodeId) {
    return new Endpoint("a-rather-long-name.example", 9_192 + (nodeId & 7));
  }

  long acceptedCount() {
    return acceptedCount;
  }

  long rejectedCount() {
    return rejectedCount;
  }

  void assertAllReleased() {
    endpointsRewriter.reset();
    buffers.assertAllReleased();
  }

  void processRequest(ByteBuf frame) {
    int receivedBytes = 0;
    var outcome = RequestHeaderParser.Result.INCOMPLETE;
    while (outcome == RequestHeaderParser.Result.INCOMPLETE
        && receivedBytes < frame.writerIndex()) {
      receivedBytes = Math.min(frame.writerIndex(), receivedBytes + 1 + random.nextInt(16));
      outcome = parser.parse(frame, 0, receivedBytes);
    }
    if (outcome != RequestHeaderParser.Result.PARSED) {
      assertThat(FrameValidator.describeInvalidRequest(frame, 0, receivedBytes, MAX_FRAME_BYTES))
          .isNotBlank();
      rejectedCount++;
      return;
    }
    ClientIdentityParser.clientId(frame, 0, receivedBytes);
    ClientIdentityParser.softwareName(frame, 0, receivedBytes);
    if (!ApiRegistry.isVersionSupported(parser.apiKey(), parser.apiVersion())) {
      acceptedCount++;
      return;
    }
    var key = ApiKeys.forId(parser.apiKey());
    if (key == ApiKeys.FETCH) {
      fetchParser.parse(frame, 0, frame.writerIndex());
    }
    if (!isComplete(frame)) {
      acceptedCount++;
      return;
    }

    if (!ApiRegistry.isDecodable(parser.apiKey(), parser.apiVersion())) {
      acceptedCount++;
      return;
    }
    try {
      DecodedRequest.decode(frame).encode(buffers.allocator).release();
      acceptedCount++;
    } catch (MalformedFrameException e) {
      recordRejection(e);
    }
  }

  void processResponse(short key, short version, ByteBuf frame) {
    int from = FrameValidator.LENGTH_BYTES;
    int bytes = frame.writerIndex() - from;
    try {
      if (ThrottleFields.hasThrottleTime(key, version)) {
        throttleWriter.start(key, version, bytes, THROTTLE_TIME_MS);
        // Use a copy so that later steps see the original bytes.
        throttleWriter.feed(frame.copy(), from, frame.writerIndex());
      }
      switch (ApiRegistry.responseDecodeMode(key, version)) {
        case OPAQUE -> {}
        case SCANNED -> rewriteStreaming(key, version, frame, from, bytes);
        case DECODED -> rewriteDecoded(key, version, frame.slice(from, bytes)).release();
      }
      if (isComplete(frame)) {
        DecodedResponse.decode(key, version, frame)
            .encode(key, version, buffers.allocator)
            .release();
      }
      acceptedCount++;
    } catch (MalformedFrameException e) {
      recordRejection(e);
    }
  }

  /** The proxy decodes only frames whose size matches the length prefix. */
  private static boolean isComplete(ByteBuf frame) {
    return frame.getInt(0) == frame.writerIndex() - FrameValidator.LENGTH_BYTES;
  }

  private void recordRejection(MalformedFrameException e) {
    assertThat(e).hasMessageMatching("(?s)Invalid (request for|response to) .+ version -?\\d+: .+");
    rejectedCount++;
  }

  private void rewriteStreaming(short key, short version, ByteBuf frame, int from, int bytes)
      throws MalformedFrameException {
    endpointsRewriter.start(key, version, bytes, random.nextBoolean());
    for (int index = from; index < from + bytes; ) {
      int to = Math.min(from + bytes, index + 1 + random.nextInt(64));
      endpointsRewriter.feed(frame, index, to);
      index = to;
    }
    var tail = endpointsRewriter.takeTail();
    if (tail != null) {
      tail.release();
    }
  }

  private ByteBuf rewriteDecoded(short key, short version, ByteBuf body)
      throws MalformedFrameException {
    return key == ApiVersionsRewriter.API_KEY
        ? ApiVersionsRewriter.rewrite(version, body, _ -> false, Set.of(), buffers.allocator)
        : addressRewriter.rewrite(key, version, body, buffers.allocator);
  }
}
