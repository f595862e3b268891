package dev.sluice.kubernetes;

import java.time.Instant;
import java.util.Collections;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state of a resource that owns pods, such as a StatefulSet.
 *
 * @param members the labels of each desired pod, by pod name
 * @param revisions the desired revisions of individual pods, by pod name
 * @param revision the desired revision of all other pods, if known
 * @param forbidden the reason why Sluice must not restart the pods, if any
 * @param annotated the last write time of each annotation according to {@code managedFields}
 */
record OwnerInfo(
    String apiVersion,
    String kind,
    String name,
    String uid,
    SortedMap<String, Map<String, String>> members,
    SortedMap<String, String> revisions,
    Optional<String> revision,
    Optional<String> forbidden,
    Map<String, String> annotations,
    Map<String, Instant> annotated) {

  OwnerInfo {
    members = Collections.unmodifiableSortedMap(new TreeMap<>(members));
    revisions = Collections.unmodifiableSortedMap(new TreeMap<>(revisions));
    annotations = Map.copyOf(annotations);
    annotated = Map.copyOf(annotated);
  }

  /**
   * Returns the desired revision of a pod. A pod that already has the update revision keeps it, so
   * raising a StatefulSet's partition does not cause a rollback.
   */
  Optional<String> revisionOf(String pod, String has) {
    return revision
        .filter(has::equals)
        .or(() -> Optional.ofNullable(revisions.get(pod)))
        .or(() -> revision);
  }

  OwnerInfo withForbidden(Optional<String> why) {
    return new OwnerInfo(
        apiVersion, kind, name, uid, members, revisions, revision, why, annotations, annotated);
  }
}
