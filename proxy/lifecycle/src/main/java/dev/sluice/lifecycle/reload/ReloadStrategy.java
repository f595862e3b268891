package dev.sluice.lifecycle.reload;

/** The preferred switch mode ({@code reload.strategy}). */
public enum ReloadStrategy {
  /** Uses the least disruptive safe mode. */
  LEAST_DISRUPTIVE,
  /** Always drains. */
  DRAIN
}
