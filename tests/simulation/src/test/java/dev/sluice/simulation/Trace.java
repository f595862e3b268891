// SPDX-License-Identifier: Apache-2.0
package dev.sluice.simulation;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;

/** Records a hash of a simulation run and its most recent lines. */
public final class Trace {

  public static final int MAX_LINES = 80;

  private static final long FNV_OFFSET = 0xcbf29ce484222325L;
  private static final long FNV_PRIME = 0x100000001b3L;

  private final Deque<String> lastLines = new ArrayDeque<>();
  private long hash = FNV_OFFSET;

  public void append(String line) {
    for (int i = 0; i < line.length(); i++) {
      hash = (hash ^ line.charAt(i)) * FNV_PRIME;
    }
    if (lastLines.size() == MAX_LINES) {
      lastLines.removeFirst();
    }
    lastLines.addLast(line);
  }

  /** Returns the FNV-1a hash of all lines as 16 hexadecimal digits. */
  public String hash() {
    return String.format("%016x", hash);
  }

  /** Returns the most recent lines, oldest first. */
  public List<String> lastLines() {
    return List.copyOf(lastLines);
  }
}
