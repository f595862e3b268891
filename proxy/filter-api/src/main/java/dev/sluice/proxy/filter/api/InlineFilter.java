// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

import org.apache.kafka.common.protocol.ApiMessage;

/**
 * A filter that can handle ordinary Produce, Fetch and ShareFetch messages on the connection's
 * event loop, where the proxy forwards their records without copying them.
 *
 * <p>The proxy calls these methods first if every filter that selects the message implements this
 * interface. If one of them returns false or throws, the proxy discards the message with all
 * changes, decodes it again and passes it to {@link #onRequest} or {@link #onResponse} of
 * <em>all</em> filters. It also skips these methods during a drain, and when a connection has used
 * up its share of the event loop. An implementation must therefore:
 *
 * <ul>
 *   <li>Have the same effect on the message as {@code onRequest} or {@code onResponse}.
 *   <li>Have no other effect, except that {@link #tryFilterRequest} may {@linkplain
 *       FilterContext#attach attach} a value, and skip or patch the response.
 *   <li>Never block, and take at most a few microseconds for each topic and partition. <b>No
 *       timeout applies, and a slow call delays all virtual clusters.</b>
 * </ul>
 *
 * <p>The records in the message are {@link RecordsView}s, which cannot be replaced or duplicated.
 * {@link FilterContext#upstream()} and {@link FilterContext#executor()} return failed stages.
 */
public interface InlineFilter extends Filter {

  /**
   * Modifies a selected request in place.
   *
   * @return true to forward the request, or false if it needs {@link #onRequest}
   */
  boolean tryFilterRequest(FilterContext context, ApiMessage request);

  /**
   * Modifies a selected response in place.
   *
   * @param context the context of the request, whichever method handled it
   * @return true to forward the response, or false if it needs {@link #onResponse}
   */
  boolean tryFilterResponse(FilterContext context, ApiMessage response);
}
