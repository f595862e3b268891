// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.protocol.rewrite;

import static org.apache.kafka.common.utils.internals.ByteUtils.sizeOfUnsignedVarint;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Writable;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.jspecify.annotations.Nullable;

/**
 * The tail of a response, consisting of node endpoints and unknown tagged fields.
 *
 * @param tagged whether the endpoints are encoded as a tagged field
 * @param nodes the endpoints
 * @param unknownFields the other tagged fields, in ascending tag order
 */
record NodeEndpointsSection(boolean tagged, List<Node> nodes, List<RawTaggedField> unknownFields) {

  /** The tag of {@code node_endpoints} in Produce and Fetch responses. */
  private static final int NODE_ENDPOINTS_TAG = 0;

  /** The tag used for padding, far above any tag that Kafka defines. */
  static final int PADDING_TAG = 9_999;

  /** One endpoint. Its own tagged fields are discarded. */
  record Node(int id, String host, int port, @Nullable String rack) {

    static Node read(ByteBufferAccessor in) {
      var id = in.readInt();
      var host = in.readString(in.readUnsignedVarint() - 1);
      var port = in.readInt();
      var rackLength = in.readUnsignedVarint() - 1;
      var rack = rackLength < 0 ? null : in.readString(rackLength);
      readTaggedFields(in, new ArrayList<>());
      return new Node(id, host, port, rack);
    }

    int sizeInBytes() {
      return 2 * Integer.BYTES + stringBytes(host) + (rack == null ? 1 : stringBytes(rack)) + 1;
    }

    void write(Writable out) {
      out.writeInt(id);
      writeString(out, host);
      out.writeInt(port);
      writeString(out, rack);
      out.writeUnsignedVarint(0);
    }

    Node withoutRack() {
      return new Node(id, host, port, null);
    }
  }

  /** Returns whether the section has no endpoints and no tagged fields. Does not allocate. */
  static boolean isEmpty(boolean tagged, ByteBuf in, int from, int bytes) {
    return tagged
        ? bytes == 1 && in.getByte(from) == 0
        : bytes == 2 && in.getByte(from) == 1 && in.getByte(from + 1) == 0;
  }

  /** Parses the entire buffer. Throws an unchecked exception on invalid input. */
  static NodeEndpointsSection read(boolean tagged, ByteBuffer bytes) {
    var in = new ByteBufferAccessor(bytes);
    var nodes = new ArrayList<Node>();
    var unknownFields = new ArrayList<RawTaggedField>();
    if (!tagged) {
      readNodes(in, nodes);
    }
    readTaggedFields(in, unknownFields);
    if (tagged
        && !unknownFields.isEmpty()
        && unknownFields.getFirst().tag() == NODE_ENDPOINTS_TAG) {
      var field = new ByteBufferAccessor(ByteBuffer.wrap(unknownFields.removeFirst().data()));
      readNodes(field, nodes);
      requireFullyRead(field);
    }
    requireFullyRead(in);
    return new NodeEndpointsSection(tagged, nodes, unknownFields);
  }

  private static void readNodes(ByteBufferAccessor in, List<Node> nodes) {
    var count = in.readUnsignedVarint() - 1;
    if (count < 0) {
      throw new IllegalArgumentException("The node endpoints array is null");
    }
    for (var i = 0; i < count; i++) {
      nodes.add(Node.read(in));
    }
  }

  /** Requires strictly ascending tags (KIP-482), so that the endpoints cannot appear twice. */
  private static void readTaggedFields(ByteBufferAccessor in, List<RawTaggedField> fields) {
    var previousTag = -1;
    var count = in.readUnsignedVarint();
    for (var i = 0; i != count; i++) {
      var tag = in.readUnsignedVarint();
      if (tag <= previousTag) {
        throw new IllegalArgumentException(
            "Tag " + tag + " is out of order after tag " + previousTag);
      }
      previousTag = tag;
      in.readUnknownTaggedField(fields, tag, in.readUnsignedVarint());
    }
  }

  private static void requireFullyRead(ByteBufferAccessor in) {
    if (in.remaining() > 0) {
      throw new IllegalArgumentException(in.remaining() + " trailing bytes");
    }
  }

  /** Returns a copy with advertised addresses, omitting unmapped brokers. */
  NodeEndpointsSection withAdvertisedAddresses(
      AdvertisedAddresses addresses, BrokerAddressListener addressListener) {
    var advertised = new ArrayList<Node>(nodes.size());
    for (var node : nodes) {
      if (node.id >= 0 && !node.host.isEmpty() && node.port >= 1 && node.port <= 65_535) {
        addressListener.onBrokerAddress(node.id, node.host, node.port, node.rack);
      }
      var address = addresses.addressOf(node.id);
      if (address != null) {
        advertised.add(new Node(node.id, address.host(), address.port(), node.rack));
      }
    }
    return new NodeEndpointsSection(tagged, advertised, unknownFields);
  }

  /** Encodes the section into a new buffer, which the caller releases. */
  ByteBuf write(ByteBufAllocator allocator) {
    int length = sizeInBytes();
    var buffer = allocator.buffer(length, length).writerIndex(length);
    var out = new ByteBufferAccessor(buffer.nioBuffer());
    if (!tagged) {
      writeNodes(out);
    }
    out.writeUnsignedVarint(fieldCount());
    if (tagged && !nodes.isEmpty()) {
      out.writeUnsignedVarint(NODE_ENDPOINTS_TAG);
      out.writeUnsignedVarint(nodesBytes());
      writeNodes(out);
    }
    for (var field : unknownFields) {
      out.writeUnsignedVarint(field.tag());
      out.writeUnsignedVarint(field.size());
      out.writeByteArray(field.data());
    }
    return buffer;
  }

  /**
   * Encodes the section, shrinking or padding it to its original length. The caller releases the
   * buffer.
   */
  ByteBuf writeWithLength(int length, ByteBufAllocator allocator) {
    for (var candidate = this; ; candidate = candidate.shrink()) {
      var padded = candidate.paddedTo(length);
      if (padded != null) {
        return padded.write(allocator);
      }
    }
  }

  /** Returns a copy without racks or, if there are none, without the last endpoint. */
  private NodeEndpointsSection shrink() {
    if (nodes.isEmpty()) {
      throw new IllegalStateException("Cannot shrink an empty node endpoints section");
    }
    if (nodes.stream().anyMatch(node -> node.rack != null)) {
      return new NodeEndpointsSection(
          tagged, nodes.stream().map(Node::withoutRack).toList(), unknownFields);
    }
    return new NodeEndpointsSection(tagged, nodes.subList(0, nodes.size() - 1), unknownFields);
  }

  /**
   * Returns a copy with unknown tagged fields that has exactly this length, or null if there is
   * none. One field cannot reach every size, because its size varint grows at 128; two fields can
   * reach any size from six bytes.
   */
  private @Nullable NodeEndpointsSection paddedTo(int length) {
    int gap = length - sizeInBytes();
    if (gap <= 0) {
      return gap == 0 ? this : null;
    }
    var padded = withLastField(length);
    return padded != null ? padded : withPadding(0).withLastField(length);
  }

  private @Nullable NodeEndpointsSection withLastField(int length) {
    int gap = length - withPadding(0).sizeInBytes();
    // The field's size varint takes up to two bytes more than that of an empty field.
    for (int size = gap; size >= Math.max(0, gap - 2); size--) {
      if (size + sizeOfUnsignedVarint(size) - 1 == gap) {
        return withPadding(size);
      }
    }
    return null;
  }

  private NodeEndpointsSection withPadding(int size) {
    int nextTag = unknownFields.isEmpty() ? 0 : unknownFields.getLast().tag() + 1;
    var fields = new ArrayList<>(unknownFields);
    fields.add(new RawTaggedField(Math.max(PADDING_TAG, nextTag), new byte[size]));
    return new NodeEndpointsSection(tagged, nodes, fields);
  }

  private void writeNodes(Writable out) {
    out.writeUnsignedVarint(nodes.size() + 1);
    nodes.forEach(node -> node.write(out));
  }

  private int fieldCount() {
    return unknownFields.size() + (tagged && !nodes.isEmpty() ? 1 : 0);
  }

  private int sizeInBytes() {
    var bytes = sizeOfUnsignedVarint(fieldCount());
    if (!tagged) {
      bytes += nodesBytes();
    } else if (!nodes.isEmpty()) {
      bytes +=
          sizeOfUnsignedVarint(NODE_ENDPOINTS_TAG)
              + sizeOfUnsignedVarint(nodesBytes())
              + nodesBytes();
    }
    for (var field : unknownFields) {
      bytes +=
          sizeOfUnsignedVarint(field.tag()) + sizeOfUnsignedVarint(field.size()) + field.size();
    }
    return bytes;
  }

  private int nodesBytes() {
    return sizeOfUnsignedVarint(nodes.size() + 1)
        + nodes.stream().mapToInt(Node::sizeInBytes).sum();
  }

  private static int stringBytes(String text) {
    var bytes = text.getBytes(StandardCharsets.UTF_8).length;
    return sizeOfUnsignedVarint(bytes + 1) + bytes;
  }

  private static void writeString(Writable out, @Nullable String text) {
    if (text == null) {
      out.writeUnsignedVarint(0);
      return;
    }
    var bytes = text.getBytes(StandardCharsets.UTF_8);
    out.writeUnsignedVarint(bytes.length + 1);
    out.writeByteArray(bytes);
  }
}
