package dev.sluice.kubernetes;

import dev.sluice.kubernetes.NamespacedApi.Kind;
import io.fabric8.kubernetes.api.model.APIResource;
import io.fabric8.kubernetes.api.model.APIResourceList;
import io.fabric8.kubernetes.api.model.policy.v1.EvictionBuilder;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Evicts pods using {@code policy/v1}, or {@code policy/v1beta1} before Kubernetes 1.22. */
final class PodEvictor {

  static final String SUBRESOURCE = "eviction";

  private final NamespacedApi api;
  private final LeaseGuard right;
  private final Patience patience;
  private volatile @Nullable String version;

  /**
   * Controls retries of a rejected eviction. The timeout is short because the safety checks that
   * allowed the restart become stale.
   *
   * @param refused the total time, measured from the first attempt
   * @param between the delay between attempts
   */
  record Patience(Duration refused, Duration between) {
    static final Patience DEFAULT = new Patience(Duration.ofSeconds(10), Duration.ofSeconds(2));
  }

  PodEvictor(NamespacedApi api, LeaseGuard right) {
    this(api, right, Patience.DEFAULT);
  }

  PodEvictor(NamespacedApi api, LeaseGuard right, Patience patience) {
    this.api = api;
    this.right = right;
    this.patience = patience;
  }

  /**
   * Evicts a pod, retrying while a disruption budget rejects the eviction.
   *
   * @throws IOException if the retries time out, the request fails or the lease is lost
   */
  void of(PodInfo pod) throws IOException, InterruptedException {
    var eviction =
        new EvictionBuilder()
            .withApiVersion(version())
            .withNewMetadata()
            .withName(pod.name())
            .withNamespace(api.namespace())
            .endMetadata()
            .withDeleteOptions(KubernetesPlatform.only(pod))
            .build();
    long deadline = System.nanoTime() + patience.refused().toNanos();
    while (right.held()) {
      try {
        api.createOnce(Kind.PODS, pod.name(), SUBRESOURCE, eviction);
        return;
      } catch (ApiException e) {
        if (e.code() != ApiException.TOO_MANY_REQUESTS) {
          throw e;
        }
        if (System.nanoTime() - deadline > 0) {
          throw new IOException(
              "no eviction of pod %s was allowed for %ds: %s"
                  .formatted(pod.name(), patience.refused().toSeconds(), e.getMessage()),
              e);
        }
      }
      Thread.sleep(patience.between());
    }
    throw new IOException("Did not evict pod " + pod.name() + " because the lease was lost");
  }

  private String version() throws ApiException {
    String known = version;
    if (known == null) {
      known =
          api.getAt("the kinds of /api/v1", "/api/v1", APIResourceList.class)
              .flatMap(
                  kinds ->
                      kinds.getResources().stream()
                          .filter(each -> each.getName().equals("pods/" + SUBRESOURCE))
                          .findFirst())
              .map(PodEvictor::version)
              .orElse("policy/v1");
      version = known;
    }
    return known;
  }

  private static String version(APIResource resource) {
    return resource.getGroup() == null || resource.getVersion() == null
        ? "policy/v1"
        : resource.getGroup() + "/" + resource.getVersion();
  }
}
