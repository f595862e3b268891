// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.TopicNames;
import dev.sluice.proxy.filter.builtin.message.TopicIdField;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.MetadataResponseData;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.ShareFetchResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;

/**
 * Keeps other tenants' topic IDs out of requests and responses. Works on broker-side topic names.
 *
 * <p>In a request, an ID that the tenant does not own is replaced with a random one, and the
 * response gets the original back. The broker therefore responds as it does for any topic that does
 * not exist, in every API.
 *
 * <p>A Produce or Fetch response names only the topics of its request or fetch session. If those
 * are IDs and none was replaced, the response is streamed without inspection. Thread-safe.
 */
final class TopicIdGuard {

  /**
   * The IDs in the client's request.
   *
   * @param originals maps each topic ID that was sent to the broker to the client's
   */
  private record RequestedIds(Map<Uuid, Uuid> originals) {}

  private final TenantPrefix prefix;
  private final TopicNames ownedTopics;

  TopicIdGuard(TenantPrefix prefix) {
    this.prefix = prefix;
    this.ownedTopics = new TopicNames(prefix::owns);
  }

  CompletionStage<RequestFilterResult> onRequest(FilterContext context, ApiMessage request) {
    var originals = new HashMap<Uuid, Uuid>();
    var fields = TopicIdField.of(request);

    var unverified = new HashSet<Uuid>();
    for (var field : fields) {
      field.forEach(
          (id, _) -> {
            if (id.equals(Uuid.ZERO_UUID)) {
              return;
            }
            if (ownedTopics.cachedName(id) != null) {
              originals.put(id, id);
            } else {
              unverified.add(id);
            }
          });
    }
    if (unverified.isEmpty()) {
      return CompletableFuture.completedFuture(forward(context, request, originals));
    }
    return ownedTopics
        .lookUp(context, unverified)
        .thenApply(
            owned -> {
              var replacements = new HashMap<Uuid, Uuid>();
              for (var id : unverified) {
                var sentId = owned.containsKey(id) ? id : Uuid.randomUuid();
                replacements.put(id, sentId);
                originals.put(sentId, id);
              }
              fields.forEach(field -> field.replace(replacements));
              return forward(context, request, originals);
            });
  }

  private static RequestFilterResult forward(
      FilterContext context, ApiMessage request, Map<Uuid, Uuid> originals) {
    boolean allOwned =
        originals.entrySet().stream().allMatch(id -> id.getKey().equals(id.getValue()));
    boolean recordsById =
        (request instanceof FetchRequestData || request instanceof ProduceRequestData)
            && context.apiVersion() > TopicRewriter.LAST_TOPIC_NAME_VERSION;
    if (allOwned && recordsById) {
      context.skipResponse();
    } else if (!originals.isEmpty()) {
      context.attach(new RequestedIds(originals));
    }
    return request instanceof FetchRequestData fetch
        ? FetchSessionGuard.onRequest(context, fetch, allOwned)
        : new Forward(request);
  }

  CompletionStage<ApiMessage> onResponse(FilterContext context, ApiMessage response) {
    if (response instanceof MetadataResponseData metadata) {
      ownedTopics.update(metadata);
    }
    var requested = context.attachment(RequestedIds.class);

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
    return ownedTopics
        .lookUp(context, unverified)
        .thenApply(
            owned -> {
              boolean removed = false;
              for (var field : fields) {
                removed |=
                    field.retain(
                        (id, name) ->
                            name.isEmpty()
                                ? !unverified.contains(id) || owned.containsKey(id)
                                : prefix.owns(name));
                field.replace(originals);
              }
              return removed ? maybeResetSession(response) : response;
            });
  }

  private boolean hasOnlyCachedIds(List<TopicIdField<?>> fields) {
    for (var field : fields) {
      if (!field.allMatch((id, name) -> name.isEmpty() && ownedTopics.cachedName(id) != null)) {
        return false;
      }
    }
    return true;
  }

  /**
   * A share session that contains a foreign topic still has a replacement ID from an earlier
   * request. Clients recover by starting a new session.
   */
  private static ApiMessage maybeResetSession(ApiMessage response) {
    return response instanceof ShareFetchResponseData fetch
        ? new ShareFetchResponseData()
            .setThrottleTimeMs(fetch.throttleTimeMs())
            .setErrorCode(Errors.SHARE_SESSION_NOT_FOUND.code())
        : response;
  }
}
