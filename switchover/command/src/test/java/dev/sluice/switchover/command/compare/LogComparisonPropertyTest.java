package dev.sluice.switchover.command.compare;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.switchover.command.check.GroupOffsets;
import dev.sluice.switchover.command.check.Refusals;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupType;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.record.internal.ControlRecordType;
import org.apache.kafka.common.record.internal.SimpleRecord;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Compares random logs with random copies, and judges the verdict by what consumers would read.
 * Each log has transactions, compaction or neither, and retention on both sides.
 */
class LogComparisonPropertyTest {

  private static final int SEEDS = 4_000;
  private static final String RESUMES = "a group resumes at its first uncommitted record";
  private static final TopicPartition PARTITION = InMemoryLog.PARTITION;

  /** A committed record, whose number is unique. */
  private record Entry(long offset, int number, int key, boolean tombstone) {

    SimpleRecord toRecord() {
      var value = tombstone ? null : ("v" + number).getBytes(UTF_8);
      // Tombstones with one key differ only in their time.
      return new SimpleRecord(
          1_000L + (tombstone ? 500 + number : number / 3), ("k" + key).getBytes(UTF_8), value);
    }
  }

  private enum Fault {
    NONE,
    DUPLICATES,
    LOSS,
    BOTH,
    TARGET_RETENTION,
    LATE_MIRROR
  }

  /** A faulty translation of a group's commit. Each is correct on a log without gaps. */
  enum Mutant {
    NONE,
    USES_LAST_DELTA,
    USES_FIRST_DELTA,
    DOES_NOT_PROBE_BETWEEN_CHECKPOINTS,
    RESUMES_AFTER_PREVIOUS_OFFSET
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("integration")
  void shouldAcceptExactlyCompleteCopiesAndResumeGroupsExactly(boolean since) throws Exception {
    int accepted = 0;
    for (int seed = 0; seed < SEEDS; seed++) {
      accepted += new Example(seed, since).check(Mutant.NONE) ? 1 : 0;
    }
    assertThat(accepted).isBetween(SEEDS / 4, SEEDS * 3 / 4);
  }

  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "NONE")
  void shouldDetectMutant(Mutant mutant) {
    assertThatThrownBy(
            () -> {
              for (int seed = 0; seed < SEEDS; seed++) {
                var _ = new Example(seed, false).check(mutant);
              }
            })
        .isInstanceOf(AssertionError.class)
        .hasMessageContaining(RESUMES);
  }

  private static final class Example {

    private final Random random;
    private final String name;
    private final boolean since;
    private final boolean compacted;
    private final Fault fault;
    private final InMemoryLog source;
    private final InMemoryLog target;

    /** What the source has, and what the target has, by offset. */
    private final List<Entry> originals = new ArrayList<>();

    private final List<Entry> copies = new ArrayList<>();
    private long sourceStart;
    private int targetStart;

    Example(int seed, boolean since) {
      this.random = new Random(seed * 7_919L);
      this.since = since;
      this.compacted = random.nextInt(3) == 0;
      this.fault =
          random.nextInt(3) == 0
              ? Fault.NONE
              : List.of(Fault.values()).get(random.nextInt(Fault.values().length));
      this.name = "seed " + seed + " with " + fault;
      this.sourceStart = random.nextBoolean() ? 0 : 1_000;
      this.source = new InMemoryLog(sourceStart, 1 + random.nextInt(6));
      this.target = new InMemoryLog(0, 1 + random.nextInt(6));
    }

    private void write() {
      boolean transactional = random.nextInt(3) == 0;
      for (int number = 0, count = random.nextInt(40); number < count; number++) {
        var entry =
            new Entry(source.end(), number, random.nextInt(8), compacted && random.nextInt(5) == 0);
        int kind = transactional ? random.nextInt(5) : 4;
        if (kind > 1) {
          source.append(entry.toRecord());
        } else {
          source.appendTransaction(
              entry.toRecord(), kind == 0 ? ControlRecordType.ABORT : ControlRecordType.COMMIT);
        }
        if (kind != 0) {
          originals.add(entry);
        }
      }
    }

    /** Removes overwritten values before a random offset, and then perhaps the tombstones too. */
    private void compact() {
      long end = sourceStart + random.nextLong(source.end() - sourceStart + 1);
      boolean expiring = random.nextBoolean();
      for (var entry : List.copyOf(originals)) {
        boolean overwritten =
            originals.stream()
                .anyMatch(later -> later.key() == entry.key() && later.offset() > entry.offset());
        // The active segment is never compacted.
        if (compacted
            && entry.offset() < end - 1
            && (overwritten || (expiring && entry.tombstone()))) {
          originals.remove(entry);
          source.compact(entry.offset());
        }
      }
    }

    private void mirror() {
      int split = random.nextInt(originals.size() + 1);
      copies.addAll(originals.subList(0, split));
      long position = split == 0 ? -1 : copies.getLast().offset();
      if (fault == Fault.LATE_MIRROR) {
        compact();
      }
      originals.stream().filter(entry -> entry.offset() > position).forEach(copies::add);
      if ((fault == Fault.DUPLICATES || fault == Fault.BOTH) && !copies.isEmpty()) {
        int end = 1 + random.nextInt(copies.size());
        copies.addAll(end, List.copyOf(copies.subList(random.nextInt(end), end)));
      }
      if ((fault == Fault.LOSS || fault == Fault.BOTH) && !copies.isEmpty()) {
        int start = random.nextInt(copies.size());
        copies.subList(start, start + 1 + random.nextInt(copies.size() - start)).clear();
      }
      copies.forEach(entry -> target.append(entry.toRecord()));
    }

    private void deleteOldRecords() {
      if (random.nextBoolean()) {
        sourceStart += random.nextLong(source.end() - sourceStart + 1);
        source.deleteBefore(sourceStart);
        originals.removeIf(entry -> entry.offset() < sourceStart);
      }
      if (fault == Fault.TARGET_RETENTION) {
        targetStart = random.nextInt(copies.size() + 1);
        target.deleteBefore(targetStart);
      }
    }

    boolean check(Mutant mutant) throws Exception {
      write();
      if (random.nextBoolean()) {
        compact();
      }
      mirror();
      compact();
      deleteOldRecords();
      long skipUntil = since ? random.nextLong(source.end() + 1) - 1 : 0;
      var comparison = new LogComparison(source, target, Duration.ZERO, _ -> {});
      comparison.add(Map.of(PARTITION, new LogCursor.Hint(compacted, skipUntil, Set.of(), 0)));

      comparison.catchUp();

      var cursor = Objects.requireNonNull(comparison.cursors().get(PARTITION));
      if (cursor.problem().isPresent()) {
        assertThat(fault).as("%s: %s", name, cursor.problem()).isNotEqualTo(Fault.NONE);
        assertThat(cursor.problem().get()).doesNotContain("--");
        return false;
      }
      var bounds = comparison.readBounds();
      assertThat(Refusals.ofEnds(bounds, comparison.cursors())).as(name).isEmpty();
      assertThat(Refusals.ofStarts(bounds)).as(name).isEmpty();
      int first = (int) Objects.requireNonNull(bounds.get(PARTITION)).first();
      if (cursor.matched() < originals.size() && !read(first).equals(originals)) {
        // Counting cannot find duplicates that exactly make up for a loss or a gap.
        assertThat(since).as(name).isTrue();
        assertThat(fault).as(name).isIn(Fault.BOTH, Fault.DUPLICATES);
        assertThat((long) read(first).size()).as(name).isEqualTo(source.end() - sourceStart);
        return true;
      }
      assertReads(name, first, originals);
      assertThat(state(read(first))).as(name).isEqualTo(state(originals));
      for (long offset = sourceStart; offset <= source.end(); offset++) {
        long commit = offset;
        long located =
            switch (mutant) {
              case NONE -> translate(commit, comparison);
              case USES_LAST_DELTA -> Math.max(first, commit - cursor.delta());
              case USES_FIRST_DELTA -> Math.min(copies.size(), commit - sourceStart + first);
              case DOES_NOT_PROBE_BETWEEN_CHECKPOINTS ->
                  cursor.locate(commit).orElse(Math.max(first, commit - cursor.delta()));
              case RESUMES_AFTER_PREVIOUS_OFFSET ->
                  commit == sourceStart
                      ? first
                      : Math.min(copies.size(), translate(commit - 1, comparison) + 1);
            };
        var unread = originals.stream().filter(entry -> entry.offset() >= commit).toList();
        assertReads(name + ": " + RESUMES, (int) located, unread);
        assertThat(read((int) Math.max(first, commit - cursor.delta())))
            .as("%s, with the map", name)
            .containsAll(unread);
      }
      return true;
    }

    private static long translate(long commit, LogComparison comparison) throws Exception {
      var group =
          new GroupOffsets.Group(
              GroupType.CLASSIC, false, Set.of(), Map.of(PARTITION, new OffsetAndMetadata(commit)));
      var offsets = GroupOffsets.translate(Map.of("g", group), comparison).firstEntry().getValue();
      return Objects.requireNonNull(offsets.get(PARTITION)).offset();
    }

    private List<Entry> read(int offset) {
      assertThat(offset).as(name).isGreaterThanOrEqualTo(targetStart);
      return copies.subList(offset, copies.size());
    }

    /** A compacted topic's copy may still have old values. */
    private void assertReads(String claim, int offset, List<Entry> expected) {
      if (compacted && fault != Fault.NONE) {
        assertThat(read(offset)).as(claim).containsAll(expected);
      } else if (compacted) {
        assertThat(read(offset).stream().filter(originals::contains).toList())
            .as(claim)
            .isEqualTo(expected);
      } else {
        assertThat(read(offset)).as(claim).isEqualTo(expected);
      }
    }

    private static Map<Integer, Integer> state(List<Entry> entries) {
      var values = new TreeMap<Integer, Integer>();
      entries.forEach(
          entry ->
              values.compute(entry.key(), (_, _) -> entry.tombstone() ? null : entry.number()));
      return values;
    }
  }
}
