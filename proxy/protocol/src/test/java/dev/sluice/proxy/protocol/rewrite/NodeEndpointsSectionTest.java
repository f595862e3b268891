// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.proxy.protocol.BufferLeakTracker;
import dev.sluice.proxy.protocol.rewrite.NodeEndpointsSection.Node;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class NodeEndpointsSectionTest {

  private final BufferLeakTracker buffers = new BufferLeakTracker();

  @AfterEach
  void tearDown() {
    buffers.assertAllReleased();
  }

  @Test
  void shouldPadAnyGapLeftByRemovedEndpoint() {
    for (var tagged : new boolean[] {true, false}) {
      for (var unknownFields : List.of(tags(0), tags(2))) {
        IntStream.of(0, 95, 115, 220, 16_360)
            .flatMap(from -> IntStream.range(from, from + 25))
            .mapToObj(bytes -> List.of(new Node(1, "x".repeat(bytes), 9, null)))
            .forEach(
                nodes ->
                    assertPadsRemovedEndpoints(
                        new NodeEndpointsSection(tagged, nodes, unknownFields)));
      }
    }
  }

  @Test
  void shouldPadWhenFieldCountVarintGrows() {
    for (var unknownFields : List.of(tags(126), tags(127), tags(128))) {
      assertPadsRemovedEndpoints(
          new NodeEndpointsSection(false, List.of(new Node(1, "there", 9, null)), unknownFields));
      assertPadsRemovedEndpoints(
          new NodeEndpointsSection(true, List.of(new Node(1, "there", 9, null)), unknownFields));
    }
  }

  @Test
  void shouldRoundTrip() {
    for (var tagged : new boolean[] {true, false}) {
      var nodes =
          List.of(
              new Node(1, "é", 9, "räck"),
              new Node(2, "", -1, null),
              new Node(3, "x".repeat(200), 65_535, ""));
      var section = new NodeEndpointsSection(tagged, nodes, tags(2));
      var out = section.write(buffers.allocator);
      assertThat(NodeEndpointsSection.read(tagged, out.nioBuffer())).isEqualTo(section);
      out.release();
    }
  }

  @Test
  void shouldRejectNonAscendingTags() {
    assertThatThrownBy(
            () -> NodeEndpointsSection.read(true, ByteBuffer.wrap(new byte[] {2, 5, 0, 5, 0})))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(
            () -> NodeEndpointsSection.read(true, ByteBuffer.wrap(new byte[] {2, 5, 0, 0, 1, 1})))
        .isInstanceOf(IllegalArgumentException.class);
  }

  private void assertPadsRemovedEndpoints(NodeEndpointsSection original) {
    var complete = original.write(buffers.allocator);
    var length = complete.readableBytes();
    complete.release();
    var withoutEndpoints =
        original.withAdvertisedAddresses(id -> null, (id, host, port, rack) -> {});
    var out = withoutEndpoints.writeWithLength(length, buffers.allocator);
    assertThat(out.readableBytes()).isEqualTo(length);
    var decoded = NodeEndpointsSection.read(original.tagged(), out.nioBuffer());
    out.release();
    assertThat(decoded.nodes()).isEmpty();
    assertThat(decoded.unknownFields().subList(0, original.unknownFields().size()))
        .isEqualTo(original.unknownFields());
    assertThat(decoded.unknownFields().size() - original.unknownFields().size()).isBetween(1, 2);
  }

  private static List<RawTaggedField> tags(int count) {
    return IntStream.range(0, count)
        .mapToObj(i -> new RawTaggedField(100 + 7_000 * i, new byte[i % 3]))
        .toList();
  }
}
