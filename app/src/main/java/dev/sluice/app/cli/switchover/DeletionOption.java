package dev.sluice.app.cli.switchover;

import picocli.CommandLine.Option;

/** The confirmation that a return to an earlier Kafka cluster needs. */
final class DeletionOption {

  @Option(
      names = "--delete-old-topics",
      description =
          "On a return to an earlier Kafka cluster, delete the fenced topics that these clients have left there, without asking.")
  private boolean confirmed;

  boolean isConfirmed() {
    return confirmed;
  }
}
