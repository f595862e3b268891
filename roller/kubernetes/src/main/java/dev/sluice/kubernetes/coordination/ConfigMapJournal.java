package dev.sluice.kubernetes.coordination;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.kubernetes.client.KubernetesApiException;
import dev.sluice.kubernetes.client.NamespacedApi;
import dev.sluice.kubernetes.model.ResourceNames;
import dev.sluice.planner.history.HaltSnapshot;
import dev.sluice.planner.history.ManagedConfigs;
import dev.sluice.planner.history.NodeMaintenance;
import dev.sluice.planner.history.RollHistory;
import dev.sluice.planner.model.RollDecision;
import dev.sluice.roller.JournalCodec;
import dev.sluice.roller.ManagedConfigsCodec;
import dev.sluice.roller.RollJournal;
import dev.sluice.roller.RollOutcome;
import dev.sluice.roller.RollRequest;
import io.fabric8.kubernetes.api.model.ConfigMap;
import io.fabric8.kubernetes.api.model.ConfigMapBuilder;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Stores the journal of the latest roll in a ConfigMap, so that the next lease holder can resume
 * it.
 *
 * <p>Writes are conditional on the resource version. If two rollers both assume that they hold the
 * lease, one of them fails here before it acts.
 *
 * <p>Not thread-safe; use only while holding the lease.
 */
public final class ConfigMapJournal implements RollJournal {

  /** Stays well below etcd's 1.5 MB object limit, including metadata added by the API server. */
  static final int MAX_BYTES = 900_000;

  /** Older entries can be dropped because the latest batch entry holds the complete history. */
  static final int MAX_ENTRIES = 300;

  private static final String JOURNAL_KEY = "journal.jsonl";
  private static final String HISTORY_FIELD = "remembered";
  private static final String KIND_FIELD = "kind";
  private static final String HALT_SNAPSHOT_KIND = "mark";

  private final ObjectMapper mapper = new ObjectMapper();
  private final JournalCodec codec = new JournalCodec();
  private final List<ObjectNode> entries = new ArrayList<>();
  private final NamespacedApi api;
  private final String name;
  private @Nullable ConfigMap configMap;
  private ManagedConfigs managedConfigs;

  private ConfigMapJournal(NamespacedApi api, String clusterId) throws IOException {
    this.api = api;
    this.name = ResourceNames.forCluster(clusterId);
    this.configMap = api.get(ConfigMap.class, name).orElse(null);
    Map<String, String> data =
        configMap == null || configMap.getData() == null ? Map.of() : configMap.getData();
    this.managedConfigs =
        ManagedConfigsCodec.decode(data.getOrDefault(ManagedConfigsCodec.FILE_NAME, "[]"));
    String text = data.getOrDefault(JOURNAL_KEY, "");
    try {
      for (String line : text.lines().toList()) {
        ObjectNode entry = (ObjectNode) mapper.readTree(line);
        entries.add(entry);
        codec.replay(entry);
      }
    } catch (JsonProcessingException | ClassCastException | DateTimeException e) {
      throw new IOException(
          "Corrupt roll journal in ConfigMap %s/%s (%s). Delete the ConfigMap to start a new roll."
              .formatted(api.namespace(), name, e.getMessage()),
          e);
    }
  }

  public static ConfigMapJournal open(NamespacedApi api, String clusterId) throws IOException {
    return new ConfigMapJournal(api, clusterId);
  }

  /** Returns all entries, oldest first. */
  public List<JsonNode> entries() {
    return List.copyOf(entries);
  }

  @Override
  public Optional<UnfinishedRoll> unfinishedRoll() {
    return codec.unfinishedRoll();
  }

  @Override
  public ManagedConfigs managedConfigs() {
    return managedConfigs;
  }

  @Override
  public void saveManagedConfigs(ManagedConfigs configs) {
    try {
      configMap = write(ManagedConfigsCodec.FILE_NAME, ManagedConfigsCodec.encode(configs));
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Failed to update ConfigMap %s/%s: %s".formatted(api.namespace(), name, e.getMessage()),
          e);
    }
    managedConfigs = configs;
  }

  @Override
  public void appendRequest(RollRequest request) {
    entries.clear();
    append(JournalCodec.encodeRequest(request));
  }

  @Override
  public void appendBatch(RollDecision.Execute batch, RollHistory before, RollHistory after) {
    entries.forEach(entry -> entry.remove(HISTORY_FIELD));
    append(JournalCodec.encodeBatch(batch, RollHistory.EMPTY, after));
  }

  @Override
  public void appendStep(NodeMaintenance transition) {
    append(JournalCodec.encodeStep(transition));
  }

  @Override
  public void appendFailure(int nodeId, String message, Instant at) {
    append(JournalCodec.encodeFailure(nodeId, message, at));
  }

  @Override
  public void appendOutcome(RollOutcome outcome, Instant at) {
    append(JournalCodec.encodeOutcome(outcome, at));
  }

  /** Returns whether the latest roll halted. */
  public boolean isHalted() {
    return entries.stream()
        .filter(entry -> entry.path(KIND_FIELD).asText().equals("ended"))
        .reduce((_, later) -> later)
        .filter(entry -> entry.path("how").asText().equals("halted"))
        .isPresent();
  }

  /** Returns the state at the time of the halt, if it was recorded. */
  public Optional<HaltSnapshot> haltSnapshot() {
    return entries.stream()
        .filter(entry -> entry.path(KIND_FIELD).asText().equals(HALT_SNAPSHOT_KIND))
        .reduce((_, later) -> later)
        // Earlier versions stored messages, which would look like a change and end the halt.
        .filter(entry -> entry.has("actionCodes"))
        .map(ConfigMapJournal::decodeHaltSnapshot);
  }

  private static HaltSnapshot decodeHaltSnapshot(JsonNode entry) {
    SortedMap<Integer, String> requiredActions = new TreeMap<>();
    entry
        .path("actionCodes")
        .properties()
        .forEach(
            field ->
                requiredActions.put(Integer.valueOf(field.getKey()), field.getValue().asText()));
    return new HaltSnapshot(
        Optional.ofNullable(entry.get("culprit")).map(JsonNode::asInt),
        entry.path("blocked").asBoolean(),
        requiredActions);
  }

  public void appendHaltSnapshot(HaltSnapshot snapshot) {
    ObjectNode entry =
        mapper
            .createObjectNode()
            .put(KIND_FIELD, HALT_SNAPSHOT_KIND)
            .put("blocked", snapshot.blocked());
    snapshot.failedNodeId().ifPresent(nodeId -> entry.put("culprit", nodeId));
    ObjectNode requiredActions = entry.putObject("actionCodes");
    snapshot
        .requiredActions()
        .forEach((id, action) -> requiredActions.put(Integer.toString(id), action));
    append(entry);
  }

  private void append(ObjectNode entry) {
    entries.add(entry);
    while (entries.size() > MAX_ENTRIES) {
      entries.remove(1); // Entry 0 holds the request.
    }
    try {
      configMap = write(JOURNAL_KEY, serialize());
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Failed to write the journal to ConfigMap %s/%s (%s); the roll cannot continue without it"
              .formatted(api.namespace(), name, e.getMessage()),
          e);
    }
    codec.replay(entry);
  }

  private String serialize() throws IOException {
    StringBuilder text = new StringBuilder();
    for (ObjectNode entry : entries) {
      text.append(mapper.writeValueAsString(entry)).append('\n');
    }
    if (text.toString().getBytes(StandardCharsets.UTF_8).length > MAX_BYTES) {
      throw new IOException(
          "the journal exceeds " + MAX_BYTES + " bytes; delete the ConfigMap to start a new roll");
    }
    return text.toString();
  }

  private ConfigMap write(String key, String text) throws KubernetesApiException {
    if (configMap == null) {
      ConfigMap initial =
          new ConfigMapBuilder()
              .withNewMetadata()
              .withName(name)
              .withNamespace(api.namespace())
              .addToLabels("app.kubernetes.io/managed-by", "sluice")
              .endMetadata()
              .withData(Map.of(key, text))
              .build();
      return api.create(initial);
    }
    ConfigMap updated =
        new ConfigMapBuilder(requireNonNull(configMap)).addToData(key, text).build();
    return api.update(updated);
  }

  @Override
  public void close() {
    // No resources are held between requests.
  }
}
