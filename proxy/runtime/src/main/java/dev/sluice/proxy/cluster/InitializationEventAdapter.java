package dev.sluice.proxy.cluster;

import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.RetryDecision;
import dev.sluice.proxy.config.InitializationException;
import dev.sluice.proxy.net.ProxyContext;
import java.time.Instant;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts the results of generation initialization to lifecycle events, on the control thread. */
final class InitializationEventAdapter implements GenerationManager.Callbacks {

  private static final Logger LOG = LoggerFactory.getLogger(InitializationEventAdapter.class);

  /** Decides whether and when to retry a failed initialization. */
  interface RetryDecider {
    RetryDecision decide(int attempt, Instant now);
  }

  private final String virtualCluster;
  private final ProxyContext network;
  private final RetryDecider retryDecider;
  private final Consumer<LifecycleEvent> eventSink;

  InitializationEventAdapter(
      String virtualCluster,
      ProxyContext network,
      RetryDecider retryDecider,
      Consumer<LifecycleEvent> eventSink) {
    this.virtualCluster = virtualCluster;
    this.network = network;
    this.retryDecider = retryDecider;
    this.eventSink = eventSink;
  }

  @Override
  public void onPrepared(int generation, int attempt) {
    eventSink.accept(new LifecycleEvent.Prepared(generation, attempt));
  }

  @Override
  public void onFailed(int generation, int attempt, Throwable cause) {
    var failure = toFailure(generation, attempt, cause);
    eventSink.accept(
        new LifecycleEvent.PrepareFailed(failure, retryDecider.decide(attempt, failure.at())));
  }

  private InitializationFailure toFailure(int generation, int attempt, Throwable cause) {
    var now = network.clock().instant();
    if (cause instanceof InitializationException exception) {
      return new InitializationFailure(
          now, generation, attempt, exception.code(), exception.message());
    }
    LOG.atError()
        .addKeyValue("virtualCluster", virtualCluster)
        .setCause(cause)
        .log("Unexpected error while initializing the virtual cluster");
    return new InitializationFailure(now, generation, attempt, "unexpected", cause.toString());
  }
}
