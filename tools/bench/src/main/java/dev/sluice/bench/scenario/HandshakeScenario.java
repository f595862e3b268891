package dev.sluice.bench.scenario;

import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Measures how long a process that has just become ready takes to serve many new TLS clients. */
public final class HandshakeScenario implements Scenario {

  private static final int CLIENTS = 2_000;

  /** Enough for the JIT compiler to finish with the load generator and the stub broker. */
  private static final int WARM_UP_ROUNDS = 8;

  private final LoadGeneratorClient loadDriver;
  private final int clients;
  private final NegotiatedTls negotiatedTls = new NegotiatedTls();

  public HandshakeScenario(LoadGeneratorClient loadDriver, int maxConnections) {
    this.loadDriver = loadDriver;
    this.clients = Math.min(CLIENTS, maxConnections);
  }

  /** Warms up the load generator and the stub broker. Call it only with a direct connection. */
  @Override
  public void warmUp(RunningVariant direct) throws IOException {
    for (int i = 0; i < WARM_UP_ROUNDS; i++) {
      loadDriver.execute(LoadRequest.Operation.HANDSHAKES, direct, clients);
    }
  }

  @Override
  public List<Sample> measure(int round, RunningVariant variant) throws IOException {
    var result = loadDriver.execute(LoadRequest.Operation.HANDSHAKES, variant, clients);
    negotiatedTls.add(variant.variant(), result);
    var samples = new SampleCollector(round, variant.variant());
    samples.add(BenchMetric.HANDSHAKE_TIME, result.seconds());
    samples.add(BenchMetric.HANDSHAKE_CPU, result.cpuSeconds());
    samples.add(BenchMetric.HANDSHAKE_FAILURES, result.extraValues().getFirst());
    samples.add(BenchMetric.TIME_UNTIL_READY, variant.secondsUntilReady());
    samples.addRss(variant);
    return samples.samples();
  }

  @Override
  public List<String> notes() {
    var notes = new ArrayList<>(negotiatedTls.notes());
    if (clients < CLIENTS) {
      notes.add(
          "**only %d clients**, because of --connections or the file descriptor limit"
              .formatted(clients));
    }
    return notes;
  }
}
