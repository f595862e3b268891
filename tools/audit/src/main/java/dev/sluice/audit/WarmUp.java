// SPDX-License-Identifier: Apache-2.0
package dev.sluice.audit;

import dev.sluice.audit.config.JavaClientProfile;
import dev.sluice.audit.config.LoadProfile;
import dev.sluice.audit.ledger.ClientLedger;
import dev.sluice.audit.ledger.ProducerLedger;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Starts clients one at a time and raises the rate in steps. Starting all clients at full rate
 * causes request timeouts on small machines with freshly started brokers.
 */
public final class WarmUp {

  /**
   * The time limits of a warm-up.
   *
   * @param clientStart the wait for a client's first progress before starting the next
   * @param step the wait for all clients to sustain a rate
   * @param stablePeriod how long a rate must be sustained
   * @param total the limit for the entire warm-up
   */
  record Timeouts(Duration clientStart, Duration step, Duration stablePeriod, Duration total) {

    static Timeouts withTotal(Duration total) {
      return new Timeouts(
          Duration.ofSeconds(10), Duration.ofSeconds(30), Duration.ofSeconds(1), total);
    }
  }

  /** The divisor of the full rate in each step. */
  private static final List<Integer> RATE_DIVISORS = List.of(4, 2, 1);

  /**
   * How much a producer's backlog may grow in one step, in seconds of records. A larger backlog can
   * outlast the producer's request timeout, which causes duplicates without idempotence.
   */
  private static final int MAX_BACKLOG_GROWTH_SECONDS = 3;

  private final List<ClientDefinition> pendingClients;
  private final RunningClients runningClients;
  private final int fullRate;
  private final Timeouts timeouts;
  private final long deadlineNanos;
  private final Consumer<String> progressListener;

  /**
   * Creates a warm-up.
   *
   * @param pendingClients the clients in start order, with each producer before its consumers
   * @param progressListener receives a message for each step
   */
  WarmUp(
      List<ClientDefinition> pendingClients,
      RunningClients runningClients,
      LoadProfile load,
      Timeouts timeouts,
      Consumer<String> progressListener) {
    this.pendingClients = pendingClients;
    this.runningClients = runningClients;
    fullRate = load.recordsPerSecond();
    this.progressListener = progressListener;
    this.timeouts = timeouts;
    deadlineNanos = System.nanoTime() + timeouts.total().toNanos();
  }

  /**
   * Runs the warm-up and returns the clients that made no progress.
   *
   * @throws IllegalStateException if no record is acknowledged, or a client cannot succeed
   */
  List<String> run() throws InterruptedException {
    startClients();
    await(timeouts.step(), () -> stalledClients().isEmpty());
    checkPermissions();
    rampUp();
    return stalledClients();
  }

  /**
   * Fails if a client, such as a consumer without a group ACL, is stalled for lack of permission.
   */
  private void checkPermissions() {
    for (ClientDefinition client : pendingClients) {
      ClientLedger ledger = client.ledger();
      Optional<String> denial = StallCause.AUTHORIZATION.findIn(ledger);
      if (!ledger.incidents().hasProgressed() && denial.isPresent()) {
        throw new IllegalStateException(
            "%s made no progress: %s.".formatted(ledger.client(), denial.get()));
      }
    }
  }

  /** Ramps up to the full rate or falls back, because overload would invalidate the audit. */
  private void rampUp() throws InterruptedException {
    var lowerRates = new ArrayDeque<>(List.of(LoadProfile.initialRate(fullRate)));
    for (int divisor : RATE_DIVISORS) {
      int nextRate = rate(fullRate, divisor);
      if (!sustains(nextRate)) {
        fallBack(nextRate, lowerRates);
        return;
      }
      lowerRates.push(nextRate);
    }
  }

  /**
   * Tries the lower rates, highest first. A rate that was sustained earlier may be too high for the
   * clients to clear their backlog.
   */
  private void fallBack(int failedRate, Iterable<Integer> lowerRates) throws InterruptedException {
    int previousRate = failedRate;
    for (int rate : lowerRates) {
      progressListener.accept(
          "falling back to %d records/s because clients cannot sustain %d"
              .formatted(rate, previousRate));
      if (sustains(rate)) {
        return;
      }
      previousRate = rate;
    }
  }

  private boolean sustains(int rate) throws InterruptedException {
    return tryRate(rate) || overloadedClients(rate).isEmpty();
  }

  private void startClients() throws InterruptedException {
    int started = 0;
    for (ClientDefinition pendingClient : pendingClients) {
      runningClients.start(pendingClient);
      boolean progressed =
          await(timeouts.clientStart(), () -> pendingClient.ledger().incidents().hasProgressed());
      progressListener.accept(
          "%d of %d started: %s%s"
              .formatted(
                  ++started,
                  pendingClients.size(),
                  pendingClient.ledger().client(),
                  progressed ? "" : ", no progress yet"));
      if (!progressed && pendingClient.ledger() instanceof ProducerLedger producer) {
        checkStalledProducer(producer);
      }
    }
  }

  /** Fails if the cause is known, or if after one more wait no broker has acknowledged a record. */
  private void checkStalledProducer(ProducerLedger producer) throws InterruptedException {
    BooleanSupplier working = () -> producer.incidents().hasProgressed() || isAnyAcknowledged();
    await(timeouts.step(), () -> working.getAsBoolean() || StallCause.find(producer).isPresent());
    var cause = StallCause.find(producer);
    if (!producer.incidents().hasProgressed() && (cause.isPresent() || !working.getAsBoolean())) {
      throw new IllegalStateException(
          "No record of %s was acknowledged: %s."
              .formatted(producer.client(), cause.orElse(StallCause.describeUnknown(producer))));
    }
  }

  /** Ignores the {@code acks=0} producer, whose records count as soon as they are written. */
  private boolean isAnyAcknowledged() {
    return !clientNames(
            ledger ->
                ledger instanceof ProducerLedger
                    && ledger.incidents().hasProgressed()
                    && !ledger.client().equals(JavaClientProfile.ACKS0.clientName()))
        .isEmpty();
  }

  /** Sets the rate and returns whether all clients sustained it. */
  private boolean tryRate(int rate) throws InterruptedException {
    long maxBacklog = maxProducerLag() + (long) MAX_BACKLOG_GROWTH_SECONDS * rate;
    BooleanSupplier overloaded = () -> maxProducerLag() > maxBacklog;
    BooleanSupplier isStable = stabilityCondition(rate);
    runningClients.setRate(rate);
    boolean stable =
        await(timeouts.step(), () -> isStable.getAsBoolean() || overloaded.getAsBoolean())
            && laggingClients(rate).isEmpty();
    List<String> laggingClients = laggingClients(rate);
    String problem =
        laggingClients.isEmpty() ? "not stable" : "lagging: " + String.join(", ", laggingClients);
    progressListener.accept(
        "%d records/s per producer: %s".formatted(rate, stable ? "stable" : problem));
    return stable;
  }

  /**
   * Becomes true once no client has lagged by more than a second of records for the stable period.
   */
  private BooleanSupplier stabilityCondition(int rate) {
    return new BooleanSupplier() {
      private long stableSinceNanos = System.nanoTime();

      @Override
      public boolean getAsBoolean() {
        long now = System.nanoTime();
        if (!laggingClients(rate).isEmpty()) {
          stableSinceNanos = now;
        }
        return now - stableSinceNanos >= timeouts.stablePeriod().toNanos();
      }
    };
  }

  /** Excludes producers that never made progress, since a lower rate would not help them. */
  private long maxProducerLag() {
    return pendingClients.stream()
        .map(ClientDefinition::ledger)
        .filter(ledger -> ledger instanceof ProducerLedger && ledger.incidents().hasProgressed())
        .mapToLong(ClientLedger::lag)
        .max()
        .orElse(0);
  }

  private List<String> stalledClients() {
    return clientNames(ledger -> !ledger.incidents().hasProgressed());
  }

  /** Excludes clients that never made progress, since a lower rate would not help them. */
  private List<String> overloadedClients(int rate) {
    return clientNames(ledger -> ledger.incidents().hasProgressed() && ledger.lag() > rate);
  }

  /** Includes clients without progress, which have little lag if they are blocked from sending. */
  private List<String> laggingClients(int maxLag) {
    return clientNames(ledger -> !ledger.incidents().hasProgressed() || ledger.lag() > maxLag);
  }

  private List<String> clientNames(Predicate<ClientLedger> filter) {
    return pendingClients.stream()
        .map(ClientDefinition::ledger)
        .filter(filter)
        .map(ClientLedger::client)
        .toList();
  }

  private boolean await(Duration timeout, BooleanSupplier condition) throws InterruptedException {
    var remaining = Duration.ofNanos(Math.max(0, deadlineNanos - System.nanoTime()));
    return Await.until(timeout.compareTo(remaining) < 0 ? timeout : remaining, condition);
  }

  private static int rate(int fullRate, int divisor) {
    return Math.max(1, fullRate / divisor);
  }
}
