package dev.sluice.tools.demo;

import java.io.IOException;
import java.util.List;

/**
 * One step of a demo scenario.
 *
 * @param description the text printed before the step runs
 * @param printsProgress whether the action prints its own progress lines
 */
record DemoStep(String description, boolean printsProgress, Action action) {

  /**
   * Whether a step behaved as expected.
   *
   * @param observations what Sluice reported, which is printed before the summary
   */
  record Result(boolean succeeded, String summary, List<String> observations) {

    static Result success(String summary) {
      return new Result(true, summary, List.of());
    }

    static Result failure(String summary) {
      return new Result(false, summary, List.of());
    }

    Result withObservations(List<String> lines) {
      return new Result(succeeded, summary, List.copyOf(lines));
    }
  }

  interface Action {
    Result run(DemoEnvironment env) throws IOException, InterruptedException;
  }

  static List<DemoStep> proxySteps() {
    return List.of(
        new DemoStep("Checking both virtual clusters", false, DemoPortConflict::checkIsolation),
        new DemoStep("Freeing the port of payments", false, DemoPortConflict::freePort),
        new DemoStep(
            "Reloading a file with a new limit for orders, and a typo (sluice reload)",
            false,
            DemoReload::reloadWithTypo),
        new DemoStep("Reloading the corrected file", false, DemoReload::reloadCorrected));
  }

  static List<DemoStep> rollSteps() {
    return List.of(
        new DemoStep("Killing a Kafka node with SIGKILL", false, DemoCrash::killNode),
        new DemoStep("Planning a restart of all nodes (sluice roll plan)", false, DemoRoll::plan),
        new DemoStep("Restarting all nodes (sluice roll run)", true, DemoRoll::run));
  }
}
