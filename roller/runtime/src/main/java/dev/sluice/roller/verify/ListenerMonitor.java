package dev.sluice.roller.verify;

import dev.sluice.planner.change.Change;
import dev.sluice.planner.config.SecurityConfigs;
import dev.sluice.planner.journal.RollHistory;
import dev.sluice.planner.observe.ClusterSnapshot;
import dev.sluice.planner.observe.ListenerProperty;
import dev.sluice.planner.observe.ListenerProperty.Kind;
import dev.sluice.planner.observe.ListenerReport;
import dev.sluice.planner.observe.ListenerReport.Check;
import dev.sluice.planner.observe.NodeStatus;
import dev.sluice.planner.observe.Observed;
import dev.sluice.planner.observe.Observed.Known;
import dev.sluice.planner.observe.PlatformStatus;
import dev.sluice.planner.observe.ServedCertificate;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.roller.Observation;
import dev.sluice.roller.RollNode;
import dev.sluice.roller.cluster.client.AdminClients;
import dev.sluice.roller.cluster.client.ParallelProbeRunner;
import dev.sluice.roller.cluster.client.ParallelProbeRunner.PendingProbe;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.utils.Utils;

/**
 * Keeps a report on the listeners of each node. A process is probed once, and then again only while
 * a change to it is being verified. Use only on the roll thread.
 */
final class ListenerMonitor implements AutoCloseable {

  /** How often a node that passes is probed again, so that a soak notices a later failure. */
  private static final Duration REPEAT_INTERVAL = Duration.ofSeconds(5);

  private final AdminClients adminClients;
  private final String clusterId;
  private final Duration timeout;
  private final ParallelProbeRunner runner;
  private final Map<Integer, Entry> entries = new HashMap<>();

  /** The latest result for the process that started at the given time. */
  private record Entry(Instant processStartedAt, Observed<Result> result) {}

  /**
   * The listeners of one node.
   *
   * @param endpoints by listener name, what tells the listener from those of other nodes
   */
  private record Result(ListenerReport report, Map<String, String> endpoints) {}

  ListenerMonitor(
      AdminClients adminClients, String clusterId, Duration observationTimeout, Clock clock) {
    this.adminClients = adminClients;
    this.clusterId = clusterId;
    this.timeout = observationTimeout.dividedBy(2);
    this.runner = new ParallelProbeRunner(clock, observationTimeout.multipliedBy(2));
  }

  /** Probes the serving nodes whose report is missing or outdated, and waits for the results. */
  void refresh(Observation observation, RollHistory history, RollPolicy policy)
      throws InterruptedException {
    List<AdvertisedListenerProbe.Target> targets = new ArrayList<>();
    ClusterSnapshot snapshot = observation.snapshot();
    for (RollNode node : observation.nodes()) {
      NodeStatus status = snapshot.node(node.id());
      Optional<Change> change = history.forNode(node.id()).change().pending();
      if (status.platform() instanceof Known<PlatformStatus>(PlatformStatus process, _)) {
        entries.computeIfPresent(
            node.id(),
            (_, entry) -> entry.processStartedAt().equals(process.since()) ? entry : null);
        // A process that the roll is stopping has nothing more to show.
        if (status.servesRequests()
            && !history.forNode(node.id()).isReplacing(Optional.of(process.since()))
            && isDue(node.id(), change, snapshot.now())) {
          Optional<List<ListenerProperty>> expected =
              change.map(pending -> pending.baseline().listeners());
          if (change.isEmpty() && policy.skippedNodes().contains(node.id())) {
            expected = Optional.of(List.of());
          }
          targets.add(new AdvertisedListenerProbe.Target(clusterId, node, expected));
        }
      }
    }
    probeAll(targets, snapshot, policy);
    probeAll(targets.stream().filter(this::hasDoubtfulBaseline).toList(), snapshot, policy);
  }

  /** What fails before a change is not required after it, so one slow response must not decide. */
  private boolean hasDoubtfulBaseline(AdvertisedListenerProbe.Target target) {
    return target.expected().isEmpty()
        && report(target.node().id()).toOptional().stream()
            .flatMap(report -> report.checks().stream())
            .anyMatch(
                check -> check.failure().isPresent() && check.property().kind() != Kind.CONNECTS);
  }

  private void probeAll(
      List<AdvertisedListenerProbe.Target> targets, ClusterSnapshot snapshot, RollPolicy policy)
      throws InterruptedException {
    long deadlineNanos = runner.newDeadlineNanos();
    Map<Integer, PendingProbe<Result>> probes = new HashMap<>();
    for (AdvertisedListenerProbe.Target target : targets) {
      int nodeId = target.node().id();
      probes.put(
          nodeId,
          runner.submit(
              "listeners of " + nodeId,
              deadlineNanos,
              () -> probe(target, policy.verify().ignoredListeners())));
    }
    for (var probe : probes.entrySet()) {
      Instant process = snapshot.node(probe.getKey()).platform().toOptional().orElseThrow().since();
      entries.put(probe.getKey(), new Entry(process, probe.getValue().await()));
    }
  }

  Observed<ListenerReport> report(int nodeId) {
    Entry entry = entries.get(nodeId);
    return entry == null
        ? Observed.missing("the node is not serving")
        : entry.result().map(result -> withOwnAddressChecks(nodeId, result));
  }

  private boolean isDue(int nodeId, Optional<Change> change, Instant now) {
    return !(report(nodeId)
            instanceof Known<ListenerReport>(ListenerReport report, Instant observedAt))
        || change
            .filter(
                pending ->
                    observedAt.isBefore(pending.since())
                        || observedAt.plus(REPEAT_INTERVAL).isBefore(now)
                        || report.findLost(pending.baseline().listeners()).isPresent())
            .isPresent();
  }

  /**
   * A copied advertised address leads to a healthy node, which cannot be told apart without a
   * login.
   */
  private ListenerReport withOwnAddressChecks(int nodeId, Result result) {
    List<Check> checks = new ArrayList<>(result.report().checks());
    for (Check check : result.report().checks()) {
      String listener = check.property().listener();
      if (check.property().kind() == Kind.CONNECTS && check.failure().isEmpty()) {
        String endpoint = result.endpoints().get(listener);
        checks.add(
            new Check(
                new ListenerProperty(listener, Kind.OWN_ADDRESS, ""),
                check.address(),
                entries.entrySet().stream()
                    .filter(
                        other ->
                            other.getKey() != nodeId
                                && other.getValue().result()
                                    instanceof Known<Result>(Result known, _)
                                && known.endpoints().containsValue(endpoint))
                    .map(other -> "node " + other.getKey() + " advertises it too")
                    .findFirst()));
      }
    }
    checks.sort(
        Comparator.comparing((Check check) -> check.property().listener())
            .thenComparing(check -> check.property().kind()));
    return new ListenerReport(
        checks,
        result.report().obstacle(),
        result.report().replicationEndpoint(),
        result.report().security(),
        result.report().certificates());
  }

  private Result probe(AdvertisedListenerProbe.Target target, Set<String> ignored)
      throws ExecutionException, InterruptedException, TimeoutException {
    RollNode node = target.node();
    Optional<Admin> admin = adminClients.forNode(node);
    if (admin.isEmpty()) {
      return new Result(ListenerReport.unlisted(AdminClients.NO_CONTROLLER_CLIENT), Map.of());
    }
    Collection<ConfigEntry> entries;
    try {
      entries = describeEntries(admin.get(), node.id(), timeout);
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof AuthorizationException)) {
        throw e;
      }
      return new Result(
          ListenerReport.unlisted("Sluice is denied DescribeConfigs on the cluster"), Map.of());
    }
    Map<String, String> config = valuesOf(entries);
    List<AdvertisedListener> listeners =
        AdvertisedListener.parse(config, node.id(), node.host().orElse(""));
    var executor = Executors.newVirtualThreadPerTaskExecutor();
    try {
      var results =
          listeners.stream()
              .map(listener -> executor.submit(() -> probe(listener, target, ignored)))
              .toList();
      List<Check> checks = new ArrayList<>();
      List<ServedCertificate> certificates = new ArrayList<>();
      for (var result : results) {
        checks.addAll(result.get().checks());
        result.get().certificate().ifPresent(certificates::add);
      }
      return new Result(
          new ListenerReport(
              checks,
              Optional.empty(),
              replicationEndpoint(config, checks),
              securityOf(entries),
              certificates),
          listeners.stream()
              .collect(Collectors.toMap(AdvertisedListener::name, ListenerMonitor::endpoint)));
    } finally {
      executor.shutdownNow();
    }
  }

  private AdvertisedListenerProbe.Result probe(
      AdvertisedListener listener, AdvertisedListenerProbe.Target target, Set<String> ignored) {
    if (ignored.contains(listener.name())) {
      var skipped =
          new Check(
              new ListenerProperty(listener.name(), Kind.CONNECTS, ""),
              listener.address(),
              Optional.of("it is ignored on request"));
      return new AdvertisedListenerProbe.Result(List.of(skipped), Optional.empty());
    }
    return new AdvertisedListenerProbe(
            listener,
            target,
            listener.controller() ? adminClients.controllerConfig() : adminClients.brokerConfig(),
            timeout)
        .run();
  }

  /**
   * Sluice's connection stands for a follower's only on a plaintext listener without an authorizer.
   * Elsewhere, a change can lock out the brokers' credentials and leave Sluice's working.
   */
  static Optional<String> replicationEndpoint(Map<String, String> config, List<Check> checks) {
    String name = interBrokerListener(config);
    List<Check> passed = checks.stream().filter(check -> check.failure().isEmpty()).toList();
    List<ListenerProperty> properties = passed.stream().map(Check::property).toList();
    if (!config.getOrDefault("authorizer.class.name", "").isBlank()
        || !properties.contains(new ListenerProperty(name, Kind.PROTOCOL, "PLAINTEXT"))) {
      return Optional.empty();
    }
    return passed.stream()
        .filter(check -> check.property().equals(new ListenerProperty(name, Kind.NODE, "")))
        .findFirst()
        .map(check -> name + "://" + check.address() + " of " + config.get("listeners"));
  }

  /** Returns the settings in the form that {@link SecurityConfigs} compares. */
  static Map<String, String> securityOf(Collection<ConfigEntry> entries) {
    Map<String, String> security = new HashMap<>();
    for (ConfigEntry entry : entries) {
      // A default that a new Kafka version changes is not the operator's change.
      if (SecurityConfigs.isCompared(entry.name())
          && entry.source() != ConfigEntry.ConfigSource.DEFAULT_CONFIG) {
        security.put(entry.name(), Objects.toString(entry.value(), SecurityConfigs.HIDDEN));
      }
    }
    Map<String, String> config = valuesOf(entries);
    Map<String, String> protocols = new TreeMap<>();
    for (String listener : upperCaseList(config, "listeners")) {
      protocols.put(listener.split(":", 2)[0], "PLAINTEXT");
    }
    for (String mapping : upperCaseList(config, SecurityConfigs.PROTOCOLS)) {
      String[] pair = mapping.split(":", 2);
      protocols.computeIfPresent(pair[0].strip(), (_, _) -> pair[pair.length - 1].strip());
    }
    security.put(
        SecurityConfigs.PROTOCOLS,
        protocols.entrySet().stream()
            .map(listener -> listener.getKey() + ":" + listener.getValue())
            .collect(Collectors.joining(",")));
    security.put(
        SecurityConfigs.INTER_BROKER_LISTENER,
        protocols.getOrDefault(interBrokerListener(config), ""));
    return security;
  }

  private static List<String> upperCaseList(Map<String, String> config, String key) {
    return Stream.of(config.getOrDefault(key, "").toUpperCase(Locale.ROOT).split(",", -1))
        .map(String::strip)
        .filter(element -> !element.isEmpty())
        .toList();
  }

  private static String interBrokerListener(Map<String, String> config) {
    return config
        .getOrDefault(
            "inter.broker.listener.name",
            config.getOrDefault("security.inter.broker.protocol", "PLAINTEXT"))
        .toUpperCase(Locale.ROOT);
  }

  static Map<String, String> describeConfig(Admin admin, int nodeId, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    return valuesOf(describeEntries(admin, nodeId, timeout));
  }

  private static List<ConfigEntry> describeEntries(Admin admin, int nodeId, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    var resource = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(nodeId));
    var options = new DescribeConfigsOptions().timeoutMs((int) timeout.toMillis());
    return AdminClients.get(admin.describeConfigs(List.of(resource), options).all(), timeout)
        .values()
        .stream()
        .flatMap(config -> config.entries().stream())
        .toList();
  }

  private static Map<String, String> valuesOf(Collection<ConfigEntry> entries) {
    return entries.stream()
        .filter(entry -> entry.value() != null)
        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
  }

  /** With TLS, an ingress can route several names on one IP address and port to different nodes. */
  private static String endpoint(AdvertisedListener listener) {
    InetAddress resolved =
        listener.usesTls() ? null : new InetSocketAddress(listener.host(), 0).getAddress();
    return resolved == null
        ? listener.address()
        : Utils.formatAddress(resolved.getHostAddress(), listener.port());
  }

  @Override
  public void close() {
    runner.close();
  }
}
