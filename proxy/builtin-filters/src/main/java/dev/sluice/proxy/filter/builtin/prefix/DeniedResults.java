// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.filter.builtin.prefix;

import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.builtin.message.MessageArrays;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * The results for the denied resources of a request, while the broker handles the others.
 *
 * @param results a result for each position in the request, or null if the resource was forwarded
 */
record DeniedResults(List<@Nullable Object> results) {

  /**
   * Removes the denied resources from a request, and attaches their results to the context.
   *
   * @return all results if nothing remains to be forwarded, or else null
   */
  static <E, R> @Nullable List<R> remove(
      Collection<E> resources, Predicate<E> allowed, Function<E, R> deny, FilterContext context) {
    if (!resources.isEmpty() && resources.stream().noneMatch(allowed)) {
      return resources.stream().map(deny).toList();
    }
    var results = new ArrayList<@Nullable Object>();
    resources.forEach(
        resource -> results.add(allowed.test(resource) ? null : deny.apply(resource)));
    MessageArrays.retain(resources, allowed);
    context.attach(new DeniedResults(results));
    return null;
  }

  /** Interleaves the attached results with the broker's, because ACL results have no names. */
  static <R> List<R> merge(List<R> brokerResults, Class<R> type, FilterContext context) {
    var denied = context.attachment(DeniedResults.class);
    if (denied == null) {
      return brokerResults;
    }
    var merged = new ArrayList<R>();
    var remaining = brokerResults.iterator();
    for (var result : denied.results()) {
      if (result != null) {
        merged.add(type.cast(result));
      } else if (remaining.hasNext()) {
        merged.add(remaining.next());
      }
    }
    remaining.forEachRemaining(merged::add);
    return merged;
  }
}
