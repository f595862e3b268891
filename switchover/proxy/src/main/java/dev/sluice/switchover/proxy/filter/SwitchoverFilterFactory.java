package dev.sluice.switchover.proxy.filter;

import dev.sluice.filter.Filter;
import dev.sluice.filter.FilterFactory;
import dev.sluice.filter.FilterFactoryContext;
import dev.sluice.filter.Setting;
import dev.sluice.filter.Settings;
import dev.sluice.switchover.protocol.map.ProducerTable;
import dev.sluice.switchover.protocol.map.SwitchoverMap;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * Creates one of the filters of a switchover. They are not configurable: the proxy adds them after
 * a virtual cluster's own filters.
 */
public final class SwitchoverFilterFactory implements FilterFactory {

  private final Supplier<Filter> filter;
  private final boolean translating;

  private SwitchoverFilterFactory(Supplier<Filter> filter, boolean translating) {
    this.filter = filter;
    this.translating = translating;
  }

  /**
   * Returns the factory of the filter that applies a map, which must be last in the filter chain.
   *
   * @param producers supplies the commit's producer table; not called before the commit
   */
  public static SwitchoverFilterFactory forMap(
      SwitchoverMap map, Supplier<ProducerTable> producers) {
    return new SwitchoverFilterFactory(
        () -> new SwitchoverFilter(map, producers, System::nanoTime), true);
  }

  /** Returns the factory of the filter that makes the fence's error retriable. */
  public static SwitchoverFilterFactory forFence(BooleanSupplier mayBeFenced) {
    return new SwitchoverFilterFactory(() -> new FenceErrorFilter(mayBeFenced), false);
  }

  /** Returns the factory of the filter that keeps clients away from the topics with a prefix. */
  public static SwitchoverFilterFactory forControlTopics(String prefix) {
    return new SwitchoverFilterFactory(() -> new ControlTopicFilter(prefix), false);
  }

  @Override
  public String type() {
    return "Switchover";
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of();
  }

  /**
   * A map changes the meaning of the offsets that clients have cached, so changing this filter
   * needs a drain, as changing topic names does.
   */
  @Override
  public boolean rewritesNames() {
    return translating;
  }

  @Override
  public Filter create(Settings settings, FilterFactoryContext context) {
    return filter.get();
  }
}
