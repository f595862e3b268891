package dev.sluice.lifecycle.reload;

/** The effect of one cluster's failure on the rest of a reload ({@code reload.mode}). */
public enum ReloadMode {
  /** The other clusters are reloaded regardless. */
  BEST_EFFORT,
  /** No cluster switches if a new or changed cluster cannot be prepared. */
  ATOMIC
}
