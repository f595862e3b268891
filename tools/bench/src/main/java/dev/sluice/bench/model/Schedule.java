package dev.sluice.bench.model;

/**
 * The amount of load that each variant of a workload receives. The time limits keep the duration of
 * a run about the same on a slow machine, which gets fewer rounds and so wider intervals.
 *
 * @param gigabytes the volume of record values in each phase of a round
 * @param warmUpRounds the maximum number of unmeasured rounds. They are the same as measured
 *     rounds, so that the JIT compiler also sees connections open and close.
 * @param warmUpSeconds the time per variant after which no further warm-up round starts
 * @param minRounds the minimum number of measured rounds
 * @param seconds the time per variant until which further measured rounds start
 */
public record Schedule(
    double gigabytes, int warmUpRounds, double warmUpSeconds, int minRounds, double seconds) {

  public boolean needsWarmUpRound(int completedRounds, double elapsedSecondsPerVariant) {
    return completedRounds < warmUpRounds && elapsedSecondsPerVariant < warmUpSeconds;
  }

  public boolean needsRound(int completedRounds, double elapsedSecondsPerVariant) {
    return completedRounds < minRounds || elapsedSecondsPerVariant < seconds;
  }
}
