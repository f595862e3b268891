package dev.sluice.filters.prefix;

import dev.sluice.filter.FilterContext;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** Maps each API to the rewriter for its requests or for its responses. */
final class RewriterTable {

  /** Rewrites a message in place. */
  @FunctionalInterface
  interface Renaming<M> {
    void rename(M body, FilterContext exchange);
  }

  /** Rewrites a request in place or responds to it. */
  @FunctionalInterface
  interface Judgement<M> {
    /** Returns a short-circuit response, or null to forward the request. */
    @Nullable ApiMessage answer(M body, FilterContext exchange);
  }

  /** The inclusive range of versions in which an API contains names. */
  record Range(ApiKeys key, int oldest, int newest) {}

  private record Row<M extends ApiMessage>(Range range, Class<M> type, Judgement<M> judgement) {

    @Nullable ApiMessage answer(ApiMessage body, FilterContext exchange) {
      short version = exchange.apiVersion();
      return version < range.oldest() || version > range.newest()
          ? null
          : judgement.answer(type.cast(body), exchange);
    }
  }

  private final Map<ApiKeys, Row<?>> byKey = new EnumMap<>(ApiKeys.class);

  /** Registers a rewriter for all versions of an API. */
  <M extends ApiMessage> RewriterTable add(ApiKeys key, Class<M> type, Renaming<M> renaming) {
    return add(key, type, key.oldestVersion(), key.latestVersion(), renaming);
  }

  /** Registers a rewriter for an inclusive range of versions. */
  <M extends ApiMessage> RewriterTable add(
      ApiKeys key, Class<M> type, int oldest, int newest, Renaming<M> renaming) {
    return put(
        new Row<>(
            new Range(key, oldest, newest),
            type,
            (body, exchange) -> {
              renaming.rename(body, exchange);
              return null;
            }));
  }

  /** Registers a rewriter that may respond to requests, for all versions of an API. */
  <M extends ApiMessage> RewriterTable judge(ApiKeys key, Class<M> type, Judgement<M> judgement) {
    return put(
        new Row<>(new Range(key, key.oldestVersion(), key.latestVersion()), type, judgement));
  }

  private RewriterTable put(Row<?> row) {
    if (byKey.put(row.range().key(), row) != null) {
      throw new IllegalStateException("expected one row, found two: " + row.range().key());
    }
    return this;
  }

  List<Range> ranges() {
    return byKey.values().stream().map(Row::range).toList();
  }

  /**
   * Applies the message's rewriter, if there is one.
   *
   * @return a short-circuit response, or null to forward the message
   */
  @Nullable ApiMessage apply(ApiMessage body, FilterContext exchange) {
    var row = byKey.get(ApiKeys.forId(exchange.header().apiKey()));
    return row == null ? null : row.answer(body, exchange);
  }
}
