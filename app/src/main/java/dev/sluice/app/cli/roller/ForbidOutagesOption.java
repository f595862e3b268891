// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import dev.sluice.app.roller.config.RollConfig;
import picocli.CommandLine.Option;

/** The {@code --forbid-outages} option. */
final class ForbidOutagesOption {

  @Option(
      names = "--forbid-outages",
      description =
          "Refuse to stop a voter of a quorum of one or two, or a broker with a partition whose replication factor does not exceed its min ISR. Sets policy.forbidOutages.")
  private boolean forbidOutages;

  RollConfig applyTo(RollConfig config) {
    return forbidOutages ? config.withPolicy(config.policy().withOutagesForbidden()) : config;
  }
}
