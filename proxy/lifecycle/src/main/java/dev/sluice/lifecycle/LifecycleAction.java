package dev.sluice.lifecycle;

import dev.sluice.lifecycle.VirtualClusterState.Purpose;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import java.time.Instant;

/**
 * What the shell has to do, in the order given: each begins when the former one has ended. Actions
 * concern one virtual cluster and never another. They never fail: what goes wrong comes back as an
 * event.
 */
public sealed interface LifecycleAction {

  /**
   * Acquire everything of a generation; beside a serving one, if there is one. Answers {@link
   * LifecycleEvent.Prepared} or {@link LifecycleEvent.PrepareFailed} with these numbers.
   */
  record PrepareGeneration(int generation, int attempt) implements LifecycleAction {}

  /**
   * Put a generation that was prepared beside in the place of the drained one, on the same sockets.
   * Answers as prepare does, with attempt 1. The drained one is kept whole.
   */
  record InstallGeneration(int generation) implements LifecycleAction {}

  /**
   * Bring back the generation that served before, as it was kept. Answers as prepare does, with
   * attempt 1.
   */
  record RestoreGeneration(int generation) implements LifecycleAction {}

  /** Serve who arrives, and who is held, with this generation. */
  record AdmitClients(int generation) implements LifecycleAction {}

  /**
   * The new generation takes over, in place or by handover. When no connection of the former one is
   * left: {@link LifecycleEvent.Quiesced} with {@code from}; at the deadline: {@link
   * LifecycleEvent.DeadlinePassed}.
   */
  record TakeOver(int from, int to, Way way, Instant deadline) implements LifecycleAction {}

  /**
   * Serve nobody new, quiesce all connections. When none is left: {@link LifecycleEvent.Quiesced}
   * with {@code generation}; at the deadline: {@link LifecycleEvent.DeadlinePassed}. Who arrives is
   * held for a reload, and not served otherwise.
   */
  record Quiesce(int generation, Purpose purpose, Instant deadline) implements LifecycleAction {}

  /** The drain goes on for another purpose: who is held for the reload is let go. */
  record ChangePurpose(Purpose purpose) implements LifecycleAction {}

  /** The deadline of the running drain comes nearer; the timer for the former one is void. */
  record TightenDeadline(Instant deadline) implements LifecycleAction {}

  /**
   * Close what is left of the connections of a generation, and of any before it, and report what
   * that cost.
   */
  record CutConnections(int generation) implements LifecycleAction {}

  /**
   * Give up a generation that does not serve: cancel its set-up, and release what it has acquired,
   * also what it still acquires before it hears of this. Its answer is ignored.
   */
  record AbandonSetUp(int generation) implements LifecycleAction {}

  /** Release what a generation that has served, and serves nobody any more, holds. */
  record ReleaseGeneration(int generation) implements LifecycleAction {}

  /** Release all that this cluster holds or is acquiring: sockets, held clients, set-ups. */
  record ReleaseEverything() implements LifecycleAction {}

  /** Feed {@link LifecycleEvent.RetryDue} with this time, at this time. */
  record ScheduleRetry(Instant at) implements LifecycleAction {}

  /** The scheduled retry is void. */
  record CancelRetry() implements LifecycleAction {}
}
