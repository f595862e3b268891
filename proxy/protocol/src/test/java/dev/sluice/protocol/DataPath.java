package dev.sluice.protocol;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import java.util.random.RandomGenerator;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Runs a frame through every parser and rewriter, counts it as accepted or rejected, and propagates
 * unexpected exceptions.
 */
final class DataPath {

  static final int MAX_FRAME_BYTES = 1 << 20;

  private static final int PAUSE_MILLIS = 100;

  private final CountedBuffers buffers = new CountedBuffers();
  private final RequestHeaderParser peek = new RequestHeaderParser(MAX_FRAME_BYTES);
  private final FetchRequestParser fetchPeek = new FetchRequestParser();
  private final ThrottleTimeWriter stamp = new ThrottleTimeWriter();
  private final NodeEndpointsRewriter skim =
      new NodeEndpointsRewriter(DataPath::advertised, (_, _, _, _) -> {}, buffers.allocator);
  private final BrokerAddressRewriter addresses =
      new BrokerAddressRewriter(DataPath::advertised, (_, _, _, _) -> {});
  private final RandomGenerator random;

  private long read;
  private long refused;

  /** Creates a harness that splits frames into random chunks. */
  DataPath(RandomGenerator random) {
    this.random = random;
  }

  private static Endpoint advertised(int node) {
    return new Endpoint("a-rather-long-name.example", 9_192 + (node & 7));
  }

  long read() {
    return read;
  }

  long refused() {
    return refused;
  }

  void allIsBack() {
    skim.abandon();
    buffers.allAreBack();
  }

  void request(ByteBuf frame) {
    int arrived = 0;
    var outcome = RequestHeaderParser.Outcome.MORE;
    while (outcome == RequestHeaderParser.Outcome.MORE && arrived < frame.writerIndex()) {
      arrived = Math.min(frame.writerIndex(), arrived + 1 + random.nextInt(16));
      outcome = peek.peek(frame, 0, arrived);
    }
    if (outcome != RequestHeaderParser.Outcome.PEEKED) {
      assertThat(FrameValidator.unlikeRequest(frame, 0, arrived, MAX_FRAME_BYTES)).isNotBlank();
      refused++;
      return;
    }
    ClientIdentityParser.clientId(frame, 0, arrived);
    ClientIdentityParser.software(frame, 0, arrived);
    if (!ApiRegistry.known(peek.apiKey(), peek.apiVersion())) {
      read++;
      return;
    }
    var key = ApiKeys.forId(peek.apiKey());
    if (key == ApiKeys.FETCH || key == ApiKeys.SHARE_FETCH) {
      fetchPeek.peek(frame, 0, frame.writerIndex());
    }
    if (!isWhole(frame)) {
      read++;
      return;
    }
    var answer = RejectionResponses.answer(frame, PAUSE_MILLIS, buffers.allocator);
    if (answer != null) {
      answer.release();
    }
    try {
      DecodedRequest.of(frame).framed(buffers.allocator).release();
      read++;
    } catch (MalformedFrameException e) {
      refused(e);
    }
  }

  void response(short key, short version, ByteBuf frame) {
    int from = FrameValidator.LENGTH_BYTES;
    int bytes = frame.writerIndex() - from;
    try {
      if (ThrottleSupport.carried(key, version)) {
        stamp.begin(key, version, bytes, PAUSE_MILLIS);
        // Use a copy so that later steps see the original bytes.
        stamp.feed(frame.copy(), from, frame.writerIndex());
      }
      switch (ApiRegistry.responseTreatment(key, version)) {
        case OPAQUE -> {}
        case SKIMMED -> skimmed(key, version, frame, from, bytes);
        case DECODED -> decoded(key, version, frame.slice(from, bytes)).release();
      }
      if (isWhole(frame)) {
        DecodedResponse.of(key, version, frame).framed(key, version, buffers.allocator).release();
      }
      read++;
    } catch (MalformedFrameException e) {
      refused(e);
    }
  }

  /** The proxy decodes only frames whose size matches the length prefix. */
  private static boolean isWhole(ByteBuf frame) {
    return frame.getInt(0) == frame.writerIndex() - FrameValidator.LENGTH_BYTES;
  }

  private void refused(MalformedFrameException e) {
    assertThat(e).hasMessageContaining("found");
    refused++;
  }

  private void skimmed(short key, short version, ByteBuf frame, int from, int bytes)
      throws MalformedFrameException {
    skim.begin(key, version, bytes, random.nextBoolean());
    for (int at = from; at < from + bytes; ) {
      int to = Math.min(from + bytes, at + 1 + random.nextInt(64));
      skim.feed(frame, at, to);
      at = to;
    }
    var tail = skim.takeTail();
    if (tail != null) {
      tail.release();
    }
  }

  private ByteBuf decoded(short key, short version, ByteBuf body) throws MalformedFrameException {
    return key == ApiVersionsRewriter.API_KEY
        ? ApiVersionsRewriter.narrowed(version, body, buffers.allocator)
        : addresses.rewrite(key, version, body, buffers.allocator);
  }
}
