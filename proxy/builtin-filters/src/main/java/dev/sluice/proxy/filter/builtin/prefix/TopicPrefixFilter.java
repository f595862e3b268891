// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.Forward;
import dev.sluice.proxy.filter.api.InlineFilter;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Future;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

/** Restricts a virtual cluster to one tenant's resources. Thread-safe. */
final class TopicPrefixFilter implements InlineFilter {

  /** The allowed APIs that have nothing of a tenant in their requests or responses. */
  private static final Set<ApiKeys> NEUTRAL_APIS =
      Set.of(
          ApiKeys.API_VERSIONS,
          ApiKeys.SASL_HANDSHAKE,
          ApiKeys.SASL_AUTHENTICATE,
          ApiKeys.GET_TELEMETRY_SUBSCRIPTIONS,
          ApiKeys.PUSH_TELEMETRY);

  /** The other allowed APIs that have nothing of a tenant in their responses. */
  private static final Set<ApiKeys> NEUTRAL_RESPONSES =
      Set.of(
          ApiKeys.DESCRIBE_CLUSTER,
          ApiKeys.INIT_PRODUCER_ID,
          ApiKeys.END_TXN,
          ApiKeys.HEARTBEAT,
          ApiKeys.LEAVE_GROUP,
          ApiKeys.STREAMS_GROUP_TOPOLOGY_DESCRIPTION_UPDATE);

  private final List<NameRewriter> rewriters;

  private final TopicIdGuard topicIdGuard;
  private final ProducerIdGuard producerIdGuard;
  private final ErrorMessageRewriter errorMessages;

  TopicPrefixFilter(TenantPrefix prefix) {
    topicIdGuard = new TopicIdGuard(prefix);
    producerIdGuard = new ProducerIdGuard(prefix);
    errorMessages = new ErrorMessageRewriter(prefix);
    rewriters =
        List.of(
            new EmptyIdGuard(prefix),
            new TopicRewriter(prefix),
            new TransactionRewriter(prefix),
            new GroupRewriter(prefix),
            new StreamsRewriter(prefix),
            new ConfigRewriter(prefix),
            new AclRewriter(prefix));
  }

  /** Selects every message except those that are known to need neither a check nor rewriting. */
  @Override
  public ApiSelector selector() {
    var selector = ApiSelector.NONE;
    for (var api : ApiKeys.values()) {
      if (!api.hasValidVersion() || NEUTRAL_APIS.contains(api)) {
        continue;
      }
      if (api != ApiKeys.LIST_GROUPS) {
        selector = selector.withRequests(api);
      }
      if (api == ApiKeys.FIND_COORDINATOR) {
        // Earlier versions do not repeat the key.
        selector =
            selector.withResponses(
                api, GroupRewriter.FIRST_BATCHED_FIND_COORDINATOR_VERSION, api.latestVersion());
      } else if (TenantAllowList.APIS.contains(api) && !NEUTRAL_RESPONSES.contains(api)) {
        selector = selector.withResponses(api);
      }
    }
    return selector;
  }

  @Override
  public CompletionStage<RequestFilterResult> onRequest(FilterContext context, ApiMessage request) {
    var response =
        TenantAllowList.allows(request, context.apiVersion())
            ? rewriteRequest(request, context)
            : AuthorizationErrors.responseTo(request, context.apiVersion());
    if (response != null) {
      return RequestFilterResult.shortCircuit(response);
    }
    if (request instanceof TxnOffsetCommitRequestData commit) {
      return onTxnOffsetCommit(context, commit);
    }
    producerIdGuard.onRequest(context, request);
    return topicIdGuard.onRequest(context, request);
  }

  @Override
  public boolean tryFilterRequest(FilterContext context, ApiMessage request) {
    return isForwarded(onRequest(context, request), request);
  }

  @Override
  public boolean tryFilterResponse(FilterContext context, ApiMessage response) {
    return isForwarded(onResponse(context, response), response);
  }

  /** Returns false in particular if a topic ID is not cached, because an inline lookup fails. */
  @SuppressWarnings("ReferenceEquality") // Only changes in place are forwarded.
  private static boolean isForwarded(CompletionStage<?> stage, ApiMessage message) {
    var result = stage.toCompletableFuture();
    return result.state() == Future.State.SUCCESS
        && result.resultNow() instanceof Forward(var body)
        && body == message;
  }

  private CompletionStage<RequestFilterResult> onTxnOffsetCommit(
      FilterContext context, TxnOffsetCommitRequestData request) {
    return producerIdGuard
        .verify(context, request)
        .thenCompose(
            error -> {
              if (error == Errors.NONE) {
                return topicIdGuard.onRequest(context, request);
              }
              var response =
                  AuthorizationErrors.errorResponse(request, context.apiVersion(), error);
              rewriteResponse(response, context);
              return RequestFilterResult.shortCircuit(response);
            });
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext context, ApiMessage response) {
    errorMessages.rewrite(response);
    producerIdGuard.onResponse(context, response);
    return topicIdGuard
        .onResponse(context, response)
        .thenApply(
            checked -> {
              rewriteResponse(checked, context);
              return new Forward(checked);
            });
  }

  private @Nullable ApiMessage rewriteRequest(ApiMessage request, FilterContext context) {
    for (var rewriter : rewriters) {
      var response = rewriter.rewriteRequest(request, context);
      if (response != null) {
        return response;
      }
    }
    return null;
  }

  private void rewriteResponse(ApiMessage response, FilterContext context) {
    for (var rewriter : rewriters) {
      rewriter.rewriteResponse(response, context);
    }
  }
}
