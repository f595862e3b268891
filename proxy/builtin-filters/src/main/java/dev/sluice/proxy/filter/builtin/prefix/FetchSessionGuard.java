// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ShortCircuit;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.FetchMetadata;

/**
 * Lets a connection use only the fetch session (KIP-227) that a broker has created for it. Brokers
 * let any client read, change or close a session whose ID it knows.
 *
 * <p>Such a session contains only topics that were checked in this connection's requests, so its
 * responses need no inspection. There is one instance for each connection, and it outlives reloads.
 * Thread-safe.
 */
final class FetchSessionGuard {

  /**
   * The only incremental request that may come next. Requiring the epoch leaves a client a single
   * attempt if the broker has evicted its session and given the ID to someone else.
   */
  private volatile FetchMetadata next = FetchMetadata.INITIAL;

  private FetchSessionGuard() {}

  /**
   * Forwards a request without any foreign session, or tells the client to start a new session.
   *
   * @param allTopicsOwned false if topic IDs were replaced, which must not become part of a session
   */
  static RequestFilterResult onRequest(
      FilterContext context, FetchRequestData request, boolean allTopicsOwned) {
    var requested = new FetchMetadata(request.sessionId(), request.sessionEpoch());
    if (requested.equals(FetchMetadata.LEGACY)) {
      return new Forward(request);
    }
    var guard = context.connectionState(FetchSessionGuard.class, FetchSessionGuard::new);
    var allowed = guard.next;
    if (!requested.isFull() && !(allTopicsOwned && requested.equals(allowed))) {
      return new ShortCircuit(
          new FetchResponseData().setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code()));
    }
    if (requested.sessionId() != allowed.sessionId()) {
      request.setSessionId(FetchMetadata.INVALID_SESSION_ID); // A full request would close it.
    }
    if (!allTopicsOwned) {
      request.setSessionEpoch(FetchMetadata.FINAL_EPOCH);
    }
    context.patchResponse(sessionId -> guard.onResponse(requested, sessionId));
    return new Forward(request);
  }

  private int onResponse(FetchMetadata requested, int sessionId) {
    // A broker answers a full Fetch with a new session ID. If the response only echoes the ID that
    // the client sent, the session may be another client's, so it is not accepted.
    if (sessionId == FetchMetadata.INVALID_SESSION_ID
        || (requested.isFull() && sessionId == requested.sessionId())) {
      next = FetchMetadata.INITIAL;
      return FetchMetadata.INVALID_SESSION_ID;
    }
    next = new FetchMetadata(sessionId, FetchMetadata.nextEpoch(requested.epoch()));
    return sessionId;
  }
}
