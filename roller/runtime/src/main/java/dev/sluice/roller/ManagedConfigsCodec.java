package dev.sluice.roller;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import dev.sluice.planner.config.ManagedConfig;
import dev.sluice.planner.config.NodeConfigFingerprint;
import dev.sluice.planner.history.ManagedConfigs;
import java.io.IOException;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** Converts {@link ManagedConfigs} to and from JSON. */
public final class ManagedConfigsCodec {

  /** The name of the file or ConfigMap entry that is stored next to the journal. */
  public static final String FILE_NAME = "managed-configs.json";

  private ManagedConfigsCodec() {}

  public static String encode(ManagedConfigs configs) {
    var array = JsonNodeFactory.instance.arrayNode();
    for (int nodeId : configs.byNode().keySet()) {
      for (ManagedConfig config : configs.forNode(nodeId)) {
        array.addObject().put("node", nodeId).put("key", config.key()).put("value", config.value());
      }
    }
    configs
        .fingerprints()
        .forEach(
            (nodeId, fingerprint) -> {
              var digests =
                  array
                      .addObject()
                      .put("node", nodeId)
                      .put("processStartedAt", fingerprint.processStartedAt().toString())
                      .putObject("digests");
              fingerprint.digests().forEach(digests::put);
            });
    return array.toString();
  }

  public static ManagedConfigs decode(String json) throws IOException {
    Map<Integer, Set<ManagedConfig>> byNode = new TreeMap<>();
    Map<Integer, NodeConfigFingerprint> fingerprints = new TreeMap<>();
    try {
      for (JsonNode entry : new ObjectMapper().readTree(json)) {
        if (entry.has("digests")) {
          fingerprints.put(entry.required("node").asInt(), decodeFingerprint(entry));
          continue;
        }
        byNode
            .computeIfAbsent(entry.required("node").asInt(), _ -> new HashSet<>())
            .add(
                new ManagedConfig(
                    entry.required("key").asText(), entry.required("value").asText()));
      }
    } catch (JsonProcessingException | IllegalArgumentException | DateTimeException e) {
      throw new IOException(
          "Cannot parse "
              + FILE_NAME
              + " next to the roll journal. Delete it to treat all dynamic configs as set by the operator.",
          e);
    }
    return new ManagedConfigs(byNode, fingerprints);
  }

  private static NodeConfigFingerprint decodeFingerprint(JsonNode entry) {
    Map<String, String> digests = new TreeMap<>();
    entry
        .required("digests")
        .properties()
        .forEach(field -> digests.put(field.getKey(), field.getValue().asText()));
    return new NodeConfigFingerprint(
        Instant.parse(entry.required("processStartedAt").asText()), digests);
  }
}
