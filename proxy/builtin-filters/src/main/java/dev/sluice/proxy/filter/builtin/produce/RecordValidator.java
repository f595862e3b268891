// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.produce;

import dev.sluice.proxy.filter.api.RecordsView;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.message.ProduceResponseData.BatchIndexAndErrorMessage;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.utils.internals.BufferSupplier;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;

/**
 * Validates the records of one Produce request, whose partitions share a decompression budget.
 *
 * <p>Records are scanned as a stream, because Kafka's iterators allocate the sizes and counts that
 * a client declares. Not thread-safe.
 */
final class RecordValidator {
  private static final int MAX_ERRORS_PER_PARTITION = 10;

  /** After this many errors in a request, each partition reports only its first. */
  private static final int MAX_DETAILED_ERRORS = 1000;

  /** Charged for creating a decompressor. */
  private static final int BATCH_COST_BYTES = 1024;

  /** The least that a compressed record is charged, because parsing costs more than its bytes. */
  private static final int MIN_RECORD_COST_BYTES = 64;

  /** Charged for an abandoned batch, of which the codec may have decompressed a whole LZ4 block. */
  private static final int READ_AHEAD_BYTES = 4 << 20;

  private static final int COMPRESSION_MASK = 0x07;
  private static final int ATTRIBUTES_OFFSET = DefaultRecordBatch.CRC_OFFSET + Integer.BYTES;
  private static final int READ_BUFFER_BYTES = 4096;

  private final RecordRules rules;
  private final List<byte[]> requiredHeaders = new ArrayList<>();
  private final BitSet foundHeaders = new BitSet();
  private final BufferSupplier buffers = BufferSupplier.create();
  private byte[] scratch;
  private long budgetBytes;
  private int errorCount;

  RecordValidator(RecordRules rules) {
    this.rules = rules;
    this.budgetBytes = rules.maxDecompressedBytes();
    int scratchBytes = DefaultRecordBatch.RECORD_BATCH_OVERHEAD;
    for (var name : rules.requiredHeaders()) {
      var bytes = name.getBytes(StandardCharsets.UTF_8);
      requiredHeaders.add(bytes);
      scratchBytes = Math.max(scratchBytes, bytes.length);
    }
    this.scratch = new byte[scratchBytes];
  }

  /**
   * Returns the most memory that decompressing a partition's records can take, or zero if they are
   * not compressed.
   */
  static long decompressionMemory(@Nullable BaseRecords records, RecordRules rules) {
    try {
      if (!(records instanceof MemoryRecords memory)
          || !(memory.firstBatch() instanceof DefaultRecordBatch batch)) {
        return 0;
      }
      long bytes =
          switch (batch.compressionType()) {
            case NONE -> 0;
            case GZIP -> DecompressionMemory.GZIP_BYTES;
            case SNAPPY -> DecompressionMemory.snappy(payload(memory)).largest();
            case LZ4 -> DecompressionMemory.lz4(payload(memory));
            case ZSTD -> DecompressionMemory.zstd(payload(memory));
          };
      return batch.isCompressed() ? Math.clamp(bytes, 1, limitOfDecompressionMemory(rules)) : 0;
    } catch (RuntimeException _) {
      return limitOfDecompressionMemory(rules); // A decompressor may start on truncated data.
    }
  }

  /**
   * Snappy is not started beyond this, and zstd touches only the part of a window that it fills.
   */
  private static long limitOfDecompressionMemory(RecordRules rules) {
    return Math.min(rules.maxDecompressedBytes(), Integer.MAX_VALUE) + 2L * READ_AHEAD_BYTES;
  }

  private static ByteBuffer payload(MemoryRecords records) {
    return records.buffer().slice().position(DefaultRecordBatch.RECORD_BATCH_OVERHEAD).slice();
  }

  /** Returns true only if {@link #validate} would find no errors. Skips keys and values. */
  boolean isUncompressedAndValid(RecordsView records) {
    var stream = records.open();
    var header = ByteBuffer.wrap(scratch);
    int headerBytes = DefaultRecordBatch.RECORD_BATCH_OVERHEAD;
    try {
      if (stream.readNBytes(scratch, 0, headerBytes) != headerBytes
          || header.getInt(Records.SIZE_OFFSET) != records.sizeInBytes() - Records.LOG_OVERHEAD
          || header.get(Records.MAGIC_OFFSET) != RecordBatch.MAGIC_VALUE_V2
          || (header.getShort(ATTRIBUTES_OFFSET) & COMPRESSION_MASK) != CompressionType.NONE.id) {
        return false;
      }
      int count = header.getInt(DefaultRecordBatch.RECORDS_COUNT_OFFSET);
      var in = new RecordInput(stream, true);
      for (int index = 0; index < count; index++) {
        long size = in.nextRecord();
        if (violation(size, scanRecord(in)) != null) {
          return false;
        }
      }
      return count > 0 && stream.read() < 0;
    } catch (IOException | RuntimeException _) {
      return false;
    }
  }

  /** Returns a partition's errors. The list is empty only if every record was read and is valid. */
  List<BatchIndexAndErrorMessage> validate(@Nullable BaseRecords records) {
    var errors = new ArrayList<BatchIndexAndErrorMessage>();
    boolean compressed = false;
    try {
      // Brokers require the same of every Produce version since 3.
      if (!(records instanceof MemoryRecords memory)
          || !(memory.firstBatch() instanceof DefaultRecordBatch batch)
          || batch.sizeInBytes() != memory.sizeInBytes()) {
        return List.of(
            error(0, "A partition must contain exactly one complete record batch with magic 2"));
      }
      compressed = batch.isCompressed();
      if (compressed) {
        charge(BATCH_COST_BYTES);
      }
      boolean snappy = batch.compressionType() == CompressionType.SNAPPY;
      if (snappy) {
        charge(DecompressionMemory.snappy(payload(memory)).uncompressedBytes());
      }
      scanBatch(batch, compressed && !snappy, errors);
    } catch (IOException | RuntimeException e) {
      if (compressed) {
        budgetBytes -= READ_AHEAD_BYTES;
      }
      if (errors.isEmpty()) {
        errors.add(
            error(
                0,
                "Cannot validate the record batch: "
                    + Objects.requireNonNullElse(e.getMessage(), "it is malformed")));
      }
    }
    return errors;
  }

  private void scanBatch(
      DefaultRecordBatch batch, boolean chargeRecords, List<BatchIndexAndErrorMessage> errors)
      throws IOException {
    int count = batch.countOrNull();
    require(count > 0, "the record count is not positive");
    if (scratch.length < READ_BUFFER_BYTES) {
      scratch = new byte[READ_BUFFER_BYTES];
    }
    try (var stream = batch.recordInputStream(buffers)) {
      var in = new RecordInput(stream, false);
      for (int index = 0; index < count; index++) {
        long size = in.nextRecord();
        if (batch.isCompressed()) {
          charge(
              chargeRecords
                  ? Math.max(size, MIN_RECORD_COST_BYTES)
                  : Math.max(0, MIN_RECORD_COST_BYTES - size));
        }
        boolean hasKey = scanRecord(in);
        if (errors.size() < (errorCount < MAX_DETAILED_ERRORS ? MAX_ERRORS_PER_PARTITION : 1)) {
          var violation = violation(size, hasKey);
          if (violation != null) {
            errors.add(error(index, violation));
            errorCount++;
          }
        }
      }
      require(stream.read() < 0, "bytes follow the last record");
    }
  }

  /** Reads one record, fills {@link #foundHeaders}, and returns whether the record has a key. */
  private boolean scanRecord(RecordInput in) throws IOException {
    var _ = in.read(); // attributes
    var _ = ByteUtils.readVarlong(in); // timestamp delta
    var _ = ByteUtils.readVarint(in); // offset delta
    boolean hasKey = in.skipField() >= 0;
    in.skipField(); // value
    int headerCount = ByteUtils.readVarint(in);
    require(headerCount >= 0, "a header count is negative");
    foundHeaders.clear();
    for (int header = 0; header < headerCount; header++) {
      int length = in.readField();
      require(length >= 0, "a header has no name");
      for (int i = 0; i < requiredHeaders.size(); i++) {
        var name = requiredHeaders.get(i);
        if (name.length == length && Arrays.equals(name, 0, length, scratch, 0, length)) {
          foundHeaders.set(i);
        }
      }
      in.skipField(); // header value
    }
    require(in.remaining == 0, "a record is shorter than its declared length");
    return hasKey;
  }

  private @Nullable String violation(long size, boolean hasKey) {
    if (size > rules.maxRecordBytes()) {
      return "Record of "
          + size
          + " bytes exceeds maxRecordSize of "
          + rules.maxRecordBytes()
          + " bytes";
    }
    if (rules.keyRequired() && !hasKey) {
      return "Record has no key";
    }
    int missing = foundHeaders.nextClearBit(0);
    return missing < requiredHeaders.size()
        ? "Record lacks the required header '" + rules.requiredHeaders().get(missing) + "'"
        : null;
  }

  private void charge(long bytes) {
    if (bytes > budgetBytes) {
      throw new InvalidRecordException(
          "the request exceeds maxDecompressedSize of " + rules.maxDecompressedBytes() + " bytes");
    }
    budgetBytes -= bytes;
  }

  static void require(boolean condition, String problem) {
    if (!condition) {
      throw new InvalidRecordException(problem);
    }
  }

  private static BatchIndexAndErrorMessage error(int index, String message) {
    return new BatchIndexAndErrorMessage().setBatchIndex(index).setBatchIndexErrorMessage(message);
  }

  /** Throws instead of reading past the end of the current record or of the batch. */
  @SuppressWarnings("InputStreamSlowMultibyteRead") // Only varints are read through InputStream.
  private final class RecordInput extends InputStream {
    private final InputStream in;

    /** Whether the stream skips without allocating, which Kafka's streams do not. */
    private final boolean seekable;

    private int remaining;

    RecordInput(InputStream in, boolean seekable) {
      this.seekable = seekable;
      this.in = in;
    }

    /** Starts a record and returns its declared size, including the length field. */
    long nextRecord() throws IOException {
      remaining = Integer.MAX_VALUE;
      int length = ByteUtils.readVarint(this);
      require(length > 0, "a record length is not positive");
      remaining = length;
      return (long) length + ByteUtils.sizeOfVarint(length);
    }

    @Override
    public int read() throws IOException {
      consume(1);
      int value = in.read();
      require(value >= 0, "a record is truncated");
      return value;
    }

    /**
     * Reads a field through the scratch buffer and returns its length, which is negative for null.
     */
    int readField() throws IOException {
      int length = ByteUtils.readVarint(this);
      consume(Math.max(0, length));
      for (int left = length; left > 0; left -= scratch.length) {
        int bytes = Math.min(left, scratch.length);
        require(in.readNBytes(scratch, 0, bytes) == bytes, "a record is truncated");
      }
      return length;
    }

    /** Skips a field and returns its length, which is negative for null. */
    int skipField() throws IOException {
      if (!seekable) {
        return readField();
      }
      int length = ByteUtils.readVarint(this);
      if (length > 0) {
        consume(length);
        require(in.skip(length) == length, "a record is truncated");
      }
      return length;
    }

    private void consume(int bytes) {
      require(bytes <= remaining, "a record is longer than its declared length");
      remaining -= bytes;
    }
  }
}
