package dev.sluice.switchover.command.compare;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.switchover.command.check.Refusals;
import dev.sluice.switchover.command.compare.LogCursor.Hint;
import dev.sluice.switchover.protocol.map.ProducerTable;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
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
    assertThat(uncompared()).isEmpty();
  }

  @Test
  void shouldFindDeltaOfEmptyPartition() throws Exception {
    assertEqual(findDelta(), START);
  }

  @ParameterizedTest
  @CsvSource({"7, 0", "12, 7", "20, 0", "20, 20"})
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
    assertThat(uncompared()).hasSize(1);
  }

  @Test
  void shouldRefuseMirrorThatStaysBehind() throws Exception {
    source.append(0, 20);
    target.append(0, 15);

    assertThat(findDelta().problem().orElseThrow())
        .contains("orders-0", "from offset 1015", "still copying");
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
  void shouldRefuseRecordsThatOnlyTargetHasDeleted() throws Exception {
    source.append(0, 110);
    target.append(0, 110).deleteBefore(100);

    assertThat(findDelta().problem().orElseThrow()).contains("lacks the source's record");
  }

  @Test
  void shouldRefuseDeletionOnTargetAfterComparison() throws Exception {
    source.append(0, 20);
    target.append(0, 20);
    assertEqual(findDelta(), START);

    target.deleteBefore(3);

    assertThat(Refusals.ofStarts(comparison.readBounds()))
        .singleElement()
        .asString()
        .contains("from offset 1000");
  }

  @Test
  void shouldBlameMirrorForDuplicatesInLogThatStartsAtZero() throws Exception {
    target.append(0, 10).append(7, 20);
    comparison =
        new LogComparison(new InMemoryLog(0, 3).append(0, 20), target, Duration.ZERO, _ -> {});

    assertThat(findDelta().problem().orElseThrow()).contains("the mirror has duplicated");
  }

  @Test
  void shouldRefuseKeyWhoseTombstoneWasNotCopied() throws Exception {
    compacted = true;
    source.append(0, 6).compact(START + 2, START + 4);
    target.append(0, 4).append(5, 6);

    assertThat(findDelta().problem().orElseThrow())
        .contains("1 keys on the target that the source has deleted");
  }

  @Test
  void shouldKeepLastBatchesOfProducer() throws Exception {
    IntStream.range(0, 8).forEach(i -> source.appendIdempotent(i, 50 + i));
    target.append(0, 8);

    assertThat(findDelta().lastBatches(InMemoryLog.PRODUCER_ID, 0, 57))
        .hasSize(5)
        .endsWith(new ProducerTable.Batch(57, 57, 7));
    assertThat(cursor().lastBatches(InMemoryLog.PRODUCER_ID, 1, 57)).isEmpty();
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
  void shouldRefuseDuplicateAtEndWhileCatchingUp() throws Exception {
    source.append(0, 5);
    target.append(0, 5);
    assertEqual(findDelta(), START);

    target.append(4, 5);

    assertThat(uncompared()).isNotEmpty();
    comparison.catchUp();
    assertThat(cursor().problem().orElseThrow())
        .contains("offset 5 of the target that the source does not have");
  }

  @Test
  void shouldCountRecordsThatItSkips() throws Exception {
    source.append(0, 40);
    target.append(0, 40);
    assertEqual(findDelta(START + 35), START);
    assertThat(cursor().matched()).isLessThan(10);

    for (var faulty :
        List.of(
            new InMemoryLog(0, 5).append(0, 20).append(17, 40),
            new InMemoryLog(0, 5).append(30, 40))) {
      comparison = new LogComparison(source, faulty, Duration.ZERO, _ -> {});
      assertThat(findDelta(START + 35).problem().orElseThrow()).doesNotContain("--since");
    }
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
    assertThat(uncompared()).isEmpty();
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
  void shouldRefuseRecordThatOnlyTargetHasCompacted() throws Exception {
    compacted = true;
    source.append(0, 20);
    target.append(0, 20).compact(4);

    assertThat(findDelta().problem()).isPresent();
  }

  @Test
  void shouldUseLastDeltaOfLogThatWasCompactedBeforeMirroring() throws Exception {
    compacted = true;
    source.append(0, 20).compact(START + 3, START + 4, START + 9);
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
    return findDelta(0);
  }

  private LogCursor findDelta(long skipUntil) throws Exception {
    comparison.add(Map.of(InMemoryLog.PARTITION, new Hint(compacted, skipUntil, Set.of(), 0)));
    comparison.catchUp();
    return cursor();
  }

  private List<String> uncompared() throws Exception {
    return Refusals.ofEnds(comparison.readBounds(), comparison.cursors());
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
