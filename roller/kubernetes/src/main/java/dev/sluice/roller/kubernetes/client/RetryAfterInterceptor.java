// SPDX-License-Identifier: Apache-2.0
package dev.sluice.roller.kubernetes.client;

import io.fabric8.kubernetes.client.http.HttpRequest;
import io.fabric8.kubernetes.client.http.HttpResponse;
import io.fabric8.kubernetes.client.http.Interceptor;
import java.time.Duration;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Retries a throttled request after the delay in {@code Retry-After} (RFC 9110), which the client's
 * own retries ignore.
 *
 * <p>Evictions are excluded because their 429 is a rejection by a disruption budget. Deletions are
 * excluded because the lease may be lost during the delay.
 */
public final class RetryAfterInterceptor implements Interceptor {

  /** Shorter than the request timeout, to leave time for the retry. */
  static final Duration MAX_DELAY = Duration.ofSeconds(2);

  private static final String HEADER = "Retry-After";

  @Override
  public CompletableFuture<Boolean> afterFailure(
      HttpRequest.Builder request, HttpResponse<?> response, RequestTags tags) {
    OptionalLong seconds = parseSeconds(response.header(HEADER));
    boolean throttled = response.code() == KubernetesApiException.TOO_MANY_REQUESTS;
    if (!throttled || seconds.isEmpty() || isDeletionOrEviction(response.request())) {
      return CompletableFuture.completedFuture(false);
    }
    long delaySeconds = Math.min(seconds.getAsLong(), MAX_DELAY.toSeconds());
    return CompletableFuture.supplyAsync(
        () -> true, CompletableFuture.delayedExecutor(delaySeconds, TimeUnit.SECONDS));
  }

  private static boolean isDeletionOrEviction(HttpRequest request) {
    return request.method().equals("DELETE")
        || request.uri().getPath().endsWith("/" + NamespacedApi.EVICTION_SUBRESOURCE);
  }

  /**
   * Parses a delay in seconds, which is what API servers send. Dates fall back to the client's
   * backoff.
   */
  private static OptionalLong parseSeconds(@Nullable String value) {
    return value != null && value.matches("[0-9]{1,6}")
        ? OptionalLong.of(Long.parseLong(value))
        : OptionalLong.empty();
  }
}
