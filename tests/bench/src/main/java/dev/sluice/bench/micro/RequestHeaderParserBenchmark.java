// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.micro;

import dev.sluice.proxy.protocol.RequestHeaderParser;
import io.netty.buffer.ByteBuf;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.Warmup;

/** Measures the header parsing performed for every request. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
public class RequestHeaderParserBenchmark {

  private static final int MAX_FRAME_BYTES = 100 << 20;
  private static final String CLIENT_ID = "a client with a name";

  private final RequestHeaderParser parser = new RequestHeaderParser(MAX_FRAME_BYTES);
  private final ByteBuf fetch =
      BenchmarkFrames.request(ApiKeys.FETCH, (short) 17, CLIENT_ID, new FetchRequestData());
  private final ByteBuf produce =
      BenchmarkFrames.request(
          ApiKeys.PRODUCE,
          (short) 13,
          CLIENT_ID,
          new ProduceRequestData().setAcks((short) -1).setTransactionalId("a transaction"));

  /** Parses only the first 12 bytes, as for most requests. */
  @Benchmark
  public RequestHeaderParser.Result fetch() {
    return parser.parse(fetch, 0, fetch.writerIndex());
  }

  /** Also parses {@code acks}, which follows the client and transactional IDs. */
  @Benchmark
  public RequestHeaderParser.Result produce() {
    return parser.parse(produce, 0, produce.writerIndex());
  }
}
