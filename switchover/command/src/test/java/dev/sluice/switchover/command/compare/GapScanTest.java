package dev.sluice.switchover.command.compare;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Map;
import java.util.function.Supplier;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class GapScanTest {

  @ParameterizedTest
  @ValueSource(ints = {1, 2, 9})
  void shouldFindExactlyTheGapsThatShiftRecords(int batchesPerFetch) throws Exception {
    Supplier<InMemoryLog> log = () -> new InMemoryLog(100, batchesPerFetch);

    assertThat(hasGaps(log.get().append(0, 6))).isFalse();
    assertThat(hasGaps(log.get().append(0, 6).compact(100, 101))).as("before the first").isFalse();
    assertThat(hasGaps(log.get().appendTransaction(0, ControlRecordType.ABORT).append(1, 3)))
        .isFalse();
    assertThat(hasGaps(log.get().append(0, 6).compact(102))).isTrue();
    assertThat(hasGaps(log.get().append(0, 3).appendTransaction(3, ControlRecordType.COMMIT)))
        .isTrue();
    assertThat(hasGaps(log.get().append(0, 6).compact(104).deleteBefore(102))).isTrue();
  }

  private static boolean hasGaps(InMemoryLog log) throws Exception {
    return !GapScan.findTopics(
            log, Map.of(InMemoryLog.PARTITION, new LogRange(100, log.end())), _ -> {})
        .isEmpty();
  }
}
