package dev.sluice.switchover.command.cutover;

import static dev.sluice.switchover.command.client.TopicSettings.MAX_BYTES;
import static dev.sluice.switchover.command.client.TopicSettings.TIMESTAMP_TYPE;

import dev.sluice.switchover.command.check.GroupOffsets;
import dev.sluice.switchover.command.check.MoveOptions;
import dev.sluice.switchover.command.check.MoveSnapshot;
import dev.sluice.switchover.command.check.MoveSnapshotReader;
import dev.sluice.switchover.command.check.Preflight;
import dev.sluice.switchover.command.check.Preparation;
import dev.sluice.switchover.command.check.Refusals;
import dev.sluice.switchover.command.client.ControlTopic;
import dev.sluice.switchover.command.client.MoveEndpoints;
import dev.sluice.switchover.command.client.MoveFiles;
import dev.sluice.switchover.command.client.MoveScope;
import dev.sluice.switchover.command.client.ProxyInstance.SwitchoverStatus;
import dev.sluice.switchover.command.client.Tasks;
import dev.sluice.switchover.command.client.TopicSettings;
import dev.sluice.switchover.command.compare.LogComparison.Bounds;
import dev.sluice.switchover.command.compare.LogCursor;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.ControlRecord;
import dev.sluice.switchover.protocol.CutoverState;
import dev.sluice.switchover.protocol.CutoverState.Phase;
import dev.sluice.switchover.protocol.CutoverState.Result;
import dev.sluice.switchover.protocol.CutoverState.Step;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.RecordJson;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import dev.sluice.switchover.protocol.map.SwitchoverPlan;
import dev.sluice.switchover.protocol.map.SwitchoverPlan.Fenced;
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
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.apache.kafka.clients.admin.AlterConfigsOptions;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Carries out the steps that {@link CutoverState} decides. Use each object once. */
public final class Cutover {

  private static final Logger LOG = LoggerFactory.getLogger(Cutover.class);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(25);

  /**
   * How long to wait for the delayed requests of an earlier command to take effect. Only tests,
   * whose requests are not delayed, shorten this period.
   */
  public static final Duration QUIET_PERIOD =
      Duration.ofMillis(
          Long.getLong("sluice.test.quietPeriodMs", CutoverState.QUIET_PERIOD.toMillis()));

  /** After this time, the operator is told what a step is waiting for. */
  private static final Duration SLOW_STEP = Duration.ofSeconds(2);

  private final MoveEndpoints endpoints;
  private final MoveScope scope;
  private final MoveOptions options;
  private final SwitchoverOperator operator;
  private final ControlTopic<ControlLog> controlLog;
  private final ControlTopic<FenceLog> fenceLog;
  private final MoveSnapshotReader reader;
  private final Preflight preflight;
  private final List<Timing> timings = new CopyOnWriteArrayList<>();
  private final long startNanos = System.nanoTime();
  private final Instant startTime = Instant.now();

  /** The logs as they were last read. */
  private ControlLog control = ControlLog.empty("");

  private FenceLog fence = FenceLog.empty("");

  /** What this command's own attempt has started with, or empty before that attempt. */
  private Optional<Checked> checked = Optional.empty();

  private ProducerTable producers = ProducerTable.EMPTY;
  private List<String> refusals = List.of();
  private volatile String waitingFor = "";

  /**
   * What an attempt starts with.
   *
   * @param measured the map from the source to the target. The plan has the map for clients, which
   *     also includes earlier moves.
   * @param inherited the producer table of the previous move
   */
  private record Checked(
      MoveSnapshot snapshot,
      SwitchoverMap measured,
      SwitchoverPlan plan,
      ProducerTable inherited) {}

  /** How long a step has taken. Some steps overlap. */
  public record Timing(String step, long durationMs) {}

  /**
   * How the command has ended.
   *
   * @param attempt the ID of the last attempt that the command has worked on, or empty
   * @param problem empty if the command has achieved its goal, or found the move committed and
   *     complete
   * @param pause the time from the start of this command's attempt until the instances could serve
   *     clients again
   */
  public record Ending(
      Phase phase,
      String attempt,
      Optional<String> problem,
      List<String> refusals,
      Optional<Duration> pause,
      List<Timing> steps) {}

  public Cutover(
      MoveEndpoints endpoints,
      MoveScope scope,
      MoveOptions options,
      SwitchoverOperator operator,
      MoveSnapshotReader reader,
      Preflight preflight) {
    this.endpoints = endpoints;
    this.scope = scope;
    this.options = options;
    this.operator = operator;
    this.controlLog = ControlTopic.controlLog(endpoints.target(), scope);
    this.fenceLog = ControlTopic.fenceLog(endpoints.source(), scope.prefix());
    this.reader = reader;
    this.preflight = preflight;
  }

  private SwitchoverPlan plan() {
    return checked.orElseThrow().plan();
  }

  /**
   * Finishes any unfinished attempt.
   *
   * @param moving whether to start a new attempt afterwards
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

  /**
   * Returns the later of the monotonic time and the wall-clock time. The monotonic clock stands
   * still while the machine sleeps, but a lease must expire during that time too.
   */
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
      Thread.sleep(QUIET_PERIOD);
      return new Result.Succeeded();
    }
    waitingFor = "";
    var reporter = Thread.ofVirtual().start(() -> reportIfSlow(state.step()));
    try {
      return Tasks.within(timeLeft(state), () -> execute(state))
          .orElseGet(() -> new Result.Failed(describeTimeout(state)));
    } catch (IOException e) {
      return new Result.Failed(String.valueOf(e.getMessage()));
    } catch (RuntimeException e) {
      // Report a failed step instead of throwing, so that the attempt is still cleaned up.
      LOG.error("Unexpected error in step {}", state.step(), e);
      return new Result.Failed("Unexpected error: " + e + ".");
    } finally {
      reporter.interrupt();
    }
  }

  private void reportIfSlow(Step step) {
    try {
      Thread.sleep(SLOW_STEP);
      // The check has its own progress line.
      if (step != Step.CHECK) {
        operator.inform(
            "Waiting for " + (waitingFor.isEmpty() ? "the clusters to respond" : waitingFor));
      }
    } catch (InterruptedException _) {
      // The step has ended.
    }
  }

  private Result execute(CutoverState state) throws IOException, InterruptedException {
    var attempt = state.attempt().id();
    switch (state.step()) {
      case READ -> {
        return read();
      }
      case START -> {
        return onTarget(ControlRecord.Type.STARTED, state, plan().format());
      }
      case ANNOUNCE_FENCE -> {
        var ends = new HashMap<String, Long>();
        preflight
            .logs()
            .cursors()
            .forEach(
                (partition, log) ->
                    ends.merge(partition.topic(), log.position().source(), Long::sum));
        return onSource(
            ControlRecord.Type.FENCED, state, RecordJson.format(plan().fenced().endingAt(ends)));
      }
      case CLAIM -> {
        var commit = ControlRecord.restored(attempt, plan().format(), producers.format());
        MoveFiles.write(endpoints.files().attemptFile(attempt), commit.format());
        return onSource(ControlRecord.Type.CLAIMED, state, "");
      }
      case COMMIT -> {
        setTimestampType(plan().stampedTopics(), TopicSettings.LOG_APPEND_TIME, state);
        return onTarget(ControlRecord.Type.COMMITTED, state, producers.format());
      }
      case ABORT -> {
        return onTarget(ControlRecord.Type.ABORTED, state, "");
      }
      case REOPEN -> {
        var fenced =
            control.attempt().equals(attempt)
                ? SwitchoverPlan.parse(control.plan()).fenced()
                : Fenced.NONE;
        return onSource(
            state.attempt().mayCommit() ? ControlRecord.Type.REOPENED : ControlRecord.Type.ABORTED,
            state,
            RecordJson.format(fenced));
      }
      case CONFIRM -> {
        return onSource(ControlRecord.Type.UNFENCED, state, "");
      }
      case RESUME -> {
        var stamped =
            endpoints.target().settings(SwitchoverPlan.parse(control.plan()).stampedTopics());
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

  /**
   * Reads the logs. After a commit it reads only the control log, because the source may be gone.
   */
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
    var _ = Preparation.of(control, endpoints.source().topology().clusterId());
    fence = fenceLog.read();
    if (control.isUnfinished() && fence.state() == FenceLog.State.EMPTY) {
      fence = endpoints.prepareFenceLog(fenceLog, scope.previousMap());
    }
    if (!control.isUnfinished() && !fence.isUnfinished()) {
      requireOpen();
    }
    return new Result.Read(control, fence);
  }

  /**
   * Fails if a topic is fenced on the source. Logs without an attempt do not prove that there is no
   * fence, because they may have been deleted and recreated.
   */
  private void requireOpen() throws IOException, InterruptedException {
    var topics = endpoints.source().topology().only(scope::moves).topics().keySet();
    Refusals.requireNone(Refusals.ofFence(endpoints.source().settings(topics)));
  }

  private void check() throws IOException, InterruptedException {
    var result = requireReady();
    if (operator.confirmMove(result.verdict())) {
      result = requireReady();
    }
    var snapshot = result.ready().orElseThrow();
    endpoints.files().requireWritable();
    // 'sluice switchover cancel' ends a move with a record in the target's fence log. That record
    // counts only at the position that the command has read, so advancing the log keeps a delayed
    // record from cancelling the move.
    endpoints.announceMove(scope, snapshot.targetLog());
    var logs = preflight.logs();
    var inherited =
        reader
            .previousMap()
            .map(map -> ProducerTable.parse(map.producers()))
            .orElse(ProducerTable.EMPTY);
    // Copy the offsets once before the pause, because the first offset commit on a cluster creates
    // __consumer_offsets, which is slow.
    endpoints.progress().accept("Copying the groups' offsets");
    copyOffsets(logs.readBounds());
    fenceProducers(snapshot.transactions().keySet());
    trim(logs.readBounds());
    endpoints.onInstances(instance -> instance::sync);
    logs.approachPresent();
    Refusals.requireNone(Refusals.ofLogs(logs.cursors(), options.acceptedGaps()));
    var measured = preflight.measure(snapshot, logs.readBounds());
    checked =
        Optional.of(new Checked(snapshot, measured, preflight.plan(snapshot, measured), inherited));
  }

  private void copyOffsets(Map<TopicPartition, Bounds> bounds)
      throws IOException, InterruptedException {
    GroupOffsets.copy(
        endpoints.source(), endpoints.target(), scope.prefix(), preflight.logs(), bounds);
  }

  /** Returns the groups that had members with partitions when this command's attempt began. */
  public List<String> runningGroups() {
    return checked.stream()
        .flatMap(it -> it.snapshot().source().groups().entrySet().stream())
        .filter(group -> !group.getValue().assigned().isEmpty())
        .map(Map.Entry::getKey)
        .toList();
  }

  private Preflight.Result requireReady() throws IOException, InterruptedException {
    var result = preflight.check(false);
    refusals = result.verdict().refusals();
    if (result.ready().isEmpty()) {
      throw new IOException(result.unprepared().orElse("The switchover is refused."));
    }
    return result;
  }

  /**
   * Raises the epochs of the transactional IDs on the target. A target that does not know an ID
   * would accept a zombie producer that the source has fenced.
   */
  private void fenceProducers(Set<String> ids) throws IOException, InterruptedException {
    if (!ids.isEmpty()) {
      endpoints
          .target()
          .call(
              "fence the transactional producers",
              "Write on all transactional IDs that move",
              admin -> {
                admin.fenceProducers(ids).all().get();
                return true;
              });
    }
  }

  /** Deletes the records at the start of each copy that the source has already deleted. */
  private void trim(Map<TopicPartition, Bounds> bounds) throws IOException, InterruptedException {
    Refusals.requireNone(Refusals.ofStarts(bounds));
    var starts = new HashMap<TopicPartition, Long>();
    bounds.forEach(
        (partition, logs) -> {
          if (logs.target().start() < logs.first()) {
            starts.put(partition, logs.first());
          }
        });
    endpoints.target().deleteRecords(starts);
  }

  private static boolean isPaused(SwitchoverStatus status, String attempt) {
    return status.phase().equals("paused") && attempt.equals(status.attempt());
  }

  private void awaitPause(String attempt) throws IOException, InterruptedException {
    endpoints.onInstances(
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

  /**
   * Waits until every instance serves the target. Errors are retried, because an instance that is
   * restarting will read the commit from the control log.
   */
  private void awaitRelease(String attempt) throws IOException, InterruptedException {
    endpoints.onInstances(
        instance ->
            () -> {
              while (true) {
                String reason;
                try {
                  var status = instance.sync();
                  if (status.hasMoved()
                      && attempt.equals(status.attempt())
                      && status.error() == null) {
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
    Refusals.requireNone(Refusals.ofLogs(preflight.logs().cursors(), options.acceptedGaps()));
  }

  private void stopMirror() throws IOException, InterruptedException {
    var started = now();
    waitingFor = "the mirror to stop";
    Tasks.together(
        () -> {
          endpoints.mirror().stop();
          waitingFor = "the groups' offsets to be copied";
        },
        () -> {
          copyOffsets(preflight.logs().readBounds());
          recordTiming("copy_offsets", started);
        });
  }

  private void fence(CutoverState state) throws IOException, InterruptedException {
    waitingFor = "every broker to confirm the fence";
    for (var value : TopicSettings.FENCES) {
      endpoints
          .source()
          .alter(MAX_BYTES, plan().fenced().topics().keySet(), value, alterOptions(state));
    }
  }

  private void setTimestampType(Collection<String> topics, String type, CutoverState state)
      throws IOException, InterruptedException {
    endpoints.target().alter(TIMESTAMP_TYPE, topics, type, alterOptions(state));
  }

  /**
   * Checks the conditions for a commit while the source is fenced: the map still describes the
   * topics, both logs start and end with the same compared records, the target has the groups'
   * latest offsets, and every instance is still paused.
   */
  private void verify(String attempt) throws IOException, InterruptedException {
    var map = checked.orElseThrow().measured();
    var logs = preflight.logs();
    Tasks.together(
        () -> {
          var clusters =
              Tasks.both(
                  () -> endpoints.source().topology(map.sourceClusterId()),
                  () -> endpoints.target().topology(map.targetClusterId()));
          Refusals.requireNone(
              Refusals.ofTopology(clusters.getFirst().only(scope::moves), clusters.getLast(), map));
          var bounds = logs.readBounds();
          Refusals.requireNone(Refusals.ofEnds(bounds, logs.cursors()));
          if (!preflight.measure(checked.orElseThrow().snapshot(), bounds).equals(map)) {
            throw new IOException(
                "A log with gaps has changed on the source during the pause. Try again.");
          }
          Tasks.together(() -> trim(bounds), () -> copyOffsets(bounds));
        },
        () -> producers = readProducers(logs.cursors()),
        () ->
            endpoints.onInstances(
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
    var states =
        Tasks.both(
            () -> endpoints.source().producers(cursors.keySet()),
            () -> endpoints.target().producers(cursors.keySet()));
    var mirrorEpochs = new HashMap<Long, Integer>();
    states.getLast().values().stream()
        .flatMap(List::stream)
        .forEach(it -> mirrorEpochs.merge(it.producerId(), it.producerEpoch(), Math::max));
    for (var partition : states.getFirst().entrySet()) {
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
    var measured = checked.orElseThrow().measured().topics();
    var previous = reader.previousMap().map(map -> map.clientMap().map());
    var table =
        new ProducerTable(Instant.now(), entries, mirrorEpochs)
            .inherit(
                checked.orElseThrow().inherited(),
                key -> {
                  var topic = measured.get(key.topic());
                  return topic != null
                          && previous
                              .flatMap(map -> map.findContinued(key.topic(), topic))
                              .isPresent()
                      ? OptionalLong.of(topic.delta(key.partition()))
                      : OptionalLong.empty();
                });
    Refusals.requireNone(Refusals.ofProducerCount(table.size()));
    Refusals.requireNone(Refusals.ofCommitSize(plan().format(), table.format()));

    return table;
  }

  /**
   * Gives the copies their final settings, and records that the move is complete. Skips the topics
   * that were recreated, and the settings that were changed, since the commit.
   */
  private void finish(CutoverState state) throws IOException, InterruptedException {
    if (control.state() == ControlLog.State.FINISHED) {
      return;
    }
    waitingFor = "the target's topics to get their retention and cleanup policy";
    var committed = SwitchoverPlan.parse(control.plan());
    var map = committed.clientMap().map();
    var topics = endpoints.target().topology(map.targetClusterId()).topics();
    var changes = new TreeMap<String, Map<String, Optional<String>>>();
    for (var topic : endpoints.target().settings(committed.targetOverrides().keySet()).entrySet()) {
      var name = topic.getKey();
      var overrides = committed.targetOverrides().getOrDefault(name, Map.of());
      var values = topic.getValue().endCopying(overrides);
      var copyId = Objects.requireNonNull(map.topics().get(name)).targetId();
      if (!values.isEmpty() && topics.containsKey(name) && topics.get(name).id().equals(copyId)) {
        changes.put(name, values);
      }
    }
    endpoints.target().alter(changes, alterOptions(state));
    recordArrival(committed.clientMap().id());
    var _ = onTarget(ControlRecord.Type.FINISHED, state, "");
  }

  private void recordArrival(String mapId) throws IOException, InterruptedException {
    waitingFor = "the fence log on the target";
    var topic = ControlTopic.fenceLog(endpoints.target(), scope.prefix());
    var log =
        topic.read().state() == FenceLog.State.EMPTY
            ? endpoints.prepareFenceLog(topic, mapId)
            : topic.append(FenceLog.arrived(scope.controlTopic(), mapId));
    if (!log.map().equals(mapId)) {
      throw new IOException(
          "Topic %s on the target records another move than this one.".formatted(FenceLog.TOPIC));
    }
  }

  private void unfence(CutoverState state) throws IOException, InterruptedException {
    waitingFor = "every broker to confirm that the fence is gone";
    var fenced = RecordJson.parse(fence.fenced(), Fenced.class).topics();
    var originals = new TreeMap<String, Map<String, Optional<String>>>();
    for (var topic : endpoints.source().findFenced(fenced.keySet())) {
      var limit = Objects.requireNonNull(fenced.get(topic)).maxMessageBytes();
      originals.put(
          topic, Map.of(MAX_BYTES, limit.isEmpty() ? Optional.empty() : Optional.of(limit)));
    }
    endpoints.source().alter(originals, alterOptions(state));
  }

  private void startMirror() throws IOException, InterruptedException {
    waitingFor = "the mirror to start";
    var clusters = Tasks.both(endpoints.source()::topology, endpoints.target()::topology);
    var id = scope.mirrorId(clusters.getFirst().clusterId(), clusters.getLast().clusterId());
    // If the connector is missing, the next 'run' creates it.
    if (endpoints.mirror().status().filter(mirror -> mirror.id().equals(id)).isPresent()) {
      endpoints.mirror().start();
    }
    endpoints.onInstances(
        instance ->
            () -> {
              try {
                return Optional.of(instance.sync());
              } catch (IOException _) {
                return Optional.empty(); // The instance also reads the logs unprompted.
              }
            });
  }
}
