package dev.sluice.lifecycle.reload;

import java.time.Instant;

/** An input to the reload state machine. */
public sealed interface ReloadEvent {

  /** An event about one virtual cluster. */
  sealed interface ClusterEvent extends ReloadEvent {
    String name();
  }

  /** The ports the cluster was waiting for are free. */
  record PortsReleased(String name) implements ClusterEvent {}

  /** The next generation of a serving cluster is prepared. */
  record Prepared(String name, UpstreamClusterMatch upstream) implements ClusterEvent {}

  /** The cluster is prepared and waiting at its barrier. */
  record BarrierReached(String name) implements ClusterEvent {}

  /** The next generation could not be prepared; the current one keeps serving. */
  record PrepareFailed(String name, String cause) implements ClusterEvent {}

  /** The desired generation is serving and no previous generation remains. */
  record Activated(String name) implements ClusterEvent {}

  /** The previous generation is serving again. */
  record RolledBack(String name, String cause) implements ClusterEvent {}

  /** The cluster entered the failed state. */
  record Failed(String name, String cause) implements ClusterEvent {}

  /** The cluster stopped. */
  record Stopped(String name) implements ClusterEvent {}

  /** The cluster rejected the reload's command. */
  record Rejected(String name, String reason) implements ClusterEvent {}

  /**
   * An automatic retry is due for a cluster, which need not be part of the reload.
   *
   * @param dueAt the time for which the retry was scheduled
   */
  record RetryDue(String name, Instant dueAt) implements ReloadEvent {}

  /** The proxy is shutting down. */
  record ShutdownRequested() implements ReloadEvent {}
}
