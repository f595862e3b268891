// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.kubernetes.SimApiServer;
import dev.sluice.roller.kubernetes.SimKubelet;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.ResourceNames;
import dev.sluice.roller.planner.change.Baseline;
import dev.sluice.roller.planner.change.NodeEvent;
import dev.sluice.roller.planner.change.Restart;
import dev.sluice.roller.planner.change.RestartReason;
import dev.sluice.roller.planner.config.ManagedConfig;
import dev.sluice.roller.planner.config.NodeConfigFingerprint;
import dev.sluice.roller.planner.journal.ClusterHealth;
import dev.sluice.roller.planner.journal.HealthHistory;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.planner.journal.ManagedConfigs;
import dev.sluice.roller.planner.journal.NodeHistory;
import dev.sluice.roller.planner.journal.RollHistory;
import dev.sluice.roller.planner.journal.RollRequest;
import dev.sluice.roller.planner.model.PartitionSet;
import dev.sluice.roller.planner.model.RollProgress;
import dev.sluice.roller.planner.model.RollStage;
import dev.sluice.roller.planner.pod.RevisionHistory;
import dev.sluice.roller.planner.snapshot.Pause;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("integration")
class ConfigMapJournalTest {

  private static final Instant NOW = Instant.parse("2026-01-01T10:00:00Z");
  private static final JournalEntry.Request REQUEST =
      new JournalEntry.Request(
          NOW, Optional.of("new disks"), Set.of(1, 2), Optional.empty(), Optional.empty());
  private static final JournalEntry BATCH =
      new JournalEntry.Batch(NOW, RollStage.BROKER, Map.of(1, "restart"), List.of(), Map.of());
  private static final ClusterHealth BASELINE =
      new ClusterHealth(
          Set.of(1, 2),
          Set.of(1),
          Set.of(),
          Map.of(2, new PartitionSet(Set.of("orders-0"), 7)),
          PartitionSet.EMPTY,
          PartitionSet.EMPTY);

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient client = apiServer.client();
  private final NamespacedApi api = new NamespacedApi(client, SimKubelet.NAMESPACE);

  @AfterEach
  void tearDown() {
    client.close();
    apiServer.close();
  }

  @Test
  void shouldRestoreWholeHistoryFromOneCheckpoint() throws Exception {
    var journal = open();
    journal.append(REQUEST);
    journal.checkpoint(history(1), NOW);
    journal.append(BATCH);
    journal.checkpoint(history(1, 2), NOW);

    var unfinished = open().unfinishedRoll().orElseThrow();
    assertThat(unfinished.request())
        .isEqualTo(new RollRequest(NOW, REQUEST.reason(), REQUEST.nodeIds()));
    assertThat(unfinished.history()).isEqualTo(history(1, 2));
    assertThat(open().entries()).filteredOn(JournalEntry.Checkpoint.class::isInstance).hasSize(1);
  }

  @Test
  void shouldNotReviveInheritedRestartWhenCompacting() throws Exception {
    var journal = open();
    journal.append(
        JournalEntry.Request.of(new RollRequest(NOW, Optional.empty(), Set.of()), history(1)));
    journal.checkpoint(history(), NOW);
    journal.checkpoint(history(2), NOW);

    assertThat(open().unfinishedRoll().orElseThrow().history()).isEqualTo(history(2));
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
    journal.append(REQUEST);
    journal.saveManagedConfigs(configs);
    assertThat(open().unfinishedRoll()).isPresent();
    open().append(REQUEST);
    assertThat(open().managedConfigs()).isEqualTo(configs);
  }

  @Test
  void shouldNotResumeFinishedRoll() throws Exception {
    var journal = open();
    journal.append(REQUEST);
    journal.append(new JournalEntry.Outcome(NOW, JournalEntry.Outcome.FINISHED, "done"));

    assertThat(open().unfinishedRoll()).isEmpty();
    assertThat(open().entries()).hasSize(2);
  }

  @Test
  void shouldRejectWriteAfterConcurrentUpdate() throws Exception {
    var first = open();
    first.append(REQUEST);
    var second = open();
    first.append(BATCH);

    assertThatThrownBy(() -> second.append(BATCH))
        .isInstanceOf(UncheckedIOException.class)
        .hasMessageContaining("the roll cannot continue without it");
  }

  @ParameterizedTest
  @ValueSource(strings = {"true", "ture", "yes", ""})
  void shouldPauseForEveryValueButFalse(String value) throws Exception {
    var journal = open();
    journal.createIfAbsent();

    annotate(Annotations.PAUSE, value);
    assertThat(journal.readPause()).isInstanceOf(Pause.Requested.class);

    annotate(Annotations.PAUSE, "false");
    assertThat(journal.readPause()).isEqualTo(Pause.NONE);
  }

  @Test
  void shouldWriteAfterPauseAndKeepPauseForNextRoller() throws Exception {
    var journal = open();
    journal.append(REQUEST);

    annotate(Annotations.PAUSE, "true");
    journal.append(BATCH);

    assertThat(open().entries()).containsExactly(REQUEST, BATCH);
    assertThat(open().readPause()).isInstanceOf(Pause.Requested.class);
  }

  @Test
  void shouldNotRemoveWaiverThatItHasNotRead() throws Exception {
    var journal = open();
    journal.append(REQUEST);

    annotate(Annotations.WAIVE, "storage-1");

    assertThatThrownBy(() -> journal.append(BATCH)).isInstanceOf(UncheckedIOException.class);
    assertThat(open().resolution().waivers()).containsExactly("storage-1");
  }

  @Test
  void shouldNeverReportUnreadablePauseAsAbsent() throws Exception {
    var beforePause = open();
    beforePause.append(REQUEST);
    annotate(Annotations.PAUSE, "true");
    var afterPause = open();

    apiServer.close();

    assertThat(beforePause.readPause()).isInstanceOf(Pause.Unknown.class);
    assertThat(afterPause.readPause()).isInstanceOf(Pause.Requested.class);
  }

  private void annotate(String key, String value) throws Exception {
    var journal = api.get(ConfigMap.class, ResourceNames.forCluster("c")).orElseThrow();
    api.update(journal.edit().editMetadata().addToAnnotations(key, value).endMetadata().build());
  }

  @Test
  void shouldKeepHaltUntilNextRequest() throws Exception {
    var journal = open();
    journal.append(REQUEST);
    journal.append(new JournalEntry.Outcome(NOW, JournalEntry.Outcome.HALTED, "halted: disk"));

    assertThat(open().unfinishedRoll().orElseThrow().halt()).hasValue("halted: disk");
    open().append(REQUEST);
    assertThat(open().unfinishedRoll().orElseThrow().halt()).isEmpty();
  }

  @Test
  void shouldKeepOnlyLatestForecast() throws Exception {
    var nodes = new RollProgress(List.of(), List.of(1), List.of(), List.of());
    var latest = new JournalEntry.Forecast(NOW, nodes, Optional.of(60L));
    var journal = open();
    journal.append(REQUEST);
    journal.append(new JournalEntry.Forecast(NOW, nodes, Optional.empty()));
    journal.append(latest);

    assertThat(open().entries()).containsExactly(REQUEST, latest);
  }

  @Test
  void shouldLimitEntriesAndKeepRequestAndCheckpoint() throws Exception {
    var journal = open();
    journal.append(REQUEST);
    journal.checkpoint(history(1), NOW);
    for (int i = 0; i < ConfigMapJournal.MAX_ENTRIES + 5; i++) {
      journal.append(BATCH);
    }

    assertThat(open().entries()).hasSize(ConfigMapJournal.MAX_ENTRIES);
    assertThat(open().unfinishedRoll().orElseThrow().history()).isEqualTo(history(1));
  }

  @Test
  void shouldDropOldEventsSoThatAllKeysFitIntoConfigMap() throws Exception {
    var journal = open();
    journal.append(REQUEST);
    journal.checkpoint(history(1), NOW);
    journal.append(new JournalEntry.Outcome(NOW, JournalEntry.Outcome.HALTED, "halted"));
    for (int i = 0; i < 4; i++) {
      journal.append(new JournalEntry.Event(NOW, 1, "e".repeat(200_000)));
    }

    journal.saveRevisions(new RevisionHistory(List.of("r".repeat(400_000)), new TreeMap<>()));

    var data = api.get(ConfigMap.class, ResourceNames.forCluster("c")).orElseThrow().getData();
    assertThat(String.join("", data.values()).length()).isLessThan(1 << 20);
    assertThat(open().unfinishedRoll().orElseThrow().history()).isEqualTo(history(1));
    assertThat(open().unfinishedRoll().orElseThrow().halt()).hasValue("halted");
    assertThat(open().revisions()).isEqualTo(journal.revisions());
  }

  @Test
  void shouldBeBlockedByRollOfAnotherVersionOnlyUntilItHasFinished() throws Exception {
    open().append(REQUEST);
    String request = "{'type':'request','version':999,'time':'2026-01-01T00:00:00Z'}\n";
    replaceJournal(request);
    assertThatThrownBy(this::open).hasMessageContainingAll("Finish it with", "ConfigMap");

    replaceJournal(
        request
            + "{'type':'outcome','time':'2026-01-01T00:00:00Z','result':'finished','message':''}\n");
    assertThat(open().unfinishedRoll()).isEmpty();
    open().append(REQUEST);
    assertThat(open().entries()).containsExactly(REQUEST);
  }

  private void replaceJournal(String text) throws Exception {
    var configMap = api.get(ConfigMap.class, ResourceNames.forCluster("c")).orElseThrow();
    configMap.setData(Map.of("journal.jsonl", text.replace('\'', '"')));
    var _ = api.update(configMap);
  }

  private ConfigMapJournal open() throws Exception {
    return ConfigMapJournal.open(api, "c");
  }

  /** Returns a history as the journal stores it, in which the nodes are restarting. */
  private static RollHistory history(int... nodeIds) {
    var restart =
        new Restart(
            NOW,
            Optional.of(Instant.EPOCH),
            List.of(new RestartReason.RevisionChanged("a", "b")),
            true);
    var history =
        RollHistory.EMPTY
            .withNodes(Map.of(), Optional.of(NOW))
            .withHealth(new HealthHistory(Optional.of(BASELINE), Optional.empty(), List.of()));
    var nodes = new HashMap<Integer, NodeHistory>();
    for (int nodeId : nodeIds) {
      var restarting = history.after(nodeId, new NodeEvent.RestartBegan(restart, Baseline.NONE));
      nodes.put(nodeId, restarting.forNode(nodeId).withoutProgress());
    }
    return history.withNodes(nodes, Optional.of(NOW));
  }
}
