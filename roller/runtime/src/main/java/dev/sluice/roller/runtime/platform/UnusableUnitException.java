// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.platform;

import java.io.IOException;

/** systemd has answered, but Sluice cannot manage a node with the unit that it describes. */
final class UnusableUnitException extends IOException {
  private static final long serialVersionUID = 1L;

  private final String remedy;

  /**
   * Creates the exception.
   *
   * @param problem a clause
   * @param remedy whole sentences
   */
  UnusableUnitException(String problem, String remedy) {
    super(problem);
    this.remedy = remedy;
  }

  String remedy() {
    return remedy;
  }
}
