package dev.sluice.kubernetes;

import dev.sluice.kubernetes.NamespacedApi.Kind;
import io.fabric8.kubernetes.api.model.GenericKubernetesResource;
import java.io.IOException;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Removes a restart annotation from an owner once all its pods have restarted. */
final class RestartAnnotationCleaner {

  private static final Logger LOG = LoggerFactory.getLogger(RestartAnnotationCleaner.class);

  private final NamespacedApi api;
  private final SnapshotReader reader;

  RestartAnnotationCleaner(NamespacedApi api, SnapshotReader reader) {
    this.api = api;
    this.reader = reader;
  }

  /**
   * Removes completed annotations on a best-effort basis. A leftover annotation has no effect on
   * pods that started after it.
   */
  void takeAway() {
    try {
      PodSetSnapshot now = reader.read();
      for (OwnerInfo owner : now.owners().values()) {
        List<PodInfo> pods =
            now.pods().stream()
                .filter(
                    pod -> pod.owner().filter(each -> each.uid().equals(owner.uid())).isPresent())
                .toList();
        for (RestartAnnotations.Request request : RestartAnnotations.of(owner.annotations())) {
          if (!pods.isEmpty() && pods.stream().allMatch(pod -> met(pod, owner, request))) {
            takeAway(owner, request);
          }
        }
      }
    } catch (IOException e) {
      LOG.atWarn().addKeyValue("why", e.getMessage()).log("Requests that are met not taken away");
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  private boolean met(PodInfo pod, OwnerInfo owner, RestartAnnotations.Request request) {
    Instant at = RestartAnnotations.at(owner, request, reader::firstSeen);
    return pod.running()
        && pod.server().state() instanceof ContainerInfo.State.Running(Instant since)
        && since.isAfter(at);
  }

  /** Removes the annotation unless a newer request has changed its value. */
  private void takeAway(OwnerInfo owner, RestartAnnotations.Request request) throws ApiException {
    String root = owner.apiVersion().contains("/") ? "/apis/" : "/api/";
    Kind kind = new Kind(root + owner.apiVersion(), owner.kind().toLowerCase(Locale.ROOT) + "s");
    var found = api.get(kind, owner.name(), GenericKubernetesResource.class);
    if (found.isEmpty()) {
      return;
    }
    Map<String, String> left = new HashMap<>(found.get().getMetadata().getAnnotations());
    if (left.remove(request.annotation(), request.value())) {
      found.get().getMetadata().setAnnotations(left);
      api.replace(kind, found.get(), GenericKubernetesResource.class);
    }
  }
}
