// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.availability;

import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;

/** Writes timestamped lines to a file, in the time format of the proxy's log. Thread-safe. */
final class Timeline implements AutoCloseable {

  private final PrintWriter out;

  Timeline(Path file) throws IOException {
    out = new PrintWriter(Files.newBufferedWriter(file), true);
  }

  void add(String line) {
    out.println(Instant.now() + " " + line);
  }

  @Override
  public void close() {
    out.close();
  }
}
