// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.jspecify.annotations.Nullable;

/**
 * Rewrites the topic names in the subscriptions and assignments of classic consumer groups, which
 * brokers parse although the protocol declares them as bytes.
 *
 * <p>The bytes are copied in one pass, because Kafka's generated classes take quadratic time on
 * colliding topic names. Use one instance per request or response.
 */
final class ConsumerProtocolRewriter {

  static final String PROTOCOL_TYPE = "consumer";

  /** The latest version whose fields are known. Later versions may only append fields. */
  static final short LATEST_VERSION = 3;

  /** Limits how much the prefixes can enlarge one request. */
  private static final int MAX_ADDED_BYTES = 16 << 20;

  private final byte[] prefix;
  private final boolean toBroker;
  private int addedBytes;

  private ConsumerProtocolRewriter(TenantPrefix prefix, boolean toBroker) {
    this.prefix = prefix.value().getBytes(StandardCharsets.UTF_8);
    this.toBroker = toBroker;
  }

  /** Adds the prefix, and throws {@link InvalidRequestException} on malformed input. */
  static ConsumerProtocolRewriter forRequest(TenantPrefix prefix) {
    return new ConsumerProtocolRewriter(prefix, true);
  }

  /** Removes the prefix and other tenants' topics, and replaces malformed input with no bytes. */
  static ConsumerProtocolRewriter forResponse(TenantPrefix prefix) {
    return new ConsumerProtocolRewriter(prefix, false);
  }

  byte[] rewriteSubscription(byte[] bytes, @Nullable String protocolType) {
    return rewrite(bytes, protocolType, Copier::copySubscription);
  }

  byte[] rewriteAssignment(byte[] bytes, @Nullable String protocolType) {
    return rewrite(bytes, protocolType, Copier::copyAssignment);
  }

  /**
   * SyncGroup does not name the protocol before version 5. In that case, everything that a broker
   * could read as the consumer protocol is rewritten, and a broker ignores trailing bytes.
   */
  private byte[] rewrite(byte[] bytes, @Nullable String protocolType, Consumer<Copier> fields) {
    if (bytes.length == 0 || (protocolType != null && !protocolType.equals(PROTOCOL_TYPE))) {
      return bytes;
    }
    boolean strict = toBroker && protocolType != null;
    try {
      var copier = new Copier(bytes);
      fields.accept(copier);
      return copier.finish(strict);
    } catch (BufferUnderflowException e) {
      if (strict) {
        throw new InvalidRequestException("Malformed consumer protocol data", e);
      }
      return protocolType == null ? bytes : new byte[0];
    }
  }

  /** Throws {@link BufferUnderflowException} on input that Kafka cannot parse either. */
  private final class Copier {
    private final ByteBuffer in;
    private final short version;
    private ByteBuffer out;

    Copier(byte[] bytes) {
      in = ByteBuffer.wrap(bytes);
      version = in.getShort();
      require(version >= 0);
      out = ByteBuffer.allocate(bytes.length).putShort(version);
    }

    /** Some clients omit the last fields of the version that they declare, which brokers accept. */
    void copySubscription() {
      copyTopics(false);
      copyUserData();
      if (version >= 1 && in.hasRemaining()) {
        copyTopics(true); // owned partitions
      }
      if (version >= 2 && in.hasRemaining()) {
        write(read(Integer.BYTES)); // generation ID
      }
      if (version >= 3 && in.hasRemaining()) {
        write(read(Short.BYTES + Math.max(0L, in.duplicate().getShort()))); // rack ID
      }
    }

    void copyAssignment() {
      copyTopics(true);
      copyUserData();
    }

    byte[] finish(boolean strict) {
      if (strict && in.hasRemaining() && version <= LATEST_VERSION) {
        throw new InvalidRequestException("Consumer protocol data has trailing bytes");
      }
      write(in);
      return Arrays.copyOf(out.array(), out.position());
    }

    private void copyUserData() {
      write(read(Integer.BYTES + Math.max(0L, in.duplicate().getInt())));
    }

    private void copyTopics(boolean withPartitions) {
      int count = peekCount();
      int countIndex = out.position();
      write(read(Integer.BYTES));
      int written = 0;
      for (int i = 0; i < count; i++) {
        var name = read(in.getShort());
        var partitions = read(withPartitions ? Integer.BYTES * (1L + peekCount()) : 0);
        if (writeName(name)) {
          write(partitions);
          written++;
        }
      }
      out.putInt(countIndex, written);
    }

    private boolean writeName(ByteBuffer name) {
      if (toBroker) {
        int length = prefix.length + name.remaining();
        addedBytes += prefix.length;
        if (length > Short.MAX_VALUE || addedBytes > MAX_ADDED_BYTES) {
          throw new InvalidRequestException("Consumer protocol data is too large");
        }
        reserve(Short.BYTES + length).putShort((short) length).put(prefix).put(name);
        return true;
      }
      int length = name.remaining() - prefix.length;
      if (length < 0 || !name.slice(0, prefix.length).equals(ByteBuffer.wrap(prefix))) {
        return false;
      }
      reserve(Short.BYTES + length).putShort((short) length).put(name.position(prefix.length));
      return true;
    }

    private int peekCount() {
      int count = in.duplicate().getInt();
      require(count >= 0);
      return count;
    }

    private ByteBuffer read(long length) {
      require(length >= 0 && length <= in.remaining());
      var slice = in.slice(in.position(), (int) length);
      in.position(in.position() + (int) length);
      return slice;
    }

    private void write(ByteBuffer bytes) {
      reserve(bytes.remaining()).put(bytes);
    }

    private ByteBuffer reserve(int length) {
      if (out.remaining() < length) {
        out =
            ByteBuffer.allocate(
                    out.position()
                        + length
                        + in.remaining()
                        + Math.min(out.capacity(), MAX_ADDED_BYTES))
                .put(out.flip());
      }
      return out;
    }

    private static void require(boolean wellFormed) {
      if (!wellFormed) {
        throw new BufferUnderflowException();
      }
    }
  }
}
