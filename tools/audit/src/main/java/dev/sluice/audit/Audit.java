package dev.sluice.audit;

import dev.sluice.audit.ledger.AuditMetric;
import dev.sluice.audit.ledger.AuditPhase;
import dev.sluice.audit.ledger.AuditReport;
import dev.sluice.audit.ledger.ClientLogCollector;
import dev.sluice.audit.ledger.ClientReport;
import dev.sluice.audit.ledger.IntervalStats;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * Runs Kafka clients under load and verifies the records that they produce and consume.
 *
 * <p>Not thread-safe. Call {@link #start}, {@link #awaitWarm}, {@link #enter}, {@link #finish} and
 * {@link #close} in that order.
 */
public final class Audit implements AutoCloseable {

  private static final Duration CATCH_UP_LIMIT = Duration.ofSeconds(40);

  private final AuditPlan plan;
  private final RunName run;
  private final AuditClients crew;
  private final RunningClients aboard = new RunningClients();
  private final ClientLogCollector log;
  private final LogSource.Tap tap;
  private final List<String> unproven = new ArrayList<>();

  private Audit(AuditPlan plan, RunName run, LogSource logs) throws InterruptedException {
    this.plan = plan;
    this.run = run;
    log = new ClientLogCollector(RunName.PREFIX);
    crew = new AuditClients(plan, run);
    crew.books().forEach(book -> log.register(run.client(book.client()), book.noticed()));
    tap = logs.listen(log);
  }

  /**
   * Creates the topics. Clients are started by {@link #awaitWarm}.
   *
   * @param logs the source of the Java clients' log output
   * @throws IllegalStateException if the topics cannot be created
   */
  public static Audit start(AuditPlan plan, LogSource logs) throws InterruptedException {
    RunName any = RunName.any();
    RunName run = plan.names().map(any::named).orElse(any);
    var audit = new Audit(plan, run, logs);
    try {
      audit.crew.makeTopics();
      return audit;
    } catch (IllegalStateException | InterruptedException e) {
      audit.close();
      throw e;
    }
  }

  /** Returns the selected clients that cannot run, each with the reason. */
  public List<String> skipped() {
    return crew.skipped();
  }

  /**
   * Starts the clients one at a time, ramps up the load and enters the baseline phase.
   *
   * @param told receives a message for each step
   * @return the clients that made no progress within {@link AuditPlan#warmLimit}
   */
  public List<String> awaitWarm(Consumer<String> told) throws InterruptedException {
    List<String> cold =
        new WarmUp(crew.berths(), aboard, plan.load(), WarmUp.Bounds.within(plan.warmLimit()), told)
            .run();
    enter(AuditPhase.BASELINE);
    return cold;
  }

  /** Attributes subsequent records and incidents to the given phase. */
  public void enter(AuditPhase window) {
    crew.books().forEach(book -> book.enter(window));
    log.nobody().enter(window);
  }

  /** Returns the number of records sent by all producers. */
  public long sent() {
    return crew.channels().stream().mapToLong(channel -> channel.written().sent()).sum();
  }

  /** Returns the number of incidents of this type across all clients. */
  public long noticed(AuditMetric measure) {
    return crew.books().stream()
        .mapToLong(
            book ->
                Arrays.stream(AuditPhase.values())
                    .mapToLong(window -> book.noticed().count(measure, window))
                    .sum())
        .sum();
  }

  /** Returns each client's statistics since the previous call. */
  public SortedMap<String, IntervalStats> lap() {
    var laps = new TreeMap<String, IntervalStats>();
    crew.books().forEach(book -> laps.put(book.client(), book.noticed().lap()));
    return laps;
  }

  /** Stops the load, verifies the topics, waits for lagging consumers and returns the report. */
  public AuditReport finish() throws InterruptedException {
    aboard.rest();
    unproven.addAll(
        new TopicVerifier(
                crew.channels(),
                plan.partitions(),
                TopicVerifier.settings(plan.witnessServers(), run, "end"))
            .read());
    Await.await(
        CATCH_UP_LIMIT, () -> crew.readers().stream().allMatch(ConsumerLedger::hasCaughtUp));
    aboard.leave();
    return new AuditReport(reports(), crew.skipped(), unproven);
  }

  /** Stops any remaining clients and deletes the topics. */
  @Override
  public void close() {
    try {
      aboard.leave();
      crew.removeTopics();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } finally {
      tap.close();
    }
  }

  private List<ClientReport> reports() {
    var reports = new ArrayList<ClientReport>();
    crew.channels().forEach(channel -> reports.add(channel.report()));
    crew.readers().forEach(reader -> reports.add(reader.report()));
    return reports;
  }
}
