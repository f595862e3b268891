// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.lifecycle;

import dev.sluice.proxy.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.proxy.lifecycle.VirtualClusterState.DrainPurpose;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Draining;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Failed;
import dev.sluice.proxy.lifecycle.VirtualClusterState.GenerationChange;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Serving;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Setup;
import dev.sluice.proxy.lifecycle.VirtualClusterState.StopReason;
import dev.sluice.proxy.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.proxy.lifecycle.VirtualClusterState.SwitchMode;
import java.time.Instant;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;

/**
 * Named samples of every lifecycle state and event, in documentation order.
 *
 * <p>Generation 2 is the current generation and 3 the next. Drains end at {@link #DEADLINE}, and
 * the retry is due at {@link #RETRY_TIME}.
 */
public final class LifecycleSamples {

  public static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  public static final Instant RETRY_TIME = NOW.plusSeconds(5);
  public static final Instant EARLIER = NOW.plusSeconds(5);
  public static final Instant DEADLINE = NOW.plusSeconds(10);
  public static final Instant LATER = NOW.plusSeconds(20);
  public static final RetryDecision RETRY_LATER = new RetryDecision.RetryAt(RETRY_TIME);
  public static final RetryDecision EXHAUSTED = new RetryDecision.Exhausted();

  private static final Setup FRESH = Setup.FRESH;

  private LifecycleSamples() {}

  /** Returns a failure of the generation's first attempt. */
  public static InitializationFailure failure(int generation) {
    return new InitializationFailure(NOW, generation, 1, "port_busy", "Port 9192 is taken.");
  }

  public static VirtualClusterState state(String name) {
    return Objects.requireNonNull(states().get(name), name);
  }

  public static LifecycleEvent event(String name) {
    return Objects.requireNonNull(events().get(name), name);
  }

  public static Map<String, VirtualClusterState> states() {
    var states = new LinkedHashMap<String, VirtualClusterState>();
    states.put("initializing", new Initializing(2, 1, FRESH, Barrier.OPEN));
    states.put("initializing (behind the barrier)", new Initializing(2, 1, FRESH, Barrier.CLOSED));
    states.put("initializing (prepared)", new Initializing(2, 1, FRESH, Barrier.REACHED));
    states.put(
        "initializing (added by a reload)",
        new Initializing(2, 1, new Setup.Tentative(StopReason.REMOVED), Barrier.OPEN));
    states.put(
        "initializing (after a drain)",
        new Initializing(3, 1, new Setup.AfterDrain(2), Barrier.OPEN));
    states.put("serving", new Serving(2, GenerationChange.NONE));
    states.put("serving (preparing the next)", new Serving(2, new GenerationChange.Preparing(3)));
    states.put("serving (next is ready)", new Serving(2, new GenerationChange.Ready(3)));
    states.put(
        "serving (draining the previous)",
        new Serving(3, new GenerationChange.Retiring(2, SwitchMode.HANDOVER, DEADLINE)));
    states.put("draining (reload)", draining(new DrainPurpose.Reload(3)));
    states.put("draining (manual)", draining(new DrainPurpose.Manual()));
    states.put("draining (removal)", draining(new DrainPurpose.Removal()));
    states.put("draining (shutdown)", draining(new DrainPurpose.Shutdown()));
    states.put("failed (retry scheduled)", new Failed(failure(2), RETRY_LATER, Barrier.OPEN));
    states.put("failed (exhausted)", new Failed(failure(2), EXHAUSTED, Barrier.OPEN));
    states.put("failed (behind the barrier)", new Failed(failure(2), RETRY_LATER, Barrier.CLOSED));
    states.put("stopped", new Stopped(2, StopReason.DRAINED, Optional.empty()));
    return Collections.unmodifiableMap(states);
  }

  public static Map<String, LifecycleEvent> events() {
    var events = new LinkedHashMap<String, LifecycleEvent>();
    events.put("configuration accepted (4)", new LifecycleEvent.ConfigurationAccepted(4));
    events.put("configuration accepted (1)", new LifecycleEvent.ConfigurationAccepted(1));
    events.put("prepared (2)", new LifecycleEvent.Prepared(2, 1));
    events.put("prepared (3)", new LifecycleEvent.Prepared(3, 1));
    events.put("prepare failed (2)", new LifecycleEvent.PrepareFailed(failure(2), RETRY_LATER));
    events.put("prepare failed (2, last)", new LifecycleEvent.PrepareFailed(failure(2), EXHAUSTED));
    events.put("prepare failed (3)", new LifecycleEvent.PrepareFailed(failure(3), RETRY_LATER));
    events.put("connections allowed", new LifecycleEvent.ConnectionsAllowed());
    events.put("switch requested (in place)", switchRequested(SwitchMode.IN_PLACE));
    events.put("switch requested (handover)", switchRequested(SwitchMode.HANDOVER));
    events.put("switch requested (drain)", switchRequested(SwitchMode.DRAIN));
    events.put(
        "switch requested (restart)",
        new LifecycleEvent.SwitchRequested(3, SwitchMode.IN_PLACE, DEADLINE, true, "Restarted."));

    events.put("start requested", new LifecycleEvent.StartRequested());
    events.put("retry due", new LifecycleEvent.RetryDue(RETRY_TIME));
    events.put("retry due (stale)", new LifecycleEvent.RetryDue(NOW));
    events.put("drain requested", new LifecycleEvent.DrainRequested(LATER));
    events.put("removal requested", new LifecycleEvent.RemovalRequested(LATER));
    events.put("shutdown requested", new LifecycleEvent.ShutdownRequested(LATER));
    events.put("shutdown requested (sooner)", new LifecycleEvent.ShutdownRequested(EARLIER));
    events.put("quiesced (2)", new LifecycleEvent.Quiesced(2));
    events.put("quiesced (1)", new LifecycleEvent.Quiesced(1));
    events.put("deadline passed", new LifecycleEvent.DeadlinePassed(DEADLINE));
    events.put("deadline passed (stale)", new LifecycleEvent.DeadlinePassed(EARLIER));
    return Collections.unmodifiableMap(events);
  }

  private static VirtualClusterState draining(DrainPurpose purpose) {
    return new Draining(2, purpose, DEADLINE);
  }

  private static LifecycleEvent switchRequested(SwitchMode mode) {
    return new LifecycleEvent.SwitchRequested(3, mode, DEADLINE, false, "Changed limits.");
  }
}
