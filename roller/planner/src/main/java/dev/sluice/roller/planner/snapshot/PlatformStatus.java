// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.planner.snapshot;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/**
 * The status of a node as reported by the platform that runs it.
 *
 * @param since when the process entered its state; for {@link ProcessState#RUNNING}, the start
 *     time, which identifies the process
 * @param ready whether the platform's readiness check passes
 * @param reason the platform's explanation of a process that does not start; may be empty
 * @param runningRevision the revision that the process started with; empty if there is no process
 * @param desiredRevision the revision that a new process would start with
 * @param restartRequests the restarts requested by the operator or the platform
 * @param forbiddenReason a clause that explains why the platform would reject a restart now; empty
 *     if no obstacle is known
 * @param localSince {@code since} by the roller's clock. It is an estimate that can change between
 *     observations, so it measures elapsed time but does not identify a process.
 * @param recoveryCpuTime the CPU time of Kafka's log recovery threads, if the platform sees any. An
 *     empty value does not rule out log recovery, because the threads may be hidden.
 * @param bootId the random ID that Linux gives each boot of the node's host, if the platform reads
 *     it
 * @param unit the node's systemd unit, if the platform reads it
 * @param pod present on Kubernetes
 */
public record PlatformStatus(
    ProcessState processState,
    Instant since,
    boolean ready,
    String reason,
    String runningRevision,
    String desiredRevision,
    List<RestartRequest> restartRequests,
    Optional<String> forbiddenReason,
    Instant localSince,
    Optional<Duration> recoveryCpuTime,
    Optional<String> bootId,
    Optional<Unit> unit,
    Optional<PodStatus> pod) {

  /** The value of {@code since} for a process that is not running, if the platform has no time. */
  public static final Instant UNKNOWN_SINCE = Instant.EPOCH;

  public PlatformStatus {
    Objects.requireNonNull(processState, "processState");
    Objects.requireNonNull(since, "since");
    Objects.requireNonNull(reason, "reason");
    Objects.requireNonNull(runningRevision, "runningRevision");
    Objects.requireNonNull(desiredRevision, "desiredRevision");
    Objects.requireNonNull(forbiddenReason, "forbiddenReason");
    restartRequests = List.copyOf(restartRequests);
  }

  /** Creates a status for a platform whose clock is assumed to agree with the roller's. */
  public PlatformStatus(
      ProcessState processState,
      Instant since,
      boolean ready,
      String reason,
      String runningRevision,
      String desiredRevision,
      List<RestartRequest> restartRequests,
      Optional<String> forbiddenReason) {
    this(
        processState,
        since,
        ready,
        reason,
        runningRevision,
        desiredRevision,
        restartRequests,
        forbiddenReason,
        since,
        Optional.empty(),
        Optional.empty(),
        Optional.empty(),
        Optional.empty());
  }

  /** Creates the status of a node that the platform allows to restart. */
  public PlatformStatus(
      ProcessState processState,
      Instant since,
      boolean ready,
      String reason,
      String runningRevision,
      String desiredRevision,
      List<RestartRequest> restartRequests) {
    this(
        processState,
        since,
        ready,
        reason,
        runningRevision,
        desiredRevision,
        restartRequests,
        Optional.empty());
  }

  /** Returns a copy with the given restart requests. */
  public PlatformStatus withRestartRequests(List<RestartRequest> requests) {
    return new PlatformStatus(
        processState,
        since,
        ready,
        reason,
        runningRevision,
        desiredRevision,
        requests,
        forbiddenReason,
        localSince,
        recoveryCpuTime,
        bootId,
        unit,
        pod);
  }

  /** Returns a copy with another explanation of why the process does not start. */
  public PlatformStatus withReason(String newReason) {
    return new PlatformStatus(
        processState,
        since,
        ready,
        newReason,
        runningRevision,
        desiredRevision,
        restartRequests,
        forbiddenReason,
        localSince,
        recoveryCpuTime,
        bootId,
        unit,
        pod);
  }

  /** Returns a copy in which the platform rejects a restart for the given reason. */
  public PlatformStatus withForbiddenReason(String forbidden) {
    return new PlatformStatus(
        processState,
        since,
        ready,
        reason,
        runningRevision,
        desiredRevision,
        restartRequests,
        Optional.of(forbidden),
        localSince,
        recoveryCpuTime,
        bootId,
        unit,
        pod);
  }

  /** Returns a copy that describes the given pod. */
  public PlatformStatus withPod(PodStatus newPod) {
    return new PlatformStatus(
        processState,
        since,
        ready,
        reason,
        runningRevision,
        desiredRevision,
        restartRequests,
        forbiddenReason,
        localSince,
        recoveryCpuTime,
        bootId,
        unit,
        Optional.of(newPod));
  }

  /** Returns whether a new process would start with another revision. */
  public boolean isOutdated() {
    return !runningRevision.equals(desiredRevision);
  }

  /** Returns whether a pod waits to be scheduled with a revision that is no longer desired. */
  public boolean hasOutdatedPendingPod() {
    return isOutdated() && pod.isPresent() && pod.get().phase() == PodStatus.Phase.UNSCHEDULED;
  }

  /** Returns the platform's explanation, or says that it gave none. */
  public String describeReason() {
    return reason.isBlank() ? "no reason reported; see its log" : reason;
  }

  public boolean isRunning() {
    return processState == ProcessState.RUNNING || processState == ProcessState.STOPPING;
  }

  /** Returns whether the platform confirms that there is no process. */
  public boolean isStopped() {
    return processState == ProcessState.ABSENT || processState == ProcessState.CANNOT_START;
  }

  /**
   * A systemd unit.
   *
   * @param dependents the running services that systemd would stop with this unit
   */
  public record Unit(String name, List<String> dependents) {}

  /**
   * A request to restart a node.
   *
   * @param detail the requester's explanation
   * @param requestedAt the time of the request. It must not change, because a later time makes a
   *     new request, which allows a repair.
   */
  public record RestartRequest(RestartTrigger trigger, String detail, Instant requestedAt) {
    public RestartRequest {
      Objects.requireNonNull(trigger, "trigger");
      Objects.requireNonNull(detail, "detail");
      Objects.requireNonNull(requestedAt, "requestedAt");
    }
  }

  /** The cause of a restart request. */
  public enum RestartTrigger {
    /** The roll was started with a reason. Only a restart by that roll fulfills it. */
    ROLL,
    /** The operator asked the platform for the restart, for example with an annotation. */
    BY_HAND,
    /**
     * An annotation on the pod asks for the restart. It disappears with the pod, so a container
     * restart does not fulfill it.
     */
    POD_ANNOTATION,

    /** The process must reload a certificate or CA. */
    CERTIFICATE,
    /** A volume's file system is resized at the next start. */
    VOLUME
  }
}
