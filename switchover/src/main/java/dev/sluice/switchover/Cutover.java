package dev.sluice.switchover;

import static dev.sluice.switchover.TopicSettings.MAX_BYTES;
import static dev.sluice.switchover.TopicSettings.TIMESTAMP_TYPE;
import static java.util.stream.Collectors.toMap;

import dev.sluice.lifecycle.switchover.CutoverState;
import dev.sluice.lifecycle.switchover.CutoverState.Phase;
import dev.sluice.lifecycle.switchover.CutoverState.Result;
import dev.sluice.lifecycle.switchover.CutoverState.Step;
import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.lifecycle.switchover.Markers.Attempt;
import dev.sluice.switchover.ProxyInstance.MapStatus;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.clients.admin.CreateTopicsOptions;

/** Carries out the steps that {@link CutoverState} decides. Use an instance once. */
public final class Cutover {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(25);

  private final SwitchoverParties parties;
  private final SwitchoverPlan plan;
  private final Operator operator;
  private final MarkerTopics markers;
  private final Preflight preflight;
  private final List<Timing> timings = new CopyOnWriteArrayList<>();
  private final long startNanos = System.nanoTime();

  /** The topics whose settings an abort restores. They are read early, so that it is quick. */
  private List<String> sourceTopics = List.of();

  private List<String> stampedTopics = List.of();

  private List<String> refusals = List.of();
  private volatile String waitingFor = "";

  /** The user of the command. */
  public interface Operator {

    /**
     * Shows the checked plan, and returns whether it has waited for an answer.
     *
     * @throws IOException if the answer is no
     */
    boolean confirm(Preflight.Verdict verdict) throws IOException;

    /** Announces a step. */
    void onStep(Step step, int attempt);

    /** Returns whether to abort after the current step, unless it commits. Called on any thread. */
    boolean isInterrupted();
  }

  /** How long a step has taken. Some overlap. */
  public record Timing(String step, int attempt, long durationMs) {}

  /**
   * How the command has ended.
   *
   * @param problem empty if it has achieved its goal, or found the move committed and complete
   * @param pause from the start marker until the instances could serve again
   */
  public record Ending(
      Phase phase,
      int attempt,
      Optional<String> problem,
      List<String> refusals,
      Optional<Duration> pause,
      List<Timing> steps) {}

  public Cutover(SwitchoverParties parties, SwitchoverPlan plan, Operator operator) {
    this.parties = parties;
    this.plan = plan;
    this.operator = operator;
    this.markers = parties.markersOf(plan.map());
    this.preflight = new Preflight(parties);
  }

  /**
   * Finishes any unfinished attempt.
   *
   * @param moving whether to start a new one afterwards
   */
  public Ending run(boolean moving) throws InterruptedException {
    var state = CutoverState.start(moving, now());
    Optional<Instant> pausedAt = Optional.empty();
    Optional<Duration> pause = Optional.empty();
    while (state.step() != Step.DONE) {
      var step = state.step();
      operator.onStep(step, state.attempt());
      if (step == Step.START) {
        pausedAt = Optional.of(state.since());
      }
      var started = now();
      var result = attempt(state);
      recordTiming(step.name(), state, started);
      state = state.next(result, operator.isInterrupted(), now());
      if (step == Step.RELEASE || step == Step.UNFENCE) {
        pause = pausedAt.map(start -> Duration.between(start, now()));
      }
    }
    return new Ending(
        state.phase(), state.attempt(), state.problem(), refusals, pause, List.copyOf(timings));
  }

  private Instant now() {
    return Instant.EPOCH.plusNanos(System.nanoTime() - startNanos);
  }

  private void recordTiming(String step, CutoverState state, Instant started) {
    timings.add(
        new Timing(
            step.toLowerCase(Locale.ROOT),
            state.attempt(),
            Duration.between(started, now()).toMillis()));
  }

  private Duration timeLeft(CutoverState state) {
    return Duration.between(now(), state.deadline());
  }

  /** Keeps the Admin client from retrying a change after the step has ended. */
  private int timeoutMs(CutoverState state) {
    return Math.clamp(timeLeft(state).toMillis(), 0, Integer.MAX_VALUE);
  }

  private Result attempt(CutoverState state) throws InterruptedException {
    if (state.step() == Step.WAIT) {
      Thread.sleep(timeLeft(state));
      return new Result.Succeeded();
    }
    waitingFor = "";
    try {
      return Tasks.within(timeLeft(state), () -> execute(state))
          .orElseGet(
              () ->
                  new Result.Failed(
                      "Step %s has timed out%s."
                          .formatted(
                              state.step().name().toLowerCase(Locale.ROOT),
                              waitingFor.isEmpty() ? "" : " waiting for " + waitingFor)));
    } catch (IOException e) {
      return new Result.Failed(String.valueOf(e.getMessage()));
    }
  }

  private Result execute(CutoverState state) throws IOException, InterruptedException {
    int attempt = state.attempt();
    var decision = markers.markers().decisionMarker(attempt);
    switch (state.step()) {
      case READ -> {
        return read();
      }
      case READ_DECISION -> {
        return readDecision(attempt);
      }
      case START -> {
        return create(markers.markers().startMarker(attempt), 1, state);
      }
      case COMMIT -> {
        return create(decision, Markers.COMMITTED_PARTITIONS, state);
      }
      case ABORT -> {
        return create(decision, Markers.ABORTED_PARTITIONS, state);
      }
      case CHECK -> check();
      case PAUSE -> awaitPause(attempt);
      case CATCH_UP -> catchUp();
      case STOP_MIRROR -> stopMirror(state);
      case FENCE -> fence(state);
      case VERIFY -> verify(attempt);
      case RELEASE -> awaitRelease();
      case UNFENCE -> unfence(state);
      case START_MIRROR -> startMirror();
      case WAIT, DONE -> throw new IllegalStateException(state.toString());
    }
    return new Result.Succeeded();
  }

  private Attempt readMarkers() throws IOException, InterruptedException {
    return markers.interpret(parties.target().topology(plan.map().targetClusterId()));
  }

  private static boolean isCommitted(Attempt attempt) {
    return attempt.state() == Markers.State.COMMITTED
        || attempt.state() == Markers.State.COMMITTED_WITH_OTHER_MAP;
  }

  /** After a commit, the source and the mirror may be gone. */
  private Result read() throws IOException, InterruptedException {
    markers.requireVisible();
    var attempt = readMarkers();
    return new Result.Read(
        attempt, !isCommitted(attempt) && (readSettings() || !isMirrorKnownToRun()));
  }

  private boolean isMirrorKnownToRun() throws InterruptedException {
    try {
      return parties.mirror().isRunning().orElse(false);
    } catch (IOException _) {
      return false; // The fence must be removed all the same.
    }
  }

  /** Finds the topics that an abort restores, and returns whether one is as an attempt left it. */
  private boolean readSettings() throws IOException, InterruptedException {
    var _ = parties.source().topology(plan.map().sourceClusterId());
    var source = new TreeMap<>(parties.source().settings(plan.map().topics().keySet()));
    var target =
        parties
            .target()
            .settings(
                plan.map().topics().keySet().stream()
                    .filter(topic -> plan.topic(topic).logAppendTime())
                    .toList());
    // The original value can hide a fence that is on its way. Any other is the operator's.
    source
        .entrySet()
        .removeIf(
            topic ->
                !topic.getValue().isFenced()
                    && !topic.getValue().override(MAX_BYTES).equals(original(topic.getKey())));
    sourceTopics = List.copyOf(source.keySet());
    stampedTopics = List.copyOf(target.keySet());
    return source.values().stream().anyMatch(TopicSettings::isFenced)
        || target.values().stream().anyMatch(TopicSettings::hasLogAppendTime);
  }

  private Optional<String> original(String topic) {
    return Optional.ofNullable(plan.topic(topic).maxMessageBytes());
  }

  private Result readDecision(int attempt) throws IOException, InterruptedException {
    while (true) {
      var read = readMarkers();
      if (read.number() > attempt || isCommitted(read)) {
        return new Result.Read(read, true);
      }
      Thread.sleep(POLL_INTERVAL);
    }
  }

  private Result create(String marker, int partitions, CutoverState state)
      throws IOException, InterruptedException {
    waitingFor = "the target to create a marker";
    return markers.create(marker, partitions, new CreateTopicsOptions().timeoutMs(timeoutMs(state)))
        ? new Result.Succeeded()
        : new Result.Exists();
  }

  private void check() throws IOException, InterruptedException {
    if (operator.confirm(requireSafe())) {
      requireSafe();
    }
    var _ = readSettings();
    // The first commit on a cluster creates its offsets topic, which is too slow for the pause.
    parties.progress().accept("Copying the groups' offsets");
    GroupOffsets.copy(parties.source(), parties.target(), plan);
    parties.onInstances(instance -> instance::sync);
    preflight.logs().approachPresent();
    Refusals.requireNone(Refusals.ofLogs(preflight.logs().cursors(), Optional.of(plan)));
  }

  private Preflight.Verdict requireSafe() throws IOException, InterruptedException {
    var verdict = preflight.check(plan);
    refusals = verdict.refusals();
    if (!refusals.isEmpty()) {
      throw new IOException("The switchover is refused.");
    }
    return verdict;
  }

  private boolean isPaused(MapStatus status, int attempt) {
    return status.phase().equals("paused")
        && status.attempt() == attempt
        && status.mapHash().equals(plan.map().hash());
  }

  private void awaitPause(int attempt) throws IOException, InterruptedException {
    parties.onInstances(
        instance ->
            () -> {
              var status = instance.sync();
              while (!isPaused(status, attempt) && !operator.isInterrupted()) {
                waitingFor =
                    "instance "
                        + instance.name()
                        + " to pause"
                        + (status.error() == null ? "" : " (" + status.error() + ")");
                Thread.sleep(POLL_INTERVAL);
                status = instance.sync();
              }
              if (status.unansweredRequests() > 0) {
                throw new IOException(
                    "Instance %s has closed connections with %d unanswered Produce requests."
                        .formatted(instance.name(), status.unansweredRequests()));
              }
              return status;
            });
  }

  /** An instance that is restarting will learn the decision, so errors are retried. */
  private void awaitRelease() throws IOException, InterruptedException {
    parties.onInstances(
        instance ->
            () -> {
              while (true) {
                String reason;
                try {
                  var status = instance.sync();
                  if (status.hasMoved() && status.mapHash().equals(plan.map().hash())) {
                    return status;
                  }
                  reason =
                      Objects.requireNonNullElse(
                          status.error(),
                          "it is " + status.phase() + " with map " + status.mapHash());
                } catch (IOException e) {
                  reason = e.getMessage();
                }
                waitingFor =
                    "instance " + instance.name() + " to serve the target (" + reason + ")";
                Thread.sleep(POLL_INTERVAL);
              }
            });
  }

  private void catchUp() throws IOException, InterruptedException {
    waitingFor = "the mirror to catch up";
    preflight.logs().catchUp();
    Refusals.requireNone(Refusals.ofLogs(preflight.logs().cursors(), Optional.of(plan)));
  }

  private void stopMirror(CutoverState state) throws IOException, InterruptedException {
    var started = now();
    waitingFor = "the mirror to stop";
    Tasks.together(
        () -> {
          parties.mirror().stop();
          waitingFor = "the groups' offsets to be copied";
        },
        () -> {
          GroupOffsets.copy(parties.source(), parties.target(), plan);
          recordTiming("copy_offsets", state, started);
        });
    // Clients resume a moment before an abort has removed the fence, so avoid a futile one.
    requireCompared();
  }

  private void fence(CutoverState state) throws IOException, InterruptedException {
    waitingFor = "every broker to confirm the topics' settings";
    Tasks.together(
        () -> {
          for (var value : TopicSettings.FENCES) {
            parties
                .source()
                .alter(MAX_BYTES, plan.map().topics().keySet(), value, alterOptions(state));
          }
        },
        () ->
            parties
                .target()
                .alter(
                    TIMESTAMP_TYPE,
                    stampedTopics,
                    TopicSettings.LOG_APPEND_TIME,
                    alterOptions(state)));
  }

  private AlterConfigsOptions alterOptions(CutoverState state) {
    return new AlterConfigsOptions().timeoutMs(timeoutMs(state));
  }

  private void verify(int attempt) throws IOException, InterruptedException {
    var map = plan.map();
    Tasks.together(
        () -> {
          var clusters =
              Tasks.both(
                  () -> parties.source().topology(map.sourceClusterId()),
                  () -> parties.target().topology(map.targetClusterId()));
          Refusals.requireNone(
              Refusals.ofTopology(
                  clusters.getFirst().moving(map.prefix()), clusters.getLast(), plan));
          requireCompared();
        },
        // An instance that has resumed may have committed offsets that were not copied.
        () ->
            parties.onInstances(
                instance ->
                    () -> {
                      if (!isPaused(instance.sync(), attempt)) {
                        throw new IOException(
                            "Instance " + instance.name() + " is no longer paused.");
                      }
                      return true;
                    }));
  }

  private void requireCompared() throws IOException, InterruptedException {
    Refusals.requireNone(
        preflight.logs().findUncompared().stream()
            .map(
                "Partition %s was written to during the pause. Stop the producers that bypass the listed instances, on both clusters."
                    ::formatted)
            .toList());
  }

  private void unfence(CutoverState state) throws IOException, InterruptedException {
    waitingFor = "every broker to confirm the topics' settings";
    var originals = sourceTopics.stream().collect(toMap(topic -> topic, this::original));
    Tasks.together(
        () -> parties.source().alter(MAX_BYTES, originals, alterOptions(state)),
        () ->
            parties
                .target()
                .alter(
                    TIMESTAMP_TYPE, stampedTopics, TopicSettings.CREATE_TIME, alterOptions(state)));
  }

  private void startMirror() throws IOException, InterruptedException {
    waitingFor = "the mirror to start";
    parties.mirror().start();
    parties.onInstances(
        instance ->
            () -> {
              try {
                return Optional.of(instance.sync());
              } catch (IOException _) {
                return Optional.empty(); // It follows the markers by itself.
              }
            });
  }
}
