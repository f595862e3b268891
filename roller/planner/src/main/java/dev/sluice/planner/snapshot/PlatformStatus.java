package dev.sluice.planner.snapshot;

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
 * @param why the platform's explanation of a process that does not start; may be empty
 * @param revisionRunning the revision that the process started with; empty if there is no process
 * @param revisionDesired the revision that a new process would start with
 * @param asked the restarts requested by the operator or the platform
 * @param forbidden a clause that explains why the platform would reject a restart now; empty if no
 *     obstacle is known
 */
public record PlatformStatus(
    ProcessState phase,
    Instant since,
    boolean ready,
    String why,
    String revisionRunning,
    String revisionDesired,
    List<Asked> asked,
    Optional<String> forbidden) {

  public PlatformStatus {
    Objects.requireNonNull(phase, "phase");
    Objects.requireNonNull(since, "since");
    Objects.requireNonNull(why, "why");
    Objects.requireNonNull(revisionRunning, "revisionRunning");
    Objects.requireNonNull(revisionDesired, "revisionDesired");
    Objects.requireNonNull(forbidden, "forbidden");
    asked = List.copyOf(asked);
  }

  /** Creates the status of a node that the platform allows to restart. */
  public PlatformStatus(
      ProcessState phase,
      Instant since,
      boolean ready,
      String why,
      String revisionRunning,
      String revisionDesired,
      List<Asked> asked) {
    this(phase, since, ready, why, revisionRunning, revisionDesired, asked, Optional.empty());
  }

  /** Returns a copy with the given restart requests. */
  public PlatformStatus withAsked(List<Asked> reasons) {
    return new PlatformStatus(
        phase, since, ready, why, revisionRunning, revisionDesired, reasons, forbidden);
  }

  public boolean running() {
    return phase == ProcessState.RUNNING;
  }

  /**
   * A request to restart a node.
   *
   * @param detail the requester's explanation
   * @param at the time of the request; a process that started later fulfills it
   */
  public record Asked(Kind kind, String detail, Instant at) {
    public Asked {
      Objects.requireNonNull(kind, "kind");
      Objects.requireNonNull(detail, "detail");
      Objects.requireNonNull(at, "at");
    }
  }

  /** The cause of a restart request. */
  public enum Kind {
    /** The operator requested the restart. */
    BY_HAND,
    /** The process must reload a certificate or CA. */
    CERTIFICATE,
    /** A volume's file system is resized at the next start. */
    VOLUME
  }
}
