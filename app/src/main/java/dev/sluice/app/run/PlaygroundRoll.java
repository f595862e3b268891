package dev.sluice.app.run;

import dev.sluice.localcluster.EmbeddedCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;

/** Writes the roll configuration for the playground's Kafka cluster. */
public final class PlaygroundRoll {

  private PlaygroundRoll() {}

  /** Writes the file to the cluster's directory and returns its path. */
  public static Path write(EmbeddedCluster kafka) {
    return write(kafka, "");
  }

  /**
   * Writes the file with a custom minimum ready time and returns its path.
   *
   * @param steadyHold truncated to whole seconds
   */
  public static Path write(EmbeddedCluster kafka, Duration steadyHold) {
    return write(kafka, "policy: { steadyHold: %ds }\n".formatted(steadyHold.toSeconds()));
  }

  private static Path write(EmbeddedCluster kafka, String policy) {
    try {
      return Files.writeString(
          kafka.folder().resolve("roll.yaml"),
          """
          platform: { process: { folder: %s } }
          kafka: { bootstrapServers: "%s", bootstrapControllers: "%s" }
          stateFolder: rolls
          %s"""
              .formatted(
                  quoted(kafka.folder().toString()),
                  kafka.bootstrapServers(),
                  kafka.controllerBootstrapServers(),
                  policy));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String quoted(String text) {
    return "'" + text.replace("'", "''") + "'";
  }
}
