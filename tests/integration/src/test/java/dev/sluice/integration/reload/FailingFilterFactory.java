// SPDX-License-Identifier: Apache-2.0
package dev.sluice.integration.reload;

import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.Setting;
import dev.sluice.proxy.filter.api.Settings;
import dev.sluice.proxy.runtime.config.FilterConfig;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** A filter factory that always fails to create its filter. */
final class FailingFilterFactory implements FilterFactory {

  static final String FAILURE_MESSAGE = "injected filter failure";

  private final AtomicInteger attempts = new AtomicInteger();

  FilterConfig config() {
    var emptySettings = Settings.of(List.of(), Map.of());
    return new FilterConfig("broken", this, emptySettings, Duration.ofSeconds(5));
  }

  @Override
  public String type() {
    return "Throwing";
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of();
  }

  @Override
  public Filter create(Settings settings, FilterFactoryContext context) {
    throw new IllegalStateException(FAILURE_MESSAGE + ", attempt " + attempts.incrementAndGet());
  }
}
