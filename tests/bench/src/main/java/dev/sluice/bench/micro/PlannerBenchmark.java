// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.micro;

import dev.sluice.roller.planner.Planner;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.Observed;
import java.util.concurrent.TimeUnit;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Fork;
import org.openjdk.jmh.annotations.Level;
import org.openjdk.jmh.annotations.Measurement;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;
import org.openjdk.jmh.annotations.TearDown;
import org.openjdk.jmh.annotations.Warmup;

/**
 * Measures planning for 1,000 brokers and 1,000,000 partitions. The goals are one second per
 * operation and a snapshot smaller than 32 MiB.
 */
@State(Scope.Benchmark)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.MILLISECONDS)
@Fork(1)
@Warmup(iterations = 3, time = 2)
@Measurement(iterations = 5, time = 2)
public class PlannerBenchmark {

  private static final SyntheticCluster CLUSTER = new SyntheticCluster(1_000, 1_000_000, 1);
  private static final RollPolicy MAX_PARALLEL_POLICY =
      RollPolicy.DEFAULT.withMaxParallel(CLUSTER.brokers());

  private final RollHistory history = CLUSTER.history();
  private final long usedBefore = usedBytes();
  private final ClusterSnapshot snapshot = CLUSTER.snapshot();
  private final long retainedBytes = usedBytes() - usedBefore;

  /** Plans the next batch, as each iteration of a roll does. */
  @Benchmark
  public RollDecision next() {
    return Planner.decide(snapshot, history, MAX_PARALLEL_POLICY);
  }

  /** Plans all batches and their limits, as {@code sluice roll plan} does. */
  @Benchmark
  public RollPlan forecast() {
    return Planner.plan(snapshot, history, MAX_PARALLEL_POLICY);
  }

  /** Prints the snapshot size after the last iteration, where it is easy to find. */
  @TearDown(Level.Trial)
  public void printSnapshotSize() {
    System.out.println(describeSnapshotSize());
  }

  String describeSnapshotSize() {
    long partitionTableBytes =
        snapshot.partitions() instanceof Observed.Known(var partitions, _)
            ? partitions.sizeInBytes()
            : 0;
    return "%n# Snapshot of %,d nodes and %,d partitions: %,d bytes retained, including %,d in the partition table"
        .formatted(CLUSTER.brokers(), CLUSTER.partitions(), retainedBytes, partitionTableBytes);
  }

  /** Collects garbage repeatedly, because some objects are freed only by a later cycle. */
  private static long usedBytes() {
    for (int i = 0; i < 3; i++) {
      System.gc();
    }
    return Runtime.getRuntime().totalMemory() - Runtime.getRuntime().freeMemory();
  }
}
