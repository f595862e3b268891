package dev.sluice.app.demo;

import dev.sluice.localcluster.LocalCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** Writes the roll configuration for the playground's Kafka cluster. */
public final class PlaygroundRollConfigWriter {

  private PlaygroundRollConfigWriter() {}

  /** Writes the file to the cluster's directory and returns its path. */
  public static Path write(LocalCluster kafka) {
    return write(kafka, "");
  }

  /**
   * Writes the file with a custom minimum ready time and returns its path.
   *
   * @param minReadyTime truncated to whole seconds
   */
  public static Path write(LocalCluster kafka, Duration minReadyTime) {
    return write(kafka, "policy: { minReadyTime: %ds }\n".formatted(minReadyTime.toSeconds()));
  }

  private static Path write(LocalCluster kafka, String policy) {
    try {
      return Files.writeString(
          kafka.dir().resolve("roll.yaml"),
          """
          platform: { process: { dir: %s } }
          kafka: { bootstrapServers: "%s", bootstrapControllers: "%s" }
          stateDir: rolls
          %s"""
              .formatted(
                  quote(kafka.dir().toString()),
                  kafka.bootstrapServers(),
                  kafka.controllerBootstrapServers(),
                  policy));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String quote(String text) {
    return "'" + text.replace("'", "''") + "'";
  }
}
