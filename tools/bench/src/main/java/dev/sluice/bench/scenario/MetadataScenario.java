package dev.sluice.bench.scenario;

import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Measures the cost of a Metadata response with 100,000 partitions. */
public final class MetadataScenario implements Scenario {

  /** Makes a round about as long as one that produces and consumes the configured volume. */
  private static final int RESPONSES_PER_GIGABYTE = 500;

  private static final double MILLIS_PER_SECOND = 1e3;

  private final LoadGeneratorClient loadDriver;
  private final int stubPort;
  private final int responses;
  private final List<String> notes = new ArrayList<>();

  public MetadataScenario(LoadGeneratorClient loadDriver, int stubPort, double gigabytes) {
    this.loadDriver = loadDriver;
    this.stubPort = stubPort;
    this.responses = (int) Math.ceil(gigabytes * RESPONSES_PER_GIGABYTE);
  }

  @Override
  public void verify(RunningVariant variant) throws IOException {
    var values =
        loadDriver.execute(LoadRequest.Operation.VERIFY_METADATA, variant, 0).extraValues();
    if (variant.variant() == ProxyVariant.RELAY) {
      return;
    }
    if (values.getFirst().intValue() == stubPort) {
      throw new IOException(variant.variant() + " did not rewrite the broker's address");
    }
    notes.add(
        String.format(
            Locale.ROOT,
            "%s rewrote the broker's address and left the topics intact in a response of %.1f MB",
            variant.variant(),
            values.get(1) / SampleCollector.MEGABYTE));
  }

  @Override
  public List<String> notes() {
    return List.copyOf(notes);
  }

  @Override
  public void warmUp(RunningVariant variant) throws IOException {
    measure(0, variant);
  }

  @Override
  public List<Sample> measure(int round, RunningVariant variant) throws IOException {
    var result = loadDriver.execute(LoadRequest.Operation.METADATA, variant, responses);
    var samples = new SampleCollector(round, variant.variant());
    samples.add(BenchMetric.METADATA_CPU, result.cpuSeconds() * MILLIS_PER_SECOND / responses);
    samples.add(BenchMetric.METADATA_TIME, result.seconds() * MILLIS_PER_SECOND / responses);
    samples.addRss(variant);
    return samples.samples();
  }
}
