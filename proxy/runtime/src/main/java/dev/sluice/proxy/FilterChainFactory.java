package dev.sluice.proxy;

import dev.sluice.filter.FilterFactoryContext;
import io.netty.util.concurrent.Future;
import io.netty.util.concurrent.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Creates either all of a generation's filters or none. Runs on a separate thread, because filter
 * initialization may block.
 */
final class FilterChainFactory {

  /** The timeout for all filters of a generation combined. */
  static final Duration LIMIT = Duration.ofSeconds(30);

  private final Generation generation;
  private final Promise<FilterChain> done;

  private FilterChainFactory(Generation generation, Promise<FilterChain> done) {
    this.generation = generation;
    this.done = done;
  }

  /**
   * Starts creating the chain.
   *
   * @return a future that fails with {@link InitializationException}, in which case the filters
   *     already created are closed
   */
  static Future<FilterChain> of(Generation generation) {
    var control = generation.engine().control();
    var filters = generation.spec().filters();
    if (filters.isEmpty()) {
      return control.newSucceededFuture(FilterChain.empty());
    }
    Promise<FilterChain> done = control.newPromise();
    var setUp = new FilterChainFactory(generation, done);
    Thread.ofVirtual().name("filter-set-up").start(() -> setUp.make(filters));
    var timer =
        control.schedule(
            () -> done.tryFailure(tooSlow(filters)), LIMIT.toMillis(), TimeUnit.MILLISECONDS);
    done.addListener(_ -> timer.cancel(false));
    return done;
  }

  private void make(List<FilterConfig> specs) {
    var links = new ArrayList<FilterChain.Link>();
    for (var spec : specs) {
      try {
        links.add(made(spec));
      } catch (Exception | LinkageError e) {
        new FilterChain(links).close();
        done.tryFailure(failed(spec, e));
        return;
      }
    }
    var chain =
        new FilterChain(links, generation.name(), generation.engine().network().workerThreads());
    if (!done.trySuccess(chain)) {
      chain.close();
    }
  }

  private FilterChain.Link made(FilterConfig spec) throws Exception {
    var loop = generation.engine().loops().next();
    var inquiries = new DefaultFilterKafkaClient(spec, generation.upstream(), loop);
    var scope =
        new FilterFactoryContext(spec.name(), generation.name(), generation.number(), inquiries);
    var filter = spec.factory().create(spec.settings(), scope);
    boolean ready = false;
    try {
      filter.initialize();
      var wanted = filter.wanted();
      ready = true;
      return new FilterChain.Link(spec, filter, wanted, inquiries);
    } finally {
      if (!ready) {
        FilterChain.close(spec, filter, inquiries);
      }
    }
  }

  private static InitializationException failed(FilterConfig spec, Throwable failure) {
    var why = failure.getMessage();
    return new InitializationException(
        "filter-failed",
        "expected filter '%s' of type %s to initialize, found: %s"
            .formatted(
                spec.name(),
                spec.factory().type(),
                why == null ? failure.getClass().getSimpleName() : why));
  }

  private static InitializationException tooSlow(List<FilterConfig> specs) {
    return new InitializationException(
        "filter-failed",
        "expected the filters %s to initialize within %d s, found some that had not; see what they"
                .formatted(
                    ListFormat.of(specs.stream().map(FilterConfig::name).toList()),
                    LIMIT.toSeconds())
            + " wait for, then try again");
  }
}
