package dev.sluice.app.command;

import java.util.List;

/**
 * A part of the story that {@code sluice demo} tells: it has clients and a verdict of its own.
 *
 * @param name in JSON
 * @param says what it is about
 * @param cast its clients, of each virtual cluster
 * @param steps in order
 */
record DemoScenario(String name, String says, List<DemoClients> cast, List<DemoStep> steps) {

  /** The story, in order. */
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
