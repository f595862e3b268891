package dev.sluice.app.demo;

import java.util.List;

/**
 * A sequence of demo steps with its own clients and audit result.
 *
 * @param name the identifier in JSON output
 * @param clients the clients of each virtual cluster
 */
record DemoScenario(
    String name, String description, List<DemoClients> clients, List<DemoStep> steps) {

  /** Returns the scenarios in execution order. */
  static List<DemoScenario> all() {
    return List.of(
        new DemoScenario(
            "proxy",
            "Part one: the proxy changes, and Kafka stays as it is.",
            DemoClients.forProxyScenario(),
            DemoStep.proxySteps()),
        new DemoScenario(
            "kafka",
            "Part two: Kafka is restarted server by server, and the proxy stays as it is. Producers"
                + " are idempotent now: without that Kafka itself may write a record twice when a"
                + " broker goes.",
            DemoClients.forRollScenario(),
            DemoStep.rollSteps()));
  }
}
