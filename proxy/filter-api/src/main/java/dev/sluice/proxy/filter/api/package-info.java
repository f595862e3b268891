// SPDX-License-Identifier: Apache-2.0
/**
 * The API for writing filters.
 *
 * <p><b>This API is a preview.</b> It exposes Kafka's internal classes, which can change in any
 * Kafka release. Rebuild and test a filter for each release of Sluice.
 *
 * <p>A filter receives requests and responses as Kafka's message classes ({@code
 * org.apache.kafka.common.message}). It can modify them, respond in place of the broker, or close
 * the connection. To write a filter:
 *
 * <ol>
 *   <li>Implement {@link dev.sluice.proxy.filter.api.FilterFactory} and list the class in {@code
 *       META-INF/services/dev.sluice.proxy.filter.api.FilterFactory}.
 *   <li>Implement {@link dev.sluice.proxy.filter.api.Filter}. It receives only the APIs and
 *       versions that {@link dev.sluice.proxy.filter.api.Filter#selector()} selects.
 *   <li>Put the JAR in the distribution's {@code filters} directory and use the filter type in the
 *       configuration.
 * </ol>
 *
 * <p><b>Lifecycle.</b> The proxy creates one instance for each generation (configuration) of each
 * virtual cluster. {@code initialize} runs before the first client is served, and a failure affects
 * only that virtual cluster. {@code close} is called exactly once, even if initialization failed,
 * when the filter's last connection has closed or is being force-closed.
 *
 * <p><b>Threading.</b> An instance serves all connections of its virtual cluster and must be
 * thread-safe. {@code onRequest} and {@code onResponse} must not block. The stage that they return
 * may complete on any thread within the filter's timeout. The proxy preserves the order of requests
 * and responses on each connection. These methods do not run on an event loop: each virtual cluster
 * has its own filter threads, and a call that occupies one for 500 ms is logged. Work that needs
 * much CPU or memory belongs on the {@link dev.sluice.proxy.filter.api.FilterExecutor}. A filter
 * that selects Produce or Fetch can avoid the cost of those threads by implementing {@link
 * dev.sluice.proxy.filter.api.InlineFilter}.
 *
 * <p><b>Querying Kafka.</b> {@link dev.sluice.proxy.filter.api.FilterContext#upstream()} sends
 * requests as the client, on its connection. {@link dev.sluice.proxy.filter.api.TopicNames} uses it
 * to find the names of topics, which current clients identify only by ID.
 *
 * <p><b>Ordering.</b> Requests pass through filters in configuration order, and responses in
 * reverse order. A short-circuit response passes only through the preceding filters. The proxy
 * rewrites broker addresses and API versions before any filter sees the response.
 *
 * <p>{@code docs/reference/filter-guarantees.md} lists these guarantees with their tests.
 */
@NullMarked
package dev.sluice.proxy.filter.api;

import org.jspecify.annotations.NullMarked;
