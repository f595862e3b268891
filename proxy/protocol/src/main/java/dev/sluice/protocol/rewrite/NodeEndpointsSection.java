package dev.sluice.protocol.rewrite;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.ByteBufUtil;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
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

    void write(ByteBuf out) {
      out.writeInt(id);
      writeString(out, host);
      out.writeInt(port);
      writeString(out, rack);
      writeVarint(out, 0);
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
    var length = sizeInBytes(0);
    return write(allocator, length, Padding.NONE);
  }

  /**
   * Encodes the section, shrinking or padding it to its original length. The caller releases the
   * buffer.
   */
  ByteBuf writeWithLength(int length, ByteBufAllocator allocator) {
    var candidate = this;
    while (true) {
      var padding = candidate.paddingFor(length);
      if (padding != null) {
        return candidate.write(allocator, length, padding);
      }
      candidate = candidate.shrink();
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

  /** Returns the padding that yields exactly this length, or null if there is none. */
  private @Nullable Padding paddingFor(int length) {
    if (sizeInBytes(0) == length) {
      return Padding.NONE;
    }
    var tag =
        unknownFields.isEmpty()
            ? PADDING_TAG
            : Math.max(PADDING_TAG, unknownFields.getLast().tag() + 1);
    for (var fields = 1; fields <= 2; fields++) {
      var padding = Padding.of(tag, fields, length - sizeInBytes(fields));
      if (padding != null) {
        return padding;
      }
    }
    return null;
  }

  private ByteBuf write(ByteBufAllocator allocator, int length, Padding padding) {
    var out = allocator.buffer(length, length);
    if (!tagged) {
      writeNodes(out);
    }
    writeVarint(out, fields() + padding.fields);
    if (tagged && !nodes.isEmpty()) {
      writeVarint(out, NODE_ENDPOINTS_TAG);
      writeVarint(out, nodesBytes());
      writeNodes(out);
    }
    for (var field : unknownFields) {
      writeVarint(out, field.tag());
      writeVarint(out, field.size());
      out.writeBytes(field.data());
    }
    padding.write(out);
    return out;
  }

  private void writeNodes(ByteBuf out) {
    writeVarint(out, nodes.size() + 1);
    nodes.forEach(node -> node.write(out));
  }

  private int fields() {
    return unknownFields.size() + (tagged && !nodes.isEmpty() ? 1 : 0);
  }

  private int sizeInBytes(int paddingFields) {
    var bytes = varintBytes(fields() + paddingFields);
    if (!tagged) {
      bytes += nodesBytes();
    } else if (!nodes.isEmpty()) {
      bytes += varintBytes(NODE_ENDPOINTS_TAG) + varintBytes(nodesBytes()) + nodesBytes();
    }
    for (var field : unknownFields) {
      bytes += varintBytes(field.tag()) + varintBytes(field.size()) + field.size();
    }
    return bytes;
  }

  private int nodesBytes() {
    return varintBytes(nodes.size() + 1) + nodes.stream().mapToInt(Node::sizeInBytes).sum();
  }

  /**
   * Unknown tagged fields of a given total size. One field cannot reach every size, because its
   * size varint grows at 128; two fields can reach any size from six bytes.
   */
  private record Padding(int tag, int fields, int lastSize) {

    static final Padding NONE = new Padding(0, 0, 0);

    static @Nullable Padding of(int tag, int fields, int bytes) {
      var leadingBytes = 0;
      for (var i = 0; i < fields - 1; i++) {
        leadingBytes += varintBytes(tag + i) + 1;
      }
      var lastFieldBytes = bytes - leadingBytes - varintBytes(tag + fields - 1);
      for (var sizeBytes = 1; sizeBytes <= 3; sizeBytes++) {
        if (lastFieldBytes >= sizeBytes && varintBytes(lastFieldBytes - sizeBytes) == sizeBytes) {
          return new Padding(tag, fields, lastFieldBytes - sizeBytes);
        }
      }
      return null;
    }

    void write(ByteBuf out) {
      for (var i = 0; i < fields; i++) {
        var size = i == fields - 1 ? lastSize : 0;
        writeVarint(out, tag + i);
        writeVarint(out, size);
        out.writeZero(size);
      }
    }
  }

  private static int varintBytes(int value) {
    return (Integer.SIZE - Integer.numberOfLeadingZeros(value | 1) + 6) / 7;
  }

  private static int stringBytes(String text) {
    var bytes = ByteBufUtil.utf8Bytes(text);
    return varintBytes(bytes + 1) + bytes;
  }

  private static void writeString(ByteBuf out, @Nullable String text) {
    if (text == null) {
      writeVarint(out, 0);
      return;
    }
    var bytes = ByteBufUtil.utf8Bytes(text);
    writeVarint(out, bytes + 1);
    ByteBufUtil.reserveAndWriteUtf8(out, text, bytes);
  }

  private static void writeVarint(ByteBuf out, int value) {
    var remainingBits = value;
    while ((remainingBits & ~0x7f) != 0) {
      out.writeByte((remainingBits & 0x7f) | 0x80);
      remainingBits >>>= 7;
    }
    out.writeByte(remainingBits);
  }
}
