package dev.sluice.roller;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.planner.config.ManagedConfig;
import dev.sluice.planner.config.NodeConfigFingerprint;
import dev.sluice.planner.history.ManagedConfigs;
import dev.sluice.planner.history.NodeHistory;
import dev.sluice.planner.history.RestartProgress;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.RestartReason;
import dev.sluice.planner.policy.RollPolicy;
import dev.sluice.planner.snapshot.PlatformStatus.RestartTrigger;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class FileJournalTest {

  private static final Instant NOW = Instant.parse("2026-01-01T00:00:00.123456789Z");

  @TempDir private Path dir;

  private Path file() {
    return dir.resolve("journal.jsonl");
  }

  @Test
  void shouldKeepManagedConfigsAcrossRolls() throws Exception {
    var configs =
        new ManagedConfigs(
            Map.of(3, Set.of(new ManagedConfig("num.io.threads", "16"))),
            Map.of(
                3,
                new NodeConfigFingerprint(
                    Instant.ofEpochSecond(5, 7), Map.of("super.users", "digest"))));
    try (var journal = FileJournal.open(file())) {
      journal.saveManagedConfigs(configs);
    }
    try (var journal = FileJournal.open(file())) {
      journal.appendRequest(new RollRequest(NOW, Optional.empty(), Set.of()));
      assertThat(journal.managedConfigs()).isEqualTo(configs);
    }
  }

  @Test
  void shouldRoundTripHistoryThroughJson() {
    List<RestartReason> reasons =
        List.of(
            new RestartReason.RevisionChanged("a", "b"),
            new RestartReason.StaticConfigChanged(List.of("x", "y")),
            new RestartReason.ReconfigurationFailed(List.of("z")),
            new RestartReason.Requested(RestartTrigger.CERTIFICATE, "ca", NOW),
            new RestartReason.NotServing("silent"));
    var full =
        new NodeHistory(
            Optional.of(new NodeHistory.PendingRestart(NOW, Optional.of(NOW), reasons, 7)),
            new TreeMap<>(Map.of("Asked BY_HAND", 2)),
            reasons,
            3,
            Optional.of(NOW),
            Optional.of(new RestartProgress(2, Long.MAX_VALUE, NOW)),
            Optional.of(NOW),
            4,
            Duration.ofMillis(12_345));
    var empty =
        new NodeHistory(
            Optional.empty(),
            new TreeMap<>(),
            List.of(),
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            0,
            Duration.ZERO);
    var history =
        new RollHistory(
            new TreeMap<Integer, NodeHistory>(Map.of(1, full, 2, empty)),
            Optional.of(NOW),
            Optional.of(NOW));

    var delta = RollHistoryCodec.encodeDelta(RollHistory.EMPTY, history);

    assertThat(RollHistoryCodec.applyDelta(RollHistory.EMPTY, delta)).isEqualTo(history);
    assertThat(RollHistoryCodec.encodeDelta(history, history).path("servers")).isEmpty();
  }

  @Test
  void shouldTruncatePartialLastLine() throws IOException {
    var request = new RollRequest(NOW, Optional.of("a test"), Set.of(3));
    try (var journal = FileJournal.open(file())) {
      journal.appendRequest(request);
    }
    Files.writeString(file(), "{\"kind\":\"ended\",\"how\":\"fin", StandardOpenOption.APPEND);

    try (var journal = FileJournal.open(file())) {
      assertThat(journal.unfinishedRoll().orElseThrow().request()).isEqualTo(request);
      journal.appendRequest(request);
    }
    assertThat(Files.readAllLines(file())).hasSize(2);
  }

  @Test
  void shouldRejectCorruptLineBeforeEnd() throws IOException {
    Files.writeString(file(), "{\"kind\":\n{\"kind\":\"asked\"}\n");

    assertThatThrownBy(() -> FileJournal.open(file()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("move the file away");
  }

  @Test
  void shouldRejectCompleteButCorruptLastLine() throws IOException {
    Files.writeString(file(), "{\"kind\":\"asked\",\"at\":\"%s\"}\n{\"ki\n".formatted(NOW));

    assertThatThrownBy(() -> FileJournal.open(file()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("move the file away");
  }

  @Test
  void shouldRejectEntryWithMissingField() throws IOException {
    Files.writeString(file(), "{\"kind\":\"asked\"}\n");

    assertThatThrownBy(() -> FileJournal.open(file()))
        .isInstanceOf(IOException.class)
        .hasMessageContaining("move the file away");
  }

  @Test
  void shouldSkipPartialLastLineWhenReadingEntries() throws IOException {
    Files.writeString(file(), "{\"kind\":\"asked\"}\n{\"kind\":\"en");
    var kinds = new ArrayList<String>();

    FileJournal.readEntries(file(), line -> kinds.add(line.path("kind").asText()));

    assertThat(kinds).containsExactly("asked");
  }

  @Test
  void shouldResumeStoppedRollButNotFinishedRoll() throws Exception {
    var cluster = new FakeRollCluster();
    try (var journal = FileJournal.open(file())) {
      journal.appendRequest(cluster.request);
      var loop =
          new RollLoop(cluster, cluster, journal, new RollListener() {}, RollLoopConfig.DEFAULT);
      loop.stopAfterBatch("a test");
      loop.run(RollHistory.EMPTY, RollPolicy.DEFAULT);
      assertThat(journal.unfinishedRoll().orElseThrow().request()).isEqualTo(cluster.request);
    }
    try (var journal = FileJournal.open(file())) {
      var loop =
          new RollLoop(
              cluster,
              cluster,
              journal,
              new RollListener() {},
              new RollLoopConfig(Duration.ofMillis(1), Duration.ZERO, Optional.empty()));
      loop.run(journal.unfinishedRoll().orElseThrow().history(), RollPolicy.DEFAULT);
      assertThat(journal.unfinishedRoll()).isEmpty();
    }
    try (var journal = FileJournal.open(file())) {
      assertThat(journal.unfinishedRoll()).isEmpty();
    }
  }
}
