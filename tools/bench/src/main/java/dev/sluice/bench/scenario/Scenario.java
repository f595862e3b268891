package dev.sluice.bench.scenario;

import dev.sluice.bench.model.Sample;
import dev.sluice.bench.process.RunningVariant;
import java.io.IOException;
import java.util.List;

/** The procedure for measuring one variant. */
public interface Scenario {

  /** Runs unmeasured load before the first round. */
  void warmUp(RunningVariant variant) throws IOException, InterruptedException;

  /**
   * Checks that a long-lived variant does the work to be measured, before the warm-up.
   *
   * @throws IOException if it does not
   */
  default void verify(RunningVariant variant) throws IOException {}

  /** Returns what was verified about the conditions of the measurement, for the report. */
  default List<String> notes() {
    return List.of();
  }

  /** Runs one round and returns its samples. */
  List<Sample> measure(int round, RunningVariant variant) throws IOException, InterruptedException;

  /** Releases what {@link #warmUp} left in the load generator. */
  default void tearDown(RunningVariant variant) throws IOException {}
}
