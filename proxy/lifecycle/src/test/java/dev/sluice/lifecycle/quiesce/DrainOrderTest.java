package dev.sluice.lifecycle.quiesce;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.lifecycle.quiesce.ClientDrainOrderEvent.ClientReconnected;
import dev.sluice.lifecycle.quiesce.ClientDrainOrderEvent.ConnectionAdded;
import dev.sluice.lifecycle.quiesce.ClientDrainOrderEvent.ConnectionClosed;
import dev.sluice.lifecycle.quiesce.ClientDrainOrderEvent.DeadlineTightened;
import dev.sluice.lifecycle.quiesce.ClientDrainOrderEvent.TimerExpired;
import dev.sluice.lifecycle.quiesce.ConnectionDrainKey.ClientKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Set;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** Tests that each client's connections are quiesced node by node and before the deadline. */
class DrainOrderTest {

  private static final long NANOS_PER_MS = Duration.ofMillis(1).toNanos();
  private static final long START_DEADLINE = 7_600 * NANOS_PER_MS;
  private static final DrainOrderTimeouts PACING =
      new DrainOrderTimeouts(START_DEADLINE, QuiesceLimits.DEFAULT_RECONNECT_WAIT.toNanos());
  private static final ClientKey CLIENT = new ClientKey("orders", "10.0.0.1");
  private static final List<ConnectionDrainKey> THREE_NODES =
      List.of(key(12, 3), key(11, 1), key(10, 1), key(13, 2));

  private DrainOrder.Result result = DrainOrder.start(0, THREE_NODES, PACING, 42).getFirst();

  @Test
  void shouldQuiesceAllConnectionsToFirstNodeTogether() {
    assertThat(result.toQuiesce()).containsExactly(10L, 11L);
  }

  @Test
  void shouldMoveToNextNodeAfterClientReconnects() {
    handle(new ConnectionClosed(100 * NANOS_PER_MS, 10));
    handle(new ConnectionClosed(110 * NANOS_PER_MS, 11));
    assertThat(result.toQuiesce()).isEmpty();
    handle(new ClientReconnected(120 * NANOS_PER_MS, 1));
    assertThat(result.toQuiesce()).isEmpty();
    advancePastSettleTime(120);
    assertThat(result.toQuiesce()).containsExactly(13L);
    assertThat(result.state().reconnectWaitsExpired()).isZero();
  }

  @Test
  void shouldCountReconnectBeforeLastConnectionCloses() {
    handle(new ConnectionClosed(100 * NANOS_PER_MS, 10));
    handle(new ClientReconnected(105 * NANOS_PER_MS, 1));
    assertThat(result.toQuiesce()).isEmpty();
    handle(new ConnectionClosed(110 * NANOS_PER_MS, 11));
    assertThat(result.toQuiesce()).isEmpty();
    advancePastSettleTime(110);
    assertThat(result.toQuiesce()).containsExactly(13L);
  }

  @Test
  void shouldIgnoreReconnectToOtherNode() {
    handle(new ConnectionClosed(100 * NANOS_PER_MS, 10));
    handle(new ConnectionClosed(110 * NANOS_PER_MS, 11));
    handle(new ClientReconnected(120 * NANOS_PER_MS, 2));
    assertThat(result.toQuiesce()).isEmpty();
  }

  @Test
  void shouldMoveOnAfterReconnectTimeout() {
    handle(new ConnectionClosed(100 * NANOS_PER_MS, 10));
    handle(new ConnectionClosed(100 * NANOS_PER_MS, 11));
    assertThat(result.timerAt()).hasValue(250 * NANOS_PER_MS);
    handle(new TimerExpired(249 * NANOS_PER_MS));
    assertThat(result.toQuiesce()).isEmpty();
    handle(new TimerExpired(250 * NANOS_PER_MS));
    assertThat(result.toQuiesce()).containsExactly(13L);
    assertThat(result.state().reconnectWaitsExpired()).isEqualTo(1);
  }

  @Test
  void shouldLimitEachNodeToItsShareOfTime() {
    assertThat(result.timerAt()).hasValue(START_DEADLINE / 3);
    handle(new TimerExpired(START_DEADLINE / 3));
    assertThat(result.toQuiesce()).containsExactly(13L);
    handle(new TimerExpired(2 * START_DEADLINE / 3 + 1));
    assertThat(result.toQuiesce()).containsExactly(12L);
    assertThat(result.state().isDone()).isTrue();
  }

  @Test
  void shouldSkipClosedConnection() {
    handle(new ConnectionClosed(1, 13));
    handle(new ConnectionClosed(100 * NANOS_PER_MS, 10));
    handle(new ConnectionClosed(100 * NANOS_PER_MS, 11));
    handle(new ClientReconnected(101 * NANOS_PER_MS, 1));
    advancePastSettleTime(101);
    assertThat(result.toQuiesce()).containsExactly(12L);
  }

  @Test
  void shouldNotWaitForReconnectToBootstrap() {
    result =
        DrainOrder.start(0, List.of(key(1, ConnectionDrainKey.BOOTSTRAP), key(2, 1)), PACING, 42)
            .getFirst();
    assertThat(result.toQuiesce()).containsExactly(1L);
    handle(new ConnectionClosed(100 * NANOS_PER_MS, 1));
    assertThat(result.toQuiesce()).containsExactly(2L);
  }

  @Test
  void shouldQuiesceAddedConnectionInNodeOrder() {
    handle(new ConnectionAdded(50 * NANOS_PER_MS, key(14, 2)));
    assertThat(result.toQuiesce()).isEmpty();
    handle(new ConnectionClosed(100 * NANOS_PER_MS, 10));
    handle(new ConnectionClosed(100 * NANOS_PER_MS, 11));
    handle(new ClientReconnected(101 * NANOS_PER_MS, 1));
    advancePastSettleTime(101);
    assertThat(result.toQuiesce()).containsExactly(13L, 14L);
  }

  @Test
  void shouldWaitForReconnectWhenConnectionIsAddedAfterCompletion() {
    result = DrainOrder.start(0, List.of(key(1, 1)), PACING, 42).getFirst();
    assertThat(result.state().isDone()).isTrue();
    handle(new ConnectionAdded(100 * NANOS_PER_MS, key(2, 2)));
    assertThat(result.toQuiesce()).isEmpty();
    assertThat(result.timerAt()).hasValue(250 * NANOS_PER_MS);
    handle(new ConnectionAdded(110 * NANOS_PER_MS, key(3, 3)));
    handle(new TimerExpired(250 * NANOS_PER_MS));
    assertThat(result.toQuiesce()).containsExactly(2L);
    handle(new ConnectionClosed(260 * NANOS_PER_MS, 2));
    handle(new ClientReconnected(270 * NANOS_PER_MS, 2));
    advancePastSettleTime(270);
    assertThat(result.toQuiesce()).containsExactly(3L);
    assertThat(result.state().isDone()).isTrue();
  }

  @Test
  void shouldQuiesceAllRemainingAtDeadline() {
    handle(new DeadlineTightened(5 * NANOS_PER_MS, 4 * NANOS_PER_MS));
    assertThat(result.toQuiesce()).containsExactly(13L, 12L);
    assertThat(result.state().isDone()).isTrue();
  }

  @Test
  void shouldStaggerClientsWithinMaxSpread() {
    var results = DrainOrder.start(0, clients(10_000, 1), PACING, 42);
    var startTimes = new HashSet<Long>();
    for (var clientResult : results) {
      clientResult.timerAt().ifPresent(startTimes::add);
    }
    assertThat(startTimes.size()).isGreaterThan(9_000);
    assertThat(startTimes).allMatch(at -> at <= DrainOrder.MAX_SPREAD.toNanos());
  }

  @Test
  void shouldBeDeterministicForSameSeed() {
    assertThat(DrainOrder.start(0, clients(50, 3), PACING, 7))
        .isEqualTo(DrainOrder.start(0, clients(50, 3).reversed(), PACING, 7));
  }

  @Test
  void shouldStartTenThousandClientsWithinOneSecond() {
    assertThat(simulateDrain(clients(10_000, 1), new SplittableRandom(1), true))
        .isLessThan(1_000 * NANOS_PER_MS);
  }

  @Test
  void shouldQuiesceEveryConnectionOnceByDeadline() {
    for (long seed = 0; seed < 300; seed++) {
      var random = new SplittableRandom(seed);
      var keys = clients(1 + random.nextInt(20), 1 + random.nextInt(6));
      assertThat(simulateDrain(keys, random, random.nextBoolean()))
          .as("seed %d", seed)
          .isLessThanOrEqualTo(START_DEADLINE);
    }
  }

  private record ScheduledEvent(long at, int clientIndex, ClientDrainOrderEvent event)
      implements Comparable<ScheduledEvent> {
    @Override
    public int compareTo(ScheduledEvent other) {
      return Long.compare(at, other.at);
    }
  }

  /**
   * Simulates a drain and returns when the last connection started quiescing. Only cooperative
   * clients always close and reconnect.
   */
  private static long simulateDrain(
      List<ConnectionDrainKey> keys, SplittableRandom random, boolean cooperative) {
    var results = new ArrayList<>(DrainOrder.start(0, keys, PACING, random.nextLong()));
    var queue = new PriorityQueue<ScheduledEvent>();
    var started = new HashSet<Long>();
    long lastStartAt = 0;
    for (int clientIndex = 0; clientIndex < results.size(); clientIndex++) {
      scheduleEvents(results.get(clientIndex), clientIndex, 0, started, queue, random, cooperative);
    }
    while (!queue.isEmpty()) {
      var next = queue.remove();
      var result = DrainOrder.handle(results.get(next.clientIndex()).state(), next.event());
      results.set(next.clientIndex(), result);
      if (scheduleEvents(
          result, next.clientIndex(), next.at(), started, queue, random, cooperative)) {
        lastStartAt = next.at();
      }
    }
    assertThat(started).hasSize(keys.size());
    assertThat(results).allMatch(clientResult -> clientResult.state().isDone());
    return lastStartAt;
  }

  private static boolean scheduleEvents(
      DrainOrder.Result result,
      int clientIndex,
      long at,
      Set<Long> started,
      Queue<ScheduledEvent> queue,
      SplittableRandom random,
      boolean cooperative) {
    result
        .timerAt()
        .ifPresent(
            timerAt ->
                queue.add(new ScheduledEvent(timerAt, clientIndex, new TimerExpired(timerAt))));
    for (long connection : result.toQuiesce()) {
      assertThat(started.add(connection))
          .as("connection %d is quiesced only once", connection)
          .isTrue();
      if (cooperative || random.nextInt(3) > 0) {
        long closeAt = at + random.nextInt(700) * NANOS_PER_MS;
        queue.add(
            new ScheduledEvent(closeAt, clientIndex, new ConnectionClosed(closeAt, connection)));
        long reconnectAt = closeAt + random.nextInt(300) * NANOS_PER_MS;
        int nodeId = (int) (connection % 10);
        queue.add(
            new ScheduledEvent(
                reconnectAt, clientIndex, new ClientReconnected(reconnectAt, nodeId)));
      }
    }
    return !result.toQuiesce().isEmpty();
  }

  private static List<ConnectionDrainKey> clients(int count, int nodes) {
    var keys = new ArrayList<ConnectionDrainKey>();
    for (int client = 0; client < count; client++) {
      for (int nodeId = 0; nodeId < nodes; nodeId++) {
        keys.add(
            new ConnectionDrainKey(
                client * 10L + nodeId, new ClientKey("c" + client, "10.0.0.1"), nodeId));
      }
    }
    return keys;
  }

  private static ConnectionDrainKey key(long connection, int nodeId) {
    return new ConnectionDrainKey(connection, CLIENT, nodeId);
  }

  private void advancePastSettleTime(int sinceMs) {
    assertThat(result.timerAt())
        .hasValue(sinceMs * NANOS_PER_MS + QuiesceLimits.RECONNECT_SETTLE_TIME.toNanos());
    handle(new TimerExpired(result.timerAt().getAsLong()));
  }

  private void handle(ClientDrainOrderEvent event) {
    result = DrainOrder.handle(result.state(), event);
  }
}
