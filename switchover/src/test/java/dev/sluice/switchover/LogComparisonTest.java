package dev.sluice.switchover;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.switchover.LogComparison.Hint;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.internals.RecordHeader;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

class LogComparisonTest {

  private static final long START = 1_000;

  private final InMemoryLog source = new InMemoryLog(START, 3);
  private final InMemoryLog target = new InMemoryLog(0, 5);

  private LogComparison comparison = withMaxLag(Duration.ZERO);
  private boolean compacted;

  @Test
  void shouldFindDeltaOfEqualLogs() throws Exception {
    source.append(0, 20);
    target.append(0, 20);

    var cursor = findDelta();

    assertEqual(cursor, START);
    assertThat(cursor.matched()).isEqualTo(20);
    assertThat(comparison.findUncompared()).isEmpty();
  }

  @Test
  void shouldFindDeltaOfEmptyPartition() throws Exception {
    assertEqual(findDelta(), START);
  }

  @ParameterizedTest
  @CsvSource({"7, 0", "0, 7", "7, 12", "12, 7", "20, 0", "20, 20"})
  void shouldFindDeltaAfterRetention(int deletedOnSource, int deletedOnTarget) throws Exception {
    source.append(0, 20).deleteBefore(START + deletedOnSource);
    target.append(0, 20).deleteBefore(deletedOnTarget);

    assertEqual(findDelta(), START);
  }

  @Test
  void shouldContinueAfterRetentionDuringComparison() throws Exception {
    source.append(0, 20).beforeFetch(() -> source.deleteBefore(START + 9));
    target.append(0, 20);

    assertEqual(findDelta(), START);
  }

  @ParameterizedTest
  @ValueSource(ints = {4, 100})
  void shouldFindDeltaOfIdenticalRecords(int recordsPerMillisecond) throws Exception {
    for (int i = 0; i < 20; i++) {
      var record = new SimpleRecord(1_000L + i / recordsPerMillisecond, new byte[1]);
      source.append(record);
      target.append(record);
    }
    source.deleteBefore(START + 6);

    assertEqual(findDelta(), START);
  }

  @Test
  void shouldWaitForRunningMirror() throws Exception {
    comparison = withMaxLag(Duration.ofDays(1));
    var produced = new AtomicInteger(20);
    var mirrored = new AtomicInteger();
    source
        .append(0, 20)
        .beforeFetch(() -> source.append(InMemoryLog.record(produced.getAndIncrement())));
    target.beforeFetch(() -> target.append(InMemoryLog.record(mirrored.getAndIncrement())));

    assertEqual(findDelta(), START);
    assertThat(comparison.findUncompared()).containsExactly(InMemoryLog.PARTITION);
  }

  @Test
  void shouldRefuseMirrorThatStaysBehind() throws Exception {
    source.append(0, 20);
    target.append(0, 15);

    assertThat(findDelta().problem().orElseThrow())
        .contains("orders-0", "offsets 1015 to 1019", "behind");
  }

  /** A position of -1 has no fault. Both faults together leave the ends as they should be. */
  @Test
  void shouldRefuseDuplicateOrMissingRecordAtEveryPosition() throws Exception {
    for (int duplicate = -1; duplicate < 8; duplicate++) {
      for (int missing = -1; missing < 8; missing++) {
        var copy = new InMemoryLog(0, 5);
        for (int i = 0; i < 8; i++) {
          copy.append(i, i == missing ? i : i + 1).append(i, i == duplicate ? i + 1 : i);
        }
        comparison =
            new LogComparison(new InMemoryLog(START, 3).append(0, 8), copy, Duration.ZERO, _ -> {});
        // A second copy of the first record is like a record that the source has deleted.
        boolean intact = duplicate == missing || (duplicate == 0 && missing < 0);

        assertThat(findDelta().problem().isEmpty())
            .as("duplicate %d, missing %d", duplicate, missing)
            .isEqualTo(intact);
      }
    }
  }

  @Test
  void shouldRefuseMirrorThatStartedAgainFromBeginning() throws Exception {
    source.append(0, 20);
    target.append(0, 10).append(0, 20);

    assertThat(findDelta().problem().orElseThrow())
        .contains("offset 1010 of the source and offset 10 of the target");
  }

  @Test
  void shouldRefuseNegativeDelta() throws Exception {
    source.append(0, 5);
    IntStream.rangeClosed(0, (int) START).forEach(_ -> target.append(InMemoryLog.record(-1)));
    target.append(0, 5);

    assertThat(findDelta().problem().orElseThrow()).contains("negative delta of -1");
  }

  static Stream<SimpleRecord> variants() {
    var original = InMemoryLog.record(3);
    return Stream.of(
        new SimpleRecord(original.timestamp() + 1, original.key(), original.value()),
        new SimpleRecord(original.timestamp(), null, original.value()),
        new SimpleRecord(original.timestamp(), original.key(), ByteBuffer.allocate(2)),
        new SimpleRecord(
            original.timestamp(),
            original.key(),
            original.value(),
            new Header[] {new RecordHeader("h", new byte[0])}));
  }

  @ParameterizedTest
  @MethodSource("variants")
  void shouldCompareEveryPartOfRecord(SimpleRecord variant) throws Exception {
    source.append(0, 6);
    target.append(0, 3).append(variant).append(4, 6);

    assertThat(findDelta().problem().orElseThrow()).contains("differs between offset 1003");
  }

  @Test
  void shouldRefuseFaultsAfterPlan() throws Exception {
    source.append(0, 20);
    target.append(0, 13).append(12, 15).append(16, 20);

    comparison.resume(
        Map.of(InMemoryLog.PARTITION, new Hint(false, OptionalLong.of(START), START + 10)));
    comparison.catchUp();

    assertThat(cursor().problem().orElseThrow()).contains("differs between offset 1013");
  }

  @Test
  void shouldRefuseDuplicateAtEndWhileCatchingUp() throws Exception {
    source.append(0, 5);
    target.append(0, 5);
    assertEqual(findDelta(), START);

    target.append(4, 5);

    assertThat(comparison.findUncompared()).isNotEmpty();
    comparison.catchUp();
    assertThat(cursor().problem().orElseThrow()).contains("1 more offsets on the target");
  }

  @Test
  void shouldCompareFromGivenTimeOrOldestCommit() throws Exception {
    source.append(0, 20);
    target.append(0, 5).append(4, 20);

    assertEqual(findDelta(1_010, Long.MAX_VALUE), START - 1);
    comparison = withMaxLag(Duration.ZERO);
    assertThat(findDelta(1_010, START + 2).problem()).isPresent();
  }

  @Test
  void shouldCountTransactionMarkersAndAbortedRecordsAsGaps() throws Exception {
    source
        .appendTransaction(0, ControlRecordType.COMMIT)
        .appendTransaction(1, ControlRecordType.ABORT)
        .appendTransaction(2, ControlRecordType.ABORT)
        .appendTransaction(3, ControlRecordType.COMMIT);
    target.append(0, 1).append(3, 4);

    var cursor = findDelta();

    assertThat(cursor.problem()).isEmpty();
    assertThat(cursor.delta()).isEqualTo(START + 6);
    assertThat(cursor.isShifted()).isTrue();
    assertThat(comparison.findUncompared()).isEmpty();
  }

  @Test
  void shouldNotLetGapHideDuplicate() throws Exception {
    source.append(0, 3).appendTransaction(3, ControlRecordType.COMMIT).append(4, 8);
    target.append(0, 4).append(3, 8);

    assertThat(findDelta().problem()).isPresent();
  }

  @Test
  void shouldRefuseTransactionMarkersOnTarget() throws Exception {
    source.append(0, 6);
    target.append(0, 2).appendTransaction(2, ControlRecordType.COMMIT).append(3, 6);

    assertThat(findDelta().problem().orElseThrow()).contains("exactly-once");
  }

  @Test
  void shouldKeepOffsetsOfLogsThatWereCompactedAfterMirroring() throws Exception {
    compacted = true;
    source.append(0, 20).compact(START, START + 3, START + 4, START + 9);
    target.append(0, 20).compact(1, 4, 5, 12);

    assertEqual(findDelta(), START);
  }

  @Test
  void shouldUseLastDeltaOfLogThatWasCompactedBeforeMirroring() throws Exception {
    compacted = true;
    source.append(0, 20).compact(START + 3, START + 4, START + 9, START + 15);
    target.append(0, 3).append(5, 9).append(10, 20);

    var cursor = findDelta();

    assertThat(cursor.problem()).isEmpty();
    assertThat(cursor.delta()).isEqualTo(START + 3);
    assertThat(cursor.isShifted()).isTrue();
  }

  private LogComparison withMaxLag(Duration maxLag) {
    return new LogComparison(source, target, maxLag, _ -> {});
  }

  private LogCursor findDelta() throws Exception {
    return findDelta(0, Long.MAX_VALUE);
  }

  private LogCursor findDelta(long sinceMs, long oldestCommit) throws Exception {
    comparison.findDeltas(
        Map.of(InMemoryLog.PARTITION, new Hint(compacted, OptionalLong.empty(), oldestCommit)),
        sinceMs);
    return cursor();
  }

  private LogCursor cursor() {
    return requireNonNull(comparison.cursors().get(InMemoryLog.PARTITION));
  }

  private static void assertEqual(LogCursor cursor, long delta) {
    assertThat(cursor.problem()).isEmpty();
    assertThat(cursor.delta()).isEqualTo(delta);
    assertThat(cursor.isShifted()).isFalse();
  }
}
