// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import static dev.sluice.roller.runtime.lock.KafkaRollLock.LEASE;
import static dev.sluice.roller.runtime.lock.KafkaRollLock.VALIDITY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.policy.RollPolicy;
import dev.sluice.roller.runtime.ClusterStateSource;
import dev.sluice.roller.runtime.FakeRollCluster;
import dev.sluice.roller.runtime.session.RollRunner;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

class KafkaRollLockTest {
  private static final int SEEDS = 100;
  private static final int STEPS = 1_000;

  private final FakeCluster cluster = new FakeCluster();
  private final List<String> notices = new CopyOnWriteArrayList<>();

  @Test
  void shouldNameHolderUntilItReleasesLock() throws Exception {
    var first = acquire("alice");

    assertThatThrownBy(() -> acquire("bob")).hasMessageContainingAll("alice", "holds the lock");
    first.close();

    assertThat(first.whyNotHeld()).isPresent();
    assertThat(acquire("bob").whyNotHeld()).isEmpty();
  }

  /** An interrupt does not recall a request, so Kafka could apply the renewal after the removal. */
  @Test
  void shouldAwaitRenewalInFlightBeforeReleasingLock() throws Exception {
    var sent = new Semaphore(0);
    var answered = new Semaphore(0);
    var isSlow = new AtomicBoolean();
    List<Runnable> lateWrites = new CopyOnWriteArrayList<>();
    var entries =
        new KafkaRollLock.Entries() {
          @Override
          public long now() throws IOException {
            return cluster.now();
          }

          @Override
          public Map<String, Long> read() {
            return cluster.read();
          }

          @Override
          public void write(String owner, OptionalLong expiry) throws InterruptedException {
            if (isSlow.getAndSet(false)) {
              lateWrites.add(() -> cluster.write(owner, expiry));
              sent.release();
              answered.acquire();
              lateWrites.clear();
            }
            cluster.write(owner, expiry);
          }
        };
    var renewals = new Semaphore(0);
    var lock = new KafkaRollLock(entries, "alice", () -> 0, _ -> renewals.acquire(), notices::add);
    lock.start(notices::add);
    isSlow.set(true);
    renewals.release();
    sent.acquire();

    var closer = Thread.ofPlatform().start(lock::close);
    while (closer.isAlive() && closer.getState() != Thread.State.WAITING) {
      Thread.onSpinWait();
    }
    answered.release();
    closer.join();
    lateWrites.forEach(Runnable::run);

    assertThat(cluster.read()).isEmpty();
  }

  @Test
  void shouldLeaveLockToExpireWhileCommandOutlivesRoller() throws Exception {
    var first = acquire("alice");

    first.keepUntilExpiry();
    first.close();

    assertThatThrownBy(() -> acquire("bob")).isInstanceOf(LockHeldException.class);
  }

  @Test
  void shouldExpireOneLeaseAfterLastRenewal() throws Exception {
    var first = acquire("alice");
    cluster.advance(LEASE.dividedBy(2));
    first.tryRenew();

    cluster.advance(LEASE.minusMillis(1));
    assertThatThrownBy(() -> acquire("bob")).isInstanceOf(LockHeldException.class);
    cluster.advance(Duration.ofMillis(1));

    assertThat(acquire("bob").whyNotHeld()).isEmpty();
    assertThat(first.whyNotHeld()).isPresent();
  }

  /** A delayed removal of a recent entry could delete the lock that its owner has taken again. */
  @Test
  void shouldRemoveEntryOfAnotherRollerOnlyLongAfterItExpired() throws Exception {
    acquire("alice");
    cluster.advance(Duration.ofHours(1));
    var lock = acquire("bob");
    assertThat(cluster.read()).containsKeys("alice", "bob");

    cluster.advance(Duration.ofDays(1));
    lock.tryRenew();
    assertThat(cluster.read()).containsOnlyKeys("bob", "bob/marker");
  }

  @Test
  void shouldLetSameOwnerTakeOverAtOnce() throws Exception {
    acquire("alice");

    assertThat(acquire("alice").whyNotHeld()).isEmpty();
  }

  @Test
  void shouldLeaveEntriesToSuccessorAfterLosingJournal() throws Exception {
    var holdsJournal = new AtomicBoolean(true);
    var entries = new GuardedLockEntries(cluster, holdsJournal::get);
    var replaced = new KafkaRollLock(entries, "alice", () -> 0, cluster::advance, notices::add);
    replaced.tryRenew();
    holdsJournal.set(false);
    acquire("alice");
    var entriesOfSuccessor = cluster.read();

    replaced.tryRenew();
    replaced.close();

    assertThat(cluster.read()).isEqualTo(entriesOfSuccessor).containsKey("alice");
  }

  @Test
  void shouldLapseDuringOutageAndRecoverAfterIt() throws Exception {
    var lock = acquire("alice");
    cluster.available = false;
    lock.tryRenew();
    assertThat(lock.whyNotHeld()).isEmpty();

    cluster.advance(VALIDITY);
    assertThat(lock.whyNotHeld().orElseThrow()).hasMessage("Kafka is down");

    cluster.advance(LEASE);
    cluster.available = true;
    lock.tryRenew();
    assertThat(lock.whyNotHeld()).isPresent();
    renewFor(VALIDITY, lock);
    assertThat(lock.whyNotHeld()).isEmpty();
  }

  @Test
  void shouldRejectNewOwnerAfterEntryOfHolderWasDeleted() throws Exception {
    var first = acquire("alice");

    cluster.deleteAll();

    assertThatThrownBy(() -> acquireWhileRenewing("bob", first::tryRenew))
        .hasMessageContainingAll("alice", "holds the lock", "sluice roll unlock");
    assertThat(notices).filteredOn(notice -> notice.contains("was deleted")).hasSize(1);
    renewFor(VALIDITY.multipliedBy(2), first);
    assertThat(first.whyNotHeld()).isEmpty();
  }

  @Test
  void shouldReportDeletionThatRenewalOverwrites() throws Exception {
    var lock = acquire("alice");

    cluster.deleteBeforeNextWrite = true;
    renewFor(Duration.ofSeconds(2), lock);

    assertThat(notices).filteredOn(notice -> notice.contains("was deleted")).hasSize(1);
    assertThat(lock.whyNotHeld()).isPresent();
  }

  @Test
  void shouldRejectNewOwnerAfterClockJumpedAhead() throws Exception {
    var first = acquire("alice");

    cluster.clockOffset += LEASE.toMillis();

    assertThatThrownBy(() -> acquireWhileRenewing("bob", first::tryRenew))
        .hasMessageContaining("alice");
    renewFor(VALIDITY.multipliedBy(2), first);
    assertThat(first.whyNotHeld()).isEmpty();
  }

  @Test
  void shouldRejectNewOwnerWhileClockKeepsJumping() throws Exception {
    var first = acquire("alice");
    cluster.clockOffset += LEASE.toMillis();

    assertThatThrownBy(
            () ->
                acquireWhileRenewing(
                    "bob",
                    () -> {
                      first.tryRenew();
                      cluster.clockOffset += LEASE.toMillis();
                    }))
        .hasMessageContaining("alice");
  }

  @Test
  void shouldNotHoldLockWhileEntriesKeepBeingDeleted() throws Exception {
    assertThat(acquireWhileRenewing("alice", cluster::deleteAll).whyNotHeld()).isPresent();
  }

  @Test
  void shouldSoonExpireEntryOfRollerThatWasKilledWhileItWaited() throws Exception {
    newLock("alice", cluster::advance).tryRenew();

    cluster.advance(LEASE.dividedBy(4));

    assertThat(acquire("bob").whyNotHeld()).isEmpty();
  }

  /** The roller that lost the lock may be in the middle of a restart. */
  @Test
  void shouldReportLossAndHoldBackNewHolderUntilClosed() throws Exception {
    var first = acquire("alice");
    cluster.advance(LEASE);
    var second = acquire("bob");

    assertThatThrownBy(() -> renewFor(LEASE, first, second)).hasMessageContaining("bob");
    assertThat(first.whyNotHeld()).isPresent();
    assertThat(second.whyNotHeld()).isPresent();

    first.close();
    renewFor(VALIDITY.multipliedBy(2), second);
    assertThat(second.whyNotHeld()).isEmpty();
  }

  @Test
  void shouldReportLossFromBackground() throws Exception {
    var wakeUp = new Semaphore((int) VALIDITY.toSeconds());
    var lost = new CompletableFuture<String>();
    try (var first = newLock("alice", sleepingUntil(wakeUp))) {
      first.start(lost::complete);
      first.awaitAcquisition();
      cluster.advance(LEASE);
      acquire("bob");
      wakeUp.release(60);

      assertThat(lost.get(1, TimeUnit.MINUTES)).contains("lost the lock", "bob");
    }
    assertThat(cluster.read()).containsOnlyKeys("bob", "bob/marker");
  }

  @Test
  @Timeout(60)
  void shouldObserveClusterWhileWaitingForLock() throws Exception {
    var wakeUp = new Semaphore(0);
    // The lock's time stands still until the observation has begun.
    ClusterStateSource observer =
        (history, policy) -> {
          wakeUp.release((int) VALIDITY.toSeconds());
          return new FakeRollCluster().observe(history, policy);
        };
    try (var lock = newLock("alice", sleepingUntil(wakeUp))) {
      lock.start(_ -> {});

      RollRunner.observeWhileAcquiring(lock, observer, RollHistory.EMPTY, RollPolicy.DEFAULT);

      assertThat(lock.whyNotHeld()).isEmpty();
    }
  }

  @Test
  @Timeout(60)
  void shouldRefuseToBeginIfHolderShowsItselfDuringWait() throws Exception {
    var holder = acquire("alice");
    cluster.deleteAll();
    try (var lock = newLock("bob", sleepingWhile(holder::tryRenew))) {
      lock.start(_ -> {});

      assertThatThrownBy(lock::awaitAcquisition).hasMessageContainingAll("alice", "holds the lock");
    }
  }

  @Test
  @Timeout(60)
  void shouldBeginWithoutLockWhileKafkaIsDown() throws Exception {
    cluster.available = false;
    try (var lock = newLock("alice", sleepingUntil(new Semaphore(0)))) {
      lock.start(_ -> {});
      lock.awaitAcquisition();

      assertThat(lock.whyNotHeld().orElseThrow()).hasMessage("Kafka is down");
    }
  }

  @Test
  void shouldReleaseLockThatIsNotRenewed() throws Exception {
    acquire("alice");
    var inspector = new KafkaRollLockInspector(cluster, cluster::advance);
    assertThat(inspector.owners()).containsOnlyKeys("alice");

    assertThat(inspector.release(notices::add)).containsExactly("alice");

    assertThat(inspector.owners()).isEmpty();
    assertThat(acquire("bob").whyNotHeld()).isEmpty();
  }

  @Test
  void shouldNotReleaseLockThatIsRenewed() throws Exception {
    var lock = acquire("alice");
    var inspector = new KafkaRollLockInspector(cluster, sleepingWhile(lock::tryRenew));

    assertThatThrownBy(() -> inspector.release(notices::add))
        .hasMessageContainingAll("alice", "still renewing");

    assertThat(inspector.owners()).containsOnlyKeys("alice");
  }

  @Test
  void shouldNotReleaseLockThatCannotBeRenewedDuringOutage() throws Exception {
    acquire("alice");
    var inspector = new KafkaRollLockInspector(cluster, _ -> cluster.available = false);

    assertThatThrownBy(() -> inspector.release(notices::add)).hasMessage("Kafka is down");

    assertThat(cluster.read()).containsKey("alice");
  }

  @Test
  @Tag("integration")
  void shouldNeverHaveTwoHolders() throws Exception {
    Set<String> holders = new TreeSet<>();
    for (int seed = 0; seed < SEEDS; seed++) {
      holders.addAll(new Interleaving(seed, true).run());
    }
    assertThat(holders).hasSize(3);
  }

  @Test
  @Tag("integration")
  void shouldDetectTwoHoldersIfReadsAreNotOrdered() {
    assertThatThrownBy(
            () -> {
              for (int seed = 0; seed < SEEDS; seed++) {
                new Interleaving(seed, false).run();
              }
            })
        .hasMessageContaining("holders");
  }

  private KafkaRollLock acquire(String owner) throws Exception {
    return acquireWhileRenewing(owner, () -> {});
  }

  private KafkaRollLock acquireWhileRenewing(String owner, Step duringEachSleep) throws Exception {
    var lock = newLock(owner, sleepingWhile(duringEachSleep));
    lock.tryRenew();
    lock.renewUntilHeld();
    return lock;
  }

  private KafkaRollLock newLock(String owner, KafkaRollLock.Sleeper sleeper) {
    return new KafkaRollLock(cluster, owner, cluster::nanos, sleeper, notices::add);
  }

  private KafkaRollLock.Sleeper sleepingUntil(Semaphore wakeUp) {
    return duration -> {
      wakeUp.acquire();
      cluster.advance(duration);
    };
  }

  private KafkaRollLock.Sleeper sleepingWhile(Step step) {
    return duration -> {
      cluster.advance(duration);
      try {
        step.run();
      } catch (LockHeldException e) {
        throw new AssertionError("The holder gave up", e);
      }
    };
  }

  private void renewFor(Duration duration, KafkaRollLock... locks) throws Exception {
    for (long second = 0; second < duration.toSeconds(); second++) {
      cluster.advance(Duration.ofSeconds(1));
      for (var lock : locks) {
        lock.tryRenew();
      }
    }
  }

  private interface Step {
    void run() throws LockHeldException, InterruptedException;
  }

  /** A metadata log and a clock. */
  private static final class FakeCluster implements KafkaRollLock.Entries {
    final List<Map<String, Long>> versions = new ArrayList<>(List.of(Map.of()));
    boolean available = true;
    boolean deleteBeforeNextWrite;
    long clockOffset;
    private long millis;

    void deleteAll() {
      versions.add(Map.of());
    }

    void advance(Duration duration) {
      millis += duration.toMillis();
    }

    long nanos() {
      return TimeUnit.MILLISECONDS.toNanos(millis);
    }

    @Override
    public long now() throws IOException {
      if (!available) {
        throw new IOException("Kafka is down");
      }
      return millis + clockOffset;
    }

    @Override
    public Map<String, Long> read() {
      return versions.getLast();
    }

    @Override
    public void write(String owner, OptionalLong expiry) {
      if (deleteBeforeNextWrite) {
        deleteBeforeNextWrite = false;
        deleteAll();
      }
      var next = new TreeMap<>(read());
      expiry.ifPresentOrElse(value -> next.put(owner, value), () -> next.remove(owner));
      versions.add(next);
    }
  }

  /**
   * Runs three rollers, one request at a time in an order that the seed determines. Reads are
   * stale, writes time out with or without effect, a roller can pause, all entries are deleted, and
   * the cluster's clock jumps.
   */
  private static final class Interleaving {
    private final FakeCluster cluster = new FakeCluster();
    private final Semaphore schedulerTurn = new Semaphore(0);
    private final int seed;
    private final boolean orderedReads;
    private final SplittableRandom random;

    Interleaving(int seed, boolean orderedReads) {
      this.seed = seed;
      this.orderedReads = orderedReads;
      this.random = new SplittableRandom(seed);
    }

    /** Returns the rollers that held the lock at some time. */
    Set<String> run() throws InterruptedException {
      var rollers = List.of(new Roller("alice"), new Roller("bob"), new Roller("carol"));
      var threads = new ArrayList<Thread>();
      Set<String> allHolders = new TreeSet<>();
      try {
        for (Roller roller : rollers) {
          threads.add(Thread.ofVirtual().start(roller::run));
          awaitSchedulerTurn();
        }
        for (int step = 0; step < STEPS; step++) {
          cluster.advance(Duration.ofMillis(1 + random.nextInt(300)));
          switch (random.nextInt(200)) {
            case 0 -> cluster.deleteAll();
            case 1 -> cluster.clockOffset += LEASE.toMillis();
            case 2 -> cluster.clockOffset -= LEASE.toMillis();
            default -> {}
          }
          Roller next = rollers.get(random.nextInt(rollers.size()));
          if (step >= next.pausedUntilStep) {
            next.pausedUntilStep = random.nextInt(60) == 0 ? step + random.nextInt(200) : 0;
            next.turn.release();
            awaitSchedulerTurn();
          }
          var holders =
              rollers.stream()
                  .filter(roller -> roller.lock.whyNotHeld().isEmpty())
                  .map(roller -> roller.owner)
                  .toList();
          assertThat(holders).as("holders with seed %d at step %d", seed, step).hasSizeLessThan(2);
          allHolders.addAll(holders);
        }
      } finally {
        threads.forEach(Thread::interrupt);
      }
      return allHolders;
    }

    private void awaitSchedulerTurn() throws InterruptedException {
      assertThat(schedulerTurn.tryAcquire(1, TimeUnit.MINUTES)).isTrue();
    }

    private final class Roller implements KafkaRollLock.Entries {
      final Semaphore turn = new Semaphore(0);
      final String owner;
      KafkaRollLock lock;
      int pausedUntilStep;

      Roller(String owner) {
        this.owner = owner;
        this.lock = newRun();
      }

      private KafkaRollLock newRun() {
        return new KafkaRollLock(this, owner, cluster::nanos, _ -> awaitTurn(), _ -> {});
      }

      void run() {
        try {
          while (true) {
            try {
              do {
                lock.tryRenew();
              } while (random.nextInt(40) != 0);
            } catch (LockHeldException _) {
              // The run ends.
            }
            lock.close();
            lock = newRun();
          }
        } catch (InterruptedException _) {
          // The interleaving has ended.
        }
      }

      private void awaitTurn() throws InterruptedException {
        schedulerTurn.release();
        turn.acquire();
      }

      @Override
      public long now() throws IOException, InterruptedException {
        awaitTurn();
        return cluster.now();
      }

      @Override
      public Map<String, Long> read() throws InterruptedException {
        awaitTurn();
        int version =
            Math.max(0, cluster.versions.size() - 1 - (orderedReads ? random.nextInt(4) : 100));
        var expiries = new TreeMap<>(cluster.versions.get(version));
        if (!orderedReads) {
          for (String own : List.of(owner, owner + "/marker")) {
            expiries.compute(own, (_, _) -> cluster.read().get(own));
          }
        }
        return expiries;
      }

      @Override
      public void write(String entryOwner, OptionalLong expiry)
          throws IOException, InterruptedException {
        awaitTurn();
        boolean timesOut = random.nextInt(10) == 0;
        if (!timesOut || random.nextBoolean()) {
          cluster.write(entryOwner, expiry);
        }
        if (timesOut) {
          throw new IOException("timed out");
        }
      }
    }
  }
}
