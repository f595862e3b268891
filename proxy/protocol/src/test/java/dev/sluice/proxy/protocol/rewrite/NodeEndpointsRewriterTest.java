// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.protocol.ApiRegistry;
import dev.sluice.proxy.protocol.BufferLeakTracker;
import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.ReferenceCodec;
import dev.sluice.proxy.protocol.rewrite.EndpointResponseGenerator.Node;
import dev.sluice.proxy.protocol.scan.ErrorCodeListener;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class NodeEndpointsRewriterTest {

  private static final long SEED = Long.getLong("seed", 20_261_129);
  private static final int UNMAPPED_NODE_ID = 99;

  private final BufferLeakTracker buffers = new BufferLeakTracker();
  private final List<Node> reportedAddresses = new ArrayList<>();
  private String proxyHost = "here";
  private final NodeEndpointsRewriter rewriter =
      new NodeEndpointsRewriter(
          this::advertisedAddress,
          (id, host, port, rack) -> reportedAddresses.add(new Node(id, host, port, rack)),
          ErrorCodeListener.NONE,
          buffers.allocator);

  @AfterEach
  void tearDown() {
    rewriter.reset();
    buffers.assertAllReleased();
  }

  @Test
  void shouldForwardUnchangedWhenThereAreNoEndpoints() {
    forEachCase(
        200,
        (random, key, version) -> {
          var frame =
              ReferenceCodec.response(
                  key,
                  version,
                  new EndpointResponseGenerator(random, 5_000).response(key, version, List.of()));
          for (var preserveLength : new boolean[] {true, false}) {
            assertThat(rewriteInRandomChunks(key, version, frame, preserveLength, random))
                .isEqualTo(frame);
          }
        });
    assertThat(reportedAddresses).isEmpty();
  }

  @Test
  void shouldRewriteOnlyEndpoints() {
    forEachCase(
        200, (random, key, version) -> assertRewritesEndpoints(random, key, version, 5_000, false));
  }

  @Test
  void shouldRewriteEndpointsWhenLengthIsPreserved() {
    forEachCase(
        200, (random, key, version) -> assertRewritesEndpoints(random, key, version, 5_000, true));
  }

  @Test
  @Tag("acceptance")
  void shouldRewriteResponsesOfAllSizes() {
    forEachCase(
        1_000,
        (random, key, version) ->
            assertRewritesEndpoints(
                random,
                key,
                version,
                random.nextInt(20) == 0 ? 2_000_000 : 500,
                random.nextBoolean()));
  }

  @Test
  void shouldRewriteResponseSplitAtAnyTwoPositions() throws MalformedFrameException {
    var node = new Node(1, "there", 7001, "r");
    for (var key : EndpointResponseGenerator.keys()) {
      var version = EndpointResponseGenerator.versions(key).getLast();
      var random = new SplittableRandom(SEED);
      var message = smallResponse(random, key, version, List.of(node));
      var frame = ReferenceCodec.response(key, version, message);
      var body = frame.writerIndex();
      for (var first = 4; first <= body; first++) {
        for (var second = first; second <= body; second++) {
          var out = rewriteInChunks(key, version, frame, true, new int[] {4, first, second, body});
          assertThat(EndpointResponseGenerator.nodes(ReferenceCodec.parse(key, version, out)))
              .containsExactly(new Node(1, "here1", 9001, "r"));
        }
      }
    }
  }

  @Test
  void shouldRewriteSplitResponseWithSimpleAndTaggedPartitions() throws MalformedFrameException {
    var key = ApiKeys.PRODUCE;
    for (var version : EndpointResponseGenerator.versions(key)) {
      var topic = new ProduceResponseData.TopicProduceResponse();
      for (var index = 0; index < 5; index++) {
        var partition = new ProduceResponseData.PartitionProduceResponse().setIndex(index);
        if (index == 1 || index == 3) {
          partition.setCurrentLeader(new ProduceResponseData.LeaderIdAndEpoch().setLeaderId(1));
        }
        topic.partitionResponses().add(partition);
      }
      var message = new ProduceResponseData();
      message.responses().add(topic);
      message
          .nodeEndpoints()
          .add(new ProduceResponseData.NodeEndpoint().setNodeId(1).setHost("there").setPort(7001));
      var frame = ReferenceCodec.response(key, version, message);
      for (var split = 4; split < frame.writerIndex(); split++) {
        var out =
            rewriteInChunks(key, version, frame, true, new int[] {4, split, frame.writerIndex()});
        assertThat(EndpointResponseGenerator.nodes(ReferenceCodec.parse(key, version, out)))
            .containsExactly(new Node(1, "here1", 9001, null));
      }
    }
  }

  @Test
  void shouldKeepRacksWhenLengthMayChange() throws MalformedFrameException {
    proxyHost = "a-much-longer-host-name-than-the-broker-had";
    var nodes = List.of(new Node(1, "b", 1, "rack"), new Node(2, "c", 2, null));
    for (var key : EndpointResponseGenerator.keys()) {
      for (var version : EndpointResponseGenerator.versions(key)) {
        var frame =
            ReferenceCodec.response(
                key,
                version,
                new EndpointResponseGenerator(new SplittableRandom(SEED), 10)
                    .response(key, version, nodes));
        var out =
            ReferenceCodec.parse(
                key,
                version,
                rewriteInChunks(key, version, frame, false, new int[] {4, frame.writerIndex()}));
        assertThat(EndpointResponseGenerator.nodes(out))
            .containsExactly(
                new Node(1, proxyHost + 1, 9001, "rack"), new Node(2, proxyHost + 2, 9002, null));
      }
    }
  }

  @Test
  void shouldDropEndpointsThatExceedPreservedLength() throws MalformedFrameException {
    var nodes =
        List.of(
            new Node(1, "there1", 1, "rack"),
            new Node(2, "there2", 2, "rack"),
            new Node(3, "there3", 3, "rack"));
    for (var key : EndpointResponseGenerator.keys()) {
      for (var version : EndpointResponseGenerator.versions(key)) {
        var endpointCounts = new ArrayList<Integer>();
        for (var length = 0; length < 90; length++) {
          proxyHost = "h".repeat(length + 1);
          var frame =
              ReferenceCodec.response(
                  key,
                  version,
                  new EndpointResponseGenerator(new SplittableRandom(SEED), 10)
                      .response(key, version, nodes));
          var out = rewriteInChunks(key, version, frame, true, new int[] {4, frame.writerIndex()});
          assertThat(out.readableBytes()).isEqualTo(frame.readableBytes());
          endpointCounts.add(
              EndpointResponseGenerator.nodes(ReferenceCodec.parse(key, version, out)).size());
        }
        assertThat(endpointCounts.getFirst()).isEqualTo(3);
        assertThat(endpointCounts.getLast()).isZero();
        assertThat(endpointCounts).contains(3, 1, 0);
      }
    }
  }

  @Test
  void shouldOmitButReportUnmappedBrokers() throws MalformedFrameException {
    var nodes =
        List.of(new Node(UNMAPPED_NODE_ID, "there", 7099, "r"), new Node(1, "there", 7001, "r"));
    for (var preserveLength : new boolean[] {true, false}) {
      var frame =
          ReferenceCodec.response(
              ApiKeys.FETCH,
              (short) 17,
              new EndpointResponseGenerator(new SplittableRandom(SEED), 10)
                  .response(ApiKeys.FETCH, (short) 17, nodes));
      var out =
          ReferenceCodec.parse(
              ApiKeys.FETCH,
              (short) 17,
              rewriteInChunks(
                  ApiKeys.FETCH,
                  (short) 17,
                  frame,
                  preserveLength,
                  new int[] {4, frame.writerIndex()}));
      assertThat(EndpointResponseGenerator.nodes(out)).extracting(Node::id).containsExactly(1);
    }
    assertThat(reportedAddresses).contains(nodes.getFirst());
  }

  @Test
  void shouldPreserveUnknownTaggedFields() throws MalformedFrameException {
    for (var key : EndpointResponseGenerator.keys()) {
      for (var preserveLength : new boolean[] {true, false}) {
        var version = EndpointResponseGenerator.versions(key).getLast();
        var message =
            new EndpointResponseGenerator(new SplittableRandom(SEED), 10)
                .response(key, version, List.of(new Node(1, "there1", 1, "rack")));
        var unknown =
            List.of(
                new RawTaggedField(7, new byte[] {1, 2}),
                new RawTaggedField(20_000, new byte[300]));
        message.unknownTaggedFields().addAll(unknown);
        var frame = ReferenceCodec.response(key, version, message);
        var out =
            ReferenceCodec.parse(
                key,
                version,
                rewriteInChunks(
                    key, version, frame, preserveLength, new int[] {4, frame.writerIndex()}));
        assertThat(out.unknownTaggedFields()).startsWith(unknown.toArray(RawTaggedField[]::new));
        assertThat(out.unknownTaggedFields().stream().map(RawTaggedField::tag)).isSorted();
        assertThat(EndpointResponseGenerator.nodes(out))
            .extracting(Node::host)
            .containsExactly("here1");
      }
    }
  }

  @Test
  void shouldForwardUnknownTaggedFieldsWhenThereAreNoEndpoints() throws MalformedFrameException {
    for (var key : EndpointResponseGenerator.keys()) {
      var version = EndpointResponseGenerator.versions(key).getLast();
      var message =
          new EndpointResponseGenerator(new SplittableRandom(SEED), 10)
              .response(key, version, List.of());
      message.unknownTaggedFields().add(new RawTaggedField(7, new byte[] {1, 2}));
      var frame = ReferenceCodec.response(key, version, message);
      for (var split = 4; split < frame.writerIndex(); split++) {
        assertThat(
                rewriteInChunks(
                    key, version, frame, true, new int[] {4, split, frame.writerIndex()}))
            .isEqualTo(frame);
      }
    }
  }

  @Test
  void shouldRejectOversizedTail() {
    var nodes =
        IntStream.range(0, 2_000).mapToObj(id -> new Node(id, "x".repeat(150), 1, null)).toList();
    var frame =
        ReferenceCodec.response(
            ApiKeys.FETCH,
            (short) 17,
            new EndpointResponseGenerator(new SplittableRandom(SEED), 10)
                .response(ApiKeys.FETCH, (short) 17, nodes));
    assertThatThrownBy(
            () ->
                rewriteInChunks(
                    ApiKeys.FETCH, (short) 17, frame, true, new int[] {4, frame.writerIndex()}))
        .isInstanceOf(MalformedFrameException.class)
        .hasMessageContaining("bytes exceed the limit of 262144");
  }

  @Test
  void shouldRewriteOrRejectCorruptedResponse() {
    for (var key : EndpointResponseGenerator.keys()) {
      for (var version : EndpointResponseGenerator.versions(key)) {
        var random = new SplittableRandom(SEED + version);
        var original =
            ReferenceCodec.response(
                key,
                version,
                smallResponse(random, key, version, List.of(new Node(1, "there", 7001, "r"))));
        for (var i = 4; i < original.writerIndex(); i++) {
          for (var value :
              new int[] {
                0, 1, 2, 3, 0x7f, 0x80, 0xff, original.getByte(i) + 1, original.getByte(i) - 1
              }) {
            assertRewrittenOrRejected(key, version, original.copy().setByte(i, value), random);
          }
        }
      }
    }
  }

  @Test
  void shouldRejectTruncatedResponse() {
    for (var key : EndpointResponseGenerator.keys()) {
      var version = EndpointResponseGenerator.versions(key).getLast();
      var frame =
          ReferenceCodec.response(
              key,
              version,
              smallResponse(
                  new SplittableRandom(SEED),
                  key,
                  version,
                  List.of(new Node(1, "there", 7001, "r"))));
      for (var end = 5; end < frame.writerIndex(); end++) {
        var truncated = frame.copy(0, end).setInt(0, end - 4);
        assertThatThrownBy(
                () ->
                    rewriteInChunks(
                        key, version, truncated, true, new int[] {4, truncated.writerIndex()}))
            .isInstanceOf(MalformedFrameException.class)
            .hasMessageContaining(ApiRegistry.name(key.id) + " version " + version);
      }
    }
  }

  @Test
  void shouldReleasePartialTailOnReset() throws MalformedFrameException {
    var frame =
        ReferenceCodec.response(
            ApiKeys.FETCH,
            (short) 17,
            new EndpointResponseGenerator(new SplittableRandom(SEED), 10)
                .response(ApiKeys.FETCH, (short) 17, List.of(new Node(1, "there", 1, null))));
    rewriter.start(ApiKeys.FETCH.id, (short) 17, frame.readableBytes() - 4, true);
    rewriter.feed(frame, 4, frame.writerIndex() - 3);
    rewriter.reset();
    buffers.assertAllReleased();
  }

  @Test
  void shouldThrowWhenResponseIsUnsupportedOrNotStarted() {
    assertThatThrownBy(() -> rewriter.start(ApiKeys.FETCH.id, (short) 12, 10, true))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> rewriter.start(ApiKeys.METADATA.id, (short) 12, 10, true))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> rewriter.feed(Unpooled.buffer().writeLong(0), 0, 8))
        .isInstanceOf(IllegalStateException.class);
  }

  private void assertRewritesEndpoints(
      RandomGenerator random,
      ApiKeys key,
      short version,
      int maxRecordBytes,
      boolean preserveLength)
      throws MalformedFrameException {
    proxyHost = "h".repeat(1 + random.nextInt(20));
    var nodes =
        IntStream.range(0, 1 + random.nextInt(6))
            .mapToObj(
                i ->
                    new Node(
                        i == 4 ? UNMAPPED_NODE_ID : i,
                        "there-is-broker-" + "x".repeat(random.nextInt(140)),
                        7000 + i,
                        random.nextBoolean() ? null : "rack"))
            .toList();
    var original =
        new EndpointResponseGenerator(random, maxRecordBytes).response(key, version, nodes);
    var frame = ReferenceCodec.response(key, version, original);
    reportedAddresses.clear();
    var out = rewriteInRandomChunks(key, version, frame, preserveLength, random);
    assertThat(reportedAddresses).isEqualTo(nodes);
    assertThat(
            ByteBufUtil.indexOf(
                Unpooled.copiedBuffer("there-is-broker", StandardCharsets.US_ASCII), out))
        .isEqualTo(-1);
    if (preserveLength) {
      assertThat(out.readableBytes()).isEqualTo(frame.readableBytes());
    }
    var decoded = ReferenceCodec.parse(key, version, out);
    var expected =
        nodes.stream()
            .filter(node -> node.id() != UNMAPPED_NODE_ID)
            .map(node -> new Node(node.id(), proxyHost + node.id(), 9000 + node.id(), node.rack()))
            .toList();
    if (preserveLength) {
      var actual = EndpointResponseGenerator.nodes(decoded);
      for (var i = 0; i < actual.size(); i++) {
        var node = actual.get(i);
        assertThat(node)
            .isIn(
                expected.get(i),
                new Node(node.id(), expected.get(i).host(), expected.get(i).port(), null));
      }
    } else {
      assertThat(EndpointResponseGenerator.nodes(decoded)).isEqualTo(expected);
    }
    EndpointResponseGenerator.clearEndpoints(decoded);
    EndpointResponseGenerator.clearEndpoints(original);
    decoded
        .unknownTaggedFields()
        .removeIf(field -> field.tag() >= NodeEndpointsSection.PADDING_TAG);
    assertThat(decoded).isEqualTo(original);
  }

  private interface TestCase {
    void check(RandomGenerator random, ApiKeys key, short version) throws MalformedFrameException;
  }

  private static void forEachCase(int iterations, TestCase testCase) {
    var seeds = new SplittableRandom(SEED);
    for (var i = 0; i < iterations; i++) {
      for (var key : EndpointResponseGenerator.keys()) {
        var seed = seeds.nextLong();
        var random = new SplittableRandom(seed);
        var versions = EndpointResponseGenerator.versions(key);
        var version = versions.get(random.nextInt(versions.size()));
        try {
          testCase.check(random, key, version);
        } catch (MalformedFrameException | RuntimeException | AssertionError e) {
          throw new AssertionError(
              "case %s, %s v%s, seed %s of -Dseed=%s".formatted(i, key, version, seed, SEED), e);
        }
      }
    }
  }

  private static ApiMessage smallResponse(
      RandomGenerator random, ApiKeys key, short version, List<Node> nodes) {
    while (true) {
      var message = new EndpointResponseGenerator(random, 10).response(key, version, nodes);
      var bytes = ReferenceCodec.response(key, version, message).readableBytes();
      if (bytes > 60 && bytes < 130) {
        return message;
      }
    }
  }

  private void assertRewrittenOrRejected(
      ApiKeys key, short version, ByteBuf frame, RandomGenerator random) {
    try {
      rewriteInRandomChunks(key, version, frame, random.nextBoolean(), random);
    } catch (MalformedFrameException e) {
      assertThat(e).hasMessageStartingWith("Invalid response to " + ApiRegistry.name(key.id));
    }
  }

  private ByteBuf rewriteInRandomChunks(
      ApiKeys key, short version, ByteBuf frame, boolean preserveLength, RandomGenerator random)
      throws MalformedFrameException {
    var boundaries = new ArrayList<>(List.of(4));
    while (boundaries.getLast() < frame.writerIndex()) {
      var max = random.nextInt(3) == 0 ? 3 : frame.writerIndex();
      boundaries.add(Math.min(frame.writerIndex(), boundaries.getLast() + 1 + random.nextInt(max)));
    }
    return rewriteInChunks(
        key,
        version,
        frame,
        preserveLength,
        boundaries.stream().mapToInt(Integer::intValue).toArray());
  }

  /** Feeds each chunk in its own buffer and returns the bytes that the proxy would forward. */
  private ByteBuf rewriteInChunks(
      ApiKeys key, short version, ByteBuf frame, boolean preserveLength, int[] boundaries)
      throws MalformedFrameException {
    var out = Unpooled.buffer().writeBytes(frame, 0, 4);
    rewriter.start(key.id, version, frame.writerIndex() - 4, preserveLength);
    for (var i = 1; i < boundaries.length; i++) {
      var chunk =
          Unpooled.buffer()
              .writeZero(3)
              .writeBytes(frame, boundaries[i - 1], boundaries[i] - boundaries[i - 1]);
      var unchangedBytes = rewriter.feed(chunk, 3, chunk.writerIndex());
      out.writeBytes(chunk, 3, unchangedBytes);
    }
    var tail = rewriter.takeTail();
    if (tail != null) {
      out.writeBytes(tail);
      tail.release();
    }
    out.setInt(0, out.getInt(0) + rewriter.lengthDelta());
    assertThat(preserveLength && rewriter.lengthDelta() != 0).isFalse();
    return out;
  }

  private @Nullable Endpoint advertisedAddress(int nodeId) {
    return nodeId < 0 || nodeId >= UNMAPPED_NODE_ID
        ? null
        : new Endpoint(proxyHost + nodeId, 9000 + nodeId);
  }
}
