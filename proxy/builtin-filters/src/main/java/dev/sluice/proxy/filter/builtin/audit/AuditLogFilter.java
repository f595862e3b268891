// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.audit;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.CloseConnection;
import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.apache.kafka.common.message.CreateAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsRequestData;
import org.apache.kafka.common.message.DeleteAclsResponseData;
import org.apache.kafka.common.message.OffsetCommitRequestData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;

/**
 * Logs the requests of selected APIs and their results, and forwards each only once its record has
 * been written. Stateless and thread-safe.
 */
final class AuditLogFilter implements Filter {

  /** Bounds the text that is kept for each ACL until the response arrives. */
  private static final int MAX_RETAINED_ACL_CHARS = 512;

  /**
   * What a response does not repeat from its request.
   *
   * @param acls the ACLs or ACL filters, whose results are identified only by their position
   */
  private record PendingRequest(List<String> acls, boolean validateOnly) {}

  /** Marks a request whose response is not logged either. */
  private record Unaudited() {}

  private final Set<ApiKeys> auditedApis;
  private final boolean auditsMemberCommits;
  private final BiConsumer<FilterContext, AuditLogEntry> sink;

  AuditLogFilter(
      Set<ApiKeys> auditedApis,
      boolean auditsMemberCommits,
      BiConsumer<FilterContext, AuditLogEntry> sink) {
    this.auditsMemberCommits = auditsMemberCommits;
    this.auditedApis = auditedApis;
    this.sink = sink;
  }

  @Override
  public ApiSelector selector() {
    var selector = ApiSelector.NONE;
    for (var key : auditedApis) {
      selector = selector.withRequests(key).withResponses(key);
    }
    return selector;
  }

  @Override
  public CompletionStage<RequestFilterResult> onRequest(FilterContext context, ApiMessage request) {
    if (!auditsMemberCommits && isCommitOfMember(request)) {
      context.attach(new Unaudited());
      return RequestFilterResult.forward(request);
    }
    var resources = ResourceNameExtractor.extract(request);
    boolean validateOnly = ResourceNameExtractor.isValidateOnly(request);
    if (request instanceof CreateAclsRequestData || request instanceof DeleteAclsRequestData) {
      var acls =
          resources.stream()
              .map(acl -> acl.length() <= MAX_RETAINED_ACL_CHARS ? acl : "<see request>")
              .toList();
      context.attach(new PendingRequest(acls, validateOnly));
    } else if (validateOnly) {
      context.attach(new PendingRequest(List.of(), true));
    }
    var written = write(context, new AuditLogEntry.Request(resources, validateOnly));
    if (AuditText.split(resources).size() > AuditText.MAX_PARTS) {
      // Forwarding it would let a client hide a resource behind others.
      return written.thenApply(
          _ ->
              new CloseConnection(
                  "the request names too many resources for the audit log; send smaller requests"));
    }
    return written.thenCompose(_ -> RequestFilterResult.forward(request));
  }

  /**
   * Returns whether Kafka accepts a commit only from a member of its group. With a negative
   * generation, it takes the commit for an administrator's if the group is empty, whatever the
   * member ID (ClassicGroup.validateOffsetCommit and ConsumerGroup.validateOffsetCommit).
   */
  private static boolean isCommitOfMember(ApiMessage request) {
    return request instanceof OffsetCommitRequestData commit
        && commit.generationIdOrMemberEpoch() >= 0
        && !commit.memberId().isEmpty();
  }

  private CompletionStage<Void> write(FilterContext context, AuditLogEntry entry) {
    return context.executor().logWithoutLoss(() -> sink.accept(context, entry));
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext context, ApiMessage response) {
    if (context.attachment(Unaudited.class) != null) {
      return ResponseFilterResult.forward(response);
    }
    var request = context.attachment(PendingRequest.class);
    var results = new ArrayList<>(ResourceNameExtractor.extract(response));
    if (request != null && request.acls().size() == results.size()) {
      for (int i = 0; i < results.size(); i++) {
        results.set(i, request.acls().get(i) + "=" + results.get(i));
      }
    }
    var entry =
        new AuditLogEntry.Response(
            errorCounts(response, context.apiVersion()),
            results,
            request != null && request.validateOnly());
    return write(context, entry).thenCompose(_ -> ResponseFilterResult.forward(response));
  }

  /** Re-encodes the response, because Kafka's generic way to count errors starts from bytes. */
  private static Map<String, Integer> errorCounts(ApiMessage response, short version) {
    var bytes =
        new ByteBufferAccessor(MessageUtil.toByteBufferAccessor(response, version).buffer());
    var counts = new TreeMap<String, Integer>();
    AbstractResponse.parseResponse(ApiKeys.forId(response.apiKey()), bytes, version)
        .errorCounts()
        .forEach((error, count) -> counts.put(error.name(), count));
    if (response instanceof DeleteAclsResponseData deletion) {
      // Kafka counts only the errors of the filters, not those of the ACLs that they match.
      deletion.filterResults().stream()
          .flatMap(result -> result.matchingAcls().stream())
          .filter(acl -> acl.errorCode() != Errors.NONE.code())
          .forEach(acl -> counts.merge(Errors.forCode(acl.errorCode()).name(), 1, Integer::sum));
    }
    return counts;
  }
}
