package dev.sluice.proxy;

import dev.sluice.lifecycle.VirtualClusterState.Way;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import io.netty.util.concurrent.PromiseCombiner;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs the drains and generation switches of one virtual cluster, one at a time, and keeps the last
 * report.
 *
 * <p>Use only on the control thread unless noted otherwise.
 */
final class DrainManager {

  private static final Logger LOG = LoggerFactory.getLogger(DrainManager.class);

  private final String virtualCluster;
  private final NetworkContext engine;
  private final ClusterMetrics meters;

  /** Succeeds once all force-closed connections are counted and all reports are published. */
  private Future<?> reported;

  private @Nullable Generation welcoming;
  private volatile @Nullable DrainOperation running;
  private volatile @Nullable DrainReport last;

  DrainManager(String virtualCluster, NetworkContext engine, ClusterMetrics meters) {
    this.virtualCluster = virtualCluster;
    this.engine = engine;
    this.meters = meters;
    this.reported = engine.control().newSucceededFuture(null);
  }

  /** Returns the progress of the active drain, if any. Thread-safe. */
  Optional<DrainProgress> progress() {
    return Optional.ofNullable(running).map(DrainOperation::progress);
  }

  /** Returns the report of the last completed drain, if any. Thread-safe. */
  Optional<DrainReport> last() {
    return Optional.ofNullable(last);
  }

  /**
   * Starts a drain, which supersedes the active one.
   *
   * @param whenQuiet called when no connection remains
   */
  void begin(DrainOperation.Leave leave, Instant deadline, Runnable whenQuiet) {
    report(running);
    var times = new DrainOperation.Times(engine.clock().instant(), deadline);
    var ears = new DrainOperation.Ears(whenQuiet, this::tellSlow);
    // Replaced in one write, so that other threads never see a gap between the two drains.
    running = new DrainOperation(leave, times, engine.control(), ears);
  }

  private void tellSlow(List<RemainingConnection> waitsFor) {
    var now = running;
    if (now != null) {
      var progress = now.progress();
      LOG.atInfo()
          .addKeyValue("virtualCluster", virtualCluster)
          .addKeyValue("way", progress.way())
          .addKeyValue("deadline", progress.deadline())
          .addKeyValue("connectionsLeft", progress.connectionsLeft())
          .log("Still waits for {}", ListFormat.of(waitsFor, progress.connectionsLeft()));
    }
  }

  /** Notifies the active drain of clients that reconnect to the given generation. */
  void welcomedBy(Generation next) {
    welcoming = next;
    next.connections().tellReturns(running);
  }

  void tighten(Instant deadline) {
    var now = running;
    if (now != null) {
      now.tighten(new DrainOperation.Times(engine.clock().instant(), deadline));
    }
  }

  void cut(Collection<Generation> generations) {
    for (var generation : generations) {
      int connections = generation.connections().size();
      if (connections > 0) {
        LOG.atWarn()
            .addKeyValue("virtualCluster", virtualCluster)
            .addKeyValue("generation", generation.number())
            .addKeyValue("connections", connections)
            .addKeyValue("requestsInFlight", meters.inFlight())
            .log("Cutting connections that did not become quiet in time");
      }
      reported = both(reported, generation.connections().cut());
    }
  }

  /** Completes the active drain, if any, and publishes its report. */
  void end() {
    var over = running;
    running = null;
    report(over);
  }

  private void report(@Nullable DrainOperation over) {
    if (over == null) {
      return;
    }
    over.end();
    if (welcoming != null) {
      welcoming.connections().tellReturns(null);
      welcoming = null;
    }
    var ended = engine.clock().instant();
    Promise<Void> made = engine.control().newPromise();
    // Run after the counter updates that are already queued on the control thread.
    reported.addListener(
        _ ->
            engine
                .control()
                .execute(
                    () -> {
                      report(over.report(ended));
                      made.setSuccess(null);
                    }));
    reported = made;
  }

  private void report(DrainReport report) {
    last = report;
    meters.drained(report.took());
    var counted = report.counted();
    LOG.atInfo()
        .addKeyValue("virtualCluster", virtualCluster)
        .addKeyValue("generation", report.generation())
        .addKeyValue("way", report.way())
        .addKeyValue("millis", report.took().toMillis())
        .addKeyValue("connections", counted.outcomes())
        .addKeyValue("stamps", counted.stamps())
        .addKeyValue("answeredEarly", counted.earlyAnswers())
        .addKeyValue("lateAnswersDropped", counted.lateAnswersDropped())
        .addKeyValue("refused", counted.refused())
        .addKeyValue("unanswered", counted.unanswered())
        .addKeyValue("oneWaysLost", counted.oneWaysLost())
        .addKeyValue("reconnectWaitsRanOut", counted.reconnectWaitsRanOut())
        .log(report.way() == Way.DRAIN ? "Drained" : "Left the former generation");
  }

  /** Returns a future that completes once all reports are published and {@code other} is done. */
  Future<?> reportedAnd(Future<?> other) {
    return both(reported, other);
  }

  private Future<?> both(Future<?> one, Future<?> other) {
    var some = new PromiseCombiner(engine.control());
    some.add(one);
    some.add(other);
    Promise<Void> all = engine.control().newPromise();
    some.finish(all);
    return all;
  }
}
