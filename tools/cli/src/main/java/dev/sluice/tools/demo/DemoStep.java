package dev.sluice.tools.demo;

import dev.sluice.app.console.ExitStatus;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;

/**
 * One step of a demo scenario.
 *
 * @param description the text printed before the step runs
 */
record DemoStep(String description, Action action) {

  /** Whether a step behaved as expected, with a one-line summary. */
  record Result(boolean succeeded, String summary) {}

  interface Action {
    Result run(DemoEnvironment env) throws IOException, InterruptedException;
  }

  static List<DemoStep> proxySteps() {
    return List.of(
        new DemoStep(
            "Restarting virtual cluster orders (sluice restart orders)",
            env ->
                env.runCommand(
                    ExitStatus.SUCCESS, "orders restarted and is serving", "restart", "orders")),
        new DemoStep("Changing the connection limit of orders (sluice reload)", DemoReload::run),
        new DemoStep(
            "Draining virtual cluster payments (sluice drain payments)",
            env -> env.runCommand(ExitStatus.SUCCESS, "payments is stopped", "drain", "payments")),
        new DemoStep(
            "Starting payments while its port is in use (sluice start payments)",
            DemoStep::startWithPortInUse),
        new DemoStep(
            "Retrying after the port is released (sluice start payments)",
            env ->
                env.runCommand(
                    ExitStatus.SUCCESS, "payments is serving again", "start", "payments")),
        new DemoStep(
            "Checking both virtual clusters (sluice status)",
            env -> env.runCommand(ExitStatus.SUCCESS, env.describeStates(), "status")));
  }

  static List<DemoStep> rollSteps() {
    return List.of(
        new DemoStep(
            "Restarting all " + Playground.NODE_COUNT + " Kafka nodes (sluice roll run)",
            DemoRoll::run));
  }

  private static Result startWithPortInUse(DemoEnvironment env)
      throws IOException, InterruptedException {
    try (var conflictingSocket = new ServerSocket()) {
      conflictingSocket.bind(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), env.bootstrapPort("payments")));
      return env.runCommand(
          ExitStatus.FAILURE,
          "payments failed as expected; the proxy keeps running",
          "start",
          "payments");
    }
  }
}
