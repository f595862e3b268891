package dev.sluice.switchover.command;

import dev.sluice.switchover.command.check.AccessCheck;
import dev.sluice.switchover.command.check.ClusterFacts;
import dev.sluice.switchover.command.check.GroupOffsets;
import dev.sluice.switchover.command.check.MoveOptions;
import dev.sluice.switchover.command.check.MoveSnapshot;
import dev.sluice.switchover.command.check.MoveSnapshotReader;
import dev.sluice.switchover.command.check.Preflight;
import dev.sluice.switchover.command.check.Refusals;
import dev.sluice.switchover.command.check.Verdict;
import dev.sluice.switchover.command.client.ConnectMirror;
import dev.sluice.switchover.command.client.MoveEndpoints;
import dev.sluice.switchover.command.client.MoveScope;
import dev.sluice.switchover.command.client.Topology;
import dev.sluice.switchover.command.compare.KafkaLogReader;
import dev.sluice.switchover.command.compare.LogCursor;
import dev.sluice.switchover.command.compare.LogRange;
import dev.sluice.switchover.command.copy.CopyTracker;
import dev.sluice.switchover.command.copy.TargetPreparation;
import dev.sluice.switchover.command.cutover.Cancellation;
import dev.sluice.switchover.command.cutover.CommitRestoration;
import dev.sluice.switchover.command.cutover.Cutover;
import dev.sluice.switchover.command.cutover.SwitchoverOperator;
import dev.sluice.switchover.protocol.CopyProgress;
import dev.sluice.switchover.protocol.CutoverState.Phase;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements the commands of a move. Use each object for one command only. Every {@code
 * IOException} has a message for the operator.
 *
 * <p>{@link #run} first ends any earlier attempt. It then prepares the target, waits for the mirror
 * and compares the logs, and repeats these steps while topics change or the mirror is still
 * catching up. The steps can be interrupted, because the mirror keeps running. Only after them does
 * a {@link Cutover} pause the clients.
 */
public final class Switchover {

  private static final Logger LOG = LoggerFactory.getLogger(Switchover.class);
  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);
  private static final Duration PREPARE_INTERVAL = Duration.ofMinutes(1);

  /**
   * How long errors are retried during the copy, which can take days and must survive the restart
   * of a broker or a Connect worker.
   */
  private static final Duration MAX_OUTAGE = Duration.ofMinutes(10);

  /** Covers the initial rebalance delay, and the longest reconnect backoff of common clients. */
  private static final Duration REJOIN_TIMEOUT = Duration.ofSeconds(15);

  private static final Duration REJOIN_POLL_INTERVAL = Duration.ofMillis(250);

  private static final int MAX_PREPARATIONS = 10;
  private static final int MAX_ATTEMPTS = 3;

  private final MoveEndpoints endpoints;
  private final MoveScope scope;
  private final MoveOptions options;
  private final SwitchoverOperator operator;
  private final MoveSnapshotReader reader;
  private final Preflight preflight;

  /** Ends a command that has changed nothing for the clients. */
  private static final class RefusedException extends Exception {
    private static final long serialVersionUID = 1L;

    private final transient List<String> refusals;

    RefusedException(List<String> refusals) {
      this.refusals = refusals;
    }
  }

  private Switchover(
      MoveEndpoints endpoints, MoveScope scope, MoveOptions options, SwitchoverOperator operator) {
    this.endpoints = endpoints;
    this.scope = scope;
    this.options = options;
    this.operator = operator;
    this.reader = new MoveSnapshotReader(endpoints, scope);
    this.preflight = new Preflight(endpoints, reader, options);
  }

  /** Identifies the move by asking the proxy instances, or the source if no instance responds. */
  public static Switchover open(
      MoveEndpoints endpoints, MoveOptions options, SwitchoverOperator operator)
      throws IOException, InterruptedException {
    return new Switchover(endpoints, endpoints.recallScope(), options, operator);
  }

  /** Lists every obstacle, and changes nothing. A failure to read the state is also a refusal. */
  public static Verdict plan(MoveEndpoints endpoints, MoveOptions options)
      throws InterruptedException {
    try {
      return new Preflight(endpoints, new MoveSnapshotReader(endpoints, endpoints.scope()), options)
          .check(true)
          .verdict();
    } catch (IOException e) {
      return Verdict.refused(e);
    }
  }

  /**
   * Prepares the target and starts the mirror. Does nothing that is already done.
   *
   * @param again the topics whose copies to delete and make again
   * @return the refusals that prevent the copy, or an empty list if the mirror is running
   */
  public List<String> prepare(Set<String> again) throws IOException, InterruptedException {
    try {
      warnOfRefusals(prepareTarget(again));
      return List.of();
    } catch (RefusedException e) {
      return e.refusals;
    }
  }

  /** Ends the current attempt, unless it is committed. */
  public Cutover.Ending abort() throws InterruptedException {
    return cutover().run(false);
  }

  /** Ends a move that is not committed, and deletes its connector and its copies. */
  public Cancellation.Outcome cancel() throws IOException, InterruptedException {
    return new Cancellation(endpoints, scope, operator).run();
  }

  /** Moves the clients. */
  public Cutover.Ending run() throws InterruptedException {
    var ending = cutover().run(false);
    if (ending.phase() == Phase.UNKNOWN) {
      try {
        if (CommitRestoration.run(endpoints, scope, operator)) {
          ending = cutover().run(false);
        }
      } catch (IOException e) {
        operator.inform(String.valueOf(e.getMessage()));
      }
    }
    if (ending.phase() == Phase.COMMITTED || ending.phase() == Phase.UNKNOWN) {
      return ending;
    }
    for (int attempt = 1; ; attempt++) {
      try {
        copy();
      } catch (RefusedException e) {
        return refused(ending, "The switchover is refused.", e.refusals);
      } catch (IOException e) {
        return refused(ending, String.valueOf(e.getMessage()), List.of());
      }
      var cutover = cutover();
      ending = cutover.run(true);
      if (ending.phase() == Phase.COMMITTED && ending.problem().isEmpty()) {
        awaitGroups(cutover.runningGroups());
      }
      boolean clean = ending.phase() == Phase.NOT_STARTED || ending.phase() == Phase.ABORTED;
      if (!clean || attempt == MAX_ATTEMPTS || operator.isInterrupted() || !hasChanged()) {
        return ending;
      }
    }
  }

  /** Waits briefly for the groups to rejoin on the target, and warns about each that does not. */
  private void awaitGroups(List<String> groups) throws InterruptedException {
    var missing = new TreeSet<>(groups);
    long start = System.nanoTime();
    try {
      while (!missing.isEmpty()
          && System.nanoTime() - start < REJOIN_TIMEOUT.toNanos()
          && !operator.isInterrupted()) {
        endpoints
            .progress()
            .accept(
                "Waiting for these groups to rejoin on the target: " + String.join(", ", missing));
        Thread.sleep(REJOIN_POLL_INTERVAL);
        GroupOffsets.listStable(endpoints.target()).forEach(missing::remove);
      }
    } catch (IOException e) {
      operator.inform(String.valueOf(e.getMessage()));
    }
    missing.forEach(
        group ->
            operator.inform(
                "warning: Group %s had members on the source, but has not become stable on the target. Look at the logs of its consumers."
                    .formatted(group)));
  }

  private void warnOfRefusals(MoveSnapshot snapshot) throws IOException, InterruptedException {
    operator.warnOfRefusals(Refusals.ofMove(snapshot, options));
    operator.warnOfRefusals(AccessCheck.run(endpoints, snapshot, options).refusals());
  }

  private Cutover cutover() {
    return new Cutover(endpoints, scope, options, operator, reader, preflight);
  }

  private static Cutover.Ending refused(
      Cutover.Ending last, String problem, List<String> refusals) {
    return new Cutover.Ending(
        last.phase(), last.attempt(), Optional.of(problem), refusals, last.pause(), last.steps());
  }

  private boolean hasChanged() throws InterruptedException {
    try {
      return reader.read().findUnprepared().isPresent();
    } catch (IOException e) {
      LOG.debug("Cannot tell whether the topics have changed", e);
      return false;
    }
  }

  /** Returns once the copy is complete, and nothing else prevents the move. */
  private void copy() throws IOException, InterruptedException, RefusedException {
    var snapshot = prepareTarget(Set.of());
    if (snapshot.findUnprepared().isPresent()) {
      warnOfRefusals(snapshot);
    }
    for (int preparations = 1; ; ) {
      var ends =
          new KafkaLogReader(endpoints.target()).ranges(snapshot.source().topology().partitions());
      awaitMirror(snapshot);
      var result = preflight.check(false);
      if (result.ready().isPresent()) {
        return;
      }
      var refusals = result.verdict().refusals();
      boolean repeat =
          result.unprepared().isPresent()
              ? preparations++ < MAX_PREPARATIONS
              : isCatchingUp(ends) || operator.confirmRetry(refusals);
      LOG.debug("Not ready: {} {}; repeating: {}", result.unprepared(), refusals, repeat);
      if (!repeat) {
        throw new RefusedException(
            Stream.concat(result.unprepared().stream(), refusals.stream()).toList());
      }
      snapshot = prepareTarget(Set.of());
    }
  }

  /**
   * Returns whether no copy is damaged, and at least one lagging copy has been compared beyond its
   * {@code earlier} log end offset.
   */
  private boolean isCatchingUp(Map<TopicPartition, LogRange> earlier) {
    var incomplete =
        preflight.logs().cursors().values().stream()
            .filter(log -> log.problem().isPresent())
            .toList();
    return incomplete.stream().allMatch(LogCursor::isBehind)
        && incomplete.stream()
            .anyMatch(
                log ->
                    log.position().target()
                        > earlier.getOrDefault(log.partition(), new LogRange(0, 0)).end());
  }

  /** Prepares the target if necessary, and returns the snapshot from before the preparation. */
  private MoveSnapshot prepareTarget(Set<String> again)
      throws IOException, InterruptedException, RefusedException {
    var snapshot = reader.read();
    var leftovers = snapshot.topics().leftovers().keySet();
    requireCopyable(snapshot, again);
    if (!leftovers.isEmpty()) {
      if (!operator.confirmDeletion(leftovers)) {
        throw new RefusedException(
            List.of(
                "The target still has %d fenced topics that these clients have left in an earlier move, such as %s. They must be deleted before the current topics can be copied. Confirm the deletion with --delete-old-topics."
                    .formatted(leftovers.size(), leftovers.iterator().next())));
      }
      // The operator may have taken long to answer, so the snapshot may be outdated.
      snapshot = reader.read();
      requireCopyable(snapshot, again);
    }
    if (!again.isEmpty() || snapshot.findUnprepared().isPresent()) {
      reader.forget();
      new TargetPreparation(endpoints, snapshot).run(again);
    }
    return snapshot;
  }

  private void requireCopyable(MoveSnapshot snapshot, Set<String> again) throws RefusedException {
    var refusals = new ArrayList<>(Refusals.ofCopy(snapshot));
    for (var topic : again) {
      if (!scope.moves(topic) || !snapshot.topics().preparation().copies().containsKey(topic)) {
        refusals.add(
            "This switchover has no copy of topic %s. Use the name that the brokers have."
                .formatted(topic));
      }
    }
    if (!refusals.isEmpty()) {
      refusals.addAll(Refusals.ofMove(snapshot, options));
      throw new RefusedException(refusals);
    }
  }

  /** Shows the progress until the mirror has nearly caught up, and adds new topics meanwhile. */
  private void awaitMirror(MoveSnapshot prepared)
      throws IOException, InterruptedException, RefusedException {
    var tracker = new CopyTracker();
    var snapshot = prepared;
    long start = System.nanoTime();
    long lastPreparation = start;
    long lastSuccess = start;
    while (!tracker.hasEnded()) {
      long now = System.nanoTime();
      try {
        boolean running = isMirrorRunning();
        if (now - lastPreparation > PREPARE_INTERVAL.toNanos()) {
          lastPreparation = now;
          snapshot = prepareDuringCopy().orElse(snapshot);
        }
        if (!running) {
          throw new IOException("The mirror is not running.");
        }
        sample(tracker, Duration.ofNanos(now - start), snapshot.source().topology());
        lastSuccess = now;
      } catch (IOException e) {
        if (now - lastSuccess > MAX_OUTAGE.toNanos()) {
          throw e;
        }
        endpoints.progress().accept("Waiting for the copy: " + e.getMessage());
      }
      if (operator.isInterrupted()) {
        throw new IOException("The command was interrupted.");
      }
      if (!tracker.hasEnded()) {
        // Sleep longer after a slow sample, to limit the load on a large cluster.
        Thread.sleep(
            SAMPLE_INTERVAL.plusNanos(
                Math.min(System.nanoTime() - now, PREPARE_INTERVAL.toNanos())));
      }
    }
  }

  /**
   * Prepares the target again, but only warns of refusals. An obstacle such as a restarting
   * instance may be gone by the end of the copy.
   */
  private Optional<MoveSnapshot> prepareDuringCopy() throws IOException, InterruptedException {
    try {
      return Optional.of(prepareTarget(Set.of()));
    } catch (RefusedException e) {
      operator.warnOfRefusals(e.refusals);
      return Optional.empty();
    }
  }

  /** A mirror that has failed would fail again, so it is not restarted unattended. */
  private boolean isMirrorRunning() throws IOException, InterruptedException, RefusedException {
    var status = endpoints.mirror().status();
    var failure = status.flatMap(ConnectMirror.Status::failure);
    if (failure.isPresent()) {
      throw new RefusedException(List.of(failure.get()));
    }
    return status.filter(ConnectMirror.Status::running).isPresent();
  }

  private void sample(CopyTracker tracker, Duration time, Topology prepared)
      throws IOException, InterruptedException {
    var source = endpoints.source().topology();
    var partitions = prepared.only(source.topics().keySet()::contains).partitions();
    var lags = preflight.logs().estimateLag(partitions);
    var sizes = ClusterFacts.readSizes(endpoints.source(), source);
    if (sizes.isPresent()) {
      report(tracker.add(time, lags, sizes.get()));
      return;
    }
    var offsets = new HashMap<TopicPartition, Long>();
    lags.forEach((partition, lag) -> offsets.put(partition, lag.offsets()));
    var records = tracker.add(time, lags, offsets);
    endpoints
        .progress()
        .accept(
            "Copying: %,d of %,d records".formatted(records.copiedBytes(), records.totalBytes()));
  }

  private void report(CopyProgress progress) throws IOException, InterruptedException {
    endpoints.progress().accept("Copying: " + progress.describe());
    endpoints.onInstances(
        instance ->
            () -> {
              try {
                instance.report(progress);
              } catch (IOException e) {
                LOG.debug("Cannot report the progress to {}", instance.name(), e);
              }
              return true;
            });
  }
}
