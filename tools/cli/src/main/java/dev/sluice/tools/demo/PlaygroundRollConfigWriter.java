// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.demo;

import dev.sluice.localcluster.CommandPlatformConfig;
import dev.sluice.localcluster.LocalCluster;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Writes the roll configuration for the playground's Kafka cluster. */
public final class PlaygroundRollConfigWriter {

  private PlaygroundRollConfigWriter() {}

  /** Writes the file to the cluster's directory and returns its path. */
  public static Path write(LocalCluster kafka) {
    try {
      return Files.writeString(
          kafka.dir().resolve("roll.yaml"),
          """
          %s\
          kafka: { bootstrapServers: "%s", bootstrapControllers: "%s" }
          stateDir: rolls
          policy: { minReadyTime: 3s }
          """
              .formatted(
                  CommandPlatformConfig.yaml(kafka, kafka.dir()),
                  kafka.bootstrapServers(),
                  kafka.controllerBootstrapServers()));
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
