package dev.sluice.app.cli.audit;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.PauseLimit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for the per-client thresholds above which an audit fails. */
final class AuditThresholdOptions {

  private static final String ZERO = "0";

  @Option(names = "--max-lost", paramLabel = "N", defaultValue = ZERO, description = "Default: 0.")
  private long maxLost;

  @Option(
      names = "--max-duplicated",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Default: 0.")
  private long maxDuplicated;

  @Option(
      names = "--max-reordered",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Default: 0.")
  private long maxReordered;

  @Option(
      names = "--max-corrupted",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Default: 0.")
  private long maxCorrupted;

  @Option(
      names = "--max-exceptions",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Errors that reached the application after the warm-up. Default: 0.")
  private long maxExceptions;

  @Option(
      names = "--max-cancelled",
      paramLabel = "N",
      description = "Requests cancelled in flight. Default: no limit.")
  private @Nullable Long maxCancelled;

  @Option(
      names = "--max-warnings",
      paramLabel = "N",
      description = "WARN lines in the log of a client. Default: no limit.")
  private @Nullable Long maxWarnings;

  @Option(
      names = "--max-errors",
      paramLabel = "N",
      description = "ERROR lines in the log of a client. Default: no limit.")
  private @Nullable Long maxErrors;

  @Option(names = "--max-rebootstraps", paramLabel = "N", description = "Default: no limit.")
  private @Nullable Long maxRebootstraps;

  @Option(names = "--max-rebalances", paramLabel = "N", description = "Default: no limit.")
  private @Nullable Long maxRebalances;

  @Option(
      names = "--max-pause",
      paramLabel = "PAUSE",
      description = "Like 2s, or 500ms-above-baseline. Default: no limit.")
  private @Nullable String maxPause;

  @Option(
      names = "--max-skipped",
      paramLabel = "N",
      description = "Clients that cannot run. Default: no limit.")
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
    thresholds = maxPause == null ? thresholds : thresholds.withPause(PauseLimit.parse(maxPause));
    return maxSkipped == null ? thresholds : thresholds.withMaxSkipped(maxSkipped);
  }

  private static AuditThresholds withIfSet(
      AuditThresholds thresholds, AuditMetric metric, @Nullable Long max) {
    return max == null ? thresholds : thresholds.withMaxCount(metric, max);
  }
}
