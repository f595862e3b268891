// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.cluster;

import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.InitializationException;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import dev.sluice.proxy.runtime.filterchain.DefaultFilterKafkaClient;
import dev.sluice.proxy.runtime.filterchain.FilterChain;
import dev.sluice.proxy.runtime.net.ProxyContext;
import dev.sluice.proxy.runtime.net.UnexpectedErrors;
import dev.sluice.proxy.runtime.upstream.UpstreamCluster;
import java.util.ArrayList;

/** Creates either all of a generation's filters or none. */
final class FilterChainFactory {

  private FilterChainFactory() {}

  /**
   * Creates the chain. Blocks, because a filter's initialization may.
   *
   * @throws InitializationException after closing the filters already created
   */
  static FilterChain create(
      int generation, VirtualClusterConfig cluster, UpstreamCluster upstream, ProxyContext proxy)
      throws InitializationException {
    if (cluster.filters().isEmpty()) {
      return FilterChain.empty();
    }
    var entries = new ArrayList<FilterChain.Entry>();
    for (var config : cluster.filters()) {
      try {
        var kafkaClient =
            new DefaultFilterKafkaClient(config, upstream, proxy.workerGroup().next());
        var context =
            new FilterFactoryContext(config.name(), cluster.name(), generation, kafkaClient);
        entries.add(createEntry(config, context, kafkaClient));
      } catch (Exception | Error e) {
        new FilterChain(entries).close();
        boolean settingsRejected = e instanceof IllegalArgumentException;
        if (!settingsRejected) {
          UnexpectedErrors.logStackTrace(e);
        }
        throw initializationFailure(config, e);
      }
    }
    return new FilterChain(entries, cluster.name(), proxy.config().workerThreads());
  }

  private static FilterChain.Entry createEntry(
      FilterConfig config, FilterFactoryContext context, DefaultFilterKafkaClient kafkaClient)
      throws Exception {
    var filter = config.factory().create(config.settings(), context);
    boolean ready = false;
    try {
      filter.initialize();
      var selector = filter.selector();
      ready = true;
      return new FilterChain.Entry(config, filter, selector, kafkaClient);
    } finally {
      if (!ready) {
        FilterChain.close(config, filter, kafkaClient);
      }
    }
  }

  private static InitializationException initializationFailure(
      FilterConfig config, Throwable failure) {
    return new InitializationException(
        "filter_failed",
        "Cannot initialize filter '%s' of type %s: %s"
            .formatted(config.name(), config.factory().type(), describe(failure)));
  }

  private static String describe(Throwable failure) {
    if (failure instanceof NoClassDefFoundError) {
      return failure + ". Include the filter's dependencies in its JAR.";
    }
    var message = failure.getMessage();
    return message == null ? failure.getClass().getSimpleName() : message;
  }
}
