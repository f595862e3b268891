package dev.sluice.lifecycle;

import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Change;
import dev.sluice.lifecycle.VirtualClusterState.Draining;
import dev.sluice.lifecycle.VirtualClusterState.Ending;
import dev.sluice.lifecycle.VirtualClusterState.Failed;
import dev.sluice.lifecycle.VirtualClusterState.Fallback;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Purpose;
import dev.sluice.lifecycle.VirtualClusterState.Serving;
import dev.sluice.lifecycle.VirtualClusterState.SetUp;
import dev.sluice.lifecycle.VirtualClusterState.Stopped;
import dev.sluice.lifecycle.VirtualClusterState.Way;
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
 * the retry is due at {@link #RETRY}.
 */
public final class Specimens {

  public static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
  public static final Instant RETRY = NOW.plusSeconds(5);
  public static final Instant SOONER = NOW.plusSeconds(5);
  public static final Instant DEADLINE = NOW.plusSeconds(10);
  public static final Instant LATER = NOW.plusSeconds(20);
  public static final RetryDecision RETRY_LATER = new RetryDecision.RetryAt(RETRY);
  public static final RetryDecision EXHAUSTED = new RetryDecision.Exhausted();

  private static final SetUp FRESH = new SetUp.Fresh();

  private Specimens() {}

  /** Returns a failure of the generation's first attempt. */
  public static InitializationFailure failure(int generation) {
    return new InitializationFailure(NOW, generation, 1, "port-busy", "Port 9192 is taken.");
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
    states.put("initializing (after a drain)", afterDrain(Fallback.ROLL_BACK));
    states.put("initializing (after a drain, keep new)", afterDrain(Fallback.KEEP_NEW));
    states.put(
        "initializing (rolling back)",
        new Initializing(2, 1, new SetUp.RollBack(failure(3), LATER), Barrier.OPEN));
    states.put("serving", new Serving(2, Change.NONE));
    states.put("serving (preparing the next)", new Serving(2, new Change.Preparing(3)));
    states.put("serving (next is ready)", new Serving(2, new Change.Ready(3)));
    states.put(
        "serving (leaving the former)",
        new Serving(3, new Change.Leaving(2, Way.HANDOVER, DEADLINE)));
    states.put("draining (reload)", draining(new Purpose.Reload(3, Fallback.ROLL_BACK)));
    states.put("draining (person)", draining(new Purpose.Person()));
    states.put("draining (removal)", draining(new Purpose.Removal()));
    states.put("draining (shutdown)", draining(new Purpose.Shutdown()));
    states.put("failed (retry scheduled)", new Failed(failure(2), RETRY_LATER, Barrier.OPEN));
    states.put("failed (exhausted)", new Failed(failure(2), EXHAUSTED, Barrier.OPEN));
    states.put("failed (behind the barrier)", new Failed(failure(2), RETRY_LATER, Barrier.CLOSED));
    states.put("stopped", new Stopped(2, Ending.DRAINED, Optional.empty()));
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
    events.put("barrier opened", new LifecycleEvent.BarrierOpened());
    events.put("switch asked (in place)", switchAsked(Way.IN_PLACE));
    events.put("switch asked (handover)", switchAsked(Way.HANDOVER));
    events.put("switch asked (drain)", switchAsked(Way.DRAIN));
    events.put("reload cancelled (3)", new LifecycleEvent.ReloadCancelled(3));
    events.put("retry asked", new LifecycleEvent.RetryAsked());
    events.put("retry due", new LifecycleEvent.RetryDue(RETRY));
    events.put("retry due (a void one)", new LifecycleEvent.RetryDue(NOW));
    events.put("drain asked", new LifecycleEvent.DrainAsked(LATER));
    events.put("removal asked", new LifecycleEvent.RemovalAsked(LATER));
    events.put("shutdown asked", new LifecycleEvent.ShutdownAsked(LATER));
    events.put("shutdown asked (sooner)", new LifecycleEvent.ShutdownAsked(SOONER));
    events.put("quiesced (2)", new LifecycleEvent.Quiesced(2));
    events.put("quiesced (1)", new LifecycleEvent.Quiesced(1));
    events.put("deadline passed", new LifecycleEvent.DeadlinePassed(DEADLINE));
    events.put("deadline passed (a void one)", new LifecycleEvent.DeadlinePassed(SOONER));
    return Collections.unmodifiableMap(events);
  }

  private static VirtualClusterState afterDrain(Fallback fallback) {
    return new Initializing(3, 1, new SetUp.AfterDrain(2, fallback, LATER), Barrier.OPEN);
  }

  private static VirtualClusterState draining(Purpose purpose) {
    return new Draining(2, purpose, DEADLINE);
  }

  private static LifecycleEvent switchAsked(Way way) {
    return new LifecycleEvent.SwitchAsked(3, way, Fallback.ROLL_BACK, DEADLINE);
  }
}
