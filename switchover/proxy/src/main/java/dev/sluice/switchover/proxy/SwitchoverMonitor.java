package dev.sluice.switchover.proxy;

import static dev.sluice.switchover.proxy.config.SwitchoverConfig.controlTopic;

import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.switchover.protocol.ControlLog;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.protocol.InstanceState;
import dev.sluice.switchover.protocol.InstanceState.Serve;
import dev.sluice.switchover.proxy.config.SwitchoverConfig;
import dev.sluice.switchover.proxy.config.SwitchoverFilters.Move;
import dev.sluice.switchover.proxy.config.SwitchoverTarget;
import dev.sluice.switchover.proxy.log.LogFollower;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.function.Consumer;

/**
 * Follows the two logs of a switchover for one configuration, until there is a commit. Each read
 * runs on a virtual thread, and each log has at most one read in progress.
 *
 * <p>The accessors are thread-safe. All other methods must be called on the control thread.
 */
final class SwitchoverMonitor {

  /**
   * What the monitor has read from the two logs and from the target's metadata.
   *
   * @param move the map of the control log's latest attempt
   * @param brokerIds the IDs of the target's brokers
   */
  record View(
      InstanceState state,
      Optional<Move> move,
      Optional<String> targetClusterId,
      Set<Integer> brokerIds) {

    static final View UNREAD =
        new View(InstanceState.UNREAD, Optional.empty(), Optional.empty(), Set.of());

    boolean isCommitted() {
      return state.control().isCommitted();
    }

    private View with(InstanceState next) {
      return new View(next, move, targetClusterId, brokerIds);
    }
  }

  private record Reading(
      ControlLog log, Optional<Move> move, String clusterId, Set<Integer> brokerIds) {}

  private final VirtualClusterConfig config;
  private final SelectorContext context;
  private final ProxyContext proxy;
  private final LogFollower<ControlLog> controlLog;
  private final LogFollower<FenceLog> fenceLog;
  private volatile View view;
  private volatile Optional<String> targetError = Optional.empty();
  private volatile Optional<String> sourceError = Optional.empty();
  private volatile Optional<SwitchoverProgress.CopyReport> copyReport = Optional.empty();
  private Future<Boolean> readingTarget;
  private Future<Boolean> readingSource;
  private boolean closed;

  /** See {@link LogFollower.Reading#warnOfSkipped}. */
  private volatile long controlSkipped;

  private volatile long fenceSkipped;

  /** Creates a monitor that starts with the given view. Does no I/O. */
  SwitchoverMonitor(VirtualClusterConfig config, View known, SelectorContext context) {
    this.config = config;
    this.view = known;
    this.context = context;
    this.proxy = context.proxy();
    this.controlLog = LogFollower.ofControlLog(config, proxy.config().connectTimeout());
    this.fenceLog = LogFollower.ofFenceLog(config, proxy.config().connectTimeout());
    this.readingTarget = proxy.controlExecutor().newSucceededFuture(true);
    this.readingSource = readingTarget;
  }

  VirtualClusterConfig config() {
    return config;
  }

  View view() {
    return view;
  }

  Serve serve() {
    return findMapConflict().isPresent()
        ? Serve.NOTHING
        : view.state().serve(proxy.clock().instant());
  }

  private Optional<String> findMapConflict() {
    return view.isCommitted()
        ? Optional.empty()
        : view.state().fence().findMapConflict(config.name(), config.translationId(), "");
  }

  /** Returns why neither Kafka cluster may be served, if that is so. */
  Optional<String> refusal() {
    if (serve() != Serve.NOTHING) {
      return Optional.empty();
    }
    return Optional.of(
        findMapConflict()
            .orElse(
                "A switchover has moved these topics to another Kafka cluster, according to topic %s, but topic %s in switchover.to has no record of that move. Check switchover.to. If the topic in switchover.to was deleted, 'sluice switchover run' restores it."
                    .formatted(FenceLog.TOPIC, controlTopic(config))));
  }

  Optional<SwitchoverProgress.CopyReport> copyReport() {
    return copyReport;
  }

  void setCopyReport(SwitchoverProgress.CopyReport report) {
    copyReport = Optional.of(report);
  }

  /** Returns why the last read of the control log failed, if it did. */
  Optional<String> targetError() {
    return targetError;
  }

  /** Returns why the last read of the fence log failed, if it did. Empty after a commit. */
  Optional<String> sourceError() {
    return view.isCommitted() ? Optional.empty() : sourceError;
  }

  /** Reads the control log, or joins the read in progress. The future always succeeds. */
  Future<Boolean> readTarget() {
    if (readingTarget.isDone() && !closed && !view.isCommitted()) {
      var known = view;
      readingTarget = read(() -> readControlLog(known), this::onTarget);
    }
    return readingTarget;
  }

  /** Like {@link #readTarget}, for the fence log. */
  Future<Boolean> readSource() {
    if (readingSource.isDone() && !closed && !view.isCommitted()) {
      readingSource = read(() -> readFenceLog(), this::onSource);
    }
    return readingSource;
  }

  private FenceLog readFenceLog() throws IOException {
    var reading = fenceLog.read();
    fenceSkipped = reading.warnOfSkipped(fenceSkipped, config.name(), FenceLog.TOPIC);
    return reading.get(config.topicPrefix());
  }

  private <T> Future<Boolean> read(Callable<T> task, Consumer<Future<T>> onResult) {
    var control = proxy.controlExecutor();
    var result = NettyFutures.runBlocking("switchover-log", control, task);
    return NettyFutures.handle(
        result,
        control,
        _ -> {
          if (!closed) {
            onResult.accept(result);
          }
          return control.newSucceededFuture(true);
        });
  }

  /**
   * Blocks. If this process, or a process that it took over from, has seen the commit, returns that
   * commit without reading the topic, which may have been deleted.
   */
  private Reading readControlLog(View known) throws IOException {
    var remembered = context.commits().find(config);
    if (remembered.isPresent()) {
      var move = parse(remembered.get());
      move.commit(remembered.get().producers());
      return new Reading(remembered.get(), Optional.of(move), move.targetClusterId(), Set.of());
    }
    var reading = controlLog.read();
    var log = reading.get("");
    controlSkipped = reading.warnOfSkipped(controlSkipped, config.name(), controlTopic(config));
    var move = known.move();
    if ((log.isUnfinished() || log.isCommitted())
        && (move.isEmpty() || !log.attempt().equals(known.state().control().attempt()))) {
      move = Optional.of(parse(log));
      requireOwn(move.get(), reading.clusterId());
    }
    if (log.isCommitted()) {
      move.orElseThrow().commit(log.producers());
    }
    return new Reading(log, move, reading.clusterId(), reading.brokerIds());
  }

  private Move parse(ControlLog log) throws IOException {
    var move = SwitchoverConfig.of(config).target().orElseThrow().filters().parse(log.plan());
    if (!move.prefix().equals(config.topicPrefix())) {
      throw new IOException("its map is for the topic prefix '" + move.prefix() + "'");
    }
    if (!move.previousMapId().equals(config.translationId())) {
      throw new IOException("its map is not based on the map that the source is served with");
    }
    return move;
  }

  /**
   * Rejects a move between other Kafka clusters. The control topic's name contains no cluster ID,
   * so its records could belong to a move from another source, or be a copy from another target.
   */
  private void requireOwn(Move move, String targetClusterId) throws IOException {
    if (!move.targetClusterId().equals(targetClusterId)) {
      throw new IOException("it was copied from Kafka cluster " + move.targetClusterId());
    }
    var served = context.clusterIds().find(config);
    var source = served.or(config::clusterId).or(this::askSource).orElse(move.sourceClusterId());
    // After the move, targetCluster may name the target too.
    if (!source.equals(move.sourceClusterId())
        && (served.isPresent() || !source.equals(targetClusterId))) {
      throw new IOException(
          "it moves the clients of Kafka cluster %s, but this virtual cluster belongs to %s"
              .formatted(move.sourceClusterId(), source));
    }
  }

  private Optional<String> askSource() {
    try {
      return Optional.of(fenceLog.read().clusterId());
    } catch (IOException _) {
      return Optional.empty(); // The source may have been shut down after the move.
    }
  }

  private void onTarget(Future<Reading> result) {
    if (!result.isSuccess()) {
      var cause = SwitchoverTarget.withOwnKeys(String.valueOf(result.cause().getMessage()));
      targetError = Optional.of("Cannot use the control log in switchover.to: " + cause + ".");
      return;
    }
    var reading = result.getNow();
    var state = view.state().observe(reading.log(), proxy.clock().instant());
    boolean adopted = state.control().attempt().equals(reading.log().attempt());
    targetError = Optional.empty();
    view =
        new View(
            state,
            adopted ? reading.move() : view.move(),
            Optional.of(reading.clusterId()),
            reading.brokerIds());
    if (view.isCommitted()) {
      closeFollowers();
    }
  }

  private void onSource(Future<FenceLog> result) {
    if (result.isSuccess()) {
      sourceError = Optional.empty();
      view = view.with(view.state().observe(result.getNow(), proxy.clock().instant()));
    } else {
      sourceError =
          Optional.of(
              "Cannot read topic %s in targetCluster: %s."
                  .formatted(FenceLog.TOPIC, result.cause().getMessage()));
    }
  }

  boolean isClosed() {
    return closed;
  }

  /** Ends all reads. The accessors keep their values. Idempotent. */
  void close() {
    if (!closed) {
      closed = true;
      closeFollowers();
    }
  }

  private void closeFollowers() {
    controlLog.close();
    fenceLog.close();
  }
}
