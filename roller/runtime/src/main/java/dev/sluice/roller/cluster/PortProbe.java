package dev.sluice.roller.cluster;

import dev.sluice.planner.config.CurrentConfigEntry;
import dev.sluice.planner.snapshot.Observed;
import dev.sluice.planner.snapshot.Observed.Known;
import dev.sluice.planner.snapshot.Observed.Missing;
import dev.sluice.planner.snapshot.PlatformStatus;
import dev.sluice.roller.NodeConfig;
import dev.sluice.roller.cluster.ApiVersionsProbe.Answer.Given;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.EndpointType;
import org.apache.kafka.common.Node;

/**
 * Checks whether a node's listener responds and, if so, reads the node's config.
 *
 * <p>{@link #look} may be called concurrently. Use the other methods only on the roll thread.
 */
final class PortProbe {

  /**
   * Connecting, ApiVersions, DescribeCluster and DescribeConfigs must all fit into one observation.
   */
  private static final int LIMIT_DIVISOR = 4;

  /**
   * How long probes must fail before a node counts as unresponsive. A shorter failure may be a
   * pause or a manual shutdown in progress.
   */
  private static final Duration SILENCE_COUNTS = Duration.ofSeconds(30);

  private final ClusterObserver.Parts parts;
  private final MissingAclCollector missingAcls;
  private final Map<Integer, String> addresses = new ConcurrentHashMap<>();
  private final Map<Integer, Instant> silentSince = new HashMap<>();

  PortProbe(ClusterObserver.Parts parts, MissingAclCollector missingAcls) {
    this.parts = parts;
    this.missingAcls = missingAcls;
    parts.servers().forEach(each -> each.address().ifPresent(at -> addresses.put(each.id(), at)));
  }

  /**
   * The result of probing a node.
   *
   * @param configuration missing if it was not requested or could not be read
   */
  record Seen(
      ApiVersionsProbe.Answer answer, Observed<Map<String, CurrentConfigEntry>> configuration) {

    /** Returns whether the node explicitly reported that it knows of no active controller. */
    boolean knowsOfNoController() {
      return answer instanceof Given(Optional<ApiVersionsProbe.Word> word)
          && word.filter(said -> said.activeController().orElse(0) < 0).isPresent();
    }
  }

  /** Returns whether the node's address is configured or has been discovered. */
  boolean knows(NodeConfig server) {
    return addresses.containsKey(server.id());
  }

  Seen look(NodeConfig server) throws IOException, InterruptedException {
    String address = addresses.get(server.id());
    if (address == null) {
      throw new IOException(
          "its address is not known" + (server.broker() ? "" : "; set kafka.bootstrapControllers"));
    }
    Duration limit = parts.limit().dividedBy(LIMIT_DIVISOR);
    ApiVersionsProbe.Answer answer =
        ApiVersionsProbe.of(
            address,
            server.broker() ? EndpointType.BROKER : EndpointType.CONTROLLER,
            parts.kafka().settings(server),
            (int) limit.toMillis());
    if (!(answer instanceof Given(Optional<ApiVersionsProbe.Word> word))) {
      return new Seen(answer, Observed.missing("it does not answer"));
    }
    if (word.isPresent() && !word.get().clusterId().equals(parts.clusterId())) {
      throw new IOException(
          "what answers at %s is of cluster %s, and this roll is about %s"
              .formatted(address, word.get().clusterId(), parts.clusterId()));
    }
    return new Seen(answer, configuration(server, limit));
  }

  private Observed<Map<String, CurrentConfigEntry>> configuration(NodeConfig server, Duration limit)
      throws IOException, InterruptedException {
    if (parts.desired().of(server).isEmpty()) {
      return Observed.missing("nobody compares it");
    }
    Optional<Admin> admin = parts.kafka().of(server);
    if (admin.isEmpty()) {
      return Observed.missing("no way to controllers is configured");
    }
    Instant at = Instant.now();
    try {
      return Observed.known(ConfigurationProbe.of(admin.get(), server.id(), limit), at);
    } catch (ExecutionException | TimeoutException e) {
      missingAcls.onClusterRequestFailed(MissingAclCollector.DESCRIBE_CONFIGS, e);
      return Observed.missing(ParallelProbeRunner.said(e));
    }
  }

  static Observed<Map<String, CurrentConfigEntry>> configuration(Observed<Seen> port) {
    return switch (port) {
      case Known<Seen>(Seen(_, Observed<Map<String, CurrentConfigEntry>> configuration), _) ->
          configuration;
      case Missing<Seen>(String why) -> Observed.missing(why);
    };
  }

  /**
   * Returns whether a node responds. After startup, a failure is reported as unknown until it has
   * lasted for {@link #SILENCE_COUNTS}.
   */
  Observed<Boolean> answering(
      NodeConfig server, Observed<Seen> port, Observed<PlatformStatus> platform, Duration grace) {
    if (!(port instanceof Known<Seen>(Seen seen, Instant at))) {
      return port.map(_ -> false);
    }
    if (seen.answer() instanceof Given) {
      silentSince.remove(server.id());
      return Observed.known(true, at);
    }
    Instant since = silentSince.computeIfAbsent(server.id(), _ -> at);
    boolean young =
        platform instanceof Known<PlatformStatus>(PlatformStatus process, _)
            && process.since().plus(grace).isAfter(at);
    Duration silent = Duration.between(since, at);
    return young || silent.compareTo(SILENCE_COUNTS) >= 0
        ? Observed.known(false, at)
        : Observed.missing(
            (seen.answer() instanceof ApiVersionsProbe.Answer.Refusal
                    ? "it has refused connections for "
                    : "it has been silent for ")
                + silent.toSeconds()
                + "s");
  }

  /** Records addresses from cluster metadata for nodes that have none yet. */
  void remember(Observed<Map<Integer, Node>> brokers, Observed<Map<Integer, Node>> controllers) {
    for (NodeConfig server : parts.servers()) {
      // A combined node is probed with the broker settings, so its controller address is unusable.
      if ((server.broker() ? brokers : controllers)
          instanceof Known<Map<Integer, Node>>(Map<Integer, Node> nodes, _)) {
        Node node = nodes.get(server.id());
        if (node != null && !node.isEmpty()) {
          addresses.putIfAbsent(node.id(), node.host() + ":" + node.port());
        }
      }
    }
  }
}
