package dev.sluice.switchover.protocol.map;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.switchover.protocol.map.ProducerTable.Batch;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** What a later move inherits. {@code SequenceGuardTest} covers a single move. */
class ProducerTableTest {

  private static final ProducerTable.Key KEY = new ProducerTable.Key("orders", 0, 7);
  private static final Instant FIRST = Instant.parse("2026-01-01T00:00:00Z");
  private static final Instant SECOND = FIRST.plus(Duration.ofHours(20));

  private final ProducerTable first =
      new ProducerTable(
          FIRST, Map.of(KEY, new ProducerTable.Entry(1, 9, List.of(new Batch(5, 9, 100)))));

  @Test
  void shouldKeepOffsetAndExpiryOfInheritedBatch() {
    var table = inherit(Map.of(), OptionalLong.of(30));

    assertThat(table.findOriginal(KEY, 1, 5, 9, SECOND)).contains(new Batch(5, 9, 70));
    assertThat(table.findOriginal(KEY, 1, 0, 4, SECOND)).as("not compared, and too late").isEmpty();
    assertThat(table.findOriginal(KEY, 1, 5, 9, FIRST.plus(Duration.ofHours(25)))).isEmpty();
  }

  @Test
  void shouldKnowBatchesFromBothSidesOfMove() {
    var table =
        inherit(
            Map.of(KEY, new ProducerTable.Entry(1, 12, List.of(new Batch(10, 12, 75)))),
            OptionalLong.of(30));

    assertThat(table.findOriginal(KEY, 1, 5, 9, SECOND)).contains(new Batch(5, 9, 70));
    assertThat(table.findOriginal(KEY, 1, 10, 12, SECOND)).contains(new Batch(10, 12, 75));
    assertThat(table.findOriginal(KEY, 1, 13, 13, SECOND)).isEmpty();
  }

  @Test
  void shouldInheritNothingForRecreatedTopicOrNewEpoch() {
    var bumped =
        inherit(
            Map.of(KEY, new ProducerTable.Entry(2, 4, List.of(new Batch(0, 4, 75)))),
            OptionalLong.of(30));

    assertThat(bumped.findOriginal(KEY, 2, 5, 9, SECOND)).isEmpty();
    assertThat(inherit(Map.of(), OptionalLong.empty()).size()).isZero();
  }

  private ProducerTable inherit(
      Map<ProducerTable.Key, ProducerTable.Entry> own, OptionalLong delta) {
    return ProducerTable.parse(new ProducerTable(SECOND, own).inherit(first, _ -> delta).format());
  }
}
