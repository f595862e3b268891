package dev.sluice.planner.snapshot;

import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * What clients see of one node, which replication does not reveal.
 *
 * @param listeners may be as old as the node's process
 * @param canaries one for each canary client; empty for a dedicated controller
 * @param hook the latest result of the operator's verify hook; empty if there is no such hook
 */
public record NodeChecks(
    Observed<ListenerReport> listeners,
    List<CanaryStatus> canaries,
    Optional<Observed<HookResult>> hook) {

  /** For an observation that precedes no change, and so needs no checks. */
  public static final NodeChecks NONE =
      new NodeChecks(
          Observed.known(ListenerReport.EMPTY, Instant.EPOCH), List.of(), Optional.empty());

  public NodeChecks {
    canaries = List.copyOf(canaries);
  }

  /**
   * One run of the verify hook.
   *
   * @param failure empty if the hook exited with status 0
   */
  public record HookResult(Optional<String> failure) {}

  /** Returns the listener properties that are known to hold. */
  public List<ListenerProperty> confirmed() {
    return listeners.toOptional().map(ListenerReport::confirmed).orElse(List.of());
  }
}
