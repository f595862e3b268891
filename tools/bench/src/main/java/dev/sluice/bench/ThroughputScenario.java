package dev.sluice.bench;

import java.io.IOException;
import java.util.List;

/** Measures throughput and CPU cost by producing to a new topic and then consuming it. */
final class ThroughputScenario implements Scenario {

  private final LoadDriver clients;
  private final Workload workload;
  private final BenchPlan plan;

  ThroughputScenario(LoadDriver clients, Workload workload, BenchPlan plan) {
    this.clients = clients;
    this.workload = workload;
    this.plan = plan;
  }

  @Override
  public void warm(RunningVariant arm) throws IOException {
    take(0, arm, workload.records().count(plan.warmGigabytes()));
  }

  @Override
  public List<Sample> take(int round, RunningVariant arm) throws IOException {
    return take(round, arm, workload.records().count(plan.gigabytes()));
  }

  private List<Sample> take(int round, RunningVariant arm, int records) throws IOException {
    try (var topic = clients.topic(workload, arm, records)) {
      var produced = topic.ask(LoadRequest.Verb.PRODUCE);
      var consumed = topic.ask(LoadRequest.Verb.CONSUME);
      var samples = new Samples(round, arm.arm());
      samples.add(BenchMetric.PRODUCE_CPU, cpu(produced));
      samples.add(BenchMetric.CONSUME_CPU, cpu(consumed));
      samples.add(BenchMetric.CPU, cpu(produced) + cpu(consumed));
      samples.add(BenchMetric.PRODUCE_RATE, rate(produced));
      samples.add(BenchMetric.CONSUME_RATE, rate(consumed));
      // The harmonic mean weights both phases as if they transferred the same volume.
      samples.add(BenchMetric.RATE, 2 / (1 / rate(produced) + 1 / rate(consumed)));
      samples.addResident(arm);
      return samples.all();
    }
  }

  private static double cpu(LoadResult answer) {
    return answer.cpuSeconds() / bytes(answer) * Workload.GIGABYTE;
  }

  private static double rate(LoadResult answer) {
    return bytes(answer) / Samples.MEGABYTE / answer.seconds();
  }

  private static double bytes(LoadResult answer) {
    return answer.more().getFirst();
  }
}
