// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.api;

/**
 * Replaces the session ID of one Fetch response, so that the response can be streamed instead of
 * buffered. Register it with {@link FilterContext#patchResponse}.
 *
 * <p>The patch is usually called on the connection's event loop. <b>It must never block: no timeout
 * applies, and a slow call delays all virtual clusters.</b> If it throws, the proxy closes the
 * connection. The client may have received the response's header by then, but not the session ID.
 */
@FunctionalInterface
public interface FetchResponsePatch {

  /**
   * Returns the fetch session ID (KIP-227) for the client. Not called before version 7.
   *
   * @param sessionId 0 if there is no session, or the request has failed
   */
  int sessionId(int sessionId);
}
