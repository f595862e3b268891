package dev.sluice.proxy;

import dev.sluice.lifecycle.doors.ListenerKey;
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
  private static final Duration PATIENCE = Duration.ofSeconds(2);

  private enum Stage {
    /** No ports are held yet, so cancellation needs no cleanup by the caller. */
    FINDING,
    LISTENING,
    ASKING
  }

  private final Generation generation;
  private final ListenerManager sockets;
  private final NetworkContext engine;
  private final Promise<Generation> done;
  private Stage stage = Stage.FINDING;
  private boolean abandoned;

  private GenerationFactory(Generation generation, ListenerManager sockets, NetworkContext engine) {
    this.generation = generation;
    this.sockets = sockets;
    this.engine = engine;
    this.done = engine.control().newPromise();
  }

  /**
   * Starts the initialization.
   *
   * @param beside whether another generation is serving, which leaves time to wait for the cluster
   *     ID
   */
  static GenerationFactory of(
      Generation generation, boolean beside, ListenerManager sockets, NetworkContext engine) {
    var setUp = new GenerationFactory(generation, sockets, engine);
    setUp.begin(beside ? PATIENCE : Duration.ZERO);
    setUp.done.addListener(
        done -> {
          if (!done.isSuccess()) {
            generation.filters().close();
          }
        });
    return setUp;
  }

  /** Returns the result. A failed initialization releases what it had acquired. */
  Future<Generation> done() {
    return done;
  }

  /**
   * Completes the initialization as soon as possible. It may still succeed, in which case the
   * caller must release the generation.
   */
  void abandon() {
    abandoned = true;
    switch (stage) {
      // Each pending step releases its own result.
      case FINDING -> done.tryFailure(new CancellationException("nobody wants it any more"));
      // Binding is quick; wait for it to know which ports are held.
      case LISTENING -> {}
      case ASKING -> done.trySuccess(generation);
    }
  }

  private void begin(Duration patience) {
    generation
        .upstream()
        .resolve()
        .addListener(
            (Future<Void> resolved) -> {
              if (goesOnAfter(resolved)) {
                readKeys(patience);
              }
            });
  }

  private void readKeys(Duration patience) {
    TlsContextsFactory.of(generation.spec(), engine.control())
        .addListener(
            (Future<TlsContexts> read) -> {
              if (goesOnAfter(read)) {
                generation.holds(read.getNow());
                makeFilters(patience);
              }
            });
  }

  private void makeFilters(Duration patience) {
    FilterChainFactory.of(generation)
        .addListener(
            (Future<FilterChain> made) -> {
              if (goesOnAfter(made)) {
                generation.holds(made.getNow());
                findEntrances(patience);
              } else if (made.isSuccess()) {
                made.getNow().close();
              }
            });
  }

  private void findEntrances(Duration patience) {
    GatewayEndpoints.of(generation.gateways(), engine.control())
        .addListener(
            (Future<GatewayEndpoints> found) -> {
              if (goesOnAfter(found)) {
                listen(found.getNow(), patience);
              }
            });
  }

  private boolean goesOnAfter(Future<?> step) {
    if (!abandoned && !step.isSuccess()) {
      done.setFailure(step.cause());
    }
    return !abandoned && step.isSuccess();
  }

  private void listen(GatewayEndpoints entrances, Duration patience) {
    stage = Stage.LISTENING;
    sockets
        .name(entrances.all())
        .addListener(
            (Future<Set<ListenerKey>> named) -> {
              if (named.isSuccess()) {
                generation.holds(entrances, named.getNow());
                ask(patience, named.getNow());
              } else if (named.cause() instanceof PortBindException refused) {
                explain(refused);
              } else {
                done.setFailure(named.cause());
              }
            });
  }

  private void ask(Duration patience, Set<ListenerKey> named) {
    stage = Stage.ASKING;
    if (abandoned) {
      done.setSuccess(generation);
    } else {
      generation.upstream().ask(patience).addListener(_ -> asked(patience, named));
    }
  }

  /**
   * Fails on an upstream TLS error if another generation is serving, so that a bad configuration
   * does not replace a working one. Otherwise the error is only logged.
   */
  private void asked(Duration patience, Set<ListenerKey> named) {
    var distrust = generation.upstream().distrust();
    if (patience.isZero() || distrust.isEmpty() || done.isDone()) {
      done.trySuccess(generation);
      return;
    }
    stage = Stage.LISTENING; // Cancellation must wait until the ports are released.
    var failure =
        new InitializationException(
            "upstream-distrusted",
            "Cannot connect to the target cluster with TLS: "
                + distrust.get()
                + ". Check targetCluster.tls.");
    sockets.forget(named).addListener(_ -> done.setFailure(failure));
  }

  private void explain(PortBindException refused) {
    engine
        .portHolders()
        .of(refused.busy())
        .thenAccept(holders -> done.setFailure(refused.explained(holders)));
  }
}
