// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;

/**
 * The lifecycle of a virtual cluster as a pure function of state and event.
 *
 * <pre>
 * State         Event                  Next state
 * Initializing  Prepared               Serving, or the same while startup waits for the others
 * Initializing  ConnectionsAllowed     Serving, if it is prepared
 * Initializing  PrepareFailed          Failed; Stopped if a reload added it, or after 'sluice start'
 * Initializing  ConfigurationAccepted  Initializing, with the newer configuration
 * Initializing  removal or shutdown    Stopped
 *
 * Serving       ConfigurationAccepted  Serving, while the next generation is prepared
 * Serving       Prepared               Serving, with the next generation ready
 * Serving       PrepareFailed          Serving, with the configuration that it had
 * Serving       SwitchRequested        Serving the next generation, or Draining if that is needed
 * Serving       Quiesced               Serving, with the previous generation released
 * Serving       DeadlinePassed         the same, after force-closing that generation's connections
 * Serving       DrainRequested         Draining
 * Serving       removal or shutdown    Draining
 *
 * Draining      Quiesced               Stopped, or Initializing if the drain is part of a reload
 * Draining      DeadlinePassed         the same, after force-closing the remaining connections
 * Draining      DrainRequested         Draining, with the earlier deadline
 * Draining      removal or shutdown    Draining, with the earlier deadline, and then Stopped
 *
 * Failed        RetryDue               Initializing
 * Failed        StartRequested         Initializing
 * Failed        ConfigurationAccepted  Initializing, with the new configuration
 * Failed        removal or shutdown    Stopped
 * </pre>
 *
 * <p>Any other event keeps the state: a command is rejected, and an outdated result or timer is
 * ignored. A reload in progress also rejects a drain and another reload. {@code Stopped} is final,
 * so starting a stopped virtual cluster begins {@linkplain VirtualClusterLifecycle#restart a new
 * lifecycle}.
 *
 * <p>Each state has a class with its transitions, such as {@link DrainingTransitions}. All switches
 * are exhaustive, so a new state or event does not compile until every combination is handled.
 */
public final class LifecycleStateMachine {

  private LifecycleStateMachine() {}

  /** Returns the result of an event in the given state. Never throws. */
  public static TransitionResult handle(VirtualClusterState state, LifecycleEvent event) {
    return switch (state) {
      case Initializing current -> InitializingTransitions.handle(current, event);
      case Serving current -> ServingTransitions.handle(current, event);
      case Draining current -> DrainingTransitions.handle(current, event);
      case Failed current -> FailedTransitions.handle(current, event);
      case Stopped current -> StoppedTransitions.handle(current, event);
    };
  }
}
