package dev.sluice.filters.audit;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.Filter;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.RequestFilterResult;
import dev.sluice.filter.ResponseFilterResult;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletionStage;
import java.util.function.BiConsumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;

/** Logs the requests of selected APIs and their results. Stateless and thread-safe. */
final class AuditLogFilter implements Filter {

  private final Set<ApiKeys> auditedApis;
  private final BiConsumer<FilterContext, AuditLogEntry> sink;

  AuditLogFilter(Set<ApiKeys> auditedApis, BiConsumer<FilterContext, AuditLogEntry> sink) {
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
    sink.accept(
        context,
        new AuditLogEntry.Request(
            ResourceNameExtractor.extract(request), ResourceNameExtractor.isValidateOnly(request)));
    return RequestFilterResult.forward(request);
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext context, ApiMessage response) {
    sink.accept(
        context,
        new AuditLogEntry.Response(
            errorCounts(response, context.apiVersion()), ResourceNameExtractor.extract(response)));
    return ResponseFilterResult.forward(response);
  }

  /** Re-encodes the response, because Kafka's generic way to count errors starts from bytes. */
  private static Map<String, Integer> errorCounts(ApiMessage response, short version) {
    var bytes =
        new ByteBufferAccessor(MessageUtil.toByteBufferAccessor(response, version).buffer());
    var counts = new TreeMap<String, Integer>();
    AbstractResponse.parseResponse(ApiKeys.forId(response.apiKey()), bytes, version)
        .errorCounts()
        .forEach((error, count) -> counts.put(error.name(), count));
    return counts;
  }
}
