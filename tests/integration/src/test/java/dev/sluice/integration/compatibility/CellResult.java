// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.compatibility;

/**
 * The comparison of a cell's direct and proxied runs.
 *
 * @param clientVersion the version that the client library reported, or empty if it did not start
 * @param detail the drain's duration if the cell passed, and otherwise the reason
 */
record CellResult(Cell cell, String clientVersion, Outcome outcome, String detail) {

  enum Outcome {
    PASSED("Passed"),
    /** The client is incompatible with the broker. The earlier steps passed through the proxy. */
    FAILS_DIRECTLY("Fails directly"),
    /** A step that works directly failed through the proxy. */
    FAILS_THROUGH_PROXY("**Fails through the proxy**");

    private final String title;

    Outcome(String title) {
      this.title = title;
    }

    String title() {
      return title;
    }
  }

  String clientTitle() {
    return clientVersion.isEmpty()
        ? cell.client().id()
        : cell.client().title() + " " + clientVersion;
  }
}
