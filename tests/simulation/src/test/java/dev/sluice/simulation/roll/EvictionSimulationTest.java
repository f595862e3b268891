// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.simulation.SeedRunner;
import dev.sluice.simulation.roll.EvictionSimulation.Mutation;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests the eviction webhook's decisions in seeded simulations. */
class EvictionSimulationTest {

  private static final long SEED_COUNT = 200;
  private static final long FIRST_SEED_COUNT = 4;
  private static final long ACCEPTANCE_SEED_COUNT = 4_000;
  private static final long MUTATION_SEED_COUNT = 200_000;

  @Test
  void shouldNeverApproveUnsafeCombinationForFirstSeeds() {
    runner(Mutation.NONE).runAll(LongStream.range(0, FIRST_SEED_COUNT));
  }

  @Test
  @Tag("integration")
  void shouldNeverApproveUnsafeCombinationForMoreSeeds() {
    runner(Mutation.NONE).runAll(LongStream.range(FIRST_SEED_COUNT, SEED_COUNT));
  }

  @Test
  void shouldNotRepairLeaderWhileEvictedFollowerCatchesUp() {
    runner(Mutation.NONE).runAll(LongStream.of(2669));
  }

  @Test
  void shouldNameWayOutWhilePodsLackClaim() {
    runner(Mutation.NONE).runAll(LongStream.of(198, 233));
  }

  @Tag("acceptance")
  @Test
  void shouldNeverApproveUnsafeCombinationForManySeeds() {
    runner(Mutation.NONE).runAll(SeedRunner.acceptanceSeeds(ACCEPTANCE_SEED_COUNT));
  }

  @ParameterizedTest
  @Tag("integration")
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void shouldDetectMutation(Mutation mutation) {
    assertThatThrownBy(() -> runner(mutation).runAll(LongStream.range(0, MUTATION_SEED_COUNT)))
        .hasMessageFindingMatch(
            switch (mutation) {
              case WEBHOOK_TAKES_SERVING_FOR_PROOF ->
                  "UNPROVED_REVISION_REACHES_ONLY_FIRST_BATCH|DRAIN_WAITS_FOR_VERDICT";
              case WEBHOOK_FORGETS_ROLL -> "DRAIN_WAITS_FOR_VERDICT";
              case WEBHOOK_IGNORES_BUDGETS -> "A_WAIT_NAMES_A_WAY_OUT|DRAINS_AND_ROLL_FINISH";
              case WEBHOOK_IGNORES_ORDER, ROLL_IGNORES_CORDONS, ROLL_IGNORES_CLAIMS ->
                  "SERVING_POD_COMES_BACK";
              default -> "(MIN_ISR|LAST_IN_SYNC_REPLICA|QUORUM_MAJORITY)_IS_PRESERVED";
            });
  }

  private static SeedRunner<EvictionSimulation> runner(Mutation mutation) {
    return new SeedRunner<>(seed -> new EvictionSimulation(seed, mutation));
  }
}
