package dev.sluice.tools.demo;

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
            "Part 1: Change two virtual clusters of the proxy, orders and payments, under load",
            DemoClients.forProxyScenario(),
            DemoStep.proxySteps()),
        new DemoScenario(
            "kafka",
            "Part 2: Roll Kafka under load, with idempotent and transactional producers",
            DemoClients.forRollScenario(),
            DemoStep.rollSteps()));
  }
}
