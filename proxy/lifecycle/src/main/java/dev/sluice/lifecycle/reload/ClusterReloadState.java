package dev.sluice.lifecycle.reload;

import java.util.Optional;

/** The progress of one virtual cluster within a reload. */
public sealed interface ClusterReloadState {

  ClusterChange change();

  /** Waiting for dependencies or the commit. No command has been sent yet. */
  record Pending(ClusterChange change) implements ClusterReloadState {}

  /** Dependencies have completed, but their ports are not released yet. */
  record AwaitingPorts(ClusterChange change) implements ClusterReloadState {}

  /** The generation is being prepared. */
  record Preparing(ClusterChange change) implements ClusterReloadState {}

  /**
   * Prepared and waiting for the other clusters of an atomic reload.
   *
   * @param upstream present for a serving cluster; empty for one waiting at its barrier
   */
  record Prepared(ClusterChange change, Optional<UpstreamClusterMatch> upstream)
      implements ClusterReloadState {}

  /**
   * The cluster is switching, starting, being removed or being retried.
   *
   * @param decision present if a serving cluster is switching generations
   */
  record Switching(ClusterChange change, Optional<SwitchDecision> decision)
      implements ClusterReloadState {}

  /** A newly added cluster is being removed again, after which the outcome applies. */
  record Reverting(ClusterChange change, ClusterOutcome outcome) implements ClusterReloadState {}

  /** The reload has finished with this cluster. */
  record Completed(ClusterChange change, ClusterOutcome outcome) implements ClusterReloadState {}
}
