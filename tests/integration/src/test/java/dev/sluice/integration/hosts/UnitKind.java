// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.hosts;

/** The ways in which Kafka's systemd units are commonly written. */
enum UnitKind {
  /** Kafka is the main process, and logs to the journal. */
  SIMPLE("ExecStart=%s", "SuccessExitStatus=143"),

  RESTART_ALWAYS("ExecStart=%s", "SuccessExitStatus=143", "Restart=always", "RestartSec=5"),

  /** Like {@code kafka-server-start.sh -daemon}, which leaves systemd to guess the main process. */
  FORKING(
      "Type=forking",
      "ExecStart=/bin/sh -c 'nohup %s >> $LOGS_DIRECTORY/server.log 2>&1 &'",
      "SuccessExitStatus=143"),

  /** The main process is a shell, which SIGTERM ends while Kafka is still shutting down. */
  SHELL_WRAPPER("ExecStart=/bin/sh -c '%s >> $LOGS_DIRECTORY/server.log 2>&1'"),

  /** A JVM exits with status 143 after SIGTERM, so every stop leaves this unit failed. */
  FAILS_ON_STOP("ExecStart=%s");

  private final String settings;

  UnitKind(String... settings) {
    this.settings = String.join("\n", settings);
  }

  /** Returns the lines of the unit's {@code [Service]} section that run the command. */
  String settings(String command) {
    return settings.formatted(command);
  }
}
