// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation.roll;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.roller.planner.change.Failure;
import dev.sluice.roller.planner.model.HaltReason;
import dev.sluice.simulation.Mutant;
import dev.sluice.simulation.SeedRunner;
import dev.sluice.simulation.roll.SimClients.Symptom;
import dev.sluice.simulation.roll.SimNode.Defect;
import java.util.function.Consumer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Covers both types of failure that a correction can end. Lost storage, a lost vote and a missing
 * check outlast a correction, just as they outlast a retry.
 */
@Tag("integration")
class CorrectionSimulationTest {

  private static final int SEED_COUNT = 10;
  static final String BAD_REVISION = "bad";

  @Test
  void shouldFinishAfterCorrectionOfRevisionThatCrashesOrHangs() {
    assertCorrectionEnds(
        Failure.Type.DEFECT,
        cluster -> {
          cluster.setDesiredRevision(BAD_REVISION);
          cluster.badRevision = BAD_REVISION;
        });
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"NONE", "CUT_OFF_LATER", "LOCKS_OUT_ONE", "SLOW_FETCHES"})
  void shouldFinishAfterCorrectionOfRevisionThatBreaksBrokers(Defect defect) {
    assertCorrectionEnds(
        defect == Defect.WRONG_PROBES ? Failure.Type.UNCONFIRMED : Failure.Type.DEFECT,
        breakBrokers(defect));
  }

  @ParameterizedTest
  @MethodSource("dev.sluice.simulation.roll.PlannerMutants#forWrongProbes")
  void shouldDetectMutantAlthoughHaltIsExpected(Mutant<PlannerUnderTest> mutant) {
    var badChange = breakBrokers(Defect.WRONG_PROBES);
    mutant.assertDetected(
        SEED_COUNT, seed -> new CorrectionSimulation(seed, badChange, mutant.logic()).run());
  }

  @ParameterizedTest
  @EnumSource
  void shouldFinishAfterCorrectionOfRevisionThatBreaksClients(Symptom symptom) {
    assertCorrectionEnds(
        Failure.Type.DEFECT,
        cluster -> {
          cluster.setDesiredRevision(BAD_REVISION);
          cluster.clients.orElseThrow().makeBad(BAD_REVISION, symptom);
        });
  }

  @ParameterizedTest
  @EnumSource
  void shouldFinishAfterCorrectionOfUpdateThatBreaksClients(Symptom symptom) {
    assertCorrectionEnds(
        Failure.Type.DEFECT,
        cluster -> {
          SimClients clients = cluster.clients.orElseThrow();
          clients.deployUpdate();
          clients.makeBad(cluster.desiredUpdate, symptom);
        });
  }

  private static Consumer<SimKafkaCluster> breakBrokers(Defect defect) {
    return cluster -> {
      cluster.setDesiredRevision(BAD_REVISION);
      cluster.nodes.forEach(node -> node.defectAtNextStart = node.broker ? defect : Defect.NONE);
    };
  }

  private static void assertCorrectionEnds(Failure.Type type, Consumer<SimKafkaCluster> badChange) {
    var runner =
        new SeedRunner<>(seed -> new CorrectionSimulation(seed, badChange, PlannerUnderTest.REAL));
    for (int seed = 0; seed < SEED_COUNT; seed++) {
      assertThat(runner.run(seed).firstHalt())
          .isInstanceOfSatisfying(
              HaltReason.RestartFailed.class,
              failed -> assertThat(failed.type()).as(failed.message()).isEqualTo(type));
    }
  }
}
