// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.sluice.roller.kubernetes.SimApiServer;
import dev.sluice.roller.kubernetes.SimKubelet;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.planner.journal.JournalEntry;
import dev.sluice.roller.runtime.journal.FileRollStore;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.client.KubernetesClient;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Opens the ConfigMaps that earlier builds have left; see tests/stored-formats/README.md. */
@Tag("integration")
class StoredConfigMapsTest {

  private static final String CLUSTER_ID = "MkU3OEVBNTcwNTJENDM2Qg";

  private final SimApiServer apiServer = new SimApiServer();
  private final KubernetesClient client = apiServer.client();
  private final NamespacedApi api = new NamespacedApi(client, SimKubelet.NAMESPACE);

  static List<Path> folders() throws IOException {
    try (var entries = Files.list(Path.of("../../tests/stored-formats"))) {
      return entries.filter(entry -> entry.getFileName().toString().matches("\\d\\d-.+")).toList();
    }
  }

  @AfterEach
  void tearDown() {
    client.close();
    apiServer.close();
  }

  /** The build wrote the halted roll and the finished roll's configs to the ConfigMap too. */
  @ParameterizedTest
  @MethodSource("folders")
  void shouldResumeHaltedRoll(Path folder) throws IOException {
    var _ = create(folder.resolve("journal-config-map.json"));
    var expected = new FileRollStore(folder, "halted").readUnfinishedRoll().orElseThrow();

    var journal = ConfigMapJournal.open(api, CLUSTER_ID);
    assertThat(journal.unfinishedRoll()).contains(expected);
    assertThat(journal.managedConfigs())
        .isEqualTo(new FileRollStore(folder, "finished").readManagedConfigs());

    journal.append(new JournalEntry.Event(Instant.EPOCH, 1, "resumed"));
    assertThat(ConfigMapJournal.open(api, CLUSTER_ID).unfinishedRoll().orElseThrow().history())
        .isEqualTo(expected.history());
  }

  @ParameterizedTest
  @MethodSource("folders")
  void shouldReadEvictionsAndWriteThemInSameFormat(Path folder) throws IOException {
    ConfigMap stored = create(folder.resolve("evictions-config-map.json"));
    var store = new EvictionApprovalStore(api, CLUSTER_ID);

    var read = store.read();

    assertThat(read.approvals().approvals()).hasSize(2);
    assertThat(store.compareAndSet(read, read.approvals()).orElseThrow().data())
        .isEqualTo(stored.getData());
  }

  @Test
  void shouldReadStatusAndWriteItInSameFormat() throws IOException {
    String stored = Files.readString(Path.of("../../tests/stored-formats/status-1/status.json"));

    var status = ServeStatus.decode(stored, "journal");

    assertThat(status.state()).isEqualTo(ServeStatus.State.DONE);
    assertThat(status.encode()).isEqualTo(stored);
  }

  @Test
  void shouldReadProvedRevisionsAndWriteThemInSameFormat() throws IOException {
    String stored =
        Files.readString(Path.of("../../tests/stored-formats/revisions-1/revisions.json"));

    var revisions = RevisionsCodec.decode(stored, "journal");

    assertThat(revisions.proved()).isNotEmpty();
    assertThat(revisions.running()).hasSize(3);
    assertThat(RevisionsCodec.encode(revisions)).isEqualTo(stored);
    assertThatThrownBy(
            () ->
                RevisionsCodec.decode(stored.replace("\"version\":1", "\"version\":2"), "journal"))
        .hasMessageContaining("newer Sluice");
  }

  private ConfigMap create(Path file) throws IOException {
    var serialization = client.getKubernetesSerialization();
    return api.create(serialization.unmarshal(Files.readString(file), ConfigMap.class));
  }
}
