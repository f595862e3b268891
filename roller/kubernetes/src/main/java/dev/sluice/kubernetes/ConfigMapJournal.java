package dev.sluice.kubernetes;

import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import dev.sluice.kubernetes.NamespacedApi.Kind;
import dev.sluice.planner.HaltSnapshot;
import dev.sluice.planner.ManagedConfigs;
import dev.sluice.planner.RollDecision;
import dev.sluice.planner.RollHistory;
import dev.sluice.roller.Journal;
import dev.sluice.roller.JournalCodec;
import dev.sluice.roller.ManagedConfigsCodec;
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
public final class ConfigMapJournal implements Journal {

  /** Stays well below etcd's 1.5 MB object limit, including metadata added by the API server. */
  static final int BYTES_MAX = 900_000;

  /** Older entries can be dropped because the latest batch entry holds the complete history. */
  static final int LINES_MAX = 300;

  private static final String DATA = "journal.jsonl";
  private static final String REMEMBERED = "remembered";
  private static final String KIND = "kind";
  private static final String MARK = "mark";

  private final ObjectMapper mapper = new ObjectMapper();
  private final JournalCodec state = new JournalCodec();
  private final List<ObjectNode> lines = new ArrayList<>();
  private final NamespacedApi api;
  private final String name;
  private @Nullable ConfigMap written;
  private ManagedConfigs managedConfigs;

  private ConfigMapJournal(NamespacedApi api, String clusterId) throws IOException {
    this.api = api;
    this.name = ResourceNames.of(clusterId);
    this.written = api.get(Kind.CONFIG_MAPS, name, ConfigMap.class).orElse(null);
    Map<String, String> data =
        written == null || written.getData() == null ? Map.of() : written.getData();
    this.managedConfigs =
        ManagedConfigsCodec.decode(data.getOrDefault(ManagedConfigsCodec.FILE_NAME, "[]"));
    String text = data.getOrDefault(DATA, "");
    try {
      for (String line : text.lines().toList()) {
        ObjectNode node = (ObjectNode) mapper.readTree(line);
        lines.add(node);
        state.read(node);
      }
    } catch (JsonProcessingException | ClassCastException | DateTimeException e) {
      throw new IOException(
          "expected lines of a roll in ConfigMap %s of namespace %s, found something else (%s); delete it to begin anew"
              .formatted(name, api.namespace(), e.getMessage()),
          e);
    }
  }

  static ConfigMapJournal open(NamespacedApi api, String clusterId) throws IOException {
    return new ConfigMapJournal(api, clusterId);
  }

  /** Returns all entries, oldest first. */
  public List<JsonNode> lines() {
    return List.copyOf(lines);
  }

  @Override
  public Optional<Unfinished> unfinished() {
    return state.unfinished();
  }

  @Override
  public ManagedConfigs managedConfigs() {
    return managedConfigs;
  }

  @Override
  public void saveManagedConfigs(ManagedConfigs configs) {
    try {
      written = write(ManagedConfigsCodec.FILE_NAME, ManagedConfigsCodec.encode(configs));
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Failed to update ConfigMap %s/%s: %s".formatted(api.namespace(), name, e.getMessage()),
          e);
    }
    managedConfigs = configs;
  }

  @Override
  public void asked(RollRequest request) {
    lines.clear();
    append(JournalCodec.asked(request));
  }

  @Override
  public void intends(RollDecision.Act act, RollHistory before, RollHistory after) {
    lines.forEach(line -> line.remove(REMEMBERED));
    append(JournalCodec.acts(act, RollHistory.EMPTY, after));
  }

  @Override
  public void ended(RollOutcome outcome, Instant at) {
    append(JournalCodec.ended(outcome, at));
  }

  /** Returns whether the latest roll halted. */
  public boolean halted() {
    return lines.stream()
        .filter(line -> line.path(KIND).asText().equals("ended"))
        .reduce((_, later) -> later)
        .filter(line -> line.path("how").asText().equals("halted"))
        .isPresent();
  }

  /** Returns the state at the time of the halt, if it was recorded. */
  public Optional<HaltSnapshot> mark() {
    return lines.stream()
        .filter(line -> line.path(KIND).asText().equals(MARK))
        .reduce((_, later) -> later)
        .map(ConfigMapJournal::mark);
  }

  private static HaltSnapshot mark(JsonNode line) {
    SortedMap<Integer, String> needs = new TreeMap<>();
    line.path("needs")
        .properties()
        .forEach(each -> needs.put(Integer.valueOf(each.getKey()), each.getValue().asText()));
    return new HaltSnapshot(
        Optional.ofNullable(line.get("culprit")).map(JsonNode::asInt),
        line.path("blocked").asBoolean(),
        needs);
  }

  public void marked(HaltSnapshot mark) {
    ObjectNode line = mapper.createObjectNode().put(KIND, MARK).put("blocked", mark.blocked());
    mark.culprit().ifPresent(server -> line.put("culprit", server));
    ObjectNode needs = line.putObject("needs");
    mark.needs().forEach((id, need) -> needs.put(Integer.toString(id), need));
    append(line);
  }

  private void append(ObjectNode line) {
    lines.add(line);
    while (lines.size() > LINES_MAX) {
      lines.remove(1); // Entry 0 holds the request.
    }
    try {
      written = write(DATA, text());
    } catch (IOException e) {
      throw new UncheckedIOException(
          "Expected to write the journal to ConfigMap %s of namespace %s (%s); nothing is done that is not in it"
              .formatted(name, api.namespace(), e.getMessage()),
          e);
    }
    state.read(line);
  }

  private String text() throws IOException {
    StringBuilder text = new StringBuilder();
    for (ObjectNode each : lines) {
      text.append(mapper.writeValueAsString(each)).append('\n');
    }
    if (text.toString().getBytes(StandardCharsets.UTF_8).length > BYTES_MAX) {
      throw new IOException(
          "expected at most "
              + BYTES_MAX
              + " bytes, found more; delete the ConfigMap to begin anew");
    }
    return text.toString();
  }

  private ConfigMap write(String key, String text) throws ApiException {
    if (written == null) {
      ConfigMap first =
          new ConfigMapBuilder()
              .withNewMetadata()
              .withName(name)
              .withNamespace(api.namespace())
              .addToLabels("app.kubernetes.io/managed-by", "sluice")
              .endMetadata()
              .withData(Map.of(key, text))
              .build();
      return api.create(Kind.CONFIG_MAPS, first, ConfigMap.class);
    }
    ConfigMap next = new ConfigMapBuilder(requireNonNull(written)).addToData(key, text).build();
    return api.replace(Kind.CONFIG_MAPS, next, ConfigMap.class);
  }

  @Override
  public void close() {
    // No resources are held between requests.
  }
}
