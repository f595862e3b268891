package dev.sluice.simulation.lifecycle;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Runs the lifecycle simulation over many seeds. */
class LifecycleSimulationTest {

  /** The number of seeds in a regular build. Every mutant must be detected within them. */
  static final int DEFAULT_SEED_COUNT = 3_000;

  private static final int ACCEPTANCE_SEED_COUNT = 300_000;

  @Test
  void shouldHoldInvariantsForDefaultSeeds() {
    LifecycleSeedRunner.run(LongStream.range(0, DEFAULT_SEED_COUNT), LifecycleUnderTest.REAL);
  }

  @Test
  void shouldHoldInvariantsForRegressionSeeds() throws IOException {
    LifecycleSeedRunner.run(LifecycleSeedRunner.regressionSeeds(), LifecycleUnderTest.REAL);
  }

  @Test
  @Tag("acceptance")
  void shouldHoldInvariantsForAcceptanceSeeds() {
    LifecycleSeedRunner.run(
        LongStream.range(DEFAULT_SEED_COUNT, DEFAULT_SEED_COUNT + ACCEPTANCE_SEED_COUNT),
        LifecycleUnderTest.REAL);
  }

  @Test
  void shouldMatchRecordedTraces() throws IOException {
    var traces = LifecycleSeedRunner.tracesOf(1, 2, 3, 4, 5);
    assertThat(traces)
        .as(
            "the runs changed; if that was meant:%n  mvn -Pquick -pl tests/simulation -am test"
                + " -Dtest='LifecycleWorld*' -Dgenerate=true"
                + " -Dsurefire.failIfNoSpecifiedTests=false%n")
        .isEqualTo(LifecycleSeedRunner.recordedTraces(traces));
  }
}
