package dev.sluice.proxy;

import dev.sluice.lifecycle.LifecycleAction;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.LifecycleSnapshot;
import dev.sluice.lifecycle.TransitionResult;
import dev.sluice.lifecycle.VirtualClusterState;
import dev.sluice.lifecycle.VirtualClusterState.Barrier;
import dev.sluice.lifecycle.VirtualClusterState.Initializing;
import dev.sluice.lifecycle.VirtualClusterState.Purpose;
import dev.sluice.lifecycle.VirtualClusterState.SetUp;
import dev.sluice.lifecycle.VirtualClusterState.Way;
import io.netty.util.concurrent.Future;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletionStage;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the lifecycle state machine of one virtual cluster: passes it events and executes its
 * actions.
 *
 * <p>The accessors for state, configuration and status are thread-safe. All other methods must be
 * called on the control thread.
 */
final class VirtualCluster {

  /** Receives each transition on the control thread, before its actions are executed. */
  interface Listener {
    void stepped(LifecycleSnapshot before, LifecycleSnapshot after, TransitionResult step);

    /** Called when an automatic retry is due. The listener decides when to trigger it. */
    void retryDue(VirtualCluster host, Instant due);
  }

  private static final Logger LOG = LoggerFactory.getLogger(VirtualCluster.class);

  /** The lifecycle and its configuration, published together. */
  private record Seen(LifecycleSnapshot life, VirtualClusterConfig spec) {}

  private final NetworkContext engine;
  private final Listener listener;
  private final ClusterMetrics meters;
  private final CertificateMetrics certificates;
  private final LogRateLimiter<DisconnectCause> log;
  private final ListenerManager sockets;
  private final GenerationManager generations;
  private final DrainManager departures;
  private final ClusterTimers alarms;
  private final StateWaiters watch;
  private final TransitionResult begun;

  private volatile Seen seen;

  /**
   * Creates a virtual cluster.
   *
   * @param begun the initial transition, whose actions {@link #begin} executes
   */
  VirtualCluster(
      VirtualClusterConfig spec,
      LifecycleSnapshot.Lived begun,
      NetworkContext engine,
      SetUpAnswers.RecoveryDecision recovery,
      Listener listener) {
    this.engine = engine;
    this.listener = listener;
    this.meters =
        new ClusterMetrics(engine.registry(), spec.name(), this::connections, this::limits);
    this.log =
        new LogRateLimiter<>(
            DisconnectCause.class, engine.network().repeatedLogInterval(), System::nanoTime);
    this.certificates = new CertificateMetrics(engine.registry(), spec.name());
    this.sockets = new ListenerManager(spec.name(), engine);
    this.generations =
        new GenerationManager(
            engine,
            meters,
            log,
            sockets,
            new SetUpAnswers(spec.name(), engine, recovery, this::tell));
    this.departures = new DrainManager(spec.name(), engine, meters);
    this.alarms = new ClusterTimers(engine);
    this.watch = new StateWaiters(engine.control());
    this.begun = begun.step();
    this.seen = new Seen(begun.life(), spec);
    generations.configure(begun.life().generation(), spec);
  }

  LifecycleSnapshot life() {
    return seen.life;
  }

  VirtualClusterState state() {
    return seen.life.state();
  }

  GenerationManager generations() {
    return generations;
  }

  /** Returns the configuration of the current generation. */
  VirtualClusterConfig spec() {
    return seen.spec;
  }

  int connections() {
    return generations.connections();
  }

  private LimitsConfig limits() {
    return seen.spec.limits();
  }

  VirtualClusterStatus view() {
    var now = seen;
    return new VirtualClusterStatus(
        now.life,
        now.spec,
        connections(),
        meters.inFlight(),
        departures.progress(),
        departures.last(),
        generations.leftOut(now.life.generation()),
        generations.gatewayTls(now.life.generation()),
        sockets.lingeringPorts());
  }

  /** Closes timed-out connections and logs the counts of suppressed messages. */
  void lookAfterConnections() {
    generations.checkIdle();
    log.tellLeftOut(
        (cause, count) ->
            (cause == DisconnectCause.REROUTED ? LOG.atInfo() : LOG.atWarn())
                .addKeyValue("virtualCluster", life().name())
                .addKeyValue("cause", cause.label())
                .addKeyValue("leftOut", count)
                .log("Closed more connections"));
  }

  /** Executes the actions of the initial transition. */
  void begin() {
    begun.actions().forEach(this::obey);
  }

  TransitionResult begun() {
    return begun;
  }

  /** Starts a stopped virtual cluster with the given configuration. */
  TransitionResult beginAgain(VirtualClusterConfig spec, Barrier barrier) {
    var before = life();
    if (!(before.state() instanceof VirtualClusterState.Stopped)) {
      return CommandRejections.of(
          before.state(),
          "It is " + before.state().kind().label() + ": only what is stopped can begin again.");
    }
    var lived = before.beginAgain(barrier, engine.clock().instant());
    generations.releaseAllBut(0);
    generations.configure(lived.life().generation(), spec);
    return follow(before, lived);
  }

  /** Applies an event to the state machine and executes the resulting actions. */
  TransitionResult tell(LifecycleEvent event) {
    var before = life();
    return follow(before, before.on(event, engine.clock().instant()));
  }

  private TransitionResult follow(LifecycleSnapshot before, LifecycleSnapshot.Lived lived) {
    seen = new Seen(lived.life(), generations.spec(lived.life().generation()));
    listener.stepped(before, lived.life(), lived.step());
    lived.step().actions().forEach(this::obey);
    watch.look(this::life);
    return lived.step();
  }

  /** Submits a validated configuration as the next generation. */
  ConfigSubmission accept(VirtualClusterConfig next) {
    int generation = life().nextGeneration();
    generations.configure(generation, next);
    var step = tell(new LifecycleEvent.ConfigurationAccepted(generation));
    if (step instanceof TransitionResult.Refused) {
      generations.forget(generation);
    }
    return new ConfigSubmission(generation, step);
  }

  /** Returns a stage that completes once the lifecycle satisfies the condition. */
  CompletionStage<LifecycleSnapshot> until(Predicate<LifecycleSnapshot> wanted) {
    return watch.until(wanted, life());
  }

  /**
   * Returns a future that completes once released ports are closed and drain reports are published.
   */
  Future<?> released() {
    return departures.reportedAnd(generations.gone());
  }

  void removeMeters() {
    meters.remove();
    certificates.show(Map.of());
  }

  private void obey(LifecycleAction action) {
    switch (action) {
      case LifecycleAction.PrepareGeneration(int generation, int attempt) ->
          generations.prepare(generation, attempt, state() instanceof VirtualClusterState.Serving);
      // In both cases, the generation already holds all its resources.
      case LifecycleAction.InstallGeneration(int generation) -> answerPrepared(generation);
      case LifecycleAction.RestoreGeneration(int generation) -> answerPrepared(generation);
      case LifecycleAction.AdmitClients(int generation) -> admit(generation);
      case LifecycleAction.TakeOver over -> takeOver(over);
      case LifecycleAction.Quiesce quiesce -> quiesce(quiesce);
      case LifecycleAction.ChangePurpose(Purpose purpose) -> changePurpose(purpose);
      case LifecycleAction.TightenDeadline(Instant deadline) -> {
        departures.tighten(deadline);
        awaitDeadline(deadline);
      }
      case LifecycleAction.CutConnections(int generation) ->
          departures.cut(generations.upTo(generation));
      case LifecycleAction.AbandonSetUp(int generation) -> generations.abandon(generation);
      case LifecycleAction.ReleaseGeneration(int generation) -> {
        departures.end();
        generations.release(generation);
      }
      case LifecycleAction.ReleaseEverything _ -> releaseEverything();
      case LifecycleAction.ScheduleRetry(Instant at) ->
          alarms.set(ClusterTimers.Kind.RETRY, at, () -> listener.retryDue(this, at));
      case LifecycleAction.CancelRetry _ -> alarms.cancel(ClusterTimers.Kind.RETRY);
    }
  }

  private void answerPrepared(int generation) {
    if (state() instanceof Initializing(_, _, SetUp.AfterDrain(_, _, Instant until), _)) {
      alarms.set(ClusterTimers.Kind.HOLD, until, this::letGo);
    }
    // Deferred so that the remaining actions of this transition run first.
    engine.control().execute(() -> tell(new LifecycleEvent.Prepared(generation, 1)));
  }

  /** Rejects queued connections periodically, so that clients do not wait indefinitely. */
  private void letGo() {
    sockets.letGo();
    var again = engine.clock().instant().plus(SetUp.HOLD_BEYOND_DRAIN);
    alarms.set(ClusterTimers.Kind.HOLD, again, this::letGo);
  }

  private void admit(int generation) {
    alarms.cancel(ClusterTimers.Kind.HOLD);
    departures.end();
    var admitted = generations.get(generation);
    admitted.connections().leftBy(null);
    sockets.admit(admitted);
    certificates.show(admitted.encryption().ends());
  }

  private void takeOver(LifecycleAction.TakeOver over) {
    var next = generations.get(over.to());
    sockets.admit(next);
    certificates.show(next.encryption().ends());
    departures.begin(
        new DrainOperation.Leave(
            over.way(),
            List.of(generations.get(over.from())),
            over.way() == Way.IN_PLACE ? next : null),
        over.deadline(),
        () -> tell(new LifecycleEvent.Quiesced(over.from())));
    departures.welcomedBy(next);
    awaitDeadline(over.deadline());
  }

  private void quiesce(LifecycleAction.Quiesce quiesce) {
    sockets.hold();
    shutPortsFirst(quiesce.purpose());
    departures.begin(
        new DrainOperation.Leave(Way.DRAIN, generations.upTo(quiesce.generation()), null),
        quiesce.deadline(),
        () -> tell(new LifecycleEvent.Quiesced(quiesce.generation())));
    awaitDeadline(quiesce.deadline());
  }

  private void changePurpose(Purpose purpose) {
    shutPortsFirst(purpose);
    sockets.letGo();
  }

  private void shutPortsFirst(Purpose purpose) {
    if (engine.closesPortsFirst() && purpose instanceof Purpose.Shutdown) {
      sockets.shut();
    }
  }

  private void awaitDeadline(Instant deadline) {
    alarms.set(
        ClusterTimers.Kind.DEADLINE,
        deadline,
        () -> tell(new LifecycleEvent.DeadlinePassed(deadline)));
  }

  private void releaseEverything() {
    alarms.cancelAll();
    departures.end();
    certificates.show(Map.of());
    generations.releaseAllBut(life().generation());
  }
}
