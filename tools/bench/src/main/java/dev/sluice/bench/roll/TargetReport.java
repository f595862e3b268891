package dev.sluice.bench.roll;

/** Prints whether each target of a benchmark was met. */
final class TargetReport {
  private boolean missed;

  void add(String description, boolean met) {
    System.out.println((met ? "met     " : "MISSED  ") + description);
    missed |= !met;
  }

  int exitStatus() {
    return missed ? 1 : 0;
  }
}
