package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterContext;
import dev.sluice.filter.Forward;
import dev.sluice.filter.RequestFilterResult;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Keeps other tenants' topic IDs and fetch sessions out of requests and responses. Works on
 * broker-side topic names.
 *
 * <p>In a request, an ID that the tenant does not own is replaced with a random one, and the
 * response gets the original back. The broker therefore responds as it does for any topic that does
 * not exist, in every API. Thread-safe.
 */
final class TopicIdGuard {

  /**
   * The IDs in the client's request.
   *
   * @param originals maps each topic ID that was sent to the broker to the client's
   * @param sessionId the client's fetch session ID, or 0
   */
  private record RequestedIds(Map<Uuid, Uuid> originals, int sessionId) {}

  private final TenantPrefix prefix;
  private final TopicIdOwnership ownership;
  private final FetchSessionMask sessionMask;

  TopicIdGuard(TenantPrefix prefix) {
    this.prefix = prefix;
    this.ownership = new TopicIdOwnership(prefix);
    this.sessionMask = new FetchSessionMask(prefix);
  }

  CompletionStage<RequestFilterResult> onRequest(FilterContext context, ApiMessage request) {
    var originals = new HashMap<Uuid, Uuid>();
    var fields = TopicIdField.of(request);
    if (request instanceof FetchRequestData fetch) {
      context.attach(new RequestedIds(originals, fetch.sessionId()));
      fetch.setSessionId(sessionMask.toBroker(fetch.sessionId()));
    } else if (!fields.isEmpty()) {
      context.attach(new RequestedIds(originals, 0));
    }
    var unverified = new HashSet<Uuid>();
    for (var field : fields) {
      field.forEach(
          (id, _) -> {
            if (id.equals(Uuid.ZERO_UUID)) {
              return;
            }
            if (ownership.isCached(id)) {
              originals.put(id, id);
            } else {
              unverified.add(id);
            }
          });
    }
    if (unverified.isEmpty()) {
      return RequestFilterResult.forward(request);
    }
    return ownership
        .findOwned(unverified, context.upstream())
        .thenApply(
            owned -> {
              var replacements = new HashMap<Uuid, Uuid>();
              for (var id : unverified) {
                var sentId = owned.contains(id) ? id : Uuid.randomUuid();
                replacements.put(id, sentId);
                originals.put(sentId, id);
              }
              fields.forEach(field -> field.replace(replacements));
              return new Forward(request);
            });
  }

  CompletionStage<ApiMessage> onResponse(FilterContext context, ApiMessage response) {
    if (response instanceof MetadataResponseData metadata) {
      ownership.update(metadata);
    }
    var requested = context.attachment(RequestedIds.class);
    // A response that the proxy creates during a drain may already have the client's session ID.
    // Masking that ID would tell the client the masked form of any ID that it chooses.
    if (response instanceof FetchResponseData fetch
        && requested != null
        && fetch.sessionId() != requested.sessionId()) {
      fetch.setSessionId(sessionMask.toClient(fetch.sessionId()));
    }
    Map<Uuid, Uuid> originals = requested == null ? Map.of() : requested.originals();
    var fields = TopicIdField.of(response);
    // An owned ID is never a replacement, so there is nothing to remove or restore.
    if (hasOnlyCachedIds(fields)) {
      return CompletableFuture.completedFuture(response);
    }
    var unverified = new HashSet<Uuid>();
    for (var field : fields) {
      field.forEach(
          (id, name) -> {
            if (name.isEmpty() && !id.equals(Uuid.ZERO_UUID) && !originals.containsKey(id)) {
              unverified.add(id);
            }
          });
    }
    return ownership
        .findOwned(unverified, context.upstream())
        .thenApply(
            owned -> {
              boolean removed = false;
              for (var field : fields) {
                removed |=
                    field.retain(
                        (id, name) ->
                            name.isEmpty()
                                ? !unverified.contains(id) || owned.contains(id)
                                : prefix.owns(name));
                field.replace(originals);
              }
              return removed ? maybeResetSession(response) : response;
            });
  }

  private boolean hasOnlyCachedIds(List<TopicIdField<?>> fields) {
    for (var field : fields) {
      if (!field.allMatch((id, name) -> name.isEmpty() && ownership.isCached(id))) {
        return false;
      }
    }
    return true;
  }

  /**
   * A session that contains a foreign topic belongs to another tenant, or still contains a
   * replacement ID from an earlier request. Clients recover by starting a new session.
   */
  private static ApiMessage maybeResetSession(ApiMessage response) {
    return switch (response) {
      case FetchResponseData fetch ->
          new FetchResponseData()
              .setThrottleTimeMs(fetch.throttleTimeMs())
              .setErrorCode(Errors.FETCH_SESSION_ID_NOT_FOUND.code());
      case ShareFetchResponseData fetch ->
          new ShareFetchResponseData()
              .setThrottleTimeMs(fetch.throttleTimeMs())
              .setErrorCode(Errors.SHARE_SESSION_NOT_FOUND.code());
      default -> response;
    };
  }
}
