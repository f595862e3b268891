package dev.sluice.proxy;

import dev.sluice.filter.ApiSelector;
import dev.sluice.filter.Filter;
import dev.sluice.filter.FilterContext;
import dev.sluice.filter.FilterFactory;
import dev.sluice.filter.FilterFactoryContext;
import dev.sluice.filter.RequestFilterResult;
import dev.sluice.filter.ResponseFilterResult;
import dev.sluice.filter.Setting;
import dev.sluice.filter.Settings;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** A filter factory whose filters run callbacks supplied by a test. */
final class ScriptedFilter implements FilterFactory {

  final AtomicInteger made = new AtomicInteger();
  final AtomicInteger closed = new AtomicInteger();

  /** The correlation IDs of the responses that the filters received. */
  final Queue<Integer> responses = new ConcurrentLinkedQueue<>();

  private final ApiSelector wanted;
  private BiFunction<FilterContext, ApiMessage, CompletionStage<RequestFilterResult>> onRequest =
      (_, body) -> RequestFilterResult.forward(body);
  private BiFunction<FilterContext, ApiMessage, CompletionStage<ResponseFilterResult>> onResponse =
      (_, body) -> ResponseFilterResult.forward(body);
  private Duration timeLimit = FilterConfig.DEFAULT_TIME_LIMIT;
  private Callable<@Nullable Void> initialize = () -> null;
  private Runnable close = () -> {};
  private volatile @Nullable FilterFactoryContext scope;
  private boolean changesNames;

  ScriptedFilter(ApiSelector wanted) {
    this.wanted = wanted;
  }

  ScriptedFilter changingNames() {
    changesNames = true;
    return this;
  }

  ScriptedFilter onRequest(
      BiFunction<FilterContext, ApiMessage, CompletionStage<RequestFilterResult>> script) {
    onRequest = script;
    return this;
  }

  ScriptedFilter onResponse(
      BiFunction<FilterContext, ApiMessage, CompletionStage<ResponseFilterResult>> script) {
    onResponse = script;
    return this;
  }

  ScriptedFilter timeLimit(Duration limit) {
    timeLimit = limit;
    return this;
  }

  ScriptedFilter initializeFails(String why) {
    return onInitialize(
        () -> {
          throw new IllegalStateException(why);
        });
  }

  ScriptedFilter onInitialize(Callable<@Nullable Void> script) {
    initialize = script;
    return this;
  }

  ScriptedFilter onClose(Runnable script) {
    close = script;
    return this;
  }

  /** Returns the context of the most recently created filter. */
  FilterFactoryContext scope() {
    return Objects.requireNonNull(scope, "no filter was made");
  }

  FilterConfig spec(String name) {
    return new FilterConfig(name, this, Settings.of(settings(), Map.of()), timeLimit);
  }

  /** Returns a copy of the configuration with the given filters, named f0, f1 and so on. */
  static VirtualClusterConfig on(VirtualClusterConfig spec, ScriptedFilter... filters) {
    var number = new AtomicInteger();
    return spec.withFilters(
        Arrays.stream(filters).map(each -> each.spec("f" + number.getAndIncrement())).toList());
  }

  @Override
  public String type() {
    return "Scripted";
  }

  @Override
  public boolean changesNames() {
    return changesNames;
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of();
  }

  @Override
  public Filter create(Settings settings, FilterFactoryContext whom) {
    scope = whom;
    made.incrementAndGet();
    return new Filter() {
      @Override
      public ApiSelector wanted() {
        return wanted;
      }

      @Override
      public void initialize() throws Exception {
        initialize.call();
      }

      @Override
      public CompletionStage<RequestFilterResult> onRequest(
          FilterContext exchange, ApiMessage request) {
        return onRequest.apply(exchange, request);
      }

      @Override
      public CompletionStage<ResponseFilterResult> onResponse(
          FilterContext exchange, ApiMessage response) {
        responses.add(exchange.header().correlationId());
        return onResponse.apply(exchange, response);
      }

      @Override
      public void close() {
        closed.incrementAndGet();
        close.run();
      }
    };
  }
}
