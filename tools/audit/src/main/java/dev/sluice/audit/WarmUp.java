package dev.sluice.audit;

import java.time.Duration;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Starts clients one at a time and raises the rate in steps. Starting all clients at full rate
 * causes request timeouts on small machines with freshly started brokers.
 */
final class WarmUp {

  /**
   * The time limits of a warm-up.
   *
   * @param boarding the wait for a client's first progress before starting the next
   * @param step the wait for all clients to sustain a rate
   * @param calm how long a rate must be sustained
   * @param whole the limit for the entire warm-up
   */
  record Bounds(Duration boarding, Duration step, Duration calm, Duration whole) {

    static Bounds within(Duration whole) {
      return new Bounds(
          Duration.ofSeconds(10), Duration.ofSeconds(30), Duration.ofSeconds(1), whole);
    }
  }

  private static final int ABOARD = 10;

  /** The divisor of the full rate in each step. */
  private static final List<Integer> STEPS = List.of(4, 2, 1);

  private final List<PendingClient> berths;
  private final RunningClients aboard;
  private final int fullRate;
  private final Bounds bounds;
  private final long endNanos;
  private final Consumer<String> told;

  /**
   * Creates a warm-up.
   *
   * @param berths the clients in start order, with each producer before its consumers
   * @param told receives a message for each step
   */
  WarmUp(
      List<PendingClient> berths,
      RunningClients aboard,
      LoadProfile load,
      Bounds bounds,
      Consumer<String> told) {
    this.berths = berths;
    this.aboard = aboard;
    fullRate = load.recordsPerSecond();
    this.told = told;
    this.bounds = bounds;
    endNanos = System.nanoTime() + bounds.whole().toNanos();
  }

  static int firstRate(int fullRate) {
    return rate(fullRate, ABOARD);
  }

  /** Runs the warm-up and returns the clients that made no progress. */
  List<String> run() throws InterruptedException {
    board();
    await(bounds.step(), () -> cold().isEmpty());
    raise();
    return cold();
  }

  /**
   * Ramps up to the full rate or falls back to the last sustained one, because overload would
   * invalidate the audit.
   */
  private void raise() throws InterruptedException {
    int carried = firstRate(fullRate);
    for (int divisor : STEPS) {
      int next = rate(fullRate, divisor);
      boolean carriedToo = step(next) || overtaxed(next).isEmpty();
      if (!carriedToo) {
        told.accept("back to %d, since %d is not carried here".formatted(carried, next));
        step(carried);
        return;
      }
      carried = next;
    }
  }

  private void board() throws InterruptedException {
    int number = 0;
    for (PendingClient berth : berths) {
      aboard.board(berth);
      boolean moves = await(bounds.boarding(), () -> berth.book().noticed().hasProgressed());
      told.accept(
          "%d of %d aboard: %s%s"
              .formatted(
                  ++number,
                  berths.size(),
                  berth.book().client(),
                  moves ? "" : ", without progress yet"));
    }
  }

  /** Sets the rate and returns whether all clients sustained it. */
  private boolean step(int rate) throws InterruptedException {
    aboard.keepTo(rate);
    boolean calm = await(bounds.step(), calm(rate));
    List<String> behind = behind(rate);
    String found =
        behind.isEmpty() ? "kept up with too briefly" : "behind are " + String.join(", ", behind);
    told.accept("%d records a second each: %s".formatted(rate, calm ? "all keep up" : found));
    return calm;
  }

  /**
   * Becomes true once no client has lagged by more than a second of records for the stable period.
   */
  private BooleanSupplier calm(int rate) {
    return new BooleanSupplier() {
      private long since = System.nanoTime();

      @Override
      public boolean getAsBoolean() {
        long now = System.nanoTime();
        if (!behind(rate).isEmpty()) {
          since = now;
        }
        return now - since >= bounds.calm().toNanos();
      }
    };
  }

  private List<String> cold() {
    return named(book -> !book.noticed().hasProgressed());
  }

  /** Excludes clients that never made progress, since a lower rate would not help them. */
  private List<String> overtaxed(int rate) {
    return named(book -> book.noticed().hasProgressed() && book.behind() > rate);
  }

  private List<String> behind(int records) {
    return named(book -> book.behind() > records);
  }

  private List<String> named(Predicate<ClientLedger> which) {
    return berths.stream()
        .map(PendingClient::book)
        .filter(which)
        .map(ClientLedger::client)
        .toList();
  }

  private boolean await(Duration limit, BooleanSupplier condition) throws InterruptedException {
    var left = Duration.ofNanos(Math.max(0, endNanos - System.nanoTime()));
    return Await.await(limit.compareTo(left) < 0 ? limit : left, condition);
  }

  private static int rate(int fullRate, int divisor) {
    return Math.max(1, fullRate / divisor);
  }
}
