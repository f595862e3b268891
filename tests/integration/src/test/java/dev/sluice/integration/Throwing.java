package dev.sluice.integration;

import dev.sluice.filter.Filter;
import dev.sluice.filter.FilterFactory;
import dev.sluice.filter.FilterFactoryContext;
import dev.sluice.filter.Setting;
import dev.sluice.filter.Settings;
import dev.sluice.proxy.FilterConfig;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

/** A filter factory that always fails to create its filter. */
final class Throwing implements FilterFactory {

  static final String WHY = "a licence that nobody has";

  private final AtomicInteger attempts = new AtomicInteger();

  FilterConfig spec() {
    var none = Settings.of(List.of(), Map.of());
    return new FilterConfig("broken", this, none, FilterConfig.DEFAULT_TIME_LIMIT);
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
  public Filter create(Settings settings, FilterFactoryContext scope) {
    throw new IllegalStateException(WHY + ", attempt " + attempts.incrementAndGet());
  }
}
