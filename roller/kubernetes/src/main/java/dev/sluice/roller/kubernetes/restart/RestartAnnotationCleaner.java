// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.restart;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.model.ContainerInfo;
import dev.sluice.roller.kubernetes.model.PodInfo;
import dev.sluice.roller.kubernetes.model.PodOwnerInfo;
import dev.sluice.roller.kubernetes.model.PodSetSnapshot;
import dev.sluice.roller.kubernetes.observe.PodSnapshotReader;
import dev.sluice.roller.kubernetes.observe.RestartAnnotations;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes a restart annotation from an owner once all its pods have restarted. */
public final class RestartAnnotationCleaner {

  private static final Logger LOG = LoggerFactory.getLogger(RestartAnnotationCleaner.class);

  private final NamespacedApi api;
  private final PodSnapshotReader reader;

  public RestartAnnotationCleaner(NamespacedApi api, PodSnapshotReader reader) {
    this.api = api;
    this.reader = reader;
  }

  /**
   * Removes completed annotations on a best-effort basis. A leftover annotation has no effect on
   * pods that started after it.
   */
  public void removeCompleted() {
    try {
      PodSetSnapshot snapshot = reader.read();
      for (PodOwnerInfo owner : snapshot.owners().values()) {
        List<PodInfo> pods = snapshot.pods().stream().filter(pod -> isOwnedBy(pod, owner)).toList();
        for (RestartAnnotations.Request request : RestartAnnotations.parse(owner.annotations())) {
          if (!pods.isEmpty() && pods.stream().allMatch(pod -> isCompleted(pod, owner, request))) {
            removeAnnotation(owner, request);
          }
        }
      }
    } catch (IOException e) {
      LOG.atWarn()
          .addKeyValue("reason", e.getMessage())
          .log("Failed to remove completed restart annotations");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private static boolean isOwnedBy(PodInfo pod, PodOwnerInfo owner) {
    return pod.owner().isPresent() && pod.owner().get().uid().equals(owner.uid());
  }

  private boolean isCompleted(PodInfo pod, PodOwnerInfo owner, RestartAnnotations.Request request) {
    Instant requestedAt = RestartAnnotations.requestedAt(owner, request, reader::firstSeen);
    return pod.isRunning()
        && pod.kafkaContainer().state() instanceof ContainerInfo.State.Running(Instant startedAt)
        && startedAt.isAfter(requestedAt);
  }

  /** Removes the annotation unless a newer request has changed its value. */
  private void removeAnnotation(PodOwnerInfo owner, RestartAnnotations.Request request)
      throws KubernetesApiException {
    var type = NamespacedApi.resourceType(owner.apiVersion(), owner.kind());
    var resource = api.get(type, owner.name());
    if (resource.isEmpty()) {
      return;
    }
    Map<String, String> annotations = new HashMap<>(resource.get().getMetadata().getAnnotations());
    if (annotations.remove(request.annotation(), request.value())) {
      resource.get().getMetadata().setAnnotations(annotations);
      api.update(type, resource.get());
    }
  }
}
