// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.micro;

import dev.sluice.proxy.runtime.connection.state.InFlightRequests;
import java.util.concurrent.TimeUnit;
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

/** Measures the cost of tracking a request until its response is written. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 1)
@Measurement(iterations = 5, time = 1)
public class InFlightRequestsBenchmark {

  /** The per-connection default of Kafka's producer. */
  private static final int MAX_IN_FLIGHT = 5;

  private static final short VERSION = 13;

  private final InFlightRequests inFlight = new InFlightRequests();
  private int correlationId;

  /** Adds five requests and completes them in order. */
  @Benchmark
  public long fiveRequests() {
    for (int i = 0; i < MAX_IN_FLIGHT; i++) {
      inFlight.add(ApiKeys.PRODUCE.id, VERSION, correlationId++, false, correlationId);
    }
    long checksum = 0;
    while (inFlight.awaitsBrokerResponse()) {
      long position = inFlight.brokerPosition();
      checksum += inFlight.correlationId(position) + inFlight.apiKey(position);
      inFlight.onBrokerResponse();
      inFlight.markResponded();
      inFlight.markWrittenUpTo(inFlight.respondedPosition());
    }
    return checksum;
  }

  int inFlightCount() {
    return inFlight.size();
  }
}
