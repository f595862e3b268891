// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.memory;

import static dev.sluice.proxy.runtime.memory.MemoryPurpose.REQUEST;
import static dev.sluice.proxy.runtime.memory.MemoryPurpose.RESPONSE;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;

class MemoryBudgetTest {

  /** Leaves 800 bytes for budgets, and 200 for each overflow pool. */
  private final MemoryManager manager = new MemoryManager(1_600);

  private final MemoryBudget first = manager.register(OptionalLong.empty());
  private final MemoryBudget second = manager.register(OptionalLong.empty());

  @Test
  void shouldDivideWhatConfiguredBudgetsLeave() {
    assertThat(first.limit()).isEqualTo(400);

    var third = manager.register(OptionalLong.of(200));
    assertThat(List.of(first.limit(), second.limit(), third.limit()))
        .containsExactly(300L, 300L, 200L);

    manager.reconfigure(third, OptionalLong.of(10_000));
    assertThat(first.limit()).isEqualTo(50);

    manager.deregister(third);
    assertThat(first.limit()).isEqualTo(400);
  }

  @Test
  void shouldLowerUnsentBytesLimitAsSocketsOpen() {
    var budget = manager.register(OptionalLong.of(128 << 20));

    budget.addSockets(8);
    assertThat(budget.unsentBytesLimit()).isZero();
    budget.addSockets(92);
    assertThat(budget.unsentBytesLimit()).isEqualTo(256 << 10);
    budget.addSockets(3_900);
    assertThat(budget.unsentBytesLimit()).isEqualTo(64 << 10);
    budget.addSockets(-4_000);
    assertThat(budget.unsentBytesLimit()).isZero();
  }

  @Test
  void shouldGrantInOrderWithoutDelayingOtherPurposesOrBudgets() {
    var held = first.reserve(REQUEST, 60);
    var large = first.reserve(REQUEST, 100);
    var small = first.reserve(REQUEST, 1);
    assertThat(List.of(large, small)).noneMatch(MemoryReservation::isHeld);
    assertThat(first.reserve(RESPONSE, 100).isHeld()).isTrue();
    assertThat(second.reserve(REQUEST, 100).isHeld()).isTrue();

    held.release();
    assertThat(large.whenGranted()).isCompleted();
    assertThat(small.isHeld()).isFalse();

    large.resize(99);
    assertThat(small.whenGranted()).isCompleted();
  }

  @Test
  void shouldNotLetOneBudgetDelayAnotherInOverflowPool() {
    var held = first.reserve(REQUEST, 1_000);
    var queued = first.reserve(REQUEST, 101);
    var other = second.reserve(REQUEST, 1_000);

    assertThat(List.of(held, other, first.reserve(REQUEST, 100)))
        .allMatch(MemoryReservation::isHeld);
    assertThat(queued.isHeld()).isFalse();
    assertThat(held.isBlockingOthers(System.nanoTime(), -1)).isTrue();
    assertThat(other.isBlockingOthers(System.nanoTime(), -1)).isFalse();
  }

  @Test
  void shouldTakeTurnsWhenSeveralBudgetsFillOverflowPool() {
    var third = manager.register(OptionalLong.empty());
    var held = first.reserve(REQUEST, 1_000);
    var queued = List.of(first.reserve(REQUEST, 1_000), first.reserve(REQUEST, 1_000));
    var other = second.reserve(REQUEST, 1_000);
    var last = third.reserve(REQUEST, 1_000);
    assertThat(last.isHeld()).isFalse();
    assertThat(other.isBlockingOthers(System.nanoTime(), -1)).isTrue();

    held.release();
    queued.getFirst().release();

    assertThat(last.isHeld()).isTrue();
    assertThat(queued.getLast().isHeld()).isFalse();
  }

  @Test
  void shouldGrantWaitersWhenLimitIsRaisedOrEarlierWaiterLeaves() {
    var _ = first.reserve(REQUEST, 60);
    var leaving = first.reserve(REQUEST, 100);
    var small = first.reserve(REQUEST, 40);
    var last = first.reserve(REQUEST, 100);

    leaving.release();
    assertThat(leaving.whenGranted()).isCancelled();
    assertThat(small.isHeld()).isTrue();

    manager.reconfigure(first, OptionalLong.of(800));
    assertThat(last.isHeld()).isTrue();
  }

  @Test
  void shouldStayWithinCapacityAndGrantEveryReservationInRandomSchedules() {
    for (int seed = 0; seed < 200; seed++) {
      var random = new Random(seed);
      var open = new ArrayList<MemoryReservation>();
      for (int step = 0; step < 200; step++) {
        if (open.isEmpty() || random.nextInt(5) < 3) {
          open.add(
              (random.nextBoolean() ? first : second).reserve(REQUEST, random.nextInt(1, 300)));
        } else {
          open.remove(random.nextInt(open.size())).release();
        }
        var held = open.stream().filter(MemoryReservation::isHeld).toList();
        var overflow = held.stream().filter(next -> next.bytes() > 100).toList();
        long borrowed = overflow.stream().mapToLong(MemoryReservation::bytes).sum();
        assertThat(overflow)
            .as("seed %d", seed)
            .map(MemoryReservation::budget)
            .doesNotHaveDuplicates();
        assertThat(first.usedBytes() + second.usedBytes() - borrowed).isBetween(0L, 200L);
      }
      while (!open.isEmpty()) {
        var next = open.stream().filter(MemoryReservation::isHeld).findFirst();
        assertThat(next).as("a reservation that can finish, with seed %d", seed).isPresent();
        open.remove(next.orElseThrow());
        next.orElseThrow().release();
      }
      assertThat(first.usedBytes() + second.usedBytes()).isZero();
    }
  }
}
