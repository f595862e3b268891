// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.model.RollDecision;
import dev.sluice.roller.planner.model.RollPlan;
import dev.sluice.roller.planner.model.RollPlan.Step;
import dev.sluice.roller.planner.policy.RollPolicy;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeSet;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Compares the planner with an independent brute-force search on small clusters. */
@Tag("integration")
class PlannerOracleTest {

  private static final int MAX_NODES = 8;

  private record ModelPartition(Set<Integer> replicas, Set<Integer> isr, int minIsr) {

    boolean allows(Set<Integer> batch, Set<Integer> down) {

      Set<Integer> liveIsr = new TreeSet<>(isr);
      liveIsr.removeAll(down);
      if (replicas.size() <= minIsr) {
        return replicas.size() == 1 || liveIsr.isEmpty() || !batch.containsAll(liveIsr);
      }
      boolean belowMinIsr = liveIsr.size() < minIsr;
      Set<Integer> affected = new TreeSet<>(batch);
      affected.retainAll(belowMinIsr ? replicas : liveIsr);
      if (affected.isEmpty()) {
        return true;
      }
      return !belowMinIsr && liveIsr.size() - affected.size() >= minIsr;
    }
  }

  private record ModelCluster(
      MockCluster cluster, int nodeCount, Set<Integer> down, List<ModelPartition> partitions) {

    boolean isSafe(int mask) {
      Set<Integer> batch = new TreeSet<>();
      for (int id = 0; id < nodeCount; id++) {
        if ((mask & (1 << id)) != 0) {
          batch.add(id);
        }
      }
      return partitions.stream().allMatch(partition -> partition.allows(batch, down));
    }
  }

  @Test
  void shouldPlanSafeAndNearOptimalBatches() {
    compareWithOracle(600);
  }

  @Test
  void shouldAllowStoppingExactlyTheSafeSets() {
    for (long seed = 0; seed < 300; seed++) {
      ModelCluster model = randomCluster(new SplittableRandom(seed));
      model.down().forEach(model.cluster()::unresponsive);
      var snapshot = model.cluster().snapshot();
      for (long mask = 1; mask < 1L << model.nodeCount(); mask++) {
        Set<Integer> ids = toSet(BitSet.valueOf(new long[] {mask}).stream().toArray());
        Set<Integer> running = new TreeSet<>(ids);
        running.removeAll(model.down());
        boolean safe =
            model.partitions().stream()
                .allMatch(partition -> partition.allows(running, model.down()));

        assertThat(Planner.checkStop(ids, snapshot, RollPolicy.DEFAULT).isSafe())
            .as("seed %d, nodes %s", seed, ids)
            .isEqualTo(safe);
      }
    }
  }

  @Tag("acceptance")
  @Test
  void shouldPlanSafeAndNearOptimalBatchesForManyClusters() {
    compareWithOracle(Integer.getInteger("seeds", 6_000));
  }

  private static void compareWithOracle(int clusters) {

    int[] extraBatchCounts = new int[MAX_NODES + 1];
    List<String> counterexamples = new ArrayList<>();
    for (long seed = 1; seed <= clusters; seed++) {
      ModelCluster model = randomCluster(new SplittableRandom(seed));
      int extra = extraBatches(model, seed);
      extraBatchCounts[extra]++;
      if (extra > 0 && counterexamples.size() < 20) {
        counterexamples.add(extra + " more: seed " + seed + ", " + model.partitions());
      }
    }

    int moreThanOne = Arrays.stream(extraBatchCounts).skip(2).sum();
    assertThat(moreThanOne)
        .as("clusters above the optimum: %s", counterexamples)
        .isLessThanOrEqualTo(clusters / 1_000);
  }

  private static int extraBatches(ModelCluster model, long seed) {
    RollPolicy policy =
        TestPolicies.withContinueWithNodesDown(RollPolicy.DEFAULT.withMaxParallel(MAX_NODES));
    RollHistory history = model.cluster().passFirstBroker();
    RollPlan plan = Planner.plan(model.cluster().snapshot(), history, policy);
    int candidates = 0;
    for (int id = 0; id < model.nodeCount(); id++) {
      candidates |= !model.down().contains(id) && model.isSafe(1 << id) ? 1 << id : 0;
    }
    int restarted = 0;
    for (Step step : plan.steps()) {
      int batch = step.targets().keySet().stream().mapToInt(id -> 1 << id).sum();
      assertThat(model.isSafe(batch))
          .as("seed %d, batch %s", seed, step.targets().keySet())
          .isTrue();
      assertThat(restarted & batch).as("restarted twice, seed %d", seed).isZero();
      restarted |= batch;
    }
    assertThat(restarted).as("restartable nodes, seed %d", seed).isEqualTo(candidates);
    if (plan.nextDecision() instanceof RollDecision.Execute action) {
      int batch = action.targets().keySet().stream().mapToInt(id -> 1 << id).sum();
      assertThat(model.isSafe(batch)).as("next batch, seed %d", seed).isTrue();
    }
    return plan.steps().size() - minBatches(model, candidates);
  }

  /** Tries every way to divide the candidates into batches. */
  private static int minBatches(ModelCluster model, int candidates) {
    boolean[] safe = new boolean[1 << model.nodeCount()];
    for (int mask = 1; mask < safe.length; mask++) {
      safe[mask] = (mask & ~candidates) == 0 && model.isSafe(mask);
    }
    int[] minBatches = new int[safe.length];
    for (int mask = 1; mask < safe.length; mask++) {
      minBatches[mask] = MAX_NODES + 1;
      for (int subset = mask; subset != 0; subset = (subset - 1) & mask) {
        if (safe[subset]) {
          minBatches[mask] = Math.min(minBatches[mask], 1 + minBatches[mask & ~subset]);
        }
      }
    }
    return minBatches[candidates];
  }

  private static ModelCluster randomCluster(SplittableRandom random) {
    int nodeCount = 3 + random.nextInt(MAX_NODES - 2);
    MockCluster cluster = MockCluster.create();
    for (int id = 0; id < nodeCount; id++) {
      cluster.brokers(id);
    }
    cluster.allOutdated();
    Set<Integer> down = new TreeSet<>();
    if (random.nextInt(4) == 0) {
      int id = random.nextInt(nodeCount);
      down.add(id);
      // The node is up to date and not part of the roll, but its replicas are still unavailable.
      cluster.notRunning("it crashes", id).upToDate(id);
    }
    List<ModelPartition> partitions = new ArrayList<>();
    int count = 1 + random.nextInt(4 * nodeCount);
    for (int i = 0; i < count; i++) {
      int replicationFactor = 1 + random.nextInt(Math.min(5, nodeCount));
      int[] replicas = randomDistinct(random, nodeCount, replicationFactor);
      int minIsr = 1 + random.nextInt(Math.max(1, replicationFactor));
      int[] isr =
          random.nextInt(12) == 0
              ? Arrays.copyOf(replicas, 1 + random.nextInt(replicationFactor))
              : replicas;
      cluster.topic("t" + i, minIsr, replicas, isr);
      partitions.add(new ModelPartition(toSet(replicas), toSet(isr), minIsr));
    }
    return new ModelCluster(cluster, nodeCount, down, partitions);
  }

  private static int[] randomDistinct(SplittableRandom random, int bound, int count) {
    int[] values = new int[bound];
    Arrays.setAll(values, i -> i);
    for (int i = 0; i < count; i++) {
      int other = i + random.nextInt(bound - i);
      int swapped = values[i];
      values[i] = values[other];
      values[other] = swapped;
    }
    return Arrays.copyOf(values, count);
  }

  private static Set<Integer> toSet(int[] ids) {
    Set<Integer> set = new TreeSet<>();
    for (int id : ids) {
      set.add(id);
    }
    return set;
  }
}
