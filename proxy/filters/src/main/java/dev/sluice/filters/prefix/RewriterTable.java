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
  interface Rewriter<M> {
    void rewrite(M body, FilterContext context);
  }

  /** Rewrites a request in place or responds to it. */
  @FunctionalInterface
  interface ShortCircuitRewriter<M> {
    /** Returns a short-circuit response, or null to forward the request. */
    @Nullable ApiMessage rewrite(M body, FilterContext context);
  }

  /** The inclusive range of versions in which an API contains names. */
  record VersionRange(ApiKeys key, int minVersion, int maxVersion) {}

  private record Entry<M extends ApiMessage>(
      VersionRange range, Class<M> type, ShortCircuitRewriter<M> rewriter) {

    @Nullable ApiMessage rewrite(ApiMessage body, FilterContext context) {
      short version = context.apiVersion();
      return version < range.minVersion() || version > range.maxVersion()
          ? null
          : rewriter.rewrite(type.cast(body), context);
    }
  }

  private final Map<ApiKeys, Entry<?>> entries = new EnumMap<>(ApiKeys.class);

  /** Registers a rewriter for all versions of an API. */
  <M extends ApiMessage> RewriterTable add(ApiKeys key, Class<M> type, Rewriter<M> rewriter) {
    return add(key, type, key.oldestVersion(), key.latestVersion(), rewriter);
  }

  /** Registers a rewriter for an inclusive range of versions. */
  <M extends ApiMessage> RewriterTable add(
      ApiKeys key, Class<M> type, int minVersion, int maxVersion, Rewriter<M> rewriter) {
    return put(
        new Entry<>(
            new VersionRange(key, minVersion, maxVersion),
            type,
            (body, context) -> {
              rewriter.rewrite(body, context);
              return null;
            }));
  }

  /** Registers a rewriter that may respond to requests, for all versions of an API. */
  <M extends ApiMessage> RewriterTable addShortCircuiting(
      ApiKeys key, Class<M> type, ShortCircuitRewriter<M> rewriter) {
    return put(
        new Entry<>(
            new VersionRange(key, key.oldestVersion(), key.latestVersion()), type, rewriter));
  }

  private RewriterTable put(Entry<?> entry) {
    if (entries.put(entry.range().key(), entry) != null) {
      throw new IllegalStateException("Duplicate rewriter for " + entry.range().key());
    }
    return this;
  }

  List<VersionRange> ranges() {
    return entries.values().stream().map(Entry::range).toList();
  }

  /**
   * Applies the message's rewriter, if there is one.
   *
   * @return a short-circuit response, or null to forward the message
   */
  @Nullable ApiMessage apply(ApiMessage body, FilterContext context) {
    var entry = entries.get(ApiKeys.forId(context.header().apiKey()));
    return entry == null ? null : entry.rewrite(body, context);
  }
}
