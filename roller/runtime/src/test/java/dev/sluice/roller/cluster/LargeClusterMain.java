package dev.sluice.roller.cluster;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Runs the partition probe in a separate JVM so that a test can limit its heap. */
final class LargeClusterMain {

  private LargeClusterMain() {}

  public static void main(String[] arguments) throws Exception {
    try (AdminClients kafka = AdminClients.open(arguments[0], Optional.empty(), Map.of())) {
      for (int look = 1; look <= 2; look++) {
        long began = System.nanoTime();
        var reduced = PartitionProbe.of(kafka.brokers(), List.of(), Duration.ofSeconds(60));
        System.out.printf(
            "look %d: %d partitions, %d bytes of them, in %d ms, in a heap of %d MB%n",
            look,
            reduced.partitions().count(),
            reduced.partitions().bytes(),
            Duration.ofNanos(System.nanoTime() - began).toMillis(),
            Runtime.getRuntime().maxMemory() >> 20);
      }
    }
  }
}
