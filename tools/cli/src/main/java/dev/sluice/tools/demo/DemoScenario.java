// SPDX-License-Identifier: Apache-2.0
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
            "Part 1: The proxy has two virtual clusters, but the port of one is already in use",
            DemoClients.forProxyScenario(),
            DemoStep.proxySteps()),
        new DemoScenario(
            "kafka",
            "Part 2: Under load, payments is drained, a Kafka node crashes, and Kafka is rolled",
            DemoClients.forRollScenario(),
            DemoStep.rollSteps()));
  }
}
