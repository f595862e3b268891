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
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.requests.AbstractResponse;

/** Logs the requests of selected APIs and their results. Stateless and thread-safe. */
final class AuditLog implements Filter {

  private final Set<ApiKeys> audited;
  private final Consumer<AuditLine> journal;

  AuditLog(Set<ApiKeys> audited, Consumer<AuditLine> journal) {
    this.audited = audited;
    this.journal = journal;
  }

  @Override
  public ApiSelector wanted() {
    var wanted = ApiSelector.NOTHING;
    for (var key : audited) {
      wanted = wanted.andRequests(key).andResponses(key);
    }
    return wanted;
  }

  @Override
  public CompletionStage<RequestFilterResult> onRequest(
      FilterContext exchange, ApiMessage request) {
    journal.accept(
        new AuditLine.Asked(
            exchange.header(), exchange.client(), ResourceNameExtractor.of(request)));
    return RequestFilterResult.forward(request);
  }

  @Override
  public CompletionStage<ResponseFilterResult> onResponse(
      FilterContext exchange, ApiMessage response) {
    journal.accept(
        new AuditLine.Answered(
            exchange.header(), exchange.client(), outcomes(response, exchange.apiVersion())));
    return ResponseFilterResult.forward(response);
  }

  /** Re-encodes the response, because Kafka's generic way to count errors starts from bytes. */
  private static Map<String, Integer> outcomes(ApiMessage response, short version) {
    var bytes =
        new ByteBufferAccessor(MessageUtil.toByteBufferAccessor(response, version).buffer());
    var counted = new TreeMap<String, Integer>();
    AbstractResponse.parseResponse(ApiKeys.forId(response.apiKey()), bytes, version)
        .errorCounts()
        .forEach((error, count) -> counted.put(error.name(), count));
    return counted;
  }
}
