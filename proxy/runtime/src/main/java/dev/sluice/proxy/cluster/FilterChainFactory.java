package dev.sluice.proxy.cluster;

import dev.sluice.filter.FilterFactoryContext;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.config.VirtualClusterConfig;
import dev.sluice.proxy.filter.DefaultFilterKafkaClient;
import dev.sluice.proxy.filter.FilterChain;
import dev.sluice.proxy.net.ProxyContext;
import dev.sluice.proxy.upstream.UpstreamCluster;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.util.ArrayList;
import java.util.List;

/**
 * Creates either all of a generation's filters or none. Runs on a separate thread, because filter
 * initialization may block.
 */
public final class FilterChainFactory {

  private final int generation;
  private final VirtualClusterConfig clusterConfig;
  private final UpstreamCluster upstream;
  private final ProxyContext network;
  private final Promise<FilterChain> promise;

  private FilterChainFactory(
      int generation,
      VirtualClusterConfig clusterConfig,
      UpstreamCluster upstream,
      ProxyContext network,
      Promise<FilterChain> promise) {
    this.generation = generation;
    this.clusterConfig = clusterConfig;
    this.upstream = upstream;
    this.network = network;
    this.promise = promise;
  }

  /**
   * Starts creating the chain.
   *
   * @return a future that fails with {@link InitializationException}, in which case the filters
   *     already created are closed
   */
  static Future<FilterChain> create(
      int generation,
      VirtualClusterConfig clusterConfig,
      UpstreamCluster upstream,
      ProxyContext network) {
    var controlExecutor = network.controlExecutor();
    var filters = clusterConfig.filters();
    if (filters.isEmpty()) {
      return controlExecutor.newSucceededFuture(FilterChain.empty());
    }
    Promise<FilterChain> promise = controlExecutor.newPromise();
    var factory = new FilterChainFactory(generation, clusterConfig, upstream, network, promise);
    Thread.ofVirtual().name("filter-init").start(() -> factory.createChain(filters));
    return promise;
  }

  private void createChain(List<FilterConfig> configs) {
    var entries = new ArrayList<FilterChain.Entry>();
    for (var config : configs) {
      try {
        entries.add(createEntry(config));
      } catch (Exception | Error e) {
        new FilterChain(entries).close();
        promise.tryFailure(initializationFailure(config, e));
        return;
      }
    }
    promise.setSuccess(
        new FilterChain(entries, clusterConfig.name(), network.config().workerThreads()));
  }

  private FilterChain.Entry createEntry(FilterConfig config) throws Exception {
    var eventLoop = network.workerGroup().next();
    var kafkaClient = new DefaultFilterKafkaClient(config, upstream, eventLoop);
    var context =
        new FilterFactoryContext(config.name(), clusterConfig.name(), generation, kafkaClient);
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
    var reason = failure.getMessage();
    return new InitializationException(
        "filter_failed",
        "Cannot initialize filter '%s' of type %s: %s"
            .formatted(
                config.name(),
                config.factory().type(),
                reason == null ? failure.getClass().getSimpleName() : reason));
  }
}
