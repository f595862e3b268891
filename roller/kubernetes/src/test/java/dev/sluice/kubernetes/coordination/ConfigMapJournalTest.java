package dev.sluice.kubernetes.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.kubernetes.SimApiServer;
import dev.sluice.kubernetes.SimKubelet;
import dev.sluice.kubernetes.client.NamespacedApi;
import dev.sluice.planner.config.ManagedConfig;
import dev.sluice.planner.config.NodeConfigFingerprint;
import dev.sluice.planner.history.HaltSnapshot;
import dev.sluice.planner.history.ManagedConfigs;
import dev.sluice.planner.history.NodeHistory;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.HaltReason;
import dev.sluice.planner.model.RequiredAction;
import dev.sluice.planner.model.RestartReason;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.planner.model.RollStage;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollRequest;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("integration")
class ConfigMapJournalTest {

  private static final Instant NOW = Instant.parse("2026-01-01T10:00:00Z");
  private static final RollRequest REQUEST =
      new RollRequest(NOW, Optional.of("new disks"), Set.of(1, 2));

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient client = apiServer.client();
  private final NamespacedApi api = new NamespacedApi(client, SimKubelet.NAMESPACE);

  @AfterEach
  void tearDown() {
    client.close();
    apiServer.close();
  }

  @Test
  void shouldRestoreRequestAndHistoryWhenReopened() throws Exception {
    var journal = open();
    journal.appendRequest(REQUEST);
    journal.appendBatch(restartBatch(1), RollHistory.EMPTY, history(1));
    journal.appendBatch(restartBatch(2), history(1), history(2));

    var unfinished = open().unfinishedRoll().orElseThrow();
    assertThat(unfinished.request()).isEqualTo(REQUEST);
    assertThat(unfinished.history()).isEqualTo(history(2));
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
    var journal = open();
    journal.appendRequest(REQUEST);
    journal.saveManagedConfigs(configs);
    assertThat(open().unfinishedRoll()).isPresent();
    open().appendRequest(REQUEST);
    assertThat(open().managedConfigs()).isEqualTo(configs);
  }

  @Test
  void shouldNotResumeFinishedRoll() throws Exception {
    var journal = open();
    journal.appendRequest(REQUEST);
    journal.appendOutcome(
        new RollOutcome.Finished(new RollDecision.Done(NOW, List.of(), List.of())), NOW);

    assertThat(open().unfinishedRoll()).isEmpty();
    assertThat(open().entries()).hasSize(2);
  }

  @Test
  void shouldRejectWriteAfterConcurrentUpdate() throws Exception {
    var first = open();
    first.appendRequest(REQUEST);
    var second = open();
    first.appendBatch(restartBatch(1), RollHistory.EMPTY, history(1));

    assertThatThrownBy(() -> second.appendBatch(restartBatch(1), RollHistory.EMPTY, history(1)))
        .isInstanceOf(UncheckedIOException.class)
        .hasMessageContaining("the roll cannot continue without it");
  }

  @Test
  void shouldKeepHaltAndSnapshotUntilNextRequest() throws Exception {
    var journal = open();
    var reason = new HaltReason.RestartLoop(1, new RestartReason.RevisionChanged("a", "b"));
    journal.appendRequest(REQUEST);
    journal.appendOutcome(
        new RollOutcome.Halted(new RollDecision.Halt(NOW, List.of(), reason), new TreeMap<>()),
        NOW);
    var snapshot = new HaltSnapshot(Optional.of(1), true, new TreeMap<>(Map.of(1, "restart: x")));
    journal.appendHaltSnapshot(snapshot);

    assertThat(open().isHalted()).isTrue();
    assertThat(open().haltSnapshot()).hasValue(snapshot);
    open().appendRequest(REQUEST);
    assertThat(open().isHalted()).isFalse();
    assertThat(open().haltSnapshot()).isEmpty();
  }

  @Test
  void shouldLimitEntriesAndKeepRequest() throws Exception {
    var journal = open();
    journal.appendRequest(REQUEST);
    for (int i = 0; i < ConfigMapJournal.MAX_ENTRIES + 5; i++) {
      journal.appendBatch(restartBatch(1), RollHistory.EMPTY, history(1));
    }

    assertThat(open().entries()).hasSize(ConfigMapJournal.MAX_ENTRIES);
    assertThat(open().unfinishedRoll().orElseThrow().history()).isEqualTo(history(1));
  }

  private ConfigMapJournal open() throws Exception {
    return ConfigMapJournal.open(api, "c");
  }

  private static RollDecision.Execute restartBatch(int nodeId) {
    var action = new RequiredAction.Restart(List.of(new RestartReason.RevisionChanged("a", "b")));
    return new RollDecision.Execute(
        NOW,
        List.of(),
        RollStage.BROKER,
        new TreeMap<>(Map.of(nodeId, action)),
        List.of(),
        List.of(),
        List.of());
  }

  private static RollHistory history(int nodeId) {
    var nodeHistory =
        new NodeHistory(
            Optional.empty(),
            new TreeMap<>(Map.of("RevisionDiffers", nodeId)),
            List.of(),
            0,
            Optional.empty(),
            Optional.empty(),
            Optional.empty(),
            0,
            Duration.ZERO);
    return new RollHistory(
        new TreeMap<>(Map.of(nodeId, nodeHistory)), Optional.of(NOW), Optional.empty());
  }
}
