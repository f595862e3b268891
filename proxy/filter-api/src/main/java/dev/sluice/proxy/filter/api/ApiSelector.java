// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import java.util.Arrays;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Selects the requests and responses that a filter receives, by API and version. Immutable.
 *
 * <p>The proxy buffers each selected message completely, up to {@code limits.maxFrameSize}, then
 * decodes and re-encodes it. Other messages are streamed. Selecting Produce or Fetch is the most
 * expensive, because they carry most of the traffic. {@link FilterContext#skipResponse} and {@link
 * FilterContext#patchResponse} avoid that for a response.
 *
 * <p>The versions that Kafka 4.0 removed (KIP-896) cannot be decoded. If a filter selects an API's
 * {@linkplain ApiKeys#oldestVersion() oldest version} or an earlier one, the proxy leaves that
 * API's removed versions out of ApiVersions responses and disconnects clients that use them.
 */
public final class ApiSelector {

  /** The empty selector, from which others are built. */
  public static final ApiSelector NONE = new ApiSelector(new long[0], new long[0]);

  private static final int VERSION_BITS = Long.SIZE;

  private final long[] requests;
  private final long[] responses;

  private ApiSelector(long[] requests, long[] responses) {
    this.requests = requests;
    this.responses = responses;
  }

  /** Returns a copy that also selects an API's requests in all versions. */
  public ApiSelector withRequests(ApiKeys key) {
    return withRequests(key, key.oldestVersion(), key.latestVersion());
  }

  /** Returns a copy that also selects an API's requests in an inclusive range of versions. */
  public ApiSelector withRequests(ApiKeys key, int minVersion, int maxVersion) {
    return new ApiSelector(withVersions(requests, key.id, minVersion, maxVersion), responses);
  }

  /** Returns a copy that also selects an API's responses in all versions. */
  public ApiSelector withResponses(ApiKeys key) {
    return withResponses(key, key.oldestVersion(), key.latestVersion());
  }

  /** Returns a copy that also selects an API's responses in an inclusive range of versions. */
  public ApiSelector withResponses(ApiKeys key, int minVersion, int maxVersion) {
    return new ApiSelector(requests, withVersions(responses, key.id, minVersion, maxVersion));
  }

  /** Returns the union of both selectors. */
  public ApiSelector or(ApiSelector other) {
    return new ApiSelector(union(requests, other.requests), union(responses, other.responses));
  }

  /** Returns whether requests of this API and version are selected. */
  public boolean matchesRequest(short apiKey, short apiVersion) {
    return contains(requests, apiKey, apiVersion);
  }

  /** Returns whether responses of this API and version are selected. */
  public boolean matchesResponse(short apiKey, short apiVersion) {
    return contains(responses, apiKey, apiVersion);
  }

  /** Returns whether no message is selected. */
  public boolean isEmpty() {
    return requests.length == 0 && responses.length == 0;
  }

  private static boolean contains(long[] table, short apiKey, short apiVersion) {
    return apiKey >= 0 && apiKey < table.length && contains(table[apiKey], apiVersion);
  }

  private static boolean contains(long mask, short apiVersion) {
    return apiVersion >= 0 && apiVersion < VERSION_BITS && (mask >>> apiVersion & 1) != 0;
  }

  private static long[] withVersions(long[] table, int apiKey, int minVersion, int maxVersion) {
    var copy = Arrays.copyOf(table, Math.max(table.length, apiKey + 1));
    copy[apiKey] |= versionMask(minVersion, maxVersion);
    return copy;
  }

  private static long versionMask(int minVersion, int maxVersion) {
    if (minVersion < 0 || maxVersion < minVersion || maxVersion >= VERSION_BITS) {
      throw new IllegalArgumentException(
          "Invalid version range %d to %d: versions must be in ascending order and between 0 and %d"
              .formatted(minVersion, maxVersion, VERSION_BITS - 1));
    }
    long mask = 0;
    for (int version = minVersion; version <= maxVersion; version++) {
      mask |= 1L << version;
    }
    return mask;
  }

  private static long[] union(long[] a, long[] b) {
    var result = Arrays.copyOf(a, Math.max(a.length, b.length));
    for (int key = 0; key < b.length; key++) {
      result[key] |= b[key];
    }
    return result;
  }
}
