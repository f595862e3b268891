// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import java.time.Instant;
import java.util.Locale;
import java.util.Optional;

/**
 * The lifecycle state of a virtual cluster.
 *
 * <p>States are immutable values without handles, timers or futures. They do not reflect upstream
 * health. {@link LifecycleStateMachine} lists the transitions between the states.
 */
public sealed interface VirtualClusterState {

  /** Returns the generation this state refers to, starting at 1. */
  int generation();

  /** Returns the kind of state reported in the API and metrics. */
  default Kind kind() {
    return switch (this) {
      case Initializing _ -> Kind.INITIALIZING;
      case Serving _ -> Kind.SERVING;
      case Draining _ -> Kind.DRAINING;
      case Failed _ -> Kind.FAILED;
      case Stopped _ -> Kind.STOPPED;
    };
  }

  /** Returns whether a reload is in progress, in which case conflicting commands are rejected. */
  default boolean isReloading() {
    return switch (this) {
      case Initializing state -> !(state.setup() instanceof Setup.Fresh);
      case Serving state -> !(state.change() instanceof GenerationChange.None);
      case Draining state -> state.purpose() instanceof DrainPurpose.Reload;
      case Failed _, Stopped _ -> false;
    };
  }

  /** Returns whether the cluster has nothing left to do until a command, a timer or the barrier. */
  default boolean isSettled() {
    return switch (this) {
      case Initializing state -> state.barrier() == Barrier.REACHED;
      case Serving _, Failed _, Stopped _ -> !isReloading();
      case Draining _ -> false;
    };
  }

  /** The kinds of state, without their data. */
  enum Kind {
    INITIALIZING,
    SERVING,
    DRAINING,
    FAILED,
    STOPPED;

    /** Returns the lowercase name used in output and metrics. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }

    /** Returns the words that follow a subject, such as "is serving" or "has failed". */
    public String verbPhrase() {
      return (this == FAILED ? "has " : "is ") + label();
    }
  }

  /**
   * The cluster is acquiring resources and does not serve clients.
   *
   * @param attempt starts at 1 and is reset by a manual retry or a new configuration
   * @param setup the cause of the initialization
   * @param barrier whether the cluster may serve as soon as it is prepared
   */
  record Initializing(int generation, int attempt, Setup setup, Barrier barrier)
      implements VirtualClusterState {}

  /**
   * The cluster is serving clients.
   *
   * @param change the progress of a concurrent reload
   */
  record Serving(int generation, GenerationChange change) implements VirtualClusterState {}

  /** The cluster serves no new connections and quiesces existing ones until the deadline. */
  record Draining(int generation, DrainPurpose purpose, Instant deadline)
      implements VirtualClusterState {}

  /**
   * Initialization failed and all resources have been released.
   *
   * @param retryDecision whether and when the cluster is retried automatically
   * @param barrier whether the cluster may serve as soon as a retry succeeds
   */
  record Failed(InitializationFailure failure, RetryDecision retryDecision, Barrier barrier)
      implements VirtualClusterState {

    /** Returns the generation that a retry initializes. */
    @Override
    public int generation() {
      return failure.generation();
    }

    /** Returns the number of attempts since the last manual retry or configuration change. */
    public int attempts() {
      return failure.attempt();
    }
  }

  /**
   * The terminal state.
   *
   * @param failure the last failure, if the previous state was {@link Failed}
   */
  record Stopped(int generation, StopReason stopReason, Optional<InitializationFailure> failure)
      implements VirtualClusterState {}

  /** The cause of an initialization. */
  sealed interface Setup {

    /** A first start, a retry, or the replacement of a configuration that never served. */
    record Fresh() implements Setup {}

    /**
     * A reload or an operator starts a cluster that was not running. If that fails, the cluster
     * returns to where it was, and the failure policy does not apply.
     *
     * @param onFailure why the cluster was not running
     */
    record Tentative(StopReason onFailure) implements Setup {}

    /** A reload has drained the previous generation. The next one is prepared and cannot fail. */
    record AfterDrain(int drainedGeneration) implements Setup {}

    /** The shared {@link Fresh} instance. */
    Setup FRESH = new Fresh();
  }

  /** A cluster's position relative to the startup barrier used with {@code serve: none}. */
  enum Barrier {
    /** The cluster serves as soon as it is prepared. */
    OPEN,
    /** The cluster is not prepared yet and will wait for the others. */
    CLOSED,
    /** The cluster is prepared and is waiting for the others. */
    REACHED
  }

  /** The progress of a reload while the cluster is serving. */
  sealed interface GenerationChange {

    /** No reload is in progress. */
    record None() implements GenerationChange {}

    /** The next generation is being prepared. */
    record Preparing(int generation) implements GenerationChange {}

    /** The next generation is prepared and awaits the switch request. */
    record Ready(int generation) implements GenerationChange {}

    /**
     * Connections are moving off the previous generation.
     *
     * @param generation the previous generation
     * @param deadline when its remaining connections are force-closed
     */
    record Retiring(int generation, SwitchMode mode, Instant deadline)
        implements GenerationChange {}

    /** The shared {@link None} instance. */
    GenerationChange NONE = new None();
  }

  /** The ways to switch generations, from least to most disruptive. */
  enum SwitchMode {
    /** Each connection stays open and switches when it has no requests in flight. */
    IN_PLACE,
    /** The new generation serves new connections while existing ones are quiesced. */
    HANDOVER,
    /** The previous generation is fully drained before the new one serves. */
    DRAIN;

    /** Returns the name used in the API and logs. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }

  /** The purpose of a drain. A higher-priority purpose replaces a lower-priority one. */
  sealed interface DrainPurpose {

    /** A prepared generation is waiting to be installed. */
    record Reload(int nextGeneration) implements DrainPurpose {}

    /** The operator requested the drain. */
    record Manual() implements DrainPurpose {}

    /** The cluster was removed from the configuration. */
    record Removal() implements DrainPurpose {}

    /** The proxy is shutting down. */
    record Shutdown() implements DrainPurpose {}

    /** Returns the priority, where 1 is the lowest. */
    default int priority() {
      return switch (this) {
        case Reload _ -> 1;
        case Manual _ -> 2;
        case Removal _ -> 3;
        case Shutdown _ -> 4;
      };
    }

    /** Returns the name used in output and the API. */
    default String label() {
      return switch (this) {
        case Reload _ -> "reload";
        case Manual _ -> "manual";
        case Removal _ -> "removal";
        case Shutdown _ -> "shutdown";
      };
    }
  }

  /** The reason a cluster stopped. */
  enum StopReason {
    /** The cluster was removed from the configuration. */
    REMOVED,
    /** The operator drained the cluster. */
    DRAINED,
    /** The proxy shut down. */
    SHUT_DOWN;

    /** Returns the name used in output and the API. */
    public String label() {
      return name().toLowerCase(Locale.ROOT);
    }
  }
}
