package dev.sluice.app.demo;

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

  /** Runs a step and returns whether it had the expected result. */
  interface Action {
    boolean run(DemoEnvironment env) throws IOException, InterruptedException;
  }

  static List<DemoStep> proxySteps() {
    return List.of(
        new DemoStep(
            "Everything behind the clients of orders is made anew. They keep their connections.",
            env -> env.runCommand(ExitStatus.SUCCESS, "restart", "orders")),
        new DemoStep(
            "orders gets another configuration, in place: its clients keep their connections.",
            DemoReload::run),
        new DemoStep(
            "payments is drained: what was sent is answered, then nobody is served. orders goes on.",
            env -> env.runCommand(ExitStatus.SUCCESS, "drain", "payments")),
        new DemoStep(
            "Somebody else takes its port: payments fails, and says why. orders goes on.",
            DemoStep::startWithPortInUse),
        new DemoStep(
            "The port is free again: a retry is all that it takes.",
            env -> env.runCommand(ExitStatus.SUCCESS, "retry", "payments")),
        new DemoStep("Both serve.", env -> env.runCommand(ExitStatus.SUCCESS, "status")));
  }

  static List<DemoStep> rollSteps() {
    return List.of(
        new DemoStep(
            "All "
                + Playground.NODE_COUNT
                + " servers are restarted, each only when the others can do without it. Clients go"
                + " on.",
            DemoRoll::run));
  }

  private static boolean startWithPortInUse(DemoEnvironment env)
      throws IOException, InterruptedException {
    try (var conflictingSocket = new ServerSocket()) {
      conflictingSocket.bind(
          new InetSocketAddress(InetAddress.getLoopbackAddress(), env.bootstrapPort("payments")));
      return env.runCommand(ExitStatus.FAILURE, "start", "payments");
    }
  }
}
