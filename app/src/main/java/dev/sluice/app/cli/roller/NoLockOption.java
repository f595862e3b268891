// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.cli.roller;

import picocli.CommandLine.Option;

/** The {@code --no-lock} option of the commands that restart nodes. */
final class NoLockOption {

  @Option(
      names = "--no-lock",
      description =
          "Do not take the lock in Kafka. Nothing then keeps a roller on another machine from stopping a node at the same time.")
  private boolean noLock;

  boolean isSet() {
    return noLock;
  }
}
