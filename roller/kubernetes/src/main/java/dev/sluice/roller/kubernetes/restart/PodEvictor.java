// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.restart;

import dev.sluice.roller.kubernetes.client.KubernetesApiException;
import dev.sluice.roller.kubernetes.client.NamespacedApi;
import dev.sluice.roller.kubernetes.coordination.LeaseGuard;
import dev.sluice.roller.kubernetes.model.Annotations;
import dev.sluice.roller.kubernetes.model.PodInfo;
import io.fabric8.kubernetes.api.model.APIResource;
import io.fabric8.kubernetes.api.model.APIResourceList;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Evicts pods using {@code policy/v1}, or {@code policy/v1beta1} before Kubernetes 1.22. */
public final class PodEvictor {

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
   * @param approvalToken lets the eviction webhook recognize the request
   * @throws IOException if the retries time out, the request fails or the lease is lost
   */
  public void evict(PodInfo pod, String approvalToken) throws IOException, InterruptedException {
    String version = apiVersion();
    long deadlineNanos = System.nanoTime() + retryPolicy.timeout().toNanos();
    while (leaseGuard.isHeld()) {
      try {
        api.evictPod(pod, version, Map.of(Annotations.APPROVAL, approvalToken));
        return;
      } catch (KubernetesApiException e) {
        if (e.statusCode() != KubernetesApiException.TOO_MANY_REQUESTS) {
          throw e;
        }
        if (System.nanoTime() - deadlineNanos > 0) {
          throw new IOException(
              "Eviction of pod %s was still rejected after %ds: %s"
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
      cached = discoverApiVersion();
      apiVersion = cached;
    }
    return cached;
  }

  private String discoverApiVersion() throws KubernetesApiException {
    List<APIResource> resources =
        api.coreResources().map(APIResourceList::getResources).orElse(List.of());
    for (APIResource resource : resources) {
      boolean isEviction = resource.getName().equals("pods/" + NamespacedApi.EVICTION_SUBRESOURCE);
      if (isEviction && resource.getGroup() != null && resource.getVersion() != null) {
        return resource.getGroup() + "/" + resource.getVersion();
      }
    }
    return "policy/v1";
  }
}
