// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.availability;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.ClientLogSource;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.ExternalClientType;
import dev.sluice.audit.config.JavaClientProfile;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.IntervalIncidents;
import dev.sluice.audit.ledger.LogLine;
import dev.sluice.integration.fixture.ClientImpactAssertions;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.KafkaVersion;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * Runs the audits of all client libraries at once. Their errors, warnings and long pauses go to the
 * timeline, and the complete log of the Java clients goes to a file of its own.
 */
final class ClientLoad implements AutoCloseable {

  private static final ClassLoader CURRENT_CLIENTS = Audit.class.getClassLoader();
  private static final ClassLoader OLD_CLIENTS = new AuditClassLoader(KafkaVersion.V3_9);

  /** Kafka 3.9 has no share groups, and the build does not provide its Streams library. */
  private static final Set<JavaClientProfile> CURRENT_ONLY =
      Set.of(JavaClientProfile.SHARE, JavaClientProfile.STREAMS);

  private static final LoadProfile LOAD = new LoadProfile(5, 200);

  /**
   * kcat reads its input in blocks of 1 KiB and reports deliveries only between blocks, so it lags
   * with smaller or fewer records.
   */
  private static final LoadProfile KCAT_LOAD = new LoadProfile(20, 1_100);

  private static final Duration SAMPLE_INTERVAL = Duration.ofMillis(200);
  private static final Duration PROGRESS_TIMEOUT = Duration.ofMinutes(3);
  private static final Duration LOGGED_PAUSE = Duration.ofSeconds(1);
  private static final Pattern VARIABLE_TEXT = Pattern.compile("audit-[\\w-]+|\\b\\d+\\b");

  private record Library(String name, RunningAudit audit) {}

  private final String namespace = UUID.randomUUID().toString().substring(0, 8);
  private final Pattern streamsConsumer =
      Pattern.compile("clientId=(audit-\\w+-java-streams)-.*groupId=audit-" + namespace);
  private final AuditConfig baseConfig;
  private final Timeline timeline;
  private final Timeline javaLog;
  private final ClientLogSource.Subscription subscription;
  private final ScheduledExecutorService sampler = Executors.newSingleThreadScheduledExecutor();
  private final List<Library> libraries = new CopyOnWriteArrayList<>();

  /** Incidents during the events, by library and client. The audit's report keeps only 50 kinds. */
  private final Map<List<String>, Map<String, Long>> incidents = new HashMap<>();

  private final Set<List<String>> allClients = new HashSet<>();

  /** The libraries and names of the clients that {@link #awaitProgress} waits for. */
  private final Set<List<String>> pausedClients = ConcurrentHashMap.newKeySet();

  private final AtomicLong streamsRebalances = new AtomicLong();
  private volatile @Nullable String streamsClientId;
  private volatile boolean inEventPhase;

  ClientLoad(ProxyDeployment proxies) throws IOException {
    baseConfig = proxies.auditConfig();
    timeline = proxies.timeline();
    javaLog = new Timeline(proxies.directory().resolve("java-clients.log"));
    subscription = new LogbackSource().subscribe(this::onLogLine);
  }

  /** Counts the rebalances of Kafka Streams, which the audit does not. Other tests log here too. */
  private void onLogLine(LogLine line) {
    javaLog.add(line.level() + " " + line.logger() + " " + line.text());
    var clientId = streamsClientId;
    if (clientId == null) {
      var matcher = streamsConsumer.matcher(line.text());
      if (matcher.find()) {
        streamsClientId = matcher.group(1);
      }
    } else if (inEventPhase
        && line.text().contains(clientId)
        && line.text().contains("State transition from RUNNING to REBALANCING")) {
      streamsRebalances.incrementAndGet();
      timeline.add("java-streams rebalances");
    }
  }

  /**
   * Starts the clients and begins the event phase when all of them have warmed up.
   *
   * @param selection the clients, as for {@code sluice audit --clients}
   */
  void start(String selection, KafkaVersion... javaVersions)
      throws InterruptedException, ExecutionException {
    var clients = ClientSelection.parse(selection);
    var javaConfigs = new HashMap<>(baseConfig.clientConfigs());
    // A busy machine can exceed the 10 seconds that Kafka Streams allows by default.
    javaConfigs.put("transaction.timeout.ms", "120000");
    var config =
        baseConfig
            .withLoad(LOAD)
            .withClientConfigs(javaConfigs)
            .withClientsDir(DeliveryAudits.CLIENTS_DIR);
    var tasks = new ArrayList<Callable<RunningAudit>>();
    for (var version : javaVersions) {
      boolean current = version == KafkaVersion.V4_4;
      var names =
          clients.javaClients().stream()
              .filter(profile -> current || !CURRENT_ONLY.contains(profile))
              .map(JavaClientProfile::clientName)
              .toList();
      var loader = current ? CURRENT_CLIENTS : OLD_CLIENTS;
      var own = current ? config.withNamespace(namespace) : config;
      tasks.add(() -> startAudit("Java " + version.release(), loader, own, names));
    }
    // One audit each, because an audit starts and stops its clients one at a time.
    for (var type : clients.externalClients()) {
      assumeTrue(
          type.launcher(DeliveryAudits.CLIENTS_DIR).isPresent(),
          type.clientName() + " is not installed; run tools/audit/clients/setup");
      var own = type == ExternalClientType.KCAT ? config.withLoad(KCAT_LOAD) : config;
      tasks.add(() -> startAudit("", CURRENT_CLIENTS, own, List.of(type.clientName())));
    }
    var _ = runAll(tasks);
    if (clients.javaClients().contains(JavaClientProfile.STREAMS)) {
      assertThat(streamsClientId).as("client ID in the log of Kafka Streams").isNotNull();
    }
    sample();
    inEventPhase = true;
    libraries.forEach(library -> library.audit().enterPhase(AuditPhase.EVENT));
    var _ =
        sampler.scheduleWithFixedDelay(
            this::sample, 0, SAMPLE_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    timeline.add("events begin");
  }

  private RunningAudit startAudit(
      String library, ClassLoader loader, AuditConfig config, List<String> clients)
      throws Exception {
    var audit =
        RunningAudit.start(
            loader, config.withClients(ClientSelection.parse(String.join(",", clients))));
    libraries.add(new Library(library, audit));
    var label = library.isEmpty() ? clients.getFirst() : library;
    var stalled = audit.warmUp(step -> timeline.add(label + " warm-up: " + step));
    assertThat(stalled).as("%s clients without progress", label).isEmpty();
    return audit;
  }

  /**
   * Waits until every client has produced or consumed another record, except the KafkaJS consumer,
   * which can lag for minutes after a crash.
   */
  void awaitProgress() {
    synchronized (this) {
      sample();
      pausedClients.addAll(allClients);
      pausedClients.removeIf(client -> client.contains("kafkajs-reader"));
    }
    await()
        .atMost(PROGRESS_TIMEOUT)
        .untilAsserted(() -> assertThat(pausedClients).as("paused clients").isEmpty());
  }

  /** Returns how often the Java clients have been disconnected since the events began. */
  synchronized long disconnects() {
    sample();
    return incidents.values().stream()
        .flatMap(counts -> select(counts, AuditMetric.DISCONNECTS).values().stream())
        .mapToLong(Long::longValue)
        .sum();
  }

  private synchronized void sample() {
    for (var library : libraries) {
      library
          .audit()
          .takeIntervalStats()
          .forEach((client, stats) -> record(library.name(), client, stats));
    }
  }

  private void record(String library, String client, IntervalIncidents stats) {
    var title = (library + " " + client).strip();
    allClients.add(List.of(library, client));
    if (stats.longestPause().isPositive()) {
      pausedClients.remove(List.of(library, client));
    }
    if (stats.longestPause().compareTo(LOGGED_PAUSE) > 0) {
      timeline.add(title + " resumed after " + stats.longestPause().toMillis() + " ms");
    }
    stats
        .incidentsByMessage()
        .forEach(
            (message, count) -> {
              if (!ClientImpactAssertions.isRoutineWarning(client, message)) {
                timeline.add(title + " " + message + (count > 1 ? " (" + count + " times)" : ""));
              }
              if (inEventPhase) {
                incidents
                    .computeIfAbsent(List.of(library, client), _ -> new HashMap<>())
                    .merge(VARIABLE_TEXT.matcher(message).replaceAll("#"), count, Long::sum);
              }
            });
  }

  /** Stops the clients and verifies their records. */
  List<ClientResult> finish() throws InterruptedException, ExecutionException {
    timeline.add("stopping the clients");
    var reports =
        runAll(
            libraries.stream()
                .<Callable<AuditReport>>map(library -> library.audit()::finish)
                .toList());
    sampler.close();
    sample();
    var results = new ArrayList<ClientResult>();
    for (int i = 0; i < reports.size(); i++) {
      var report = reports.get(i);
      assertThat(report.skipped()).as("skipped clients").isEmpty();
      assertThat(report.verificationErrors()).as("verification errors").isEmpty();
      for (var client : report.clients()) {
        results.add(result(libraries.get(i).name(), client));
      }
    }
    results.forEach(result -> timeline.add(result.toString()));
    return results;
  }

  private ClientResult result(String library, ClientReport report) {
    var counts = incidents.getOrDefault(List.of(library, report.client()), Map.of());
    var progress =
        report.role() == ClientReport.Role.PRODUCER
            ? AuditMetric.ACKNOWLEDGED
            : AuditMetric.CONSUMED;
    assertThat(report.count(progress, AuditPhase.EVENT))
        .as("records of %s %s during the events", library, report.client())
        .isPositive();
    return new ClientResult(
        library,
        report.client(),
        report.total(AuditMetric.LOST),
        report.total(AuditMetric.DUPLICATED),
        report.total(AuditMetric.REORDERED),
        report.total(AuditMetric.CORRUPTED),
        report.role() == ClientReport.Role.COPIER
            ? streamsRebalances.get()
            : report.count(AuditMetric.REBALANCES, AuditPhase.EVENT),
        select(counts, AuditMetric.EXCEPTIONS));
  }

  private static SortedMap<String, Long> select(Map<String, Long> counts, AuditMetric metric) {
    var prefix = metric.label() + ": ";
    var selected = new TreeMap<String, Long>();
    counts.forEach(
        (message, count) -> {
          if (message.startsWith(prefix)) {
            selected.put(message.substring(prefix.length()), count);
          }
        });
    return selected;
  }

  private static <T> List<T> runAll(List<Callable<T>> tasks)
      throws InterruptedException, ExecutionException {
    try (var executor = Executors.newCachedThreadPool()) {
      var results = new ArrayList<T>();
      for (var future : executor.invokeAll(tasks)) {
        results.add(future.get());
      }
      return results;
    }
  }

  @Override
  public void close() {
    try (javaLog;
        subscription;
        var executor = Executors.newCachedThreadPool()) {
      sampler.close();
      libraries.forEach(library -> executor.execute(library.audit()::close));
    }
  }
}
