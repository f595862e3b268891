// SPDX-License-Identifier: Apache-2.0
package dev.sluice.bench.roll;

/** Prints whether each target of a benchmark was met. */
final class TargetReport {
  private boolean measured;
  private boolean missed;

  void add(String description, boolean met) {
    System.out.println((met ? "met     " : "MISSED  ") + description);
    measured = true;
    missed |= !met;
  }

  int exitStatus() {
    return measured && !missed ? 0 : 1;
  }
}
