// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.observe.check;

import dev.sluice.roller.planner.change.Change;
import dev.sluice.roller.planner.config.SecurityConfigs;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.planner.snapshot.ClusterSnapshot;
import dev.sluice.roller.planner.snapshot.ListenerProperty;
import dev.sluice.roller.planner.snapshot.ListenerProperty.Kind;
import dev.sluice.roller.planner.snapshot.ListenerReport;
import dev.sluice.roller.planner.snapshot.ListenerReport.Check;
import dev.sluice.roller.planner.snapshot.NodeStatus;
import dev.sluice.roller.planner.snapshot.Observed;
import dev.sluice.roller.planner.snapshot.Observed.Known;
import dev.sluice.roller.planner.snapshot.PlatformStatus;
import dev.sluice.roller.planner.snapshot.ReplicationThrottle;
import dev.sluice.roller.planner.snapshot.ServedCertificate;
import dev.sluice.roller.runtime.client.AdminClients;
import dev.sluice.roller.runtime.client.ParallelProbeRunner;
import dev.sluice.roller.runtime.client.ParallelProbeRunner.PendingProbe;
import dev.sluice.roller.runtime.model.Observation;
import dev.sluice.roller.runtime.model.RollNode;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.StringJoiner;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.ConfigEntry.ConfigSource;
import org.apache.kafka.clients.admin.DescribeConfigsOptions;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.utils.Utils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a report on the listeners of each node. A process is probed once, and then again only while
 * a change to it is being verified. Use only on the roll thread.
 */
final class ListenerMonitor implements AutoCloseable {

  /** How often a node that passes is probed again, so that a soak notices a later failure. */
  private static final Duration REPEAT_INTERVAL = Duration.ofSeconds(5);

  private static final Logger LOG = LoggerFactory.getLogger(ListenerMonitor.class);

  private final AdminClients adminClients;
  private final String clusterId;
  private final Duration timeout;
  private final ParallelProbeRunner runner;
  private final Map<Integer, Entry> entries = new HashMap<>();

  /**
   * The latest result for the process that started at the given time.
   *
   * @param isPartial whether only the properties of a baseline were tested
   */
  private record Entry(Instant processStartedAt, Observed<Result> result, boolean isPartial) {}

  /**
   * The listeners of one node.
   *
   * @param endpoints the address of each listener by name, to detect two nodes with one address
   * @param peers see {@link PeerListener#find}
   */
  private record Result(
      ListenerReport report, Map<String, String> endpoints, List<PeerListener> peers) {}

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
    List<PlatformStatus> outdated =
        snapshot.nodes().values().stream()
            .flatMap(node -> node.platform().toOptional().stream())
            .filter(PlatformStatus::isOutdated)
            .toList();
    for (RollNode node : observation.nodes()) {
      NodeStatus status = snapshot.node(node.id());
      if (!(status.platform() instanceof Known<PlatformStatus>(var process, _))) {
        continue;
      }
      forgetEarlierProcess(node.id(), process.since());
      NodeHistory nodeHistory = history.forNode(node.id());
      Optional<Change> change = nodeHistory.change().pending();
      boolean beingStopped = nodeHistory.isReplacing(Optional.of(process.since()));
      // A pod that got its revision without a baseline blocks the roll for as long as it fails.
      boolean mayBeUnchecked =
          process.pod().isPresent()
              && outdated.stream().anyMatch(other -> runDifferentRevisions(other, process))
              && change.isEmpty()
              && !nodeHistory.hasTriedRevision();
      boolean isDue =
          isDue(node.id(), change, snapshot.now())
              || (mayBeUnchecked
                  && !policy.skippedNodes().contains(node.id())
                  && needsFullProbe(node.id(), snapshot.now()));
      if (status.servesRequests() && !beingStopped && isDue) {
        var expected = propertiesToTest(node.id(), change, policy);
        targets.add(new AdvertisedListenerProbe.Target(clusterId, node, expected));
      }
    }
    probeAll(targets, snapshot, policy);
    probeAll(targets.stream().filter(this::needsSecondAttempt).toList(), snapshot, policy);
  }

  /** Returns whether two pods are meant to run the same revision, but do not. */
  private static boolean runDifferentRevisions(PlatformStatus first, PlatformStatus second) {
    return first.desiredRevision().equals(second.desiredRevision())
        && !first.runningRevision().equals(second.runningRevision());
  }

  private void forgetEarlierProcess(int nodeId, Instant processStartedAt) {
    Entry entry = entries.get(nodeId);
    if (entry != null && !entry.processStartedAt().equals(processStartedAt)) {
      entries.remove(nodeId);
    }
  }

  /**
   * Returns the properties that the node must have, or empty to test all of them for a baseline.
   */
  private static Optional<List<ListenerProperty>> propertiesToTest(
      int nodeId, Optional<Change> change, RollPolicy policy) {
    if (change.isPresent()) {
      return Optional.of(change.get().baseline().listeners());
    }
    if (policy.skippedNodes().contains(nodeId)) {
      // The roll will not change this node, so only its advertised addresses are needed.
      return Optional.of(List.of());
    }
    return Optional.empty();
  }

  /**
   * Returns whether a check failed on a reachable listener while its baseline was read. Such a
   * check is not required after the change, so a single slow response must not switch it off.
   */
  private boolean needsSecondAttempt(AdvertisedListenerProbe.Target target) {
    boolean readsBaseline = target.expected().isEmpty();
    if (!readsBaseline) {
      return false;
    }
    ListenerReport report = report(target.node().id()).toOptional().orElse(ListenerReport.EMPTY);
    for (Check check : report.checks()) {
      if (check.failure().isPresent() && check.property().kind() != Kind.CONNECTS) {
        return true;
      }
    }
    return false;
  }

  private void probeAll(
      List<AdvertisedListenerProbe.Target> targets, ClusterSnapshot snapshot, RollPolicy policy)
      throws InterruptedException {
    long deadlineNanos = runner.newDeadlineNanos();
    Map<Integer, PendingProbe<Result>> probes = new HashMap<>();
    for (AdvertisedListenerProbe.Target target : targets) {
      int nodeId = target.node().id();
      Callable<Result> probe = () -> probeNode(target, policy.verify().ignoredListeners());
      probes.put(nodeId, runner.submit("listeners of " + nodeId, deadlineNanos, probe));
    }
    for (AdvertisedListenerProbe.Target target : targets) {
      int nodeId = target.node().id();
      PlatformStatus process = snapshot.node(nodeId).platform().toOptional().orElseThrow();
      entries.put(
          nodeId,
          new Entry(
              process.since(),
              Objects.requireNonNull(probes.get(nodeId)).await(),
              target.expected().isPresent()));
    }
  }

  /**
   * Tests a control's listeners now, if it can describe them. The node's report stays as it is,
   * because a failure in a baseline would switch that check off. May be called on any thread.
   */
  Optional<ListenerReport> probeAgain(RollNode node, List<ListenerProperty> properties)
      throws InterruptedException {
    var target = new AdvertisedListenerProbe.Target(clusterId, node, Optional.of(properties));
    try {
      return Optional.of(probeNode(target, Set.of()).report());
    } catch (ExecutionException | TimeoutException e) {
      LOG.debug("Cannot test the listeners of node {}", node.id(), e);
      return Optional.empty();
    }
  }

  Observed<ListenerReport> report(int nodeId) {
    Entry entry = entries.get(nodeId);
    if (entry == null) {
      return Observed.missing("the node is not serving");
    }
    return entry.result().map(result -> withOwnAddressChecks(nodeId, result));
  }

  /** Returns the TLS listeners between the nodes, as far as the latest reports show them. */
  List<PeerListener> peerListeners() {
    return entries.values().stream()
        .flatMap(entry -> entry.result().toOptional().stream())
        .flatMap(result -> result.peers().stream())
        .toList();
  }

  /** Returns whether the node's listeners must be probed in this observation. */
  private boolean isDue(int nodeId, Optional<Change> change, Instant now) {
    if (!(report(nodeId) instanceof Known<ListenerReport>(var report, Instant observedAt))) {
      return true;
    }
    if (change.isEmpty()) {
      return false;
    }
    boolean predatesChange = observedAt.isBefore(change.get().since());
    boolean isOld = observedAt.plus(REPEAT_INTERVAL).isBefore(now);
    boolean isFailing = !report.findLost(change.get().baseline().listeners()).isEmpty();
    return predatesChange || isOld || isFailing;
  }

  private boolean needsFullProbe(int nodeId, Instant now) {
    Entry entry = entries.get(nodeId);
    if (entry != null && entry.isPartial()) {
      return true;
    }
    return report(nodeId) instanceof Known<ListenerReport>(var report, Instant observedAt)
        && observedAt.plus(REPEAT_INTERVAL).isBefore(now)
        && report.checks().stream()
            .anyMatch(check -> check.failure().isPresent() && !check.lacksCredentials());
  }

  /**
   * Adds a check that no other node advertises the same address. If {@code advertised.listeners}
   * was copied from a healthy node, that node answers, and every check without a login passes.
   */
  private ListenerReport withOwnAddressChecks(int nodeId, Result result) {
    List<Check> checks = new ArrayList<>(result.report().checks());
    for (Check check : result.report().checks()) {
      String listener = check.property().listener();
      if (check.property().kind() == Kind.CONNECTS && check.failure().isEmpty()) {
        String endpoint = result.endpoints().get(listener);
        var property = new ListenerProperty(listener, Kind.OWN_ADDRESS, "");
        checks.add(new Check(property, check.address(), findAddressConflict(nodeId, endpoint)));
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
        result.report().certificates(),
        result.report().replicaLagTime(),
        result.report().throttles());
  }

  private Optional<String> findAddressConflict(int nodeId, @Nullable String endpoint) {
    for (var other : entries.entrySet()) {
      int otherId = other.getKey();
      Optional<Result> result = other.getValue().result().toOptional();
      if (otherId != nodeId
          && result.isPresent()
          && result.get().endpoints().containsValue(endpoint)) {
        return Optional.of("node " + otherId + " advertises it too");
      }
    }
    return Optional.empty();
  }

  /** Reads the node's config, and tests the listeners that the config advertises. */
  private Result probeNode(AdvertisedListenerProbe.Target target, Set<String> ignored)
      throws ExecutionException, InterruptedException, TimeoutException {
    RollNode node = target.node();
    Optional<Admin> admin = adminClients.forNode(node);
    if (admin.isEmpty()) {
      return new Result(ListenerReport.NO_CONNECTION, Map.of(), List.of());
    }
    Collection<ConfigEntry> configEntries;
    try {
      configEntries = describeEntries(admin.get(), node.id(), timeout);
    } catch (ExecutionException e) {
      if (!(e.getCause() instanceof AuthorizationException)) {
        throw e;
      }
      return new Result(
          ListenerReport.unlisted("Sluice is denied DescribeConfigs on the cluster"),
          Map.of(),
          List.of());
    }
    return probeListeners(target, configEntries, ignored);
  }

  /** Tests all listeners of one node concurrently. */
  private Result probeListeners(
      AdvertisedListenerProbe.Target target,
      Collection<ConfigEntry> configEntries,
      Set<String> ignored)
      throws ExecutionException, InterruptedException {
    RollNode node = target.node();
    Map<String, String> config = valuesOf(configEntries);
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
      Optional<String> replication = replicationEndpoint(config, checks);
      Map<String, String> security = securityOf(configEntries);
      var report =
          new ListenerReport(
              checks,
              Optional.empty(),
              replication,
              security,
              certificates,
              replicaLagTime(config),
              throttlesOf(configEntries));
      Map<String, String> endpoints = new HashMap<>();
      listeners.forEach(listener -> endpoints.put(listener.name(), endpoint(listener)));
      var peers =
          PeerListener.find(
              node.id(), config, listeners, interBrokerListener(config), certificates);
      return new Result(report, endpoints, peers);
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
    Map<String, Object> clientConfig =
        listener.controller() ? adminClients.controllerConfig() : adminClients.brokerConfig();
    return new AdvertisedListenerProbe(listener, target, clientConfig, timeout).run();
  }

  /**
   * Describes the inter-broker listener if Sluice's own connection to it proves that followers can
   * connect too. That holds only for plaintext without an authorizer. With TLS, SASL or ACLs, a
   * change can lock out the other brokers while Sluice's credentials still work.
   */
  static Optional<String> replicationEndpoint(Map<String, String> config, List<Check> checks) {
    String name = interBrokerListener(config);
    boolean hasAuthorizer = !config.getOrDefault("authorizer.class.name", "").isBlank();
    boolean isPlaintext =
        findPassed(checks, new ListenerProperty(name, Kind.PROTOCOL, "PLAINTEXT")).isPresent();
    Optional<Check> reachedNode = findPassed(checks, new ListenerProperty(name, Kind.NODE, ""));
    if (hasAuthorizer || !isPlaintext || reachedNode.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        name + "://" + reachedNode.get().address() + " of " + config.get("listeners"));
  }

  private static Optional<Duration> replicaLagTime(Map<String, String> config) {
    String millis = config.get("replica.lag.time.max.ms");
    if (millis == null) {
      return Optional.empty();
    }
    return Optional.of(Duration.ofMillis(Long.parseLong(millis)));
  }

  /** Kafka applies a throttle only if it is set dynamically (QuotaConfig). */
  static Set<ReplicationThrottle> throttlesOf(Collection<ConfigEntry> entries) {
    Set<ReplicationThrottle> throttles = EnumSet.noneOf(ReplicationThrottle.class);
    for (ConfigEntry entry : entries) {
      boolean isUnlimited = Long.toString(Long.MAX_VALUE).equals(entry.value());
      for (ReplicationThrottle throttle : ReplicationThrottle.values()) {
        if (entry.name().equals(throttle.key()) && isDynamic(entry) && !isUnlimited) {
          throttles.add(throttle);
        }
      }
    }
    return throttles;
  }

  private static boolean isDynamic(ConfigEntry entry) {
    return entry.source() == ConfigSource.DYNAMIC_BROKER_CONFIG
        || entry.source() == ConfigSource.DYNAMIC_DEFAULT_BROKER_CONFIG;
  }

  private static Optional<Check> findPassed(List<Check> checks, ListenerProperty property) {
    return checks.stream()
        .filter(check -> check.property().equals(property) && check.failure().isEmpty())
        .findFirst();
  }

  /** Returns the settings in the form that {@link SecurityConfigs} compares. */
  static Map<String, String> securityOf(Collection<ConfigEntry> entries) {
    Map<String, String> security = new HashMap<>();
    for (ConfigEntry entry : entries) {
      if (SecurityConfigs.isCompared(entry.name())) {
        valueInFile(entry).ifPresent(value -> security.put(entry.name(), value));
      }
    }
    Map<String, String> config = valuesOf(entries);
    Map<String, String> protocols = protocolsByListener(config);
    var protocolMap = new StringJoiner(",");
    protocols.forEach((listener, protocol) -> protocolMap.add(listener + ":" + protocol));
    security.put(SecurityConfigs.PROTOCOLS, protocolMap.toString());
    String interBrokerProtocol = protocols.getOrDefault(interBrokerListener(config), "");
    security.put(SecurityConfigs.INTER_BROKER_LISTENER, interBrokerProtocol);
    return security;
  }

  /**
   * Returns a security setting as the node's file has it. Kafka reports a dynamic override in its
   * place (ConfigHelper.createBrokerConfigEntry), but an open listener does not apply such an
   * override (SslFactory.reconfigurableConfigs), so the override would hide an edit of the file.
   * The operator's override can still take effect later, in new network threads
   * (Acceptor.addProcessors).
   */
  private static Optional<String> valueInFile(ConfigEntry entry) {
    if (entry.source() == ConfigSource.DEFAULT_CONFIG) {
      // A default that a new Kafka version changes is not the operator's change.
      return Optional.empty();
    }
    if (!isDynamic(entry)) {
      return Optional.of(Objects.toString(entry.value(), SecurityConfigs.HIDDEN));
    }
    for (ConfigEntry.ConfigSynonym synonym : entry.synonyms()) {
      boolean isInFile = synonym.source() == ConfigSource.STATIC_BROKER_CONFIG;
      if (isInFile && synonym.name().equals(entry.name())) {
        return Optional.of(Objects.toString(synonym.value(), SecurityConfigs.HIDDEN));
      }
    }
    return Optional.empty();
  }

  /**
   * Returns the security protocol of each listener that the node binds, sorted by listener name.
   */
  private static Map<String, String> protocolsByListener(Map<String, String> config) {
    Map<String, String> protocols = new TreeMap<>();
    for (String listener : upperCaseList(config, "listeners")) {
      String name = listener.split(":", 2)[0];
      protocols.put(name, "PLAINTEXT");
    }
    for (String mapping : upperCaseList(config, SecurityConfigs.PROTOCOLS)) {
      String[] parts = mapping.split(":", 2);
      String name = parts[0].strip();
      if (protocols.containsKey(name)) {
        protocols.put(name, parts[parts.length - 1].strip());
      }
    }
    return protocols;
  }

  private static List<String> upperCaseList(Map<String, String> config, String key) {
    return Stream.of(config.getOrDefault(key, "").toUpperCase(Locale.ROOT).split(",", -1))
        .map(String::strip)
        .filter(element -> !element.isEmpty())
        .toList();
  }

  private static String interBrokerListener(Map<String, String> config) {
    String fallback = config.getOrDefault("security.inter.broker.protocol", "PLAINTEXT");
    return config.getOrDefault("inter.broker.listener.name", fallback).toUpperCase(Locale.ROOT);
  }

  static Map<String, String> describeConfig(Admin admin, int nodeId, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    return valuesOf(describeEntries(admin, nodeId, timeout));
  }

  private static List<ConfigEntry> describeEntries(Admin admin, int nodeId, Duration timeout)
      throws ExecutionException, InterruptedException, TimeoutException {
    var resource = new ConfigResource(ConfigResource.Type.BROKER, Integer.toString(nodeId));
    var options =
        new DescribeConfigsOptions().includeSynonyms(true).timeoutMs((int) timeout.toMillis());
    var configs =
        AdminClients.get(admin.describeConfigs(List.of(resource), options).all(), timeout);
    return List.copyOf(Objects.requireNonNull(configs.get(resource)).entries());
  }

  private static Map<String, String> valuesOf(Collection<ConfigEntry> entries) {
    return entries.stream()
        .filter(entry -> entry.value() != null)
        .collect(Collectors.toMap(ConfigEntry::name, ConfigEntry::value));
  }

  /** Returns the listener's address in a form that is equal for two names of the same socket. */
  private static String endpoint(AdvertisedListener listener) {
    if (listener.usesTls()) {
      // With SNI, an ingress can route several names on one IP address and port to different nodes.
      return listener.address();
    }
    InetAddress resolved = new InetSocketAddress(listener.host(), 0).getAddress();
    if (resolved == null) {
      return listener.address();
    }
    return Utils.formatAddress(resolved.getHostAddress(), listener.port());
  }

  @Override
  public void close() {
    runner.close();
  }
}
