// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.micro;

import dev.sluice.proxy.protocol.Endpoint;
import dev.sluice.proxy.protocol.MalformedFrameException;
import dev.sluice.proxy.protocol.rewrite.NodeEndpointsRewriter;
import dev.sluice.proxy.protocol.scan.ErrorCodeListener;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.NodeEndpoint;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.message.ProduceResponseData.PartitionProduceResponse;
import org.apache.kafka.common.message.ProduceResponseData.TopicProduceResponse;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** Measures scanning a 1 MB Fetch response with 1,000 partitions in 64 KiB chunks. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MICROSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
public class NodeEndpointsRewriterBenchmark {

  private static final short FETCH_VERSION = 17;
  private static final short PRODUCE_VERSION = 12;
  private static final int TOPICS = 10;
  private static final int PARTITIONS_PER_TOPIC = 100;
  private static final int RECORD_BYTES_PER_PARTITION = 1_000;
  private static final int CHUNK_BYTES = 64 << 10;
  private static final Endpoint PROXY_ENDPOINT = new Endpoint("broker.here.example", 9092);

  private final NodeEndpointsRewriter rewriter =
      new NodeEndpointsRewriter(
          _ -> PROXY_ENDPOINT,
          (_, _, _, _) -> {},
          ErrorCodeListener.NONE,
          ByteBufAllocator.DEFAULT);
  private final ByteBuf fetchWithoutEndpoints = fetchResponse(0);
  private final ByteBuf fetchWithEndpoints = fetchResponse(3);
  private final ByteBuf produceResponse = produceResponse();

  /** Scans a response without endpoints, which is the common case. */
  @Benchmark
  public int withoutEndpoints() throws MalformedFrameException {
    return rewrite(ApiKeys.FETCH, FETCH_VERSION, fetchWithoutEndpoints);
  }

  /** Rewrites three endpoints, as after a leader change. */
  @Benchmark
  public int withThreeEndpoints() throws MalformedFrameException {
    return rewrite(ApiKeys.FETCH, FETCH_VERSION, fetchWithEndpoints);
  }

  /** Scans a successful Produce response for 1,000 partitions. */
  @Benchmark
  public int produceWithoutEndpoints() throws MalformedFrameException {
    return rewrite(ApiKeys.PRODUCE, PRODUCE_VERSION, produceResponse);
  }

  /** Returns the change in response size in bytes. */
  private int rewrite(ApiKeys api, short version, ByteBuf frame) throws MalformedFrameException {
    int end = frame.writerIndex();
    rewriter.start(api.id, version, end - BenchmarkFrames.LENGTH_BYTES, false);
    for (int from = BenchmarkFrames.LENGTH_BYTES; from < end; from += CHUNK_BYTES) {
      rewriter.feed(frame, from, Math.min(from + CHUNK_BYTES, end));
    }
    ByteBuf tail = rewriter.takeTail();
    if (tail != null) {
      tail.release();
    }
    return rewriter.lengthDelta();
  }

  private static ByteBuf produceResponse() {
    var topic =
        new TopicProduceResponse()
            .setName("measured")
            .setPartitionResponses(
                IntStream.range(0, TOPICS * PARTITIONS_PER_TOPIC)
                    .mapToObj(
                        partition ->
                            new PartitionProduceResponse().setIndex(partition).setBaseOffset(1_000))
                    .toList());
    var response = new ProduceResponseData();
    response.responses().add(topic);
    return BenchmarkFrames.response(ApiKeys.PRODUCE, PRODUCE_VERSION, response);
  }

  private static ByteBuf fetchResponse(int endpointCount) {
    List<FetchableTopicResponse> topics =
        IntStream.range(0, TOPICS)
            .mapToObj(
                topic ->
                    new FetchableTopicResponse()
                        .setTopicId(new Uuid(1, topic))
                        .setPartitions(partitions()))
            .toList();
    FetchResponseData response = new FetchResponseData().setResponses(topics);
    for (int id = 0; id < endpointCount; id++) {
      response
          .nodeEndpoints()
          .add(
              new NodeEndpoint()
                  .setNodeId(id)
                  .setHost("broker-" + id + ".there.example")
                  .setPort(9092)
                  .setRack("a"));
    }
    return BenchmarkFrames.response(ApiKeys.FETCH, FETCH_VERSION, response);
  }

  private static List<PartitionData> partitions() {
    return IntStream.range(0, PARTITIONS_PER_TOPIC)
        .mapToObj(
            partition ->
                new PartitionData()
                    .setPartitionIndex(partition)
                    .setHighWatermark(1_000)
                    .setRecords(
                        MemoryRecords.readableRecords(
                            ByteBuffer.allocate(RECORD_BYTES_PER_PARTITION))))
        .toList();
  }
}
