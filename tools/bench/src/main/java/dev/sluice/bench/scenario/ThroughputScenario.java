package dev.sluice.bench.scenario;

import dev.sluice.bench.load.LoadRequest;
import dev.sluice.bench.load.LoadResult;
import dev.sluice.bench.model.BenchConfig;
import dev.sluice.bench.model.BenchMetric;
import dev.sluice.bench.model.ProxyVariant;
import dev.sluice.bench.model.Sample;
import dev.sluice.bench.model.Workload;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.common.InvalidRecordException;

/** Measures throughput and CPU cost by producing to a new topic and then consuming it. */
public final class ThroughputScenario implements Scenario {

  private final LoadGeneratorClient loadDriver;
  private final Workload workload;
  private final int records;
  private final NegotiatedTls negotiatedTls = new NegotiatedTls();
  private final List<String> notes = new ArrayList<>();

  public ThroughputScenario(LoadGeneratorClient loadDriver, Workload workload, BenchConfig config) {
    this.loadDriver = loadDriver;
    this.workload = workload;
    this.records = workload.records().count(config.schedule(workload).gigabytes());
  }

  @Override
  public void verify(RunningVariant variant) throws IOException {
    if (variant.variant() != ProxyVariant.FILTERED) {
      return;
    }
    try (var topic = loadDriver.createTopic(workload, variant, 1)) {
      if (workload == Workload.PREFIX) {
        topic.execute(LoadRequest.Operation.PRODUCE);
        topic.executeDirectly(LoadRequest.Operation.CONSUME);
        notes.add(
            "a record produced through the filter was read from the prefixed topic on the broker");
      } else {
        verifyRejectsRecordWithoutKey(topic);
        notes.add("a record without the key and the header was rejected with INVALID_RECORD");
      }
    }
  }

  private static void verifyRejectsRecordWithoutKey(LoadGeneratorClient.Topic topic)
      throws IOException {
    try {
      topic.execute(LoadRequest.Operation.PRODUCE);
    } catch (IOException e) {
      if (String.valueOf(e.getMessage()).contains(InvalidRecordException.class.getName())) {
        return;
      }
      throw e;
    }
    throw new IOException("ProduceValidation accepted a record without a key");
  }

  @Override
  public List<String> notes() {
    return Stream.concat(notes.stream(), negotiatedTls.notes().stream()).toList();
  }

  @Override
  public void warmUp(RunningVariant variant) throws IOException {
    measure(0, variant);
  }

  @Override
  public List<Sample> measure(int round, RunningVariant variant) throws IOException {
    try (var topic = loadDriver.createTopic(workload, variant, records)) {
      var produced =
          topic.execute(
              workload == Workload.VALIDATION
                  ? LoadRequest.Operation.PRODUCE_WITH_KEY_AND_HEADER
                  : LoadRequest.Operation.PRODUCE);
      negotiatedTls.add(variant.variant(), produced);
      var consumed = topic.execute(LoadRequest.Operation.CONSUME);
      var samples = new SampleCollector(round, variant.variant());
      samples.add(BenchMetric.PRODUCE_CPU, cpuSecondsPerGigabyte(produced));
      samples.add(BenchMetric.CONSUME_CPU, cpuSecondsPerGigabyte(consumed));
      samples.add(
          BenchMetric.CPU, cpuSecondsPerGigabyte(produced) + cpuSecondsPerGigabyte(consumed));
      samples.add(BenchMetric.PRODUCE_RATE, megabytesPerSecond(produced));
      samples.add(BenchMetric.CONSUME_RATE, megabytesPerSecond(consumed));
      // The harmonic mean weights both phases as if they transferred the same volume.
      samples.add(
          BenchMetric.RATE,
          2 / (1 / megabytesPerSecond(produced) + 1 / megabytesPerSecond(consumed)));
      samples.addRss(variant);
      return samples.samples();
    }
  }

  private static double cpuSecondsPerGigabyte(LoadResult result) {
    return result.cpuSeconds() / bytes(result) * Workload.GIGABYTE;
  }

  private static double megabytesPerSecond(LoadResult result) {
    return bytes(result) / SampleCollector.MEGABYTE / result.seconds();
  }

  private static double bytes(LoadResult result) {
    return result.extraValues().getFirst();
  }
}
