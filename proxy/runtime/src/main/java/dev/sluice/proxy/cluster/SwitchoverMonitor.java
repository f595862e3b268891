package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.switchover.InstanceState;
import dev.sluice.lifecycle.switchover.InstanceState.Serve;
import dev.sluice.lifecycle.switchover.Markers;
import dev.sluice.protocol.MetadataProbeCodec;
import dev.sluice.proxy.config.NodeAddressMapping;
import dev.sluice.proxy.config.SwitchoverTarget;
import dev.sluice.proxy.config.TruncatedListFormat;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.net.NettyFutures;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.upstream.ClusterIdRegistry;
import dev.sluice.proxy.upstream.UpstreamPoller;
import io.netty.util.concurrent.Future;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reads the markers and the mirror's lag for one configuration that has a switchover. Each read
 * runs on a virtual thread, and at most one of each kind at a time.
 *
 * <p>The accessors are thread-safe. All other methods must be called on the control thread.
 */
final class SwitchoverMonitor {

  private static final Logger LOG = LoggerFactory.getLogger(SwitchoverMonitor.class);

  private static final Duration LAG_INTERVAL = Duration.ofSeconds(3);

  /** A source without discovery credentials logs each read as a failed authentication. */
  private static final Duration LAG_RETRY_INTERVAL = Duration.ofSeconds(30);

  private record Reading(Markers.Attempt attempt, Set<Integer> brokerIds) {}

  private final VirtualClusterConfig config;
  private final SwitchoverTarget switchover;
  private final ProxyContext proxy;
  private final UpstreamPoller markers;

  /** Separate from {@link #markers}, so that a slow partition leader cannot prolong a pause. */
  private final UpstreamPoller targetOffsets;

  private final UpstreamPoller sourceOffsets;

  private volatile InstanceState state;
  private volatile Optional<String> readError = Optional.empty();
  private volatile Optional<String> exposureError = Optional.empty();
  private volatile Optional<Long> lag = Optional.empty();

  private Future<Boolean> reading;
  private Instant nextLagRead = Instant.MIN;
  private boolean lagFailed;
  private boolean closed;

  /** Creates a monitor that starts with what is known about its map, and has done no I/O yet. */
  SwitchoverMonitor(
      VirtualClusterConfig config,
      InstanceState known,
      ClusterIdRegistry clusterIds,
      ProxyContext proxy) {
    this.config = config;
    this.switchover = config.switchover().orElseThrow();
    this.proxy = proxy;
    this.state =
        clusterIds
            .findCommit(config)
            .map(commit -> new InstanceState(commit, Instant.MIN))
            .orElse(known);
    var timeout = proxy.config().connectTimeout();
    this.markers = new UpstreamPoller(config.onTarget(), timeout);
    this.targetOffsets = new UpstreamPoller(config.onTarget(), timeout);
    this.sourceOffsets = new UpstreamPoller(config.onSource(), timeout);
    this.reading = proxy.controlExecutor().newSucceededFuture(true);
  }

  VirtualClusterConfig config() {
    return config;
  }

  SwitchoverTarget switchover() {
    return switchover;
  }

  InstanceState state() {
    return state;
  }

  Serve serve() {
    return state.serve(proxy.clock().instant());
  }

  /** Returns why the last read of the markers failed, if it did. */
  Optional<String> readError() {
    return readError;
  }

  /** Returns which of the target's brokers clients could not reach after the move, if any. */
  Optional<String> exposureError() {
    return exposureError;
  }

  Optional<Long> lag() {
    return lag;
  }

  /** Reads the markers, or joins the read in progress. The future succeeds even if that fails. */
  Future<Boolean> read() {
    if (reading.isDone() && !closed && !state.isFinal()) {
      var control = proxy.controlExecutor();
      int first = state.attemptToRead();
      var result =
          NettyFutures.runBlocking("switchover-markers", control, () -> readMarkers(first));
      reading =
          NettyFutures.handle(
              result,
              control,
              _ -> {
                onRead(result);
                return control.newSucceededFuture(true);
              });
    }
    return reading;
  }

  private Reading readMarkers(int first) throws IOException {
    for (int number = first; ; number++) {
      var start = switchover.markers().startMarker(number);
      var decision = switchover.markers().decisionMarker(number);
      var metadata = markers.metadata(List.of(start, decision));
      var attempt =
          Markers.interpret(
              number, partitionCount(metadata, start) > 0, partitionCount(metadata, decision));
      if (attempt.isPresent()) {
        return new Reading(attempt.get(), MetadataProbeCodec.brokers(metadata).keySet());
      }
    }
  }

  /** Returns 0 only if the broker says that the marker does not exist. */
  private static int partitionCount(MetadataResponseData metadata, String marker)
      throws IOException {
    var topic = metadata.topics().find(marker);
    var error = topic == null ? Errors.UNKNOWN_SERVER_ERROR : Errors.forCode(topic.errorCode());
    if (error == Errors.UNKNOWN_TOPIC_OR_PARTITION) {
      return 0;
    }
    if (error == Errors.TOPIC_AUTHORIZATION_FAILED) {
      throw new IOException(
          "the discovery user is not allowed to describe the topics with the prefix "
              + Markers.PREFIX);
    }
    if (topic == null || error != Errors.NONE || topic.partitions().isEmpty()) {
      throw new IOException("topic " + marker + " has no partitions or the error " + error.name());
    }
    return topic.partitions().size();
  }

  private void onRead(Future<Reading> result) {
    if (closed) {
      return;
    }
    if (!result.isSuccess()) {
      var cause = SwitchoverTarget.withOwnKeys(String.valueOf(result.cause().getMessage()));
      readError =
          Optional.of(
              "Cannot read the switchover markers: "
                  + cause
                  + ". Check switchover.to, including its tls and discovery.");
      return;
    }
    readError = Optional.empty();
    state = state.observe(result.getNow().attempt(), proxy.clock().instant());
    exposureError = state.isFinal() ? Optional.empty() : findUnexposed(result.getNow().brokerIds());
    if (state.isFinal()) {
      closePollers();
    }
  }

  private Optional<String> findUnexposed(Set<Integer> brokerIds) {
    for (var gateway : config.gateways()) {
      var mapping = new NodeAddressMapping(gateway);
      var _ = mapping.assignPorts(brokerIds, true, 0);
      var missing = brokerIds.stream().filter(id -> !mapping.exposes(id)).sorted().toList();
      if (!missing.isEmpty()) {
        return Optional.of(
            "Gateway %s has no port for these brokers of the switchover's target: %s. %s."
                .formatted(
                    gateway.name(),
                    TruncatedListFormat.format(missing),
                    gateway.hasAutomaticPorts()
                        ? "Increase nodePortCount"
                        : "Add their IDs at the end of nodeIdRanges"));
      }
    }
    return Optional.empty();
  }

  /** Starts to read the lag if that is due. */
  void maybeReadLag() {
    if (closed || serve() != Serve.SOURCE || proxy.clock().instant().isBefore(nextLagRead)) {
      return;
    }
    nextLagRead = Instant.MAX;
    var result = NettyFutures.runBlocking("switchover-lag", proxy.controlExecutor(), this::readLag);
    result.addListener(
        _ -> {
          if (!result.isSuccess() && !lagFailed && !closed && !state.isFinal()) {
            LOG.atInfo()
                .addKeyValue("virtualCluster", config.name())
                .log(
                    "Cannot read the mirror's lag with the discovery credentials: {}",
                    result.cause().getMessage());
          }
          lag = Optional.ofNullable(result.getNow());
          nextLagRead =
              proxy
                  .clock()
                  .instant()
                  .plus(lagFailed && lag.isEmpty() ? LAG_RETRY_INTERVAL : LAG_INTERVAL);
          lagFailed = lag.isEmpty();
        });
  }

  /** Reads the target first, so that it cannot appear to be ahead. */
  private long readLag() throws IOException {
    var target = targetOffsets.endOffsets(switchover.deltas().keySet());
    var source = sourceOffsets.endOffsets(switchover.deltas().keySet());
    long sum = 0;
    for (var topic : switchover.deltas().entrySet()) {
      for (int index = 0; index < topic.getValue().size(); index++) {
        var partition = new TopicPartition(topic.getKey(), index);
        var sourceEnd = source.get(partition);
        var targetEnd = target.get(partition);
        if (sourceEnd == null || targetEnd == null) {
          throw new IOException("partition " + partition + " does not exist");
        }
        sum += sourceEnd - topic.getValue().get(index) - targetEnd;
      }
    }
    return sum;
  }

  boolean isClosed() {
    return closed;
  }

  /** Ends all reads. The accessors keep their values. Idempotent. */
  void close() {
    if (!closed) {
      closed = true;
      closePollers();
    }
  }

  private void closePollers() {
    List.of(markers, targetOffsets, sourceOffsets).forEach(UpstreamPoller::close);
  }
}
