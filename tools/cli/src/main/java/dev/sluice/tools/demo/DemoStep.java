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

  /** Whether a step behaved as expected, with a one-line summary. */
  record Result(boolean succeeded, String summary) {}

  interface Action {
    Result run(DemoEnvironment env) throws IOException, InterruptedException;
  }

  static List<DemoStep> proxySteps() {
    return List.of(
        new DemoStep(
            "Changing the connection limit of orders (sluice reload)", false, DemoReload::run),
        new DemoStep(
            "Restarting orders in place (sluice restart orders)",
            false,
            env ->
                env.runCommand(
                    "orders has new broker connections and is serving", "restart", "orders")),
        new DemoStep(
            "Taking payments offline and back (sluice drain, sluice start)",
            false,
            DemoStep::drainAndStart));
  }

  static List<DemoStep> rollSteps() {
    return List.of(
        new DemoStep(
            "Restarting all " + Playground.NODE_COUNT + " Kafka nodes (sluice roll run)",
            true,
            DemoRoll::run));
  }

  private static Result drainAndStart(DemoEnvironment env) {
    var drain = env.runCommand("payments is stopped", "drain", "payments");
    return drain.succeeded()
        ? env.runCommand(
            "no connection was force-closed, and payments is serving again", "start", "payments")
        : drain;
  }
}
