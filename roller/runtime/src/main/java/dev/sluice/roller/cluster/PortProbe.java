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
 * Looks at servers' own ports: whether they speak Kafka, and if so, what they are configured with.
 * {@link #look} is for many threads, the rest for the thread of the loop.
 */
final class PortProbe {

  /** Connection, greeting, answer and configuration: all of it fits into one observation. */
  private static final int LIMIT_DIVISOR = 4;

  /**
   * A server that pauses is not one that is gone, and one that refuses may be one that a person is
   * stopping: neither counts before it has lasted so long.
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
   * What was seen.
   *
   * @param configuration of a server that answered; missing when it was not asked or did not tell
   */
  record Seen(
      ApiVersionsProbe.Answer answer, Observed<Map<String, CurrentConfigEntry>> configuration) {

    /** Whether it positively knows of no active controller. */
    boolean knowsOfNoController() {
      return answer instanceof Given(Optional<ApiVersionsProbe.Word> word)
          && word.filter(said -> said.activeController().orElse(0) < 0).isPresent();
    }
  }

  /** Whether its address was written down, or Kafka has told it. */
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

  /** Whether it answers; that a server does not which has been up for long needs time to count. */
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

  /** Addresses that Kafka tells, of servers whose address nobody wrote down. */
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
