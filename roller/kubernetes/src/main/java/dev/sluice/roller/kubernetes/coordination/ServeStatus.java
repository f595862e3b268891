// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.coordination;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.ObjectMapper;
import dev.sluice.roller.kubernetes.model.DesiredState;
import dev.sluice.roller.kubernetes.model.PodNodeMapping;
import dev.sluice.roller.planner.snapshot.NodeRole;
import java.io.IOException;
import java.util.List;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * What {@code roll serve} last found, for readers that have no route to Kafka. It is stored in the
 * journal's ConfigMap, and no roll depends on it.
 *
 * @param roller the writer's identity in the Lease
 * @param pods lets a reader find the same pods
 * @param covers what Kubernetes asked for before the roller observed the cluster
 */
public record ServeStatus(
    int version,
    String clusterId,
    String roller,
    State state,
    String message,
    List<PodSelector> pods,
    DesiredState covers) {
  public static final int VERSION = 1;

  static final String KEY = "status.json";

  private static final ObjectMapper MAPPER =
      new ObjectMapper().enable(DeserializationFeature.FAIL_ON_NULL_CREATOR_PROPERTIES);

  /** The names are stored. */
  public enum State {
    /** Every pod has all that {@link ServeStatus#covers} asks for, and no roll is unfinished. */
    DONE,
    /** The roll that would apply {@link ServeStatus#covers} needs the operator. */
    HALTED,
    /** There is no outcome yet. */
    PENDING
  }

  /** The part of a {@link PodNodeMapping} that decides which pods run Kafka. */
  public record PodSelector(SortedMap<String, String> labels, SortedSet<NodeRole> roles) {
    public static PodSelector of(PodNodeMapping mapping) {
      return new PodSelector(mapping.labels(), new TreeSet<>(mapping.roles()));
    }
  }

  String encode() {
    return MAPPER.valueToTree(this).toString();
  }

  static ServeStatus decode(String json, String configMap) throws IOException {
    String problem =
        "The key %s of ConfigMap %s is damaged, or from a newer Sluice. Use the version of Sluice that 'roll serve' runs."
            .formatted(KEY, configMap);
    try {
      ServeStatus status = MAPPER.readValue(json, ServeStatus.class);
      if (status == null || status.version() != VERSION || status.pods().isEmpty()) {
        throw new IOException(problem);
      }
      return status;
    } catch (JsonProcessingException e) {
      throw new IOException(problem, e);
    }
  }
}
