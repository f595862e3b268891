// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.filterchain;

import dev.sluice.proxy.filter.api.RecordsView;
import dev.sluice.proxy.protocol.FrameValidator;
import dev.sluice.proxy.protocol.HashCollisionCheck;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Message;
import org.apache.kafka.common.protocol.MessageSizeAccumulator;
import org.apache.kafka.common.protocol.ObjectSerializationCache;
import org.apache.kafka.common.protocol.Readable;
import org.apache.kafka.common.protocol.types.RawTaggedField;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordsSend;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Decodes one frame and encodes it again without copying its records, within an {@link
 * InlineBudget}.
 *
 * <p>The decoded message has no reference to pooled memory except through {@link RecordsView}s,
 * which stop working when this codec is closed. Methods throw unchecked exceptions if the frame is
 * malformed or too expensive. Use only on the thread that created the instance.
 */
final class InlineCodec implements AutoCloseable {

  /** Netty copies a buffer that has more components than one {@code writev} call accepts. */
  private static final int MAX_COMPONENTS = 1024;

  private static final StackWalker STACK =
      StackWalker.getInstance(StackWalker.Option.RETAIN_CLASS_REFERENCE);

  private final List<ByteBuf> parts;
  private final int frameBytes;
  private final InlineBudget budget;
  private final List<View> views = new ArrayList<>();
  private int elements;

  /** Null once closed. Not volatile, because no other thread can ever find itself here. */
  private @Nullable Thread owner = Thread.currentThread();

  /**
   * Creates a codec.
   *
   * @param frame a complete length-prefixed frame, which the caller releases after {@link #close}
   */
  InlineCodec(ByteBuf frame, InlineBudget budget) {
    int partCount = frame instanceof CompositeByteBuf composite ? composite.numComponents() : 1;
    budget.charge(InlineBudget.MESSAGE_COST + (long) partCount * InlineBudget.ELEMENT_COST);
    this.budget = budget;
    this.frameBytes = frame.readableBytes();
    this.parts =
        frame instanceof CompositeByteBuf composite
            ? composite.decompose(frame.readerIndex(), frameBytes)
            : List.of(frame);
  }

  /** Returns the number of array elements and tagged fields that were decoded. */
  int elements() {
    return elements;
  }

  void decode(Message header, short headerVersion, ApiMessage body, short version) {
    var in = new Cursor(0, parts.getFirst().nioBuffer().slice(), 0, frameBytes);
    in.skip(FrameValidator.LENGTH_BYTES);
    var reader = new Reader(in);
    header.read(reader, headerVersion);
    body.read(reader, version);
    if (in.remaining > 0) {
      throw new IllegalArgumentException("The frame has trailing bytes");
    }
    switch (body) {
      case ProduceRequestData produce -> {
        for (var topic : produce.topicData()) {
          topic.partitionData().forEach(data -> data.setRecords(toView(data.records())));
        }
      }
      case FetchResponseData fetch -> {
        for (var topic : fetch.responses()) {
          topic.partitions().forEach(data -> data.setRecords(toView(data.records())));
        }
      }
      case ShareFetchResponseData fetch -> {
        for (var topic : fetch.responses()) {
          topic.partitions().forEach(data -> data.setRecords(toView(data.records())));
        }
      }
      default -> {}
    }
  }

  private @Nullable BaseRecords toView(@Nullable BaseRecords placeholder) {
    return placeholder == null ? null : views.get(((MemoryRecords) placeholder).buffer().getInt(0));
  }

  /**
   * Returns a new length-prefixed frame that shares the records' memory. The caller releases it.
   */
  ByteBuf encode(
      Message header,
      short headerVersion,
      ApiMessage body,
      short version,
      ByteBufAllocator allocator) {
    budget.charge(0); // A filter may have caught the exception.
    var cache = new ObjectSerializationCache();
    var size = new MessageSizeAccumulator();
    header.addSize(size, cache, headerVersion);
    body.addSize(size, cache, version);
    int fieldBytes = FrameValidator.LENGTH_BYTES + size.sizeExcludingZeroCopy();
    var fields = allocator.directBuffer(fieldBytes, fieldBytes).writerIndex(fieldBytes);
    var out = new Writer(fields);
    try {
      out.writeInt(size.totalSize());
      header.write(out, cache, headerVersion);
      body.write(out, cache, version);
      return out.finish().retain();
    } finally {
      out.release();
    }
  }

  @Override
  public void close() {
    owner = null;
  }

  @SuppressWarnings("ReferenceEquality")
  private void checkAccess() {
    if (owner != Thread.currentThread()) {
      throw new IllegalStateException(
          "Records can be read only during the call that received them, and on its thread");
    }
  }

  /** Reads a range of the frame across the boundaries of its parts. */
  private final class Cursor extends InputStream {
    private int partIndex;
    private ByteBuffer part;
    private int offset;
    private int remaining;

    Cursor(int partIndex, ByteBuffer part, int offset, int remaining) {
      this.partIndex = partIndex;
      this.part = part;
      this.offset = offset;
      this.remaining = remaining;
    }

    Cursor copy(int length) {
      return new Cursor(partIndex, part, offset, length);
    }

    /** Moves to a part that has unread bytes, and returns how many of them are in the range. */
    int nextRun() {
      while (offset == part.limit()) {
        part = parts.get(++partIndex).nioBuffer().slice();
        offset = 0;
      }
      return Math.min(remaining, part.limit() - offset);
    }

    void advance(int bytes) {
      offset += bytes;
      remaining -= bytes;
    }

    @Override
    public int read() {
      checkAccess();
      budget.charge(1);
      if (remaining == 0) {
        return -1;
      }
      if (offset == part.limit()) {
        nextRun();
      }
      remaining--;
      return part.get(offset++) & 0xFF;
    }

    @Override
    public int read(byte[] target, int from, int length) {
      checkAccess();
      Objects.checkFromIndexSize(from, length, target.length);
      if (remaining == 0) {
        return length == 0 ? 0 : -1;
      }
      int bytes = Math.min(length, nextRun());
      budget.charge(bytes);
      part.get(offset, target, from, bytes);
      advance(bytes);
      return bytes;
    }

    @Override
    public long skip(long bytes) {
      checkAccess();
      int skipped = Math.clamp(bytes, 0, remaining);
      for (int left = skipped; left > 0; ) {
        int run = Math.min(left, nextRun());
        advance(run);
        left -= run;
      }
      return skipped;
    }

    @Override
    public int available() {
      return remaining;
    }
  }

  private final class View implements RecordsView {
    private final Cursor start;

    View(Cursor start) {
      this.start = start;
    }

    @Override
    public InputStream open() {
      return start.copy(start.remaining);
    }

    @Override
    public int sizeInBytes() {
      return start.remaining;
    }

    @Override
    public RecordsSend<? extends BaseRecords> toSend() {
      throw new UnsupportedOperationException("Only the proxy can send these records");
    }

    /** Fails for records that a filter has kept from another message. */
    void addTo(CompositeByteBuf frame) {
      checkAccess();
      for (var in = start.copy(start.remaining); in.remaining > 0; ) {
        int bytes = in.nextRun();
        var source = parts.get(in.partIndex);
        frame.addComponent(true, source.retainedSlice(source.readerIndex() + in.offset, bytes));
        in.advance(bytes);
      }
    }
  }

  /**
   * Counts array elements in the same way as {@link
   * dev.sluice.proxy.protocol.BoundedRequestReader}.
   */
  private final class Reader implements Readable {
    private final Cursor in;
    private int lastLength;

    Reader(Cursor in) {
      this.in = in;
    }

    @Override
    public int remaining() {
      int length = Math.max(0, lastLength);
      lastLength = 0;
      count(length);
      if (length >= HashCollisionCheck.MIN_CHECKED_LENGTH
          && !HashCollisionCheck.elementTypes(STACK.getCallerClass()).isEmpty()) {
        throw new InlineBudget.ExceededException();
      }
      return in.remaining;
    }

    @Override
    public List<RawTaggedField> readUnknownTaggedField(
        List<RawTaggedField> fields, int tag, int size) {
      count(1);
      return Readable.super.readUnknownTaggedField(fields, tag, size);
    }

    private void count(int newElements) {
      budget.charge((long) newElements * InlineBudget.ELEMENT_COST);
      elements += newElements;
    }

    /** Kafka requires {@link MemoryRecords} here, so this returns the index of a view in one. */
    @Override
    public MemoryRecords readRecords(int length) {
      require(length);
      var placeholder = ByteBuffer.allocate(Integer.BYTES).putInt(0, views.size());
      views.add(new View(in.copy(length)));
      in.skip(length);
      return MemoryRecords.readableRecords(placeholder);
    }

    @Override
    public byte[] readArray(int length) {
      require(length);
      budget.charge(length); // Before the allocation.
      var bytes = new byte[length];
      for (int from = 0; from < length; ) {
        from += in.read(bytes, from, length - from);
      }
      return bytes;
    }

    @Override
    public ByteBuffer readByteBuffer(int length) {
      return ByteBuffer.wrap(readArray(length));
    }

    @Override
    public byte readByte() {
      return (byte) readNumber(Byte.BYTES);
    }

    @Override
    public short readShort() {
      return (short) readNumber(Short.BYTES);
    }

    @Override
    public int readInt() {
      lastLength = (int) readNumber(Integer.BYTES);
      return lastLength;
    }

    @Override
    public long readLong() {
      return readNumber(Long.BYTES);
    }

    @Override
    public double readDouble() {
      return Double.longBitsToDouble(readLong());
    }

    private long readNumber(int bytes) {
      require(bytes);
      long value = 0;
      for (int i = 0; i < bytes; i++) {
        value = (value << Byte.SIZE) | in.read();
      }
      return value;
    }

    @Override
    public int readUnsignedVarint() {
      int zigZag = readVarint();
      int value = (zigZag << 1) ^ (zigZag >> 31);
      lastLength = value - 1;
      return value;
    }

    @Override
    public int readVarint() {
      try {
        return ByteUtils.readVarint(in);
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }

    @Override
    public long readVarlong() {
      throw new UnsupportedOperationException("Only records contain varlongs");
    }

    @Override
    public Readable slice() {
      return new Reader(in.copy(in.remaining));
    }

    private void require(int bytes) {
      if (bytes < 0 || bytes > in.remaining) {
        throw new BufferUnderflowException();
      }
    }
  }

  /** Writes all fields to one buffer, and inserts the records between slices of it. */
  private static final class Writer extends ByteBufferAccessor {
    private final ByteBuf fields;
    private @Nullable CompositeByteBuf frame;

    Writer(ByteBuf fields) {
      super(fields.nioBuffer().slice());
      this.fields = fields;
    }

    @Override
    public void writeRecords(BaseRecords records) {
      if (records.sizeInBytes() > 0) {
        if (frame == null) {
          frame = new CompositeByteBuf(fields.alloc(), true, Integer.MAX_VALUE);
        }
        addFields(frame);
        ((View) records).addTo(frame);
      }
    }

    private void addFields(CompositeByteBuf target) {
      int bytes = buffer().position() - fields.readerIndex();
      if (bytes > 0) {
        target.addComponent(true, fields.readRetainedSlice(bytes));
      }
    }

    ByteBuf finish() {
      if (frame == null) {
        return fields;
      }
      addFields(frame);
      if (frame.numComponents() > MAX_COMPONENTS) {
        throw new InlineBudget.ExceededException();
      }
      return frame;
    }

    void release() {
      fields.release();
      if (frame != null) {
        frame.release();
      }
    }
  }
}
