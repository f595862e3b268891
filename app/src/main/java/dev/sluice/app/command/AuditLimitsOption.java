package dev.sluice.app.command;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.PauseLimit;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for the per-client thresholds above which an audit fails. */
final class AuditLimitsOption {

  private static final String ZERO = "0";

  @Option(names = "--max-lost", paramLabel = "N", defaultValue = ZERO, description = "Default: 0.")
  private long lost;

  @Option(
      names = "--max-duplicated",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Default: 0.")
  private long duplicated;

  @Option(
      names = "--max-reordered",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Default: 0.")
  private long reordered;

  @Option(
      names = "--max-corrupted",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Default: 0.")
  private long corrupted;

  @Option(
      names = "--max-exceptions",
      paramLabel = "N",
      defaultValue = ZERO,
      description = "Errors that reached the application after the warm-up. Default: 0.")
  private long exceptions;

  @Option(
      names = "--max-cancelled",
      paramLabel = "N",
      description = "Requests cancelled in flight. Default: no limit.")
  private @Nullable Long cancelled;

  @Option(
      names = "--max-warnings",
      paramLabel = "N",
      description = "WARN lines in the log of a client. Default: no limit.")
  private @Nullable Long warnings;

  @Option(
      names = "--max-errors",
      paramLabel = "N",
      description = "ERROR lines in the log of a client. Default: no limit.")
  private @Nullable Long errors;

  @Option(names = "--max-rebootstraps", paramLabel = "N", description = "Default: no limit.")
  private @Nullable Long rebootstraps;

  @Option(names = "--max-rebalances", paramLabel = "N", description = "Default: no limit.")
  private @Nullable Long rebalances;

  @Option(
      names = "--max-pause",
      paramLabel = "PAUSE",
      description = "Like 2s, or 500ms-above-baseline. Default: no limit.")
  private @Nullable String pause;

  @Option(
      names = "--max-skipped",
      paramLabel = "N",
      description = "Clients that cannot run. Default: no limit.")
  private @Nullable Integer skipped;

  /**
   * Builds the thresholds.
   *
   * @throws IllegalArgumentException if {@code --max-pause} is invalid
   */
  AuditThresholds limits() {
    var limits =
        AuditThresholds.DEFAULT
            .with(AuditMetric.LOST, lost)
            .with(AuditMetric.DUPLICATED, duplicated)
            .with(AuditMetric.REORDERED, reordered)
            .with(AuditMetric.CORRUPTED, corrupted)
            .with(AuditMetric.EXCEPTIONS, exceptions);
    limits = with(limits, AuditMetric.CANCELLED, cancelled);
    limits = with(limits, AuditMetric.WARNINGS, warnings);
    limits = with(limits, AuditMetric.ERRORS, errors);
    limits = with(limits, AuditMetric.REBOOTSTRAPS, rebootstraps);
    limits = with(limits, AuditMetric.REBALANCES, rebalances);
    limits = pause == null ? limits : limits.withPause(PauseLimit.parse(pause));
    return skipped == null ? limits : limits.withMostSkipped(skipped);
  }

  private static AuditThresholds with(
      AuditThresholds limits, AuditMetric measure, @Nullable Long allowed) {
    return allowed == null ? limits : limits.with(measure, allowed);
  }
}
