// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import dev.sluice.audit.client.ClientLogSource;
import dev.sluice.audit.client.jvm.CommittedRecordsReader;
import dev.sluice.audit.config.AuditConfig;
import dev.sluice.audit.config.AuditRunId;
import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.ClientLogCollector;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.ConsumerLedger;
import dev.sluice.audit.ledger.IntervalIncidents;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Runs Kafka clients under load and verifies the records that they produce and consume.
 *
 * <p>Not thread-safe. Call {@link #start}, {@link #warmUp}, {@link #enterPhase}, {@link #finish}
 * and {@link #close} in that order.
 */
public final class Audit implements AutoCloseable {

  /**
   * Exceeds the default {@code session.timeout.ms} of 45 seconds, for which a group waits after a
   * member has failed. Records that are still unread afterwards count as lost.
   */
  private static final Duration CATCH_UP_TIMEOUT = Duration.ofSeconds(75);

  private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(10);

  /** Allows for a proxy that is still starting. */
  private static final Duration CONNECT_RETRY_TIME = Duration.ofSeconds(2);

  private final AuditConfig config;
  private final AuditRunId runId;
  private final AuditClients auditClients;
  private final RunningClients runningClients = new RunningClients();
  private final ClientLogCollector logCollector;
  private final ClientLogSource.Subscription logSubscription;
  private final List<String> verificationErrors = new ArrayList<>();

  private Audit(AuditConfig config, AuditRunId runId, ClientLogSource logSource)
      throws InterruptedException {
    this.config = config;
    this.runId = runId;
    logCollector = new ClientLogCollector(AuditRunId.PREFIX);
    auditClients = new AuditClients(config, runId);
    auditClients
        .ledgers()
        .forEach(
            ledger -> logCollector.register(runId.clientId(ledger.client()), ledger.incidents()));
    logSubscription = logSource.subscribe(logCollector);
  }

  /**
   * Creates the topics. Clients are started by {@link #warmUp}.
   *
   * @param logSource the source of the Java clients' log output
   * @throws IllegalStateException if the cluster is unreachable or the topics cannot be created
   */
  public static Audit start(AuditConfig config, ClientLogSource logSource)
      throws InterruptedException {
    AuditRunId randomId = AuditRunId.random();
    AuditRunId runId = config.namespace().map(randomId::withNamespace).orElse(randomId);
    checkConnectivity(config, runId);
    var audit = new Audit(config, runId, logSource);
    try {
      audit.auditClients.createTopics();
      return audit;
    } catch (IllegalStateException | InterruptedException e) {
      audit.close();
      throw e;
    }
  }

  private static void checkConnectivity(AuditConfig config, AuditRunId runId)
      throws InterruptedException {
    var check = new ConnectivityCheck(runId.clientId("witness-connectivity"), CONNECT_TIMEOUT);
    long deadlineNanos = System.nanoTime() + CONNECT_RETRY_TIME.toNanos();
    for (Optional<String> problem = check.findProblem(config);
        problem.isPresent();
        problem = check.findProblem(config)) {
      if (System.nanoTime() - deadlineNanos >= 0) {
        throw new IllegalStateException(problem.get());
      }
      Thread.sleep(CONNECT_RETRY_TIME.dividedBy(2));
    }
  }

  /** Returns the selected clients that cannot run, each with the reason. */
  public List<String> skipped() {
    return auditClients.skipped();
  }

  /**
   * Starts the clients one at a time, ramps up the load and enters the baseline phase.
   *
   * @param progressListener receives a message for each step
   * @return the clients that made no progress within {@link AuditConfig#warmUpTimeout}
   * @throws IllegalStateException if no record is acknowledged, or a producer cannot succeed
   */
  public List<String> warmUp(Consumer<String> progressListener) throws InterruptedException {
    List<String> stalledClients =
        new WarmUp(
                auditClients.pendingClients(),
                runningClients,
                config.load(),
                WarmUp.Timeouts.withTotal(config.warmUpTimeout()),
                progressListener)
            .run();
    enterPhase(AuditPhase.BASELINE);
    return stalledClients;
  }

  /** Attributes subsequent records and incidents to the given phase. */
  public void enterPhase(AuditPhase phase) {
    auditClients.ledgers().forEach(ledger -> ledger.enterPhase(phase));
    logCollector.unattributed().enterPhase(phase);
  }

  /** Returns the number of records sent by all producers. */
  public long sentCount() {
    return auditClients.producerTopics().stream()
        .mapToLong(producerTopic -> producerTopic.produced().sentCount())
        .sum();
  }

  /** Returns the number of incidents of this type across all clients. */
  public long incidentCount(AuditMetric metric) {
    return auditClients.ledgers().stream()
        .mapToLong(
            ledger ->
                Arrays.stream(AuditPhase.values())
                    .mapToLong(phase -> ledger.incidents().count(metric, phase))
                    .sum())
        .sum();
  }

  /** Returns each client's statistics since the previous call. */
  public SortedMap<String, IntervalIncidents> takeIntervalStats() {
    var statsByClient = new TreeMap<String, IntervalIncidents>();
    auditClients
        .ledgers()
        .forEach(
            ledger -> statsByClient.put(ledger.client(), ledger.incidents().takeIntervalStats()));
    return statsByClient;
  }

  /** Stops the load, verifies the topics, waits for lagging consumers and returns the report. */
  public AuditReport finish() throws InterruptedException {
    runningClients.stopProducing();
    verificationErrors.addAll(
        new CommittedRecordsReader(
                auditClients.producerTopics(),
                config.partitions(),
                CommittedRecordsReader.consumerConfigs(config, runId, "end"))
            .verify());
    Await.until(
        CATCH_UP_TIMEOUT,
        () -> auditClients.consumers().stream().allMatch(ConsumerLedger::hasCaughtUp));
    runningClients.close();
    return new AuditReport(reports(), auditClients.skipped(), verificationErrors);
  }

  /** Stops any remaining clients and deletes the topics and groups. */
  @Override
  public void close() {
    try {
      runningClients.close();
      auditClients.deleteTopicsAndGroups();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      logSubscription.close();
    }
  }

  private List<ClientReport> reports() {
    var reports = new ArrayList<ClientReport>();
    auditClients.producerTopics().forEach(producerTopic -> reports.add(producerTopic.report()));
    auditClients.consumers().forEach(consumer -> reports.add(consumer.report()));
    return reports;
  }
}
