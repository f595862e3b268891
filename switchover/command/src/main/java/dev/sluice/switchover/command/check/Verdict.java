package dev.sluice.switchover.command.check;

import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The result of the checks.
 *
 * @param warnings what the operator should know about the move
 * @param logins a line for each login that says how many of the needed permissions it has
 * @param summary absent if the clusters could not be observed
 */
public record Verdict(
    List<String> refusals, List<String> warnings, List<String> logins, Optional<Summary> summary) {

  /**
   * What would move.
   *
   * @param bytes the size of one replica of all partitions on the source, or -1 if it is unknown
   * @param uncomparedPartitions the number of partitions that the mirror is not copying yet
   * @param surplusOffsets the number of offsets at the start of the copies whose records the source
   *     has deleted
   */
  public record Summary(
      String sourceClusterId,
      String targetClusterId,
      String prefix,
      int topics,
      int partitions,
      int groups,
      long bytes,
      long comparedRecords,
      int uncomparedPartitions,
      long surplusOffsets) {}

  public static Verdict refused(IOException cause) {
    return new Verdict(
        List.of(String.valueOf(cause.getMessage())), List.of(), List.of(), Optional.empty());
  }
}
