package dev.sluice.filter;

import java.util.Arrays;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Selects the requests and responses that a filter receives, by API and version. Immutable.
 *
 * <p>The proxy buffers each selected message completely, up to {@code limits.maxFrameSize}, then
 * decodes and re-encodes it. Other messages are streamed. Selecting Produce or Fetch is the most
 * expensive, because they carry most of the traffic.
 */
public final class ApiSelector {

  /** The empty selector, from which others are built. */
  public static final ApiSelector NOTHING = new ApiSelector(new long[0], new long[0]);

  private static final int VERSIONS = Long.SIZE;

  private final long[] requests;
  private final long[] responses;

  private ApiSelector(long[] requests, long[] responses) {
    this.requests = requests;
    this.responses = responses;
  }

  /** Returns a copy that also selects an API's requests in all versions. */
  public ApiSelector andRequests(ApiKeys key) {
    return andRequests(key, key.oldestVersion(), key.latestVersion());
  }

  /** Returns a copy that also selects an API's requests in an inclusive range of versions. */
  public ApiSelector andRequests(ApiKeys key, int oldest, int newest) {
    return new ApiSelector(with(requests, key.id, oldest, newest), responses);
  }

  /** Returns a copy that also selects an API's responses in all versions. */
  public ApiSelector andResponses(ApiKeys key) {
    return andResponses(key, key.oldestVersion(), key.latestVersion());
  }

  /** Returns a copy that also selects an API's responses in an inclusive range of versions. */
  public ApiSelector andResponses(ApiKeys key, int oldest, int newest) {
    return new ApiSelector(requests, with(responses, key.id, oldest, newest));
  }

  /** Returns the union of both selectors. */
  public ApiSelector or(ApiSelector other) {
    return new ApiSelector(union(requests, other.requests), union(responses, other.responses));
  }

  /** Returns whether requests of this API and version are selected. */
  public boolean request(short apiKey, short apiVersion) {
    return has(requests, apiKey, apiVersion);
  }

  /** Returns whether responses of this API and version are selected. */
  public boolean response(short apiKey, short apiVersion) {
    return has(responses, apiKey, apiVersion);
  }

  /** Returns whether no message is selected. */
  public boolean isNothing() {
    return requests.length == 0 && responses.length == 0;
  }

  private static boolean has(long[] table, short apiKey, short apiVersion) {
    return apiKey >= 0 && apiKey < table.length && has(table[apiKey], apiVersion);
  }

  private static boolean has(long versions, short apiVersion) {
    return apiVersion >= 0 && apiVersion < VERSIONS && (versions >>> apiVersion & 1) != 0;
  }

  private static long[] with(long[] table, int apiKey, int oldest, int newest) {
    var more = Arrays.copyOf(table, Math.max(table.length, apiKey + 1));
    more[apiKey] |= versions(oldest, newest);
    return more;
  }

  private static long versions(int oldest, int newest) {
    if (oldest < 0 || newest < oldest || newest >= VERSIONS) {
      throw new IllegalArgumentException(
          "expected versions from 0 to %d, oldest first, found %d to %d"
              .formatted(VERSIONS - 1, oldest, newest));
    }
    long versions = 0;
    for (int version = oldest; version <= newest; version++) {
      versions |= 1L << version;
    }
    return versions;
  }

  private static long[] union(long[] a, long[] b) {
    var both = Arrays.copyOf(a, Math.max(a.length, b.length));
    for (int key = 0; key < b.length; key++) {
      both[key] |= b[key];
    }
    return both;
  }
}
