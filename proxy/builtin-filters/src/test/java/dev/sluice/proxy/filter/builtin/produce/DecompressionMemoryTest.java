// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.produce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.proxy.filter.api.ClientIdentity;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterExecutor;
import dev.sluice.proxy.filter.api.FilterKafkaClient;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestHeader;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.compress.Compression;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class DecompressionMemoryTest {

  @ParameterizedTest
  @CsvSource({"none, 0", "gzip, 65536", "snappy, 34000", "lz4, 131072", "zstd, 2097152"})
  void shouldDecompressInTaskThatReservesItsBuffers(String codec, long expectedBytes) {
    var reserved = new ArrayList<Long>();
    var executor =
        new FilterExecutor() {
          @Override
          public <T> CompletionStage<T> submit(long memoryBytes, Callable<T> task) {
            reserved.add(memoryBytes);
            return DIRECT.submit(memoryBytes, task);
          }
        };
    var context =
        new FilterContext(
            new RequestHeader(ApiKeys.PRODUCE.id, (short) 9, 1, "client"),
            new InetSocketAddress(0),
            ClientIdentity.ANONYMOUS,
            FilterKafkaClient.UNAVAILABLE,
            executor);
    var records =
        MemoryRecords.withRecords(
            Compression.of(codec).build(), new SimpleRecord(new byte[1 << 20]));
    var request = new ProduceRequestData();
    request
        .topicData()
        .add(
            new ProduceRequestData.TopicProduceData()
                .setPartitionData(
                    List.of(new ProduceRequestData.PartitionProduceData().setRecords(records))));
    var filter =
        new ProduceValidationFilter("orders", new RecordRules(2 << 20, false, List.of(), 64 << 20));

    assertThat(filter.onRequest(context, request)).isCompletedWithValue(new Forward(request));
    assertThat(reserved)
        .hasSize(expectedBytes == 0 ? 0 : 1)
        .allSatisfy(bytes -> assertThat(bytes).isBetween(expectedBytes, expectedBytes + 1024));
  }

  @ParameterizedTest
  @CsvSource({
    "a window of 64 MiB,             28b52ffd 00 80 010000,                        67108864",
    "a window with a mantissa,       28b52ffd 00 04 010000,                        1536",
    "a single segment,               28b52ffd a0 00000002 010000,                  33554432",
    "an RLE block and a checksum,    28b52ffd 04 00 0b1000 61 00000000,            1024",
    "a second frame,                 28b52ffd 00 00 010000 28b52ffd 00 88 010000,  134217728",
    "a skippable frame at the start, 502a4d18 00000000 28b52ffd 00 88 010000,      134217728"
  })
  void shouldReadZstdWindow(String description, String hex, long expectedBytes) {
    assertThat(DecompressionMemory.zstd(bytes(hex))).as(description).isEqualTo(expectedBytes);
  }

  @ParameterizedTest
  @CsvSource({"04224d18 60 40, 131072", "04224d18 60 70, 8388608"})
  void shouldReadLz4BlockSize(String hex, long expectedBytes) {
    assertThat(DecompressionMemory.lz4(bytes(hex))).isEqualTo(expectedBytes);
  }

  private static ByteBuffer bytes(String hex) {
    return ByteBuffer.wrap(HexFormat.of().parseHex(hex.replace(" ", "")));
  }
}
