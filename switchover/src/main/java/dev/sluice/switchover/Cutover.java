package dev.sluice.switchover;

import static dev.sluice.switchover.TopicSettings.MAX_BYTES;
import static dev.sluice.switchover.TopicSettings.TIMESTAMP_TYPE;

import dev.sluice.filters.switchover.ProducerTable;
import dev.sluice.lifecycle.switchover.ControlLog;
import dev.sluice.lifecycle.switchover.ControlRecord;
import dev.sluice.lifecycle.switchover.CutoverState;
import dev.sluice.lifecycle.switchover.CutoverState.Phase;
import dev.sluice.lifecycle.switchover.CutoverState.Result;
import dev.sluice.lifecycle.switchover.CutoverState.Step;
import dev.sluice.lifecycle.switchover.FenceLog;
import dev.sluice.switchover.LogComparison.Bounds;
import dev.sluice.switchover.ProxyInstance.SwitchoverStatus;
import dev.sluice.switchover.SwitchoverPlan.Limits;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the steps that {@link CutoverState} decides. Use an instance once. */
public final class Cutover {

  private static final Logger LOG = LoggerFactory.getLogger(Cutover.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(25);

  private final SwitchoverParties parties;
  private final String prefix;
  private final Preflight.Options options;
  private final Operator operator;
  private final ControlTopic<ControlLog> controlLog;
  private final ControlTopic<FenceLog> fenceLog;
  private final Preflight preflight;
  private final List<Timing> timings = new CopyOnWriteArrayList<>();
  private final long startNanos = System.nanoTime();
  private final Instant startTime = Instant.now();

  /** The logs as they were last read. */
  private ControlLog control = ControlLog.empty("");

  private FenceLog fence = FenceLog.empty("");

  /** Of this command's own attempt. */
  private Optional<SwitchoverPlan> plan = Optional.empty();

  private ProducerTable producers = ProducerTable.EMPTY;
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
    void onStep(Step step, String attempt);

    /** Returns whether to abort after the current step, unless it commits. Called on any thread. */
    boolean isInterrupted();
  }

  /** How long a step has taken. Some overlap. */
  public record Timing(String step, long durationMs) {}

  /**
   * How the command has ended.
   *
   * @param attempt the last one that it has worked on, or empty
   * @param problem empty if it has achieved its goal, or found the move committed and complete
   * @param pause from the start of its own attempt until the instances could serve again
   */
  public record Ending(
      Phase phase,
      String attempt,
      Optional<String> problem,
      List<String> refusals,
      Optional<Duration> pause,
      List<Timing> steps) {}

  /** Finds out which topics move. */
  public Cutover(SwitchoverParties parties, Preflight.Options options, Operator operator)
      throws IOException, InterruptedException {
    this.parties = parties;
    this.prefix = parties.prefix();
    this.options = options;
    this.operator = operator;
    this.controlLog = ControlTopic.onTarget(parties.target(), prefix);
    this.fenceLog = ControlTopic.onSource(parties.source(), prefix);
    this.preflight = new Preflight(parties, options);
  }

  /**
   * Finishes any unfinished attempt.
   *
   * @param moving whether to start a new one afterwards
   */
  public Ending run(boolean moving) throws InterruptedException {
    var id = HexFormat.of().toHexDigits(new SecureRandom().nextLong());
    var state = CutoverState.start(moving ? Optional.of(id) : Optional.empty(), now());
    Optional<Instant> pausedAt = Optional.empty();
    Optional<Duration> pause = Optional.empty();
    while (state.step() != Step.DONE) {
      var step = state.step();
      operator.onStep(step, state.attempt().id());
      if (step == Step.START) {
        pausedAt = Optional.of(state.since());
      }
      var result = attempt(state);
      recordTiming(step.name(), state.since());
      state = state.next(result, operator.isInterrupted(), now());
      LOG.debug("{} has ended with {}; next is {}", step, result, state);
      if (pause.isEmpty()
          && (step == Step.RELEASE || step == Step.CONFIRM || step == Step.RESUME)) {
        pause = pausedAt.map(start -> Duration.between(start, now()));
      }
    }
    var progress = state.progress();
    return new Ending(
        progress.phase(),
        state.attempt().id(),
        progress.problem(),
        refusals,
        pause,
        List.copyOf(timings));
  }

  /** The monotonic clock stands still while the machine sleeps, and a lease must not. */
  private Instant now() {
    var elapsed = Duration.ofNanos(System.nanoTime() - startNanos);
    return Collections.max(List.of(startTime.plus(elapsed), Instant.now()));
  }

  private void recordTiming(String step, Instant started) {
    timings.add(
        new Timing(step.toLowerCase(Locale.ROOT), Duration.between(started, now()).toMillis()));
  }

  private Duration timeLeft(CutoverState state) {
    return Duration.between(now(), state.deadline());
  }

  /** Keeps the Admin client from sending or retrying a change after the step has ended. */
  private AlterConfigsOptions alterOptions(CutoverState state) throws IOException {
    long timeoutMs = timeLeft(state).toMillis();
    if (timeoutMs <= 0) {
      throw new IOException(describeTimeout(state));
    }
    return new AlterConfigsOptions().timeoutMs((int) timeoutMs);
  }

  private String describeTimeout(CutoverState state) {
    return "Step %s has timed out%s."
        .formatted(
            state.step().name().toLowerCase(Locale.ROOT),
            waitingFor.isEmpty() ? "" : " waiting for " + waitingFor);
  }

  private Result attempt(CutoverState state) throws InterruptedException {
    if (state.step() == Step.WAIT || state.step() == Step.SETTLE) {
      Thread.sleep(Duration.between(state.since(), state.deadline()));
      return new Result.Succeeded();
    }
    waitingFor = "";
    try {
      return Tasks.within(timeLeft(state), () -> execute(state))
          .orElseGet(() -> new Result.Failed(describeTimeout(state)));
    } catch (IOException e) {
      return new Result.Failed(String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      // The attempt must be cleaned up all the same.
      LOG.error("Unexpected error in step {}", state.step(), e);
      return new Result.Failed("Unexpected error: " + e + ".");
    }
  }

  private Result execute(CutoverState state) throws IOException, InterruptedException {
    var attempt = state.attempt().id();
    switch (state.step()) {
      case READ -> {
        return read();
      }
      case START -> {
        return onTarget(ControlRecord.Type.STARTED, state, plan.orElseThrow().format());
      }
      case ANNOUNCE_FENCE -> {
        return onSource(
            ControlRecord.Type.FENCED, state, Payloads.format(plan.orElseThrow().limits()));
      }
      case CLAIM -> {
        return onSource(ControlRecord.Type.CLAIMED, state, "");
      }
      case COMMIT -> {
        setTimestampType(plan.orElseThrow().stampedTopics(), TopicSettings.LOG_APPEND_TIME, state);
        return onTarget(ControlRecord.Type.COMMITTED, state, producers.format());
      }
      case ABORT -> {
        return onTarget(ControlRecord.Type.ABORTED, state, "");
      }
      case REOPEN -> {
        var limits =
            control.attempt().equals(attempt)
                ? SwitchoverPlan.parse(control.plan()).limits()
                : new Limits(Map.of());
        return onSource(
            state.attempt().mayCommit() ? ControlRecord.Type.REOPENED : ControlRecord.Type.ABORTED,
            state,
            Payloads.format(limits));
      }
      case CONFIRM -> {
        return onSource(ControlRecord.Type.UNFENCED, state, "");
      }
      case RESUME -> {
        var stamped =
            parties.target().settings(SwitchoverPlan.parse(control.plan()).stampedTopics());
        setTimestampType(stamped.keySet(), TopicSettings.CREATE_TIME, state);
        return onTarget(ControlRecord.Type.UNFENCED, state, "");
      }
      case CHECK -> check();
      case PAUSE -> awaitPause(attempt);
      case CATCH_UP -> catchUp();
      case STOP_MIRROR -> stopMirror();
      case FENCE -> fence(state);
      case VERIFY -> verify(attempt);
      case RELEASE -> awaitRelease(attempt);
      case FINISH -> finish(state);
      case UNFENCE -> unfence(state);
      case START_MIRROR -> startMirror();
      case WAIT, SETTLE, DONE -> throw new IllegalStateException(state.toString());
    }
    return new Result.Succeeded();
  }

  private Result onTarget(ControlRecord.Type type, CutoverState state, String payload)
      throws IOException, InterruptedException {
    waitingFor = "the control log on the target";
    control =
        controlLog.append(
            new ControlRecord(
                type, state.attempt().id(), state.progress().controlPosition(), payload));
    return new Result.OnTarget(control);
  }

  private Result onSource(ControlRecord.Type type, CutoverState state, String payload)
      throws IOException, InterruptedException {
    waitingFor = "the fence log on the source";
    fence =
        fenceLog.append(
            new ControlRecord(
                type, state.attempt().id(), state.progress().fencePosition(), payload));
    return new Result.OnSource(fence);
  }

  /** After a commit, the source and the mirror may be gone. */
  private Result read() throws IOException, InterruptedException {
    try {
      control = controlLog.read();
    } catch (IOException e) {
      fence = fenceLog.read();
      if (!fence.isUnfinished()) {
        requireOpen();
      }
      return new Result.TargetUnreadable(String.valueOf(e.getMessage()), fence);
    }
    if (control.isCommitted()) {
      return new Result.OnTarget(control);
    }
    var _ = Preparation.find(control, parties.source().topology().clusterId());
    fence = fenceLog.read();
    if (control.isUnfinished() && fence.state() == FenceLog.State.EMPTY) {
      fence = parties.prepareFenceLog(fenceLog);
    }
    if (!control.isUnfinished() && !fence.isUnfinished()) {
      requireOpen();
    }
    return new Result.Read(control, fence);
  }

  /** A log that has been deleted and created again shows no attempt either. */
  private void requireOpen() throws IOException, InterruptedException {
    var topics = parties.source().topology().moving(prefix).topics().keySet();
    Refusals.requireNone(Refusals.ofFence(parties.source().settings(topics)));
  }

  private void check() throws IOException, InterruptedException {
    var verdict = requireSafe();
    if (operator.confirm(verdict)) {
      verdict = requireSafe();
    }
    var checked = verdict.plan().orElseThrow();
    var logs = preflight.logs();
    // The first commit on a cluster creates its offsets topic, which is too slow for the pause.
    parties.progress().accept("Copying the groups' offsets");
    GroupOffsets.copy(parties.source(), parties.target(), checked.map(), logs);
    trim(logs.readBounds());
    parties.onInstances(instance -> instance::sync);
    logs.approachPresent();
    Refusals.requireNone(Refusals.ofLogs(logs.cursors(), options.allowGaps()));
    plan =
        Optional.of(
            new SwitchoverPlan(
                preflight.map(logs.readBounds()), checked.limits(), checked.targetOverrides()));
  }

  private Preflight.Verdict requireSafe() throws IOException, InterruptedException {
    var verdict = preflight.check();
    refusals = verdict.refusals();
    if (!refusals.isEmpty()) {
      throw new IOException("The switchover is refused.");
    }
    return verdict;
  }

  /** Deletes the target's records before the source's first one. */
  private void trim(Map<TopicPartition, Bounds> bounds) throws IOException, InterruptedException {
    Refusals.requireNone(Refusals.ofStarts(bounds));
    var starts = new HashMap<TopicPartition, Long>();
    bounds.forEach(
        (partition, logs) -> {
          if (logs.target().start() < logs.first()) {
            starts.put(partition, logs.first());
          }
        });
    parties.target().deleteRecords(starts);
  }

  private static boolean isPaused(SwitchoverStatus status, String attempt) {
    return status.phase().equals("paused") && attempt.equals(status.attempt());
  }

  private void awaitPause(String attempt) throws IOException, InterruptedException {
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
  private void awaitRelease(String attempt) throws IOException, InterruptedException {
    parties.onInstances(
        instance ->
            () -> {
              while (true) {
                String reason;
                try {
                  var status = instance.sync();
                  if (status.hasMoved() && attempt.equals(status.attempt())) {
                    return status;
                  }
                  reason = Objects.requireNonNullElse(status.error(), "it is " + status.phase());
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
    Refusals.requireNone(Refusals.ofLogs(preflight.logs().cursors(), options.allowGaps()));
  }

  private void stopMirror() throws IOException, InterruptedException {
    var started = now();
    waitingFor = "the mirror to stop";
    Tasks.together(
        () -> {
          parties.mirror().stop();
          waitingFor = "the groups' offsets to be copied";
        },
        () -> {
          GroupOffsets.copy(
              parties.source(), parties.target(), plan.orElseThrow().map(), preflight.logs());
          recordTiming("copy_offsets", started);
        });
  }

  private void fence(CutoverState state) throws IOException, InterruptedException {
    waitingFor = "every broker to confirm the fence";
    for (var value : TopicSettings.FENCES) {
      parties
          .source()
          .alter(MAX_BYTES, plan.orElseThrow().map().topics().keySet(), value, alterOptions(state));
    }
  }

  private void setTimestampType(Collection<String> topics, String type, CutoverState state)
      throws IOException, InterruptedException {
    parties.target().alter(TIMESTAMP_TYPE, topics, type, alterOptions(state));
  }

  /**
   * Behind the fence, observes what a commit needs: the map is for these topics, both logs start
   * and end with the same compared records, and no group has committed since its offsets were
   * copied.
   */
  private void verify(String attempt) throws IOException, InterruptedException {
    var map = plan.orElseThrow().map();
    var logs = preflight.logs();
    Tasks.together(
        () -> {
          var clusters =
              Tasks.both(
                  () -> parties.source().topology(map.sourceClusterId()),
                  () -> parties.target().topology(map.targetClusterId()));
          Refusals.requireNone(
              Refusals.ofTopology(
                  clusters.getFirst().moving(map.prefix()), clusters.getLast(), map));
          var bounds = logs.readBounds();
          Refusals.requireNone(Refusals.ofEnds(bounds, logs.cursors()));
          if (!preflight.map(bounds).equals(map)) {
            throw new IOException(
                "A log with gaps has changed on the source during the pause. Try again.");
          }
          trim(bounds);
        },
        () -> producers = readProducers(logs.cursors()),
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

  private ProducerTable readProducers(Map<TopicPartition, LogCursor> cursors)
      throws IOException, InterruptedException {
    var entries = new HashMap<ProducerTable.Key, ProducerTable.Entry>();
    for (var partition : parties.source().producers(cursors.keySet()).entrySet()) {
      var cursor = Objects.requireNonNull(cursors.get(partition.getKey()));
      for (var producer : partition.getValue()) {
        if (producer.currentTransactionStartOffset().isPresent()) {
          throw new IOException("Partition " + partition.getKey() + " has an open transaction.");
        }
        if (producer.lastSequence() >= 0) {
          entries.put(
              new ProducerTable.Key(
                  partition.getKey().topic(),
                  partition.getKey().partition(),
                  producer.producerId()),
              new ProducerTable.Entry(
                  producer.producerEpoch(),
                  producer.lastSequence(),
                  cursor.lastBatches(
                      producer.producerId(), producer.producerEpoch(), producer.lastSequence())));
        }
      }
    }
    Refusals.requireNone(Refusals.ofProducerCount(entries.size()));
    return new ProducerTable(Instant.now(), entries);
  }

  /** Leaves alone the topics that were replaced, and the settings that were changed, since. */
  private void finish(CutoverState state) throws IOException, InterruptedException {
    if (control.state() == ControlLog.State.FINISHED) {
      return;
    }
    waitingFor = "the target's topics to get their retention and cleanup policy";
    var committed = SwitchoverPlan.parse(control.plan());
    var topics = parties.target().topology(committed.map().targetClusterId()).topics();
    var changes = new TreeMap<String, Map<String, Optional<String>>>();
    for (var topic : parties.target().settings(committed.map().topics().keySet()).entrySet()) {
      var name = topic.getKey();
      var overrides = committed.targetOverrides().getOrDefault(name, Map.of());
      var values = new TreeMap<String, Optional<String>>();
      TopicSettings.COPYING.keySet().stream()
          .filter(topic.getValue()::isCopying)
          .forEach(key -> values.put(key, Optional.ofNullable(overrides.get(key))));
      var copyId = Objects.requireNonNull(committed.map().topics().get(name)).targetId();
      if (!values.isEmpty() && topics.containsKey(name) && topics.get(name).id().equals(copyId)) {
        changes.put(name, values);
      }
    }
    parties.target().alter(changes, alterOptions(state));
    var _ = onTarget(ControlRecord.Type.FINISHED, state, "");
  }

  private void unfence(CutoverState state) throws IOException, InterruptedException {
    waitingFor = "every broker to confirm that the fence is gone";
    var limits = Payloads.parse(fence.limits(), Limits.class).maxMessageBytes();
    var originals = new TreeMap<String, Map<String, Optional<String>>>();
    for (var topic : parties.source().findFenced(limits.keySet())) {
      var limit = limits.getOrDefault(topic, "");
      originals.put(
          topic, Map.of(MAX_BYTES, limit.isEmpty() ? Optional.empty() : Optional.of(limit)));
    }
    parties.source().alter(originals, alterOptions(state));
  }

  private void startMirror() throws IOException, InterruptedException {
    waitingFor = "the mirror to start";
    var clusters = Tasks.both(parties.source()::topology, parties.target()::topology);
    parties
        .mirror()
        .requireId(
            Mirror.id(clusters.getFirst().clusterId(), clusters.getLast().clusterId(), prefix));
    parties.mirror().start();
    parties.onInstances(
        instance ->
            () -> {
              try {
                return Optional.of(instance.sync());
              } catch (IOException _) {
                return Optional.empty(); // It follows the logs by itself.
              }
            });
  }
}
