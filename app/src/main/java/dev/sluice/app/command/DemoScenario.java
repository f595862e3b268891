package dev.sluice.app.command;

import java.util.List;

/**
 * A sequence of demo steps with its own clients and audit result.
 *
 * @param name the identifier in JSON output
 * @param cast the clients of each virtual cluster
 */
record DemoScenario(String name, String says, List<DemoClients> cast, List<DemoStep> steps) {

  /** Returns the scenarios in execution order. */
  static List<DemoScenario> story() {
    return List.of(
        new DemoScenario(
            "proxy",
            "Part one: the proxy changes, and Kafka stays as it is.",
            DemoClients.whileTheProxyChanges(),
            DemoStep.story()),
        new DemoScenario(
            "kafka",
            "Part two: Kafka is restarted server by server, and the proxy stays as it is. Producers"
                + " are idempotent now: without that Kafka itself may write a record twice when a"
                + " broker goes.",
            DemoClients.whileKafkaChanges(),
            DemoStep.storyOfKafka()));
  }
}
