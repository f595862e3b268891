// SPDX-License-Identifier: Apache-2.0
package dev.sluice.tools.audit;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.ClientPauseLimit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for the per-client thresholds above which an audit fails. */
final class AuditThresholdOptions {

  private static final String ZERO = "0";

  @Option(
      names = "--max-lost",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Maximum lost records per client (default: 0).")
  private long maxLost;

  @Option(
      names = "--max-duplicated",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Maximum duplicated records per client (default: 0).")
  private long maxDuplicated;

  @Option(
      names = "--max-reordered",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Maximum reordered records per client (default: 0).")
  private long maxReordered;

  @Option(
      names = "--max-corrupted",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Maximum corrupted records per client (default: 0).")
  private long maxCorrupted;

  @Option(
      names = "--max-exceptions",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Maximum exceptions per client after the warm-up (default: 0).")
  private long maxExceptions;

  @Option(
      names = "--max-cancelled",
      paramLabel = "N",
      description = "Maximum canceled in-flight requests per client (default: no limit).")
  private @Nullable Long maxCancelled;

  @Option(
      names = "--max-warnings",
      paramLabel = "N",
      description = "Maximum WARN log lines per client (default: no limit).")
  private @Nullable Long maxWarnings;

  @Option(
      names = "--max-errors",
      paramLabel = "N",
      description = "Maximum ERROR log lines per client (default: no limit).")
  private @Nullable Long maxErrors;

  @Option(
      names = "--max-rebootstraps",
      paramLabel = "N",
      description = "Maximum rebootstraps per client (default: no limit).")
  private @Nullable Long maxRebootstraps;

  @Option(
      names = "--max-rebalances",
      paramLabel = "N",
      description = "Maximum rebalances per consumer (default: no limit).")
  private @Nullable Long maxRebalances;

  @Option(
      names = "--max-pause",
      paramLabel = "PAUSE",
      description =
          "Maximum time without progress, such as 2s or 500ms-above-baseline (default: no limit).")
  private @Nullable String maxPause;

  @Option(
      names = "--max-skipped",
      paramLabel = "N",
      description =
          "Maximum number of clients skipped because they cannot run (default: no limit).")
  private @Nullable Integer maxSkipped;

  /**
   * Builds the thresholds.
   *
   * @throws IllegalArgumentException if {@code --max-pause} is invalid
   */
  AuditThresholds thresholds() {
    var thresholds =
        AuditThresholds.DEFAULT
            .withMaxCount(AuditMetric.LOST, maxLost)
            .withMaxCount(AuditMetric.DUPLICATED, maxDuplicated)
            .withMaxCount(AuditMetric.REORDERED, maxReordered)
            .withMaxCount(AuditMetric.CORRUPTED, maxCorrupted)
            .withMaxCount(AuditMetric.EXCEPTIONS, maxExceptions);
    thresholds = withIfSet(thresholds, AuditMetric.CANCELLED, maxCancelled);
    thresholds = withIfSet(thresholds, AuditMetric.WARNINGS, maxWarnings);
    thresholds = withIfSet(thresholds, AuditMetric.ERRORS, maxErrors);
    thresholds = withIfSet(thresholds, AuditMetric.REBOOTSTRAPS, maxRebootstraps);
    thresholds = withIfSet(thresholds, AuditMetric.REBALANCES, maxRebalances);
    thresholds =
        maxPause == null ? thresholds : thresholds.withPause(ClientPauseLimit.parse(maxPause));
    return maxSkipped == null ? thresholds : thresholds.withMaxSkipped(maxSkipped);
  }

  private static AuditThresholds withIfSet(
      AuditThresholds thresholds, AuditMetric metric, @Nullable Long max) {
    return max == null ? thresholds : thresholds.withMaxCount(metric, max);
  }
}
