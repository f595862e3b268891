package dev.sluice.switchover.proxy;

import static dev.sluice.switchover.proxy.config.SwitchoverConfig.controlTopic;
import static dev.sluice.switchover.proxy.config.SwitchoverConfig.hasMoved;

import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.upstream.SharedProbes;
import dev.sluice.proxy.upstream.SharedProbes.Run;
import dev.sluice.proxy.upstream.UpstreamCluster;
import dev.sluice.switchover.protocol.FenceLog;
import dev.sluice.switchover.proxy.config.SwitchoverConfig;
import dev.sluice.switchover.proxy.log.LogFollower;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.WeakHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds out whether a generation's configuration has missed a switchover, because it was forgotten
 * or rolled back. The generation's topics have then moved to another Kafka cluster, or need another
 * map.
 *
 * <p>A generation without a map serves even if it cannot read the {@link FenceLog}, because most
 * discovery users have no ACL for it. The fence keeps its clients from writing to topics that have
 * left. Use only on the control thread.
 */
final class DepartureCheck {

  private static final Logger LOG = LoggerFactory.getLogger(DepartureCheck.class);
  private static final Duration REQUEST_TIMEOUT = Duration.ofSeconds(2);
  private static final Duration INTERVAL = Duration.ofSeconds(10);

  /**
   * The longer interval for a generation without a map whose reads keep failing. A broker logs
   * every read that it denies.
   */
  private static final Duration BACKOFF = Duration.ofMinutes(10);

  private static final int MAX_FAILURES = 3;

  private static final String IF_FORGED =
      "If nobody has run a switchover on this Kafka cluster, delete that topic.";

  private final VirtualClusterConfig config;
  private final UpstreamCluster upstream;
  private final SharedReads reads;
  private final ProxyContext proxy;
  private @Nullable Run<Future<LogFollower.Reading<FenceLog>>> last;
  private int failures;
  private long skippedUntil;

  /**
   * The latest read of the fence log for each set of upstream settings. Use on the control thread.
   */
  static final class SharedReads {
    private final Map<SharedProbes, Run<Future<LogFollower.Reading<FenceLog>>>> latest =
        new WeakHashMap<>();
  }

  DepartureCheck(UpstreamCluster upstream, SharedReads reads, ProxyContext proxy) {
    this.config = upstream.identity().config();
    this.upstream = upstream;
    this.reads = reads;
    this.proxy = proxy;
  }

  /**
   * Starts a check if one is due and the Kafka cluster's ID has been confirmed.
   *
   * @return see {@link #run}
   */
  Optional<Future<Optional<String>>> start() {
    return upstream.isConfirmed() && isDue()
        ? upstream.clusterId().map(this::run)
        : Optional.empty();
  }

  private boolean isDue() {
    boolean hopeful =
        failures < MAX_FAILURES
            || !config.translationId().isEmpty()
            || upstream.identity().clientRefusal().isPresent();
    return last == null || last.isOlderThan(hopeful ? INTERVAL : BACKOFF);
  }

  /**
   * Reads the fence log, or reuses a recent read by a generation with the same upstream settings.
   *
   * @return why the Kafka cluster must not be served, or empty if it may be. The future fails if
   *     this cluster's fence log cannot be read.
   */
  private Future<Optional<String>> run(String clusterId) {
    var control = proxy.controlExecutor();
    var shared = upstream.subscription();
    var run = reads.latest.get(shared.probes());
    if (run == null
        || !run.isNews(last == null ? shared.sinceNanos() : last.startedNanos(), INTERVAL)) {
      var read = NettyFutures.runBlocking("switchover-fence", control, this::read);
      run = new Run<>(read, read);
      reads.latest.put(shared.probes(), run);
    }
    last = run;
    return NettyFutures.then(
            run.value(),
            control,
            reading ->
                reading.clusterId().equals(clusterId)
                    ? control.newSucceededFuture(judge(reading))
                    : control.<Optional<String>>newFailedFuture(
                        new IOException("another Kafka cluster has responded")))
        .addListener(result -> onEnded(result.cause()));
  }

  private LogFollower.Reading<FenceLog> read() throws IOException {
    try (var follower = LogFollower.ofFenceLog(config, REQUEST_TIMEOUT)) {
      return follower.read();
    }
  }

  /**
   * Returns why this generation must not serve, if it must not. A tenant's topics have also moved
   * if a shorter prefix that includes them has moved.
   */
  private Optional<String> judge(LogFollower.Reading<FenceLog> reading) {
    skippedUntil = reading.warnOfSkipped(skippedUntil, config.name(), FenceLog.TOPIC);
    var prefix = config.topicPrefix();
    // An instance that is configured for the switchover follows each attempt in the control log, so
    // the fence of its own tenant is no reason to refuse clients.
    boolean followsAttempts = SwitchoverConfig.of(config).target().isPresent() && !hasMoved(config);
    for (var tenant : reading.states().entrySet()) {
      var log = tenant.getValue();
      boolean own = tenant.getKey().equals(prefix);
      boolean left =
          own
              ? log.isUnfinished() && !followsAttempts
              : log.isUnfinished() || log.state() == FenceLog.State.RETURNING;
      if (left && prefix.startsWith(tenant.getKey())) {
        return Optional.of(describe(log));
      }
    }
    return reading
        .get(prefix)
        .findMapConflict(
            config.name(), config.translationId(), hasMoved(config) ? controlTopic(config) : "");
  }

  private void onEnded(@Nullable Throwable failure) {
    failures = failure == null ? 0 : failures + 1;
    if (failure != null) {
      LOG.atDebug()
          .addKeyValue("virtualCluster", config.name())
          .log(
              "Cannot tell whether a switchover has moved the topics to another Kafka cluster: {}",
              failure.getMessage());
    }
  }

  private static String describe(FenceLog log) {
    return switch (log.state()) {
      case CLAIMED, RETURNING ->
          "A switchover has moved these topics to another Kafka cluster, according to topic %s. Use the configuration of the instances that took part in the switchover. %s"
              .formatted(FenceLog.TOPIC, IF_FORGED);

      default ->
          "An unfinished switchover has fenced these topics, according to topic %s. Restore the switchover section of the configuration, or run 'sluice switchover abort'. %s"
              .formatted(FenceLog.TOPIC, IF_FORGED);
    };
  }
}
