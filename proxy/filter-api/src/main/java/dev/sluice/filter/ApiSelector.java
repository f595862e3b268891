package dev.sluice.filter;

import java.util.Arrays;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Which requests and responses a filter sees: a bit for each API, version and direction. A value;
 * asking costs an array read.
 *
 * <p>Wanting costs: what is wanted by some filter is collected whole, up to {@code
 * limits.maxFrameSize}, decoded and encoded again, where all else passes as it came. Produce and
 * Fetch are most of the bytes.
 */
public final class ApiSelector {

  /** Nothing: to start from. */
  public static final ApiSelector NOTHING = new ApiSelector(new long[0], new long[0]);

  private static final int VERSIONS = Long.SIZE;

  private final long[] requests;
  private final long[] responses;

  private ApiSelector(long[] requests, long[] responses) {
    this.requests = requests;
    this.responses = responses;
  }

  /** These, and the requests of an API in all versions. */
  public ApiSelector andRequests(ApiKeys key) {
    return andRequests(key, key.oldestVersion(), key.latestVersion());
  }

  /** These, and the requests of an API in some versions, both included. */
  public ApiSelector andRequests(ApiKeys key, int oldest, int newest) {
    return new ApiSelector(with(requests, key.id, oldest, newest), responses);
  }

  /** These, and the responses of an API in all versions. */
  public ApiSelector andResponses(ApiKeys key) {
    return andResponses(key, key.oldestVersion(), key.latestVersion());
  }

  /** These, and the responses of an API in some versions, both included. */
  public ApiSelector andResponses(ApiKeys key, int oldest, int newest) {
    return new ApiSelector(requests, with(responses, key.id, oldest, newest));
  }

  /** What either wants. */
  public ApiSelector or(ApiSelector other) {
    return new ApiSelector(union(requests, other.requests), union(responses, other.responses));
  }

  /** Whether all requests of this API and version are wanted. */
  public boolean request(short apiKey, short apiVersion) {
    return has(requests, apiKey, apiVersion);
  }

  /** Whether responses of this API and version are wanted. */
  public boolean response(short apiKey, short apiVersion) {
    return has(responses, apiKey, apiVersion);
  }

  /** Whether nothing is wanted. */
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
