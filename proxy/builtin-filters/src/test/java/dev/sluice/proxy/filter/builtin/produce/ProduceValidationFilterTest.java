// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.produce;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.InlineFilter;
import dev.sluice.proxy.filter.api.RecordsView;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.RequestHeader;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.filter.api.ShortCircuit;
import java.io.ByteArrayInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ProduceRequestData.PartitionProduceData;
import org.apache.kafka.common.message.ProduceRequestData.TopicProduceData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.record.TimestampType;
import org.apache.kafka.common.record.internal.CompressionType;
import org.apache.kafka.common.record.internal.DefaultRecordBatch;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.RecordBatch;
import org.apache.kafka.common.record.internal.Records;
import org.apache.kafka.common.record.internal.RecordsSend;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.apache.kafka.common.utils.Utils;
import org.apache.kafka.common.utils.internals.ByteBufferOutputStream;
import org.apache.kafka.common.utils.internals.ByteUtils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ProduceValidationFilterTest {

  private static final Header TRACE = new RecordHeader("trace", new byte[1]);
  private static final MemoryRecords VALID_RECORDS = records("k", 10, TRACE);

  @Test
  void shouldForwardValidRequestUnchanged() {
    var request = request(VALID_RECORDS, VALID_RECORDS);
    assertThat(filterRequest(rules(), request, newContext())).isEqualTo(new Forward(request));
    assertThat(request.topicData().iterator().next().partitionData()).hasSize(2);
  }

  @Test
  void shouldAcceptAnyRecordWithoutRules() {
    var request = request(records(null, 5_000));
    assertThat(filterRequest(Map.of(), request, newContext())).isEqualTo(new Forward(request));
  }

  @Test
  void shouldReportViolatedRuleAndRecordIndex() {
    assertThat(rejectionMessage(records(null, 10, TRACE))).contains("no key");
    assertThat(rejectionMessage(records("k", 10))).contains("header 'trace'");
    assertThat(rejectionMessage(records("k", 2_000, TRACE)))
        .contains("maxRecordSize of 1024 bytes");
  }

  @Test
  void shouldForwardValidPartitionsAndMergeErrors() {
    var context = newContext();
    var request = request(VALID_RECORDS, records("k", 10));
    var filter = newFilter(rules());
    assertThat(filter.onRequest(context, request).toCompletableFuture().join())
        .isInstanceOf(Forward.class);
    assertThat(request.topicData().iterator().next().partitionData())
        .extracting(PartitionProduceData::index)
        .containsExactly(0);
    var response = new ProduceResponseData();
    assertThat(filter.tryFilterResponse(context, response)).isFalse();
    assertThat(filter.tryFilterResponse(newContext(), response)).isTrue();
    response
        .responses()
        .add(
            new TopicProduceResponse()
                .setName("t")
                .setPartitionResponses(List.of(new PartitionProduceResponse().setIndex(0))));
    var _ = filter.onResponse(context, response);
    assertThat(response.responses()).hasSize(1);
    assertThat(response.responses().iterator().next().partitionResponses())
        .extracting(PartitionProduceResponse::index, PartitionProduceResponse::errorCode)
        .containsExactly(tuple(0, Errors.NONE.code()), tuple(1, Errors.INVALID_RECORD.code()));
  }

  @Test
  void shouldLimitRecordErrorsPerPartition() {
    var keylessRecords = new SimpleRecord[25];
    Arrays.fill(keylessRecords, new SimpleRecord(new byte[1]));
    var records = MemoryRecords.withRecords(Compression.gzip().build(), keylessRecords);
    assertThat(rejections(records).getFirst().recordErrors()).hasSize(10);
  }

  @ParameterizedTest
  @EnumSource(CompressionType.class)
  void shouldAcceptValidRecords(CompressionType codec) {
    var record =
        new SimpleRecord(
            0,
            new byte[1],
            new byte[100_000],
            new Header[] {new RecordHeader("other", null), TRACE});
    var request = request(MemoryRecords.withRecords(Compression.of(codec).build(), record, record));
    assertThat(filterRequest(Map.of("requiredHeaders", List.of("trace")), request, newContext()))
        .isInstanceOf(Forward.class);
  }

  @ParameterizedTest
  @EnumSource(CompressionType.class)
  void shouldRejectMalformedRecords(CompressionType codec) throws IOException {
    // A record is: length, attributes, timestamp, offset, key length, value length, header count.
    assertThat(rejections(batch(codec, 1, 6, 0, 0, 0, 0, 0, 0))).isEmpty();
    Map.of(
            "keyless record, then a length one too large",
                batch(codec, 2, 6, 0, 0, 0, -1, 0, 0, 7, 0, 0, 1, 0, 0, 0),
            "length too small", batch(codec, 1, 5, 0, 0, 0, 0, 0, 0),
            "negative length", batch(codec, 1, -6, 0, 0, 0, 0, 0, 0),
            "huge length", batch(codec, 1, Integer.MAX_VALUE, 0, 0, 0, 0, 0, 0),
            "huge header count", batch(codec, 1, 10, 0, 0, 0, 0, 0, Integer.MAX_VALUE),
            "huge record count", batch(codec, Integer.MAX_VALUE, 6, 0, 0, 0, 0, 0, 0),
            "zero record count", batch(codec, 0, 6, 0, 0, 0, -1, 0, 0),
            "uncounted record", batch(codec, 1, 6, 0, 0, 0, 0, 0, 0, 6, 0, 0, 1, -1, 0, 0))
        .forEach((name, records) -> assertThat(rejections(records)).as(name).hasSize(1));
  }

  @Test
  void shouldRejectAnythingButOneCompleteBatch() {
    int size = VALID_RECORDS.sizeInBytes();
    var twoBatches =
        ByteBuffer.allocate(2 * size).put(VALID_RECORDS.buffer()).put(VALID_RECORDS.buffer());
    for (int length : List.of(0, size - 1, size + 1, 2 * size)) {
      assertThat(rejections(MemoryRecords.readableRecords(twoBatches.slice(0, length)))).hasSize(1);
    }
    assertThat(rejections(MemoryRecords.readableRecords(ByteBuffer.allocate(40)))).hasSize(1);
    assertThat(
            rejections(
                MemoryRecords.withRecords(
                    RecordBatch.MAGIC_VALUE_V1,
                    Compression.gzip().build(),
                    new SimpleRecord(new byte[1], new byte[1]))))
        .hasSize(1);
  }

  @ParameterizedTest
  @EnumSource(value = CompressionType.class, names = "NONE", mode = EnumSource.Mode.EXCLUDE)
  void shouldLimitDecompressionAcrossPartitions(CompressionType codec) {
    var partitions = new MemoryRecords[100];
    Arrays.fill(
        partitions,
        MemoryRecords.withRecords(
            Compression.of(codec).build(), new SimpleRecord(new byte[1], new byte[10 << 20])));
    assertThat(rejections(partitions))
        .hasSize(94)
        .allMatch(partition -> partition.errorMessage().contains("maxDecompressedSize"));
  }

  @Test
  void shouldLimitNumberOfTinyCompressedRecords() {
    var records = new SimpleRecord[2000];
    Arrays.fill(records, new SimpleRecord(new byte[0]));
    var request = request(MemoryRecords.withRecords(Compression.gzip().build(), records));
    assertThat(filterRequest(Map.of("maxDecompressedSize", 65_536L), request, newContext()))
        .isInstanceOf(ShortCircuit.class);
  }

  @Test
  void shouldRejectSnappySizesBeforeAllocating() {
    var header = "82534e41505059000000000100000001";
    for (var payload :
        List.of("ffffffff0700", header + "00000006ffffffff0700", header + "1fffffff00")) {
      assertThat(
              rejections(
                  batch(
                      CompressionType.SNAPPY,
                      1,
                      ByteBuffer.wrap(HexFormat.of().parseHex(payload)))))
          .singleElement()
          .asString()
          .contains("Snappy block");
    }
  }

  @Test
  void shouldAcceptInlineExactlyTheUncompressedRecordsThatAreValid() {
    var record =
        new SimpleRecord(
            0, new byte[1], new byte[70], new Header[] {new RecordHeader("other", null), TRACE});
    var valid = MemoryRecords.withRecords(Compression.NONE, record, record);
    var bytes = Utils.toArray(valid.buffer());
    assertThat(acceptsInline(rules(), bytes)).isTrue();
    assertThat(acceptsInline(Map.of("maxRecordSize", 70L), bytes)).isFalse();
    var compressed = MemoryRecords.withRecords(Compression.gzip().build(), record);
    assertThat(acceptsInline(rules(), Utils.toArray(compressed.buffer()))).isFalse();

    for (int index = 0; index < bytes.length; index++) {
      assertSameVerdict(Arrays.copyOf(bytes, index));
      for (int value : new int[] {0, 1, 2, 0x7f, 0x80, 0xff, bytes[index] - 2, bytes[index] + 2}) {
        var changed = bytes.clone();
        changed[index] = (byte) value;
        assertSameVerdict(changed);
      }
    }
    var padded = ByteBuffer.allocate(bytes.length + 1).put(bytes);
    assertSameVerdict(padded.array());
    assertSameVerdict(
        padded.putInt(Records.SIZE_OFFSET, bytes.length + 1 - Records.LOG_OVERHEAD).array());
  }

  private static void assertSameVerdict(byte[] bytes) {
    var request = request(MemoryRecords.readableRecords(ByteBuffer.wrap(bytes)));
    assertThat(acceptsInline(rules(), bytes))
        .as(HexFormat.of().formatHex(bytes))
        .isEqualTo(filterRequest(rules(), request, newContext()) instanceof Forward);
  }

  /** Filters a request whose second partition has the given bytes. */
  private static boolean acceptsInline(Map<String, Object> settings, byte[] bytes) {
    var request = request(VALID_RECORDS, VALID_RECORDS);
    var partitions = request.topicData().iterator().next().partitionData();
    partitions.getFirst().setRecords(view(Utils.toArray(VALID_RECORDS.buffer())));
    partitions.getLast().setRecords(view(bytes));
    return newFilter(settings).tryFilterRequest(newContext(), request);
  }

  private static RecordsView view(byte[] bytes) {
    return new RecordsView() {
      @Override
      public InputStream open() {
        return new ByteArrayInputStream(bytes);
      }

      @Override
      public int sizeInBytes() {
        return bytes.length;
      }

      @Override
      public RecordsSend<?> toSend() {
        throw new UnsupportedOperationException();
      }
    };
  }

  private static List<PartitionProduceResponse> rejections(MemoryRecords... partitions) {
    var filter = newFilter(Map.of("keyRequired", true));
    var context = newContext();
    var request = request(partitions);
    var response = new ProduceResponseData();
    if (filter.onRequest(context, request).toCompletableFuture().join()
        instanceof ShortCircuit shortCircuit) {
      response = (ProduceResponseData) shortCircuit.response();
    } else {
      var _ = filter.onResponse(context, response);
    }
    var rejected =
        response.responses().stream()
            .flatMap(topic -> topic.partitionResponses().stream())
            .toList();
    assertThat(rejected)
        .allMatch(partition -> partition.errorCode() == Errors.INVALID_RECORD.code());
    assertThat(request.topicData().stream().mapToInt(topic -> topic.partitionData().size()).sum())
        .isEqualTo(partitions.length - rejected.size());
    return rejected;
  }

  private static MemoryRecords batch(CompressionType codec, int count, int... varints)
      throws IOException {
    var payload = new ByteBufferOutputStream(256);
    try (var out =
        new DataOutputStream(
            Compression.of(codec).build().wrapForOutput(payload, RecordBatch.MAGIC_VALUE_V2))) {
      for (int value : varints) {
        ByteUtils.writeVarint(value, out);
      }
    }
    return batch(codec, count, payload.buffer().flip());
  }

  private static MemoryRecords batch(CompressionType codec, int count, ByteBuffer payload) {
    int size = DefaultRecordBatch.RECORD_BATCH_OVERHEAD + payload.remaining();
    var buffer =
        ByteBuffer.allocate(size)
            .position(DefaultRecordBatch.RECORD_BATCH_OVERHEAD)
            .put(payload)
            .rewind();
    DefaultRecordBatch.writeHeader(
        buffer,
        0,
        count - 1,
        size,
        RecordBatch.MAGIC_VALUE_V2,
        codec,
        TimestampType.CREATE_TIME,
        0,
        0,
        -1,
        (short) -1,
        -1,
        false,
        false,
        false,
        0,
        count);
    return MemoryRecords.readableRecords(buffer.rewind());
  }

  private static String rejectionMessage(MemoryRecords records) {
    var result = filterRequest(rules(), request(records), newContext());
    assertThat(result).isInstanceOf(ShortCircuit.class);
    var response = (ProduceResponseData) ((ShortCircuit) result).response();
    var partition = response.responses().iterator().next().partitionResponses().getFirst();
    assertThat(partition.errorCode()).isEqualTo(Errors.INVALID_RECORD.code());
    assertThat(partition.recordErrors()).singleElement().extracting("batchIndex").isEqualTo(0);
    return partition.errorMessage();
  }

  private static Map<String, Object> rules() {
    return Map.of(
        "maxRecordSize", 1_024L, "keyRequired", true, "requiredHeaders", List.of("trace"));
  }

  private static InlineFilter newFilter(Map<String, Object> settings) {
    var factory = new ProduceValidationFilterFactory();
    return (InlineFilter)
        factory.create(
            Settings.of(factory.settings(), settings),
            new FilterFactoryContext("rules", "orders", 1));
  }

  private static RequestFilterResult filterRequest(
      Map<String, Object> settings, ProduceRequestData request, FilterContext context) {
    return newFilter(settings).onRequest(context, request).toCompletableFuture().join();
  }

  private static ProduceRequestData request(MemoryRecords... partitions) {
    var topic = new TopicProduceData().setName("t");
    for (int index = 0; index < partitions.length; index++) {
      topic
          .partitionData()
          .add(new PartitionProduceData().setIndex(index).setRecords(partitions[index]));
    }
    var request = new ProduceRequestData().setAcks((short) -1);
    request.topicData().add(topic);
    return request;
  }

  private static MemoryRecords records(@Nullable String key, int bytes, Header... headers) {
    var record =
        new SimpleRecord(
            0, key == null ? null : key.getBytes(StandardCharsets.UTF_8), new byte[bytes], headers);
    return MemoryRecords.withRecords(Compression.NONE, record);
  }

  private static FilterContext newContext() {
    return new FilterContext(
        new RequestHeader(ApiKeys.PRODUCE.id, (short) 12, 1, "client"),
        InetSocketAddress.createUnresolved("client", 1));
  }
}
