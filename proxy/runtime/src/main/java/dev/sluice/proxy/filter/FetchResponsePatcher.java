package dev.sluice.proxy.filter;

import dev.sluice.filter.FetchResponsePatch;
import dev.sluice.filter.FetchResponsePatch.TopicPatch;
import dev.sluice.protocol.MalformedFrameException;
import dev.sluice.proxy.config.FilterConfig;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Applies the filters' {@link FetchResponsePatch}es to one Fetch response of version 4 or later, in
 * place and while it streams.
 *
 * <p>Each {@link Step} handles a few fields and needs them in one piece. If a chunk ends within a
 * step, {@link #patch} stops before it, and the caller passes those bytes again with the next ones.
 * Records are skipped from one batch header to the next.
 *
 * <p>Not thread-safe.
 */
public final class FetchResponsePatcher {

  /** A patch, and the filter to blame if it throws. */
  record Patch(FilterConfig filter, FetchResponsePatch patch) {}

  private record ActiveTopicPatch(FilterConfig filter, TopicPatch patch) {}

  private enum Step {
    HEADER,
    RESPONSE,
    TOPIC_COUNT,
    TOPIC,
    PARTITION_COUNT,
    PARTITION,
    ABORTED_COUNT,
    ABORTED_TRANSACTION,
    RECORDS_LENGTH,
    BATCH,
    TAG_COUNT,
    TAG,
    PARTITION_TAG_COUNT,
    PARTITION_TAG,
    DONE
  }

  private static final int LOG_START_OFFSET_VERSION = 5;
  private static final int SESSION_VERSION = 7;
  private static final int READ_REPLICA_VERSION = 11;
  private static final int FLEXIBLE_VERSION = 12;
  private static final int TOPIC_ID_VERSION = 13;

  private static final int DIVERGING_EPOCH_TAG = 0;
  private static final int CURRENT_LEADER_TAG = 1;
  private static final int SNAPSHOT_ID_TAG = 2;

  /** A batch starts with its base offset, length, leader epoch and message format version. */
  private static final int BATCH_LENGTH_INDEX = 8;

  private static final int BATCH_EPOCH_INDEX = 12;
  private static final int BATCH_MAGIC_INDEX = 16;
  private static final int MAX_VARINT_BYTES = 5;

  private final List<Patch> patches;
  private final List<ActiveTopicPatch> topicPatches = new ArrayList<>(0);
  private final short version;
  private final boolean flexible;

  private Step step = Step.HEADER;

  /** The step that follows the tagged fields that are being skipped. */
  private Step afterTags = Step.DONE;

  /** The bytes of the frame from {@link #position} on. */
  private long remaining;

  private long bytesToSkip;
  private int neededBytes;
  private int topics;
  private int partitions;
  private int abortedTransactions;
  private int tags;
  private int recordBytes;
  private int partition;

  /** The chunk, during {@link #patch}. */
  private ByteBuf in = Unpooled.EMPTY_BUFFER;

  private int position;
  private int end;

  /** The index of the next field of the current step. */
  private int cursor;

  /**
   * Creates a patcher.
   *
   * @param patches in the order in which they apply
   * @param frameBytes the size of the response, including its length prefix
   */
  FetchResponsePatcher(List<Patch> patches, short version, long frameBytes) {
    this.patches = patches;
    this.version = version;
    this.flexible = version >= FLEXIBLE_VERSION;
    this.remaining = frameBytes;
  }

  /**
   * Patches the next bytes of the frame, without moving buffer indexes.
   *
   * @param chunk a buffer that is modified and must not be shared
   * @param to the exclusive end of the bytes, which must lie within the frame
   * @return the index up to which they are final. The next call must start with the rest, and makes
   *     progress only with at least {@link #neededBytes}.
   * @throws FilterException if a patch throws
   */
  public int patch(ByteBuf chunk, int from, int to) throws MalformedFrameException {
    in = chunk;
    position = from;
    end = to;
    try {
      while (step != Step.DONE) {
        int skipped = (int) Math.min(bytesToSkip, end - position);
        bytesToSkip -= skipped;
        advance(skipped);
        cursor = position;
        if (bytesToSkip > 0 || !tryStep()) {
          return position;
        }
        advance(cursor - position);
        if (bytesToSkip < 0 || bytesToSkip > remaining) {
          throw malformed("invalid field length");
        }
      }
      return to;
    } finally {
      in = Unpooled.EMPTY_BUFFER;
    }
  }

  /**
   * Returns how many bytes the step needs before which {@link #patch} has stopped; at most 33 KiB.
   */
  public int neededBytes() {
    return neededBytes;
  }

  private void advance(int bytes) {
    position += bytes;
    remaining -= bytes;
  }

  /** Returns false, having changed nothing, if the chunk ends within the step. */
  private boolean tryStep() throws MalformedFrameException {
    return switch (step) {
      case HEADER -> skip(2 * Integer.BYTES) && skipTagsAndGoTo(Step.RESPONSE);
      case RESPONSE -> tryResponse();
      case TOPIC_COUNT -> {
        if (!hasLength()) {
          yield false;
        }
        topics = readLength();
        yield goTo(Step.TOPIC);
      }
      case TOPIC -> topics == 0 ? goTo(Step.DONE) : tryTopic();
      case PARTITION_COUNT -> {
        if (!hasLength()) {
          yield false;
        }
        partitions = readLength();
        yield goTo(Step.PARTITION);
      }
      case PARTITION -> partitions == 0 ? skipTagsAndGoTo(Step.TOPIC) : tryPartition();
      case ABORTED_COUNT -> {
        if (!hasLength()) {
          yield false;
        }
        abortedTransactions = readLength();
        yield goTo(Step.ABORTED_TRANSACTION);
      }
      case ABORTED_TRANSACTION ->
          abortedTransactions == 0 ? goTo(Step.RECORDS_LENGTH) : tryAbortedTransaction();
      case RECORDS_LENGTH -> tryRecordsLength();
      case BATCH ->
          recordBytes == 0
              ? goTo(flexible ? Step.PARTITION_TAG_COUNT : Step.PARTITION)
              : tryBatch();
      case TAG_COUNT -> tryTagCount(Step.TAG);
      case TAG -> tags == 0 ? goTo(afterTags) : tryTag();
      case PARTITION_TAG_COUNT -> tryTagCount(Step.PARTITION_TAG);
      case PARTITION_TAG -> tags == 0 ? goTo(Step.PARTITION) : tryTag();
      case DONE -> true;
    };
  }

  private boolean goTo(Step next) {
    step = next;
    return true;
  }

  private boolean skipTagsAndGoTo(Step next) {
    afterTags = next;
    return goTo(flexible ? Step.TAG_COUNT : next);
  }

  /** The throttle time, error code and session ID. */
  private boolean tryResponse() throws MalformedFrameException {
    if (version < SESSION_VERSION) {
      return skip(Integer.BYTES) && goTo(Step.TOPIC_COUNT);
    }
    if (!skip(Integer.BYTES + Short.BYTES + Integer.BYTES)) {
      return false;
    }
    int index = cursor - Integer.BYTES;
    for (var patch : patches) {
      try {
        in.setInt(index, patch.patch().sessionId(in.getInt(index)));
      } catch (RuntimeException e) {
        throw failure(patch.filter(), e);
      }
    }
    return goTo(Step.TOPIC_COUNT);
  }

  private boolean tryTopic() throws MalformedFrameException {
    if (version >= TOPIC_ID_VERSION) {
      if (!skip(2 * Long.BYTES)) {
        return false;
      }
      var id = startTopic(new Uuid(in.getLong(position), in.getLong(position + Long.BYTES)), "");
      in.setLong(position, id.getMostSignificantBits());
      in.setLong(position + Long.BYTES, id.getLeastSignificantBits());
    } else {
      if (!(flexible ? hasVarint() : skip(Short.BYTES))) {
        return false;
      }
      int length = flexible ? readVarint() - 1 : in.getShort(position);
      if (length < 0 || length > Short.MAX_VALUE) {
        throw malformed("invalid topic name length");
      }
      if (!skip(length)) {
        return false;
      }
      startTopic(Uuid.ZERO_UUID, in.toString(cursor - length, length, StandardCharsets.UTF_8));
    }
    topics--;
    return goTo(Step.PARTITION_COUNT);
  }

  /** Collects the patches for a topic, and returns its patched ID. */
  private Uuid startTopic(Uuid brokerId, String name) {
    topicPatches.clear();
    var id = brokerId;
    for (var patch : patches) {
      try {
        var topicPatch = patch.patch().topic(id, name);
        if (topicPatch != null) {
          topicPatches.add(new ActiveTopicPatch(patch.filter(), topicPatch));
          id = version >= TOPIC_ID_VERSION ? Objects.requireNonNull(topicPatch.topicId(id)) : id;
        }
      } catch (RuntimeException e) {
        throw failure(patch.filter(), e);
      }
    }
    return id;
  }

  /** The index, error code, high watermark, last stable offset and log start offset. */
  private boolean tryPartition() throws MalformedFrameException {
    int offsets = version >= LOG_START_OFFSET_VERSION ? 3 : 2;
    if (!skip(Integer.BYTES + Short.BYTES + offsets * Long.BYTES)) {
      return false;
    }
    partition = in.getInt(position);
    for (int index = cursor - offsets * Long.BYTES; index < cursor; index += Long.BYTES) {
      patchOffset(index);
    }
    partitions--;
    return goTo(Step.ABORTED_COUNT);
  }

  /** The producer ID and first offset. */
  private boolean tryAbortedTransaction() throws MalformedFrameException {
    if (!skip(2 * Long.BYTES)) {
      return false;
    }
    patchOffset(cursor - Long.BYTES);
    abortedTransactions--;
    return skipTagsAndGoTo(Step.ABORTED_TRANSACTION);
  }

  /** The preferred read replica, and the length of the records. */
  private boolean tryRecordsLength() throws MalformedFrameException {
    if (!skip(version >= READ_REPLICA_VERSION ? Integer.BYTES : 0) || !hasLength()) {
      return false;
    }
    int length = readLength();
    bytesToSkip = topicPatches.isEmpty() ? length : 0;
    recordBytes = topicPatches.isEmpty() ? 0 : length;
    return goTo(Step.BATCH);
  }

  /** A broker may truncate the last batch at any byte. Clients discard it. */
  private boolean tryBatch() throws MalformedFrameException {
    int headerBytes = Math.min(recordBytes, BATCH_MAGIC_INDEX + 1);
    if (!skip(headerBytes)) {
      return false;
    }
    long batchBytes = headerBytes;
    if (headerBytes > BATCH_MAGIC_INDEX) {
      batchBytes = (long) BATCH_EPOCH_INDEX + in.getInt(position + BATCH_LENGTH_INDEX);
      if (batchBytes < headerBytes || in.getByte(position + BATCH_MAGIC_INDEX) != 2) {
        throw malformed("a filter cannot patch a record batch that does not have message format 2");
      }
      patchEpoch(position + BATCH_EPOCH_INDEX);
    }
    if (headerBytes >= Long.BYTES) {
      patchOffset(position);
    }
    int presentBytes = (int) Math.min(batchBytes, recordBytes);
    recordBytes -= presentBytes;
    bytesToSkip = (long) presentBytes - headerBytes;
    return true;
  }

  private boolean tryTagCount(Step next) throws MalformedFrameException {
    if (!hasVarint()) {
      return false;
    }
    tags = readVarint();
    return goTo(next);
  }

  private boolean tryTag() throws MalformedFrameException {
    if (!hasVarint()) {
      return false;
    }
    int tag = readVarint();
    if (!hasVarint()) {
      return false;
    }
    int size = readVarint();
    int start = cursor;
    if (step == Step.PARTITION_TAG && tag <= SNAPSHOT_ID_TAG) {
      // Each is a struct that starts with two numbers.
      if (!skip(Integer.BYTES + (tag == CURRENT_LEADER_TAG ? Integer.BYTES : Long.BYTES))) {
        return false;
      }
      if (tag == DIVERGING_EPOCH_TAG) {
        patchEpoch(start);
        patchOffset(start + Integer.BYTES);
      } else {
        patchEpoch(cursor - Integer.BYTES);
      }
      if (tag == SNAPSHOT_ID_TAG) {
        patchOffset(start);
      }
    }
    bytesToSkip = (long) size - (cursor - start);
    tags--;
    return true;
  }

  private void patchOffset(int index) {
    for (int i = 0; i < topicPatches.size(); i++) {
      var active = topicPatches.get(i);
      try {
        in.setLong(index, active.patch().offset(partition, in.getLong(index)));
      } catch (RuntimeException e) {
        throw failure(active.filter(), e);
      }
    }
  }

  private void patchEpoch(int index) {
    for (int i = 0; i < topicPatches.size(); i++) {
      var active = topicPatches.get(i);
      try {
        in.setInt(index, active.patch().leaderEpoch(partition, in.getInt(index)));
      } catch (RuntimeException e) {
        throw failure(active.filter(), e);
      }
    }
  }

  /** Moves the cursor past the bytes, if the chunk has them. */
  private boolean skip(int bytes) throws MalformedFrameException {
    if (!has(bytes)) {
      return false;
    }
    cursor += bytes;
    return true;
  }

  private boolean has(int bytes) throws MalformedFrameException {
    neededBytes = cursor - position + bytes;
    if (neededBytes > remaining) {
      throw malformed("missing required field");
    }
    return bytes <= end - cursor;
  }

  private boolean hasLength() throws MalformedFrameException {
    return flexible ? hasVarint() : has(Integer.BYTES);
  }

  /** Reads the length of an array or of records, which is 0 if they are null. */
  private int readLength() throws MalformedFrameException {
    if (flexible) {
      return Math.max(0, readVarint() - 1);
    }
    cursor += Integer.BYTES;
    return Math.max(0, in.getInt(cursor - Integer.BYTES));
  }

  private boolean hasVarint() throws MalformedFrameException {
    for (int bytes = 1; bytes <= MAX_VARINT_BYTES; bytes++) {
      if (!has(bytes)) {
        return false;
      }
      if (in.getByte(cursor + bytes - 1) >= 0) {
        return true;
      }
    }
    throw malformed("varint longer than five bytes");
  }

  private int readVarint() throws MalformedFrameException {
    long value = 0;
    byte next;
    int shift = 0;
    do {
      next = in.getByte(cursor++);
      value |= (next & 0x7fL) << shift;
      shift += 7;
    } while (next < 0);
    if (value > Integer.MAX_VALUE) {
      throw malformed("invalid varint");
    }
    return (int) value;
  }

  private MalformedFrameException malformed(String detail) {
    return new MalformedFrameException(ApiKeys.FETCH.id, version, detail);
  }

  private static FilterException failure(FilterConfig filter, RuntimeException cause) {
    return new FilterException(filter, "failed to patch a Fetch response: " + cause, cause);
  }
}
