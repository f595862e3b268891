package dev.sluice.bench;

import java.io.IOException;
import java.util.List;

/** The procedure for measuring one variant. */
interface Scenario {

  /** Runs unmeasured load before the first round. */
  void warm(RunningVariant arm) throws IOException;

  /** Runs one round and returns its samples. */
  List<Sample> take(int round, RunningVariant arm) throws IOException, InterruptedException;
}
