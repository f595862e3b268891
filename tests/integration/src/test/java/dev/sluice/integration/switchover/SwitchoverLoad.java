package dev.sluice.integration.switchover;

import static dev.sluice.integration.fixture.JavaClients.getResult;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.sluice.audit.Audit;
import dev.sluice.audit.client.LogbackSource;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.config.ClientSelection;
import dev.sluice.audit.config.ExternalClientType;
import dev.sluice.audit.config.JavaClientProfile;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.AuditThresholds;
import dev.sluice.audit.ledger.AuditVerdict;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.report.ReportTable;
import dev.sluice.integration.fixture.DeliveryAudits;
import dev.sluice.integration.fixture.JavaClients;
import dev.sluice.integration.switchover.PositionedConsumer.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.awaitility.core.ConditionTimeoutException;

/**
 * The clients of a scenario, which are never restarted, and what must hold for them. The topics are
 * verified through the proxy, so the audit compares offsets as applications see them.
 */
final class SwitchoverLoad implements AutoCloseable {

  private static final String NAMESPACE = "lab";
  private static final AuditRunId NAMES = new AuditRunId(NAMESPACE, NAMESPACE);

  /** The topic that the {@link PositionedConsumer}s read, as clients name it. */
  static final String TOPIC = NAMES.resourceName(JavaClientProfile.IDEMPOTENT.clientName());

  private static final Set<String> IDEMPOTENT =
      Set.of("java-idempotent", "franz-go", "kafka-python");

  /**
   * A client has exited, or a producer has met the fence or could not deliver a batch in minutes.
   */
  private static final Pattern FATAL =
      Pattern.compile(
          "exited (with status|unexpectedly)|did not exit|Producer is closed forcefully|Expiring|(?i:too.?large|larger than)");

  /** What happens to the clients besides the switchover. */
  enum Disruption {
    NONE,
    /** A leader change can lose records with {@code acks=1}. */
    LEADER_CHANGES,
    /** A crash can make sends fail. */
    CRASHES
  }

  private final SwitchoverLab lab;
  private final String prefix;
  private final Set<String> idempotent = new HashSet<>(IDEMPOTENT);
  private final List<AuditConfig> configs = new ArrayList<>();
  private final List<Audit> audits = new ArrayList<>();
  private final List<PositionedConsumer> consumers = new ArrayList<>();

  /** The topic of each group that keeps running, both as the brokers name them. */
  private final Map<String, String> topicsByGroup = new TreeMap<>();

  private final List<String> violations = new CopyOnWriteArrayList<>();

  SwitchoverLoad(SwitchoverLab lab, String prefix) {
    this.lab = lab;
    this.prefix = prefix;
  }

  /**
   * Creates the topics, ages them, and starts the clients.
   *
   * @param base its Java clients must include the idempotent producer
   */
  void start(AuditConfig base, Set<Kind> kinds) throws Exception {
    var named = base.withNamespace(NAMESPACE);
    var java = base.clients().javaClients().stream().map(JavaClientProfile::clientName).toList();
    configs.add(named.withClients(ClientSelection.parse(String.join(",", java))));
    if (java.contains(JavaClientProfile.CLASSIC.clientName())) {
      addGroup(JavaClientProfile.CLASSIC.clientName(), JavaClientProfile.PLAIN.clientName());
    }
    // One audit each, because an audit starts and stops its clients one at a time.
    for (var type : base.clients().externalClients()) {
      assumeTrue(
          type.launcher(DeliveryAudits.CLIENTS_DIR).isPresent(),
          type.clientName() + " is not installed; run tools/audit/clients/setup");
      // kcat reads its input in blocks of 1 KiB.
      var load =
          type == ExternalClientType.KCAT ? new LoadProfile(8, 1_100) : new LoadProfile(2, 200);
      configs.add(named.withClients(ClientSelection.parse(type.clientName())).withLoad(load));
      addGroup(type.consumerName(), type.clientName());
    }
    for (var config : configs) {
      audits.add(Audit.start(config, new LogbackSource()));
    }
    lab.clusters().ageSource(SwitchoverLab.topics(lab.sourceAdmin()));
    SwitchoverScenario.log("aged the source");
    if (base.clients().externalClients().contains(ExternalClientType.KCAT)) {
      // kcat writes to one partition, so its consumer never commits the others.
      commitLogStart(
          NAMES.resourceName(ExternalClientType.KCAT.consumerName()),
          NAMES.resourceName(ExternalClientType.KCAT.clientName()));
    }
    assertThat(forEachAudit(audit -> audit.warmUp(_ -> {})))
        .as("clients without progress")
        .allMatch(List::isEmpty);
    for (var kind : kinds) {
      var ledger = audits.getFirst().addConsumer(kind.clientName(), JavaClientProfile.IDEMPOTENT);
      consumers.add(
          new PositionedConsumer(kind, ledger, base, NAMES.resourceName(kind.clientName())));
      if (kind == Kind.KIP_848_GROUP) {
        addGroup(kind.clientName(), JavaClientProfile.IDEMPOTENT.clientName());
      }
    }
    await("consumers to read every partition")
        .atMost(JavaClients.TIMEOUT)
        .until(() -> consumers.stream().allMatch(PositionedConsumer::isPositioned));
  }

  /**
   * Returns a configuration in which all producers are idempotent, through scripts in a directory.
   */
  AuditConfig withIdempotence(AuditConfig config, Path dir) throws IOException {
    for (var type : config.clients().externalClients()) {
      var launcher =
          DeliveryAudits.CLIENTS_DIR.toAbsolutePath().resolve("bin").resolve(type.clientName());
      var script = Files.createDirectories(dir.resolve("bin")).resolve(type.clientName());
      Files.writeString(script, "#!/bin/sh\nAUDIT_IDEMPOTENCE=1 exec '" + launcher + "'\n");
      Files.setPosixFilePermissions(script, PosixFilePermissions.fromString("rwx------"));
      idempotent.add(type.clientName());
    }
    return config.withClientsDir(dir);
  }

  private void addGroup(String consumer, String producer) {
    topicsByGroup.put(prefix + NAMES.resourceName(consumer), prefix + NAMES.resourceName(producer));
  }

  /** Commits the log start offsets of a topic on the source. The names are those of clients. */
  private void commitLogStart(String group, String topic) throws Exception {
    var offsets = new HashMap<TopicPartition, OffsetAndMetadata>();
    SwitchoverLab.offsets(lab.sourceAdmin(), List.of(prefix + topic), OffsetSpec.earliest())
        .forEach((partition, offset) -> offsets.put(partition, new OffsetAndMetadata(offset)));
    getResult(lab.sourceAdmin().alterConsumerGroupOffsets(prefix + group, offsets).all());
  }

  /**
   * Waits until the running groups have committed the given offsets. A group that later rereads a
   * record of the warm-up has therefore been reset.
   */
  void awaitCommitted(Map<TopicPartition, Long> offsets) {
    topicsByGroup.forEach(
        (group, topic) ->
            await("commits of " + group)
                .atMost(JavaClients.TIMEOUT)
                .pollDelay(Duration.ZERO)
                .until(
                    () ->
                        getResult(
                            lab.sourceAdmin()
                                .listConsumerGroupOffsets(group)
                                .partitionsToOffsetAndMetadata()),
                    committed ->
                        offsets.entrySet().stream()
                            .filter(end -> end.getKey().topic().equals(topic))
                            .allMatch(
                                end ->
                                    Stream.ofNullable(committed.get(end.getKey()))
                                        .anyMatch(offset -> offset.offset() >= end.getValue()))));
  }

  void beginEvents() {
    audits.forEach(audit -> audit.enterPhase(AuditPhase.EVENT));
  }

  /** Makes the lagging and stopped consumers continue. */
  void releaseConsumers() {
    consumers.forEach(PositionedConsumer::release);
  }

  void rebalance() {
    consumers.forEach(PositionedConsumer::addMember);
    await("a rebalance")
        .atMost(JavaClients.TIMEOUT)
        .until(() -> consumers.stream().allMatch(PositionedConsumer::hasRebalanced));
  }

  /** Waits until every client makes progress. A stall is reported with the other violations. */
  void awaitProgress(String after) throws Exception {
    var _ =
        forEachAudit(
            audit -> {
              try {
                return DeliveryAudits.awaitProgress(audit);
              } catch (ConditionTimeoutException e) {
                violations.add("stalled after " + after + ": " + e.getMessage());
                SwitchoverScenario.log(violations.getLast());
                return Set.of();
              }
            });
    SwitchoverScenario.log("checked the clients' progress after " + after);
  }

  /** Waits for the idempotent producer only, and returns its longest pause since the last call. */
  Duration awaitProducer() {
    var pauses = new ArrayList<>(List.of(takeProducerPause()));
    await("the producer")
        .atMost(JavaClients.TIMEOUT)
        .until(() -> pauses.add(takeProducerPause()) && pauses.getLast().isPositive());
    return Collections.max(pauses);
  }

  private Duration takeProducerPause() {
    var stats =
        audits.getFirst().takeIntervalStats().get(JavaClientProfile.IDEMPOTENT.clientName());
    return Objects.requireNonNull(stats).longestPause();
  }

  void addViolation(String violation) {
    violations.add(violation);
  }

  /**
   * The outcome of a scenario.
   *
   * @param records the number of records in {@link #TOPIC}
   */
  record Result(List<String> violations, long records) {}

  /** Stops the clients, verifies their records and prints the audit's table. */
  Result finish(Disruption disruption) throws Exception {
    releaseConsumers();
    var reports = forEachAudit(Audit::finish);
    var report =
        new AuditReport(
            reports.stream().flatMap(part -> part.clients().stream()).toList(),
            reports.stream().flatMap(part -> part.skipped().stream()).toList(),
            reports.stream().flatMap(part -> part.verificationErrors().stream()).toList());
    var always = Map.of(AuditMetric.CORRUPTED, 0L, AuditMetric.MISPLACED, 0L);
    violations.addAll(
        new AuditThresholds(always, Optional.empty(), 0).evaluate(report).violations());
    long records = 0;
    for (var client : report.clients()) {
      check(client, disruption);
      if (client.client().equals(JavaClientProfile.IDEMPOTENT.clientName())) {
        records = client.total(AuditMetric.CONSUMED);
      }
    }
    SwitchoverScenario.log(
        "\n"
            + String.join(
                "\n", ReportTable.format(report, new AuditVerdict(violations, List.of()))));
    return new Result(List.copyOf(violations), records);
  }

  private void check(ClientReport client, Disruption disruption) {
    var name = client.client();
    var kind =
        Arrays.stream(Kind.values())
            .filter(candidate -> candidate.clientName().equals(name))
            .findFirst();
    boolean assigns = kind.isPresent() && !kind.get().hasGroup();
    // Nothing acknowledges a record with acks=0.
    if (!name.equals("java-acks0")
        && !(name.equals("java-acks1") && disruption == Disruption.LEADER_CHANGES)) {
      requireNone(name, "lost", client.total(AuditMetric.LOST));
    }
    if (idempotent.contains(name) || assigns) {
      requireNone(name, "duplicated", client.total(AuditMetric.DUPLICATED));
    } else if (client.role() == ClientReport.Role.CONSUMER) {
      requireNone(
          name, "was reset and reread", client.count(AuditMetric.DUPLICATED, AuditPhase.WARM_UP));
    }
    if (idempotent.contains(name.replace("-reader", "")) || kind.isPresent()) {
      requireNone(name, "reordered", client.total(AuditMetric.REORDERED));
    }
    if (assigns || (idempotent.contains(name) && disruption != Disruption.CRASHES)) {
      requireNone(name, "exceptions", client.count(AuditMetric.EXCEPTIONS, AuditPhase.EVENT));
    }
    client.phases().values().stream()
        .flatMap(phase -> phase.incidentsByMessage().keySet().stream())
        .filter(FATAL.asPredicate())
        .forEach(message -> violations.add(name + ": " + message));
  }

  private void requireNone(String client, String what, long count) {
    if (count > 0) {
      violations.add("%s: %s %d".formatted(client, what, count));
    }
  }

  private interface AuditTask<T> {
    T run(Audit audit) throws InterruptedException;
  }

  private <T> List<T> forEachAudit(AuditTask<T> task)
      throws InterruptedException, ExecutionException {
    try (var executor = Executors.newCachedThreadPool()) {
      var results = new ArrayList<T>();
      for (var future :
          audits.stream().map(audit -> executor.submit(() -> task.run(audit))).toList()) {
        results.add(future.get());
      }
      return results;
    }
  }

  /** Closes the consumers first, because an audit deletes the topics that they commit to. */
  @Override
  public void close() {
    try (var executor = Executors.newCachedThreadPool()) {
      consumers.forEach(consumer -> executor.execute(consumer::close));
    }
    try (var executor = Executors.newCachedThreadPool()) {
      audits.forEach(audit -> executor.execute(audit::close));
    }
  }
}
