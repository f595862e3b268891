package dev.sluice.roller.cluster;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** Runs the partition probe in a separate JVM so that a test can limit its heap. */
final class PartitionProbeMain {

  private PartitionProbeMain() {}

  public static void main(String[] arguments) throws Exception {
    try (AdminClients adminClients = AdminClients.open(arguments[0], Optional.empty(), Map.of())) {
      for (int iteration = 1; iteration <= 2; iteration++) {

        var result =
            PartitionProbe.describe(
                adminClients,
                adminClients.brokers().describeCluster().nodes().get(),
                Duration.ofSeconds(60));
        System.out.printf(
            "probe %d: %d partitions, %d bytes%n",
            iteration, result.partitions().count(), result.partitions().sizeInBytes());
      }
    }
  }
}
