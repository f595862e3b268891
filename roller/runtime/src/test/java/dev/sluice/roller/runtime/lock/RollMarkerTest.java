// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.runtime.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.planner.change.MaintenanceStep;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.runtime.RemedyFormat;
import dev.sluice.roller.runtime.StoredFormats;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

class RollMarkerTest {
  private static final RollHistory UNRESOLVED =
      RollHistory.EMPTY.after(
          2, new NodeEvent.HookBegan(Instant.EPOCH, List.of(MaintenanceStep.BEFORE_STOP)));

  private final Map<String, Long> quotas = new TreeMap<>();
  private final List<String> notices = new ArrayList<>();
  private boolean kafkaIsDown;

  @Test
  void shouldRefuseOtherJournalAfterCrashUntilOwnRunHasResolvedEverything() throws Exception {
    var crashed = marker(Optional.empty());
    String id = crashed.begin(Optional.of("OS patch"));
    crashed.mark(List.of(1));
    crashed.mark(List.of(2, 102));

    assertThat(quotas).hasSize(1);
    assertThatThrownBy(() -> marker(Optional.empty()).begin(Optional.empty()))
        .hasMessageContainingAll("(OS patch)", "nodes 2, 102", "/state, of alice", "--waive " + id);

    var resumed = marker(Optional.of(id));
    String nextId = resumed.begin(Optional.empty());
    assertThat(marker(Optional.of(nextId)).findRefusal())
        .as("after a crash before its first mark")
        .isEmpty();
    resumed.end(UNRESOLVED);
    assertThat(marker(Optional.of(id)).findRefusal()).as("a copy from before this run").isPresent();
    assertThat(marker(Optional.empty()).findRefusal()).isPresent();
    resumed.end(RollHistory.EMPTY);
    assertThat(quotas).isEmpty();
  }

  @Test
  void shouldRefuseOlderCopyOfJournal() throws Exception {
    Optional<String> cachedId = Optional.of(marker(Optional.empty()).begin(Optional.empty()));
    var halted = marker(cachedId);
    halted.begin(Optional.empty());
    halted.end(UNRESOLVED);

    assertThat(marker(cachedId).findRefusal()).isPresent();
  }

  @Test
  void shouldRemoveOnlyWaivedMarkAndNotInPreview() throws Exception {
    quotas.put("not JSON", 1L);
    String id = RollMark.parse("not JSON", Instant.EPOCH).id();

    assertThat(marker(Optional.empty(), "mark-other").findRefusal()).isPresent();
    assertThat(marker(Optional.empty(), id).findRefusal()).isEmpty();
    assertThat(quotas).hasSize(1);

    marker(Optional.empty(), id).begin(Optional.empty());
    assertThat(quotas).isEmpty();
    assertThat(notices).singleElement().asString().startsWith("Waived " + id);
  }

  @Test
  void shouldKeepIdAndFindOtherMarkLaterIfKafkaIsDownAtFirst() throws Exception {
    marker(Optional.empty()).mark(List.of(1));
    var marker = marker(Optional.of("mark-own"));
    kafkaIsDown = true;

    assertThat(marker.begin(Optional.empty())).isEqualTo("mark-own");
    assertThat(marker.failure()).isPresent();

    kafkaIsDown = false;
    assertThatThrownBy(marker::sync).isInstanceOf(ForeignMarkException.class);
  }

  @Test
  void shouldReadAndWriteStoredMark() throws IOException {
    String name = Files.readString(StoredFormats.newest().resolve("mark.json")).strip();
    RollMark mark = RollMark.parse(name, Instant.EPOCH);

    assertThat(mark.nodeIds()).containsExactly(1);
    assertThat(mark.entryName()).as(StoredFormats.DEMAND).isEqualTo(name);
  }

  private RollMarker marker(Optional<String> journaledId, String... waivers) {
    return new RollMarker(
        new FakeEntries(),
        journaledId,
        "/state, of alice",
        Set.of(waivers),
        RemedyFormat.COMMAND_LINE,
        notices::add);
  }

  private final class FakeEntries implements KafkaRollLock.Entries {
    @Override
    public long now() {
      throw new AssertionError("A mark never expires");
    }

    @Override
    public Map<String, Long> read() throws IOException {
      if (kafkaIsDown) {
        throw new IOException("Kafka does not respond");
      }
      return new TreeMap<>(quotas);
    }

    @Override
    public void write(String name, OptionalLong value) {
      quotas.compute(name, (_, _) -> value.isPresent() ? Long.valueOf(value.getAsLong()) : null);
    }
  }
}
