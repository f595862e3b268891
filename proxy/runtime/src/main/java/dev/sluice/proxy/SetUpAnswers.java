package dev.sluice.proxy;

import dev.sluice.lifecycle.InitializationFailure;
import dev.sluice.lifecycle.LifecycleEvent;
import dev.sluice.lifecycle.RetryDecision;
import java.time.Instant;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Converts the results of generation initialization to lifecycle events, on the control thread. */
final class SetUpAnswers implements GenerationManager.Answers {

  private static final Logger LOG = LoggerFactory.getLogger(SetUpAnswers.class);

  /** Decides whether and when to retry a failed initialization. */
  interface RecoveryDecision {
    RetryDecision decide(int attempt, Instant now);
  }

  private final String virtualCluster;
  private final NetworkContext engine;
  private final RecoveryDecision recovery;
  private final Consumer<LifecycleEvent> life;

  SetUpAnswers(
      String virtualCluster,
      NetworkContext engine,
      RecoveryDecision recovery,
      Consumer<LifecycleEvent> life) {
    this.virtualCluster = virtualCluster;
    this.engine = engine;
    this.recovery = recovery;
    this.life = life;
  }

  @Override
  public void prepared(int generation, int attempt) {
    life.accept(new LifecycleEvent.Prepared(generation, attempt));
  }

  @Override
  public void failed(int generation, int attempt, Throwable cause) {
    var failure = failure(generation, attempt, cause);
    life.accept(new LifecycleEvent.PrepareFailed(failure, recovery.decide(attempt, failure.at())));
  }

  private InitializationFailure failure(int generation, int attempt, Throwable cause) {
    var at = engine.clock().instant();
    if (cause instanceof InitializationException known) {
      return new InitializationFailure(at, generation, attempt, known.code(), known.sentence());
    }
    LOG.atError()
        .addKeyValue("virtualCluster", virtualCluster)
        .setCause(cause)
        .log("Set-up failed unexpectedly");
    return new InitializationFailure(at, generation, attempt, "unexpected", cause.toString());
  }
}
