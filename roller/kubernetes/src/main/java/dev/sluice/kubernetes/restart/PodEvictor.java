package dev.sluice.kubernetes.restart;

import dev.sluice.kubernetes.KubernetesPlatform;
import dev.sluice.kubernetes.client.KubernetesApiException;
import dev.sluice.kubernetes.client.NamespacedApi;
import dev.sluice.kubernetes.client.NamespacedApi.ResourceType;
import dev.sluice.kubernetes.coordination.LeaseGuard;
import dev.sluice.kubernetes.model.PodInfo;
import io.fabric8.kubernetes.api.model.APIResource;
import io.fabric8.kubernetes.api.model.APIResourceList;
import io.fabric8.kubernetes.api.model.policy.v1.EvictionBuilder;
import java.io.IOException;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/** Evicts pods using {@code policy/v1}, or {@code policy/v1beta1} before Kubernetes 1.22. */
public final class PodEvictor {

  public static final String SUBRESOURCE = "eviction";

  private final NamespacedApi api;
  private final LeaseGuard leaseGuard;
  private final RetryPolicy retryPolicy;
  private volatile @Nullable String apiVersion;

  /**
   * Controls retries of a rejected eviction. The timeout is short because the safety checks that
   * allowed the restart become stale.
   *
   * @param timeout the total time, measured from the first attempt
   * @param backoff the delay between attempts
   */
  public record RetryPolicy(Duration timeout, Duration backoff) {
    static final RetryPolicy DEFAULT =
        new RetryPolicy(Duration.ofSeconds(10), Duration.ofSeconds(2));
  }

  public PodEvictor(NamespacedApi api, LeaseGuard leaseGuard) {
    this(api, leaseGuard, RetryPolicy.DEFAULT);
  }

  public PodEvictor(NamespacedApi api, LeaseGuard leaseGuard, RetryPolicy retryPolicy) {
    this.api = api;
    this.leaseGuard = leaseGuard;
    this.retryPolicy = retryPolicy;
  }

  /**
   * Evicts a pod, retrying while a disruption budget rejects the eviction.
   *
   * @throws IOException if the retries time out, the request fails or the lease is lost
   */
  public void evict(PodInfo pod) throws IOException, InterruptedException {
    var eviction =
        new EvictionBuilder()
            .withApiVersion(apiVersion())
            .withNewMetadata()
            .withName(pod.name())
            .withNamespace(api.namespace())
            .endMetadata()
            .withDeleteOptions(KubernetesPlatform.uidPrecondition(pod))
            .build();
    long deadlineNanos = System.nanoTime() + retryPolicy.timeout().toNanos();
    while (leaseGuard.isHeld()) {
      try {
        api.createSubresource(ResourceType.PODS, pod.name(), SUBRESOURCE, eviction);
        return;
      } catch (KubernetesApiException e) {
        if (e.statusCode() != KubernetesApiException.TOO_MANY_REQUESTS) {
          throw e;
        }
        if (System.nanoTime() - deadlineNanos > 0) {
          throw new IOException(
              "no eviction of pod %s was allowed for %ds: %s"
                  .formatted(pod.name(), retryPolicy.timeout().toSeconds(), e.getMessage()),
              e);
        }
      }
      Thread.sleep(retryPolicy.backoff());
    }
    throw new IOException("Did not evict pod " + pod.name() + " because the lease was lost");
  }

  private String apiVersion() throws KubernetesApiException {
    String cached = apiVersion;
    if (cached == null) {
      cached =
          api.getByPath("the kinds of /api/v1", "/api/v1", APIResourceList.class)
              .flatMap(
                  resources ->
                      resources.getResources().stream()
                          .filter(resource -> resource.getName().equals("pods/" + SUBRESOURCE))
                          .findFirst())
              .map(PodEvictor::apiVersion)
              .orElse("policy/v1");
      apiVersion = cached;
    }
    return cached;
  }

  private static String apiVersion(APIResource resource) {
    return resource.getGroup() == null || resource.getVersion() == null
        ? "policy/v1"
        : resource.getGroup() + "/" + resource.getVersion();
  }
}
