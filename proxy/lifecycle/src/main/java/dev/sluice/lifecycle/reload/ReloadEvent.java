package dev.sluice.lifecycle.reload;

import java.time.Instant;

/** An input to the reload state machine. */
public sealed interface ReloadEvent {

  /** An event about one virtual cluster. */
  sealed interface OfCluster extends ReloadEvent {
    String name();
  }

  /** The ports the cluster was waiting for are free. */
  record PortsFreed(String name) implements OfCluster {}

  /** The next generation of a serving cluster is prepared. */
  record Prepared(String name, UpstreamIdentity upstream) implements OfCluster {}

  /** The cluster is prepared and waiting at its barrier. */
  record BarrierReached(String name) implements OfCluster {}

  /** The next generation could not be prepared; the current one keeps serving. */
  record PrepareFailed(String name, String cause) implements OfCluster {}

  /** The desired generation is serving and no previous generation remains. */
  record Served(String name) implements OfCluster {}

  /** The previous generation is serving again. */
  record RolledBack(String name, String cause) implements OfCluster {}

  /** The cluster entered the failed state. */
  record Failed(String name, String cause) implements OfCluster {}

  /** The cluster stopped. */
  record Gone(String name) implements OfCluster {}

  /** The cluster rejected the reload's command. */
  record Refused(String name, String why) implements OfCluster {}

  /**
   * An automatic retry is due for a cluster, which need not be part of the reload.
   *
   * @param due the time for which the retry was scheduled
   */
  record RetryDue(String name, Instant due) implements ReloadEvent {}

  /** The proxy is shutting down. */
  record ShutdownAsked() implements ReloadEvent {}
}
