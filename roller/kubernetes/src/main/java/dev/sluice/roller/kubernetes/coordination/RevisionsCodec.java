// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.roller.planner.pod.RevisionHistory;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;

/** Converts the {@link RevisionHistory} to and from the JSON in the journal's ConfigMap. */
final class RevisionsCodec {
  static final String KEY = "revisions.json";

  private static final int VERSION = 1;
  private static final ObjectMapper MAPPER =
      new ObjectMapper().enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);

  private record Stored(int version, List<String> proved, SortedMap<Integer, String> running) {}

  private RevisionsCodec() {}

  static String encode(RevisionHistory revisions) {
    return MAPPER
        .valueToTree(new Stored(VERSION, revisions.proved(), revisions.running()))
        .toString();
  }

  static RevisionHistory decode(String json, String configMap) throws IOException {
    String problem =
        "The key %s of ConfigMap %s is damaged, or from a newer Sluice. Remove the key; drains then wait until a roll has proved their revision again."
            .formatted(KEY, configMap);
    try {
      Stored stored = MAPPER.readValue(json, Stored.class);
      if (stored == null || stored.version() != VERSION) {
        throw new IOException(problem);
      }
      return new RevisionHistory(stored.proved(), stored.running());
    } catch (JsonProcessingException e) {
      throw new IOException(problem, e);
    }
  }
}
