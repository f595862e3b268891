package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.listener.ListenerKey;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.filter.FilterChain;
import dev.sluice.proxy.listener.GatewayEndpoints;
import dev.sluice.proxy.listener.ListenerManager;
import dev.sluice.proxy.listener.PortBindException;
import dev.sluice.proxy.net.NetworkContext;
import dev.sluice.proxy.net.TlsContexts;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CancellationException;

/**
 * Initializes a generation: resolves host names, loads TLS material, creates filters, binds ports
 * and discovers the brokers. Runs on the control thread.
 */
final class GenerationFactory {

  /** How long to wait for the cluster ID while another generation is serving. */
  private static final Duration DISCOVERY_TIMEOUT = Duration.ofSeconds(2);

  private enum Stage {
    /** No ports are held yet, so cancellation needs no cleanup by the caller. */
    PREPARING,
    BINDING,
    DISCOVERING
  }

  private final Generation generation;
  private final ListenerManager listenerManager;
  private final NetworkContext network;
  private final Promise<Generation> promise;
  private Stage stage = Stage.PREPARING;
  private boolean cancelled;

  private GenerationFactory(
      Generation generation, ListenerManager listenerManager, NetworkContext network) {
    this.generation = generation;
    this.listenerManager = listenerManager;
    this.network = network;
    this.promise = network.controlExecutor().newPromise();
  }

  /**
   * Starts the initialization.
   *
   * @param previousServing whether another generation is serving, which leaves time to wait for the
   *     cluster ID
   */
  static GenerationFactory start(
      Generation generation,
      boolean previousServing,
      ListenerManager listenerManager,
      NetworkContext network) {
    var factory = new GenerationFactory(generation, listenerManager, network);
    factory.resolveBootstrapServers(previousServing ? DISCOVERY_TIMEOUT : Duration.ZERO);
    factory.promise.addListener(
        future -> {
          if (!future.isSuccess()) {
            generation.filters().close();
          }
        });
    return factory;
  }

  /** Returns the result. A failed initialization releases what it had acquired. */
  Future<Generation> future() {
    return promise;
  }

  /**
   * Completes the initialization as soon as possible. It may still succeed, in which case the
   * caller must release the generation.
   */
  void cancel() {
    cancelled = true;
    switch (stage) {
      // Each pending step releases its own result.
      case PREPARING -> promise.tryFailure(new CancellationException("nobody wants it any more"));
      // Binding is quick; wait for it to know which ports are held.
      case BINDING -> {}
      case DISCOVERING -> promise.trySuccess(generation);
    }
  }

  private void resolveBootstrapServers(Duration discoveryTimeout) {
    generation
        .upstream()
        .resolveBootstrapServers()
        .addListener(
            (Future<Void> future) -> {
              if (continueOrFail(future)) {
                loadTlsContexts(discoveryTimeout);
              }
            });
  }

  private void loadTlsContexts(Duration discoveryTimeout) {
    TlsContextsFactory.create(generation.config(), network.controlExecutor())
        .addListener(
            (Future<TlsContexts> future) -> {
              if (continueOrFail(future)) {
                generation.attach(future.getNow());
                createFilters(discoveryTimeout);
              }
            });
  }

  private void createFilters(Duration discoveryTimeout) {
    FilterChainFactory.create(generation)
        .addListener(
            (Future<FilterChain> future) -> {
              if (continueOrFail(future)) {
                generation.attach(future.getNow());
                resolveEndpoints(discoveryTimeout);
              } else if (future.isSuccess()) {
                future.getNow().close();
              }
            });
  }

  private void resolveEndpoints(Duration discoveryTimeout) {
    GatewayEndpoints.resolve(generation.gateways(), network.controlExecutor())
        .addListener(
            (Future<GatewayEndpoints> future) -> {
              if (continueOrFail(future)) {
                bindListeners(future.getNow(), discoveryTimeout);
              }
            });
  }

  private boolean continueOrFail(Future<?> future) {
    if (!cancelled && !future.isSuccess()) {
      promise.setFailure(future.cause());
    }
    return !cancelled && future.isSuccess();
  }

  private void bindListeners(GatewayEndpoints endpoints, Duration discoveryTimeout) {
    stage = Stage.BINDING;
    listenerManager
        .acquire(endpoints.all())
        .addListener(
            (Future<Set<ListenerKey>> future) -> {
              if (future.isSuccess()) {
                generation.attach(endpoints, future.getNow());
                discoverBrokers(discoveryTimeout, future.getNow());
              } else if (future.cause() instanceof PortBindException bindFailure) {
                failWithPortOwners(bindFailure);
              } else {
                promise.setFailure(future.cause());
              }
            });
  }

  private void discoverBrokers(Duration discoveryTimeout, Set<ListenerKey> listenerKeys) {
    stage = Stage.DISCOVERING;
    if (cancelled) {
      promise.setSuccess(generation);
    } else {
      generation
          .upstream()
          .discover(discoveryTimeout)
          .addListener(_ -> onDiscoveryComplete(discoveryTimeout, listenerKeys));
    }
  }

  /**
   * Fails on an upstream TLS error if another generation is serving, so that a bad configuration
   * does not replace a working one. Otherwise the error is only logged.
   */
  private void onDiscoveryComplete(Duration discoveryTimeout, Set<ListenerKey> listenerKeys) {
    var tlsFailure = generation.upstream().tlsFailure();
    if (discoveryTimeout.isZero() || tlsFailure.isEmpty() || promise.isDone()) {
      promise.trySuccess(generation);
      return;
    }
    stage = Stage.BINDING; // Cancellation must wait until the ports are released.
    var failure =
        new InitializationException(
            "upstream-distrusted",
            "Cannot connect to the target cluster with TLS: "
                + tlsFailure.get()
                + ". Check targetCluster.tls.");
    listenerManager.release(listenerKeys).addListener(_ -> promise.setFailure(failure));
  }

  private void failWithPortOwners(PortBindException bindFailure) {
    listenerManager
        .findPortOwners(bindFailure.portsInUse())
        .thenAccept(owners -> promise.setFailure(bindFailure.toInitializationException(owners)));
  }
}
