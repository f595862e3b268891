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
            proxySteps()),
        new DemoScenario(
            "kafka",
            "Part 2: Under load, payments is drained, a Kafka node crashes, and Kafka is rolled",
            DemoClients.forRollScenario(),
            rollSteps()));
  }

  private static List<DemoStep> proxySteps() {
    return List.of(
        new DemoStep("Checking both virtual clusters", false, DemoPortConflict::checkIsolation),
        new DemoStep("Freeing the port of payments", false, DemoPortConflict::freePort),
        new DemoStep(
            "Reloading a file with a new limit for orders, and a typo (sluice reload)",
            false,
            DemoReload::reloadWithTypo),
        new DemoStep("Reloading the corrected file", false, DemoReload::reloadCorrected)
            .ending("the reloads"));
  }

  private static List<DemoStep> rollSteps() {
    return List.of(
        new DemoStep("Draining payments (sluice drain)", false, DemoDrain::drain),
        new DemoStep("Starting payments again (sluice start)", false, DemoDrain::start)
            .ending("the drain and start"),
        new DemoStep("Killing a Kafka node with SIGKILL", false, DemoCrash::killNode)
            .ending("the killed node"),
        new DemoStep("Planning a restart of all nodes (sluice roll plan)", false, DemoRoll::plan),
        new DemoStep("Restarting all nodes (sluice roll run)", true, DemoRoll::run)
            .ending("the roll"));
  }
}
