package dev.sluice.switchover;

import dev.sluice.lifecycle.switchover.CopyProgress;
import dev.sluice.lifecycle.switchover.CutoverState.Phase;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The commands of a move. Use an instance once. Every {@code IOException} has a message for the
 * operator.
 *
 * <p>{@link #run} first ends any earlier attempt. It then prepares the target, waits for the mirror
 * and compares the logs, and repeats that while topics change or the mirror is still catching up.
 * All of this can be interrupted, because the mirror keeps running. Only then does a {@link
 * Cutover} pause the clients.
 */
public final class Switchover {

  private static final Logger LOG = LoggerFactory.getLogger(Switchover.class);
  private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);
  private static final Duration PREPARE_INTERVAL = Duration.ofMinutes(1);

  /** A broker or a worker may restart during a copy of several days. */
  private static final Duration MAX_OUTAGE = Duration.ofMinutes(10);

  private static final int MAX_PREPARATIONS = 10;
  private static final int MAX_ATTEMPTS = 3;

  private final SwitchoverParties parties;
  private final MoveScope scope;
  private final MoveOptions options;
  private final SwitchoverOperator operator;
  private final SituationReader reader;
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
      SwitchoverParties parties,
      MoveScope scope,
      MoveOptions options,
      SwitchoverOperator operator) {
    this.parties = parties;
    this.scope = scope;
    this.options = options;
    this.operator = operator;
    this.reader = new SituationReader(parties, scope);
    this.preflight = new Preflight(parties, reader, options);
  }

  /** Finds out which move this is. */
  public static Switchover open(
      SwitchoverParties parties, MoveOptions options, SwitchoverOperator operator)
      throws IOException, InterruptedException {
    return new Switchover(parties, parties.recallScope(), options, operator);
  }

  /** Lists every obstacle, and changes nothing. What cannot be observed is a refusal too. */
  public static Verdict plan(SwitchoverParties parties, MoveOptions options)
      throws InterruptedException {
    try {
      return new Preflight(parties, new SituationReader(parties, parties.scope()), options)
          .check(true)
          .verdict();
    } catch (IOException e) {
      return Verdict.refused(e);
    }
  }

  /**
   * Prepares the target and starts the mirror, unless that has been done.
   *
   * @param again the topics whose copies to delete and make again
   * @return the refusals, which are none if the mirror is running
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

  /** Moves the clients. */
  public Cutover.Ending run() throws InterruptedException {
    var ending = cutover().run(false);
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
      ending = cutover().run(true);
      boolean clean = ending.phase() == Phase.NOT_STARTED || ending.phase() == Phase.ABORTED;
      if (!clean || attempt == MAX_ATTEMPTS || operator.isInterrupted() || !hasChanged()) {
        return ending;
      }
    }
  }

  private void warnOfRefusals(Situation situation) throws IOException, InterruptedException {
    operator.warnOfRefusals(Refusals.ofMove(situation, options));
    operator.warnOfRefusals(AccessCheck.run(parties, situation, options).refusals());
  }

  private Cutover cutover() {
    return new Cutover(parties, scope, options, operator, reader, preflight);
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
    var situation = prepareTarget(Set.of());
    if (situation.findUnprepared().isPresent()) {
      warnOfRefusals(situation);
    }
    for (int preparations = 1; ; ) {
      var ends =
          new KafkaLogReader(parties.target()).ranges(situation.source().topology().partitions());
      awaitMirror(situation);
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
      situation = prepareTarget(Set.of());
    }
  }

  /** Returns whether no copy is damaged, and one that is behind has grown beyond an earlier end. */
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

  /** Returns the situation before any change. */
  private Situation prepareTarget(Set<String> again)
      throws IOException, InterruptedException, RefusedException {
    var situation = reader.read();
    var leftovers = situation.topics().leftovers().keySet();
    requireCopyable(situation, again);
    if (!leftovers.isEmpty()) {
      if (!operator.confirmDeletion(leftovers)) {
        throw new RefusedException(
            List.of(
                "The target still has %d fenced topics that these clients have left in an earlier move, such as %s. They must be deleted and copied again. Confirm that with --delete-old-topics."
                    .formatted(leftovers.size(), leftovers.iterator().next())));
      }
      // The answer can take any time.
      situation = reader.read();
      requireCopyable(situation, again);
    }
    if (!again.isEmpty() || situation.findUnprepared().isPresent()) {
      reader.forget();
      new TargetPreparation(parties, situation).run(again);
    }
    return situation;
  }

  private void requireCopyable(Situation situation, Set<String> again) throws RefusedException {
    var refusals = new ArrayList<>(Refusals.ofCopy(situation));
    for (var topic : again) {
      if (!scope.moves(topic) || !situation.topics().preparation().copies().containsKey(topic)) {
        refusals.add(
            "This switchover has no copy of topic %s. Use the name that the brokers have."
                .formatted(topic));
      }
    }
    if (!refusals.isEmpty()) {
      refusals.addAll(Refusals.ofMove(situation, options));
      throw new RefusedException(refusals);
    }
  }

  /** Shows the progress until the mirror has nearly caught up, and adds new topics meanwhile. */
  private void awaitMirror(Situation prepared)
      throws IOException, InterruptedException, RefusedException {
    var tracker = new CopyTracker();
    var situation = prepared;
    long start = System.nanoTime();
    long lastPreparation = start;
    long lastSuccess = start;
    while (!tracker.hasEnded()) {
      long now = System.nanoTime();
      try {
        boolean running = isMirrorRunning();
        if (now - lastPreparation > PREPARE_INTERVAL.toNanos()) {
          lastPreparation = now;
          situation = prepareDuringCopy().orElse(situation);
        }
        if (!running) {
          throw new IOException("The mirror is not running.");
        }
        sample(tracker, Duration.ofNanos(now - start), situation.source().topology());
        lastSuccess = now;
      } catch (IOException e) {
        if (now - lastSuccess > MAX_OUTAGE.toNanos()) {
          throw e;
        }
        parties.progress().accept("Waiting for the copy: " + e.getMessage());
      }
      if (operator.isInterrupted()) {
        throw new IOException("The command was interrupted.");
      }
      if (!tracker.hasEnded()) {
        // A large cluster takes long to sample.
        Thread.sleep(
            SAMPLE_INTERVAL.plusNanos(
                Math.min(System.nanoTime() - now, PREPARE_INTERVAL.toNanos())));
      }
    }
  }

  /** An obstacle may be gone by the end of the copy, such as an instance that is restarting. */
  private Optional<Situation> prepareDuringCopy() throws IOException, InterruptedException {
    try {
      return Optional.of(prepareTarget(Set.of()));
    } catch (RefusedException e) {
      operator.warnOfRefusals(e.refusals);
      return Optional.empty();
    }
  }

  /** A mirror that has failed would fail again, so it is not restarted unattended. */
  private boolean isMirrorRunning() throws IOException, InterruptedException, RefusedException {
    var status = parties.mirror().status();
    var failure = status.flatMap(ConnectMirror.Status::failure);
    if (failure.isPresent()) {
      throw new RefusedException(List.of(failure.get()));
    }
    return status.filter(ConnectMirror.Status::running).isPresent();
  }

  private void sample(CopyTracker tracker, Duration time, Topology prepared)
      throws IOException, InterruptedException {
    var source = parties.source().topology();
    var partitions = prepared.only(source.topics().keySet()::contains).partitions();
    var lags = preflight.logs().estimateLag(partitions);
    var sizes = ClusterFacts.readSizes(parties.source(), source);
    if (sizes.isPresent()) {
      report(tracker.add(time, lags, sizes.get()));
      return;
    }
    var offsets = new HashMap<TopicPartition, Long>();
    lags.forEach((partition, lag) -> offsets.put(partition, lag.offsets()));
    var records = tracker.add(time, lags, offsets);
    parties
        .progress()
        .accept(
            "Copying: %,d of %,d records".formatted(records.copiedBytes(), records.totalBytes()));
  }

  private void report(CopyProgress progress) throws IOException, InterruptedException {
    parties.progress().accept("Copying: " + progress.describe());
    parties.onInstances(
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
