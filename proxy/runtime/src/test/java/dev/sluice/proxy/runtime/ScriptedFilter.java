// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime;

import static dev.sluice.proxy.runtime.ConfigOverrides.withFilters;

import dev.sluice.proxy.filter.api.ApiSelector;
import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterContext;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.InlineFilter;
import dev.sluice.proxy.filter.api.RequestFilterResult;
import dev.sluice.proxy.filter.api.ResponseFilterResult;
import dev.sluice.proxy.filter.api.Setting;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.runtime.config.FilterConfig;
import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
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
import java.util.function.BiPredicate;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/** A filter factory whose filters run callbacks supplied by a test. */
public final class ScriptedFilter implements FilterFactory {

  public final AtomicInteger createCount = new AtomicInteger();
  public final AtomicInteger closeCount = new AtomicInteger();

  /** The correlation IDs of the responses that the filters received. */
  public final Queue<Integer> responseIds = new ConcurrentLinkedQueue<>();

  private final ApiSelector selector;
  private BiFunction<FilterContext, ApiMessage, CompletionStage<RequestFilterResult>> onRequest =
      (_, body) -> RequestFilterResult.forward(body);
  private BiFunction<FilterContext, ApiMessage, CompletionStage<ResponseFilterResult>> onResponse =
      (_, body) -> ResponseFilterResult.forward(body);
  private Duration timeout = TestLimits.NEVER;
  private Callable<@Nullable Void> initialize = () -> null;
  private Runnable close = () -> {};
  private volatile @Nullable FilterFactoryContext factoryContext;
  private boolean rewritesNames;
  private @Nullable BiPredicate<FilterContext, ApiMessage> inlineRequest;
  private @Nullable BiPredicate<FilterContext, ApiMessage> inlineResponse;

  public ScriptedFilter(ApiSelector selector) {
    this.selector = selector;
  }

  public ScriptedFilter rewritingNames() {
    rewritesNames = true;
    return this;
  }

  public ScriptedFilter onRequest(
      BiFunction<FilterContext, ApiMessage, CompletionStage<RequestFilterResult>> script) {
    onRequest = script;
    return this;
  }

  public ScriptedFilter onResponse(
      BiFunction<FilterContext, ApiMessage, CompletionStage<ResponseFilterResult>> script) {
    onResponse = script;
    return this;
  }

  /** Makes the filters {@link InlineFilter}s. */
  public ScriptedFilter inline(
      BiPredicate<FilterContext, ApiMessage> request,
      BiPredicate<FilterContext, ApiMessage> response) {
    inlineRequest = request;
    inlineResponse = response;
    return this;
  }

  public ScriptedFilter timeout(Duration timeout) {
    this.timeout = timeout;
    return this;
  }

  public ScriptedFilter failOnInitialize(String reason) {
    return onInitialize(
        () -> {
          throw new IllegalStateException(reason);
        });
  }

  public ScriptedFilter onInitialize(Callable<@Nullable Void> script) {
    initialize = script;
    return this;
  }

  public ScriptedFilter onClose(Runnable script) {
    close = script;
    return this;
  }

  /** Returns the context of the most recently created filter. */
  public FilterFactoryContext factoryContext() {
    return Objects.requireNonNull(factoryContext, "No filter has been created");
  }

  FilterConfig toConfig(String name) {
    return new FilterConfig(name, this, Settings.of(settings(), Map.of()), timeout);
  }

  /** Returns a copy of the configuration with the given filters, named f0, f1 and so on. */
  public static VirtualClusterConfig addTo(VirtualClusterConfig config, ScriptedFilter... filters) {
    var index = new AtomicInteger();
    return withFilters(
        config,
        Arrays.stream(filters)
            .map(filter -> filter.toConfig("f" + index.getAndIncrement()))
            .toList());
  }

  @Override
  public String type() {
    return "Scripted";
  }

  @Override
  public boolean rewritesNames() {
    return rewritesNames;
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of();
  }

  @Override
  public Filter create(Settings settings, FilterFactoryContext factoryContext) {
    this.factoryContext = factoryContext;
    createCount.incrementAndGet();
    return inlineRequest == null || inlineResponse == null
        ? new Instance()
        : new InlineInstance(inlineRequest, inlineResponse);
  }

  private class Instance implements Filter {
    @Override
    public ApiSelector selector() {
      return selector;
    }

    @Override
    public void initialize() throws Exception {
      initialize.call();
    }

    @Override
    public CompletionStage<RequestFilterResult> onRequest(
        FilterContext context, ApiMessage request) {
      return onRequest.apply(context, request);
    }

    @Override
    public CompletionStage<ResponseFilterResult> onResponse(
        FilterContext context, ApiMessage response) {
      responseIds.add(context.header().correlationId());
      return onResponse.apply(context, response);
    }

    @Override
    public void close() {
      closeCount.incrementAndGet();
      close.run();
    }
  }

  private final class InlineInstance extends Instance implements InlineFilter {
    private final BiPredicate<FilterContext, ApiMessage> requestScript;
    private final BiPredicate<FilterContext, ApiMessage> responseScript;

    InlineInstance(
        BiPredicate<FilterContext, ApiMessage> requestScript,
        BiPredicate<FilterContext, ApiMessage> responseScript) {
      this.requestScript = requestScript;
      this.responseScript = responseScript;
    }

    @Override
    public boolean tryFilterRequest(FilterContext context, ApiMessage request) {
      return requestScript.test(context, request);
    }

    @Override
    public boolean tryFilterResponse(FilterContext context, ApiMessage response) {
      return responseScript.test(context, response);
    }
  }
}
