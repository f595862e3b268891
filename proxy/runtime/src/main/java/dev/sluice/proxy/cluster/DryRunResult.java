package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.VirtualClusterState.SwitchMode;
import java.util.Optional;

/** The result of a dry run on one virtual cluster. */
public sealed interface DryRunResult {

  /**
   * The operation would proceed.
   *
   * @param mode how the next generation would take over; empty if the virtual cluster would stop
   */
  record Planned(Optional<SwitchMode> mode, ImpactPreview impact) implements DryRunResult {}

  /** The operation would be rejected or fail, without affecting any connection. */
  record Rejected(String message) implements DryRunResult {}
}
