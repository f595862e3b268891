package dev.sluice.app.proxy.config;

import dev.sluice.filter.Settings;
import dev.sluice.filters.switchover.ProducerTable;
import dev.sluice.filters.switchover.SwitchoverFilterFactory;
import dev.sluice.filters.switchover.SwitchoverMap;
import dev.sluice.lifecycle.switchover.ControlRecord;
import dev.sluice.proxy.config.FilterConfig;
import dev.sluice.proxy.config.SwitchoverFilters;
import dev.sluice.switchover.SwitchoverPlan;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Gives the proxy's runtime the filters of a switchover, and the format of its plan. */
enum BuiltInSwitchoverFilters implements SwitchoverFilters {
  INSTANCE;

  @Override
  public List<FilterConfig> forSource(String prefix, BooleanSupplier mayBeFenced) {
    return chain(
        prefix, false, filter("switchover-fence", SwitchoverFilterFactory.forFence(mayBeFenced)));
  }

  @Override
  public SwitchoverFilters.Move parse(String plan) {
    return new PlannedMove(SwitchoverPlan.parse(plan).map());
  }

  /** A tenant cannot name the control topics anyway. */
  private static List<FilterConfig> chain(String prefix, boolean committed, FilterConfig last) {
    var guard = SwitchoverFilterFactory.forControlTopics(ControlRecord.TOPIC_PREFIX, committed);
    return prefix.isEmpty() ? List.of(filter("switchover-topics", guard), last) : List.of(last);
  }

  private static FilterConfig filter(String name, SwitchoverFilterFactory factory) {
    return new FilterConfig(
        name, factory, Settings.of(List.of(), Map.of()), FilterConfig.DEFAULT_TIMEOUT);
  }

  private static final class PlannedMove implements SwitchoverFilters.Move {

    private final SwitchoverMap map;
    private final AtomicReference<@Nullable ProducerTable> producers = new AtomicReference<>();

    PlannedMove(SwitchoverMap map) {
      this.map = map;
    }

    @Override
    public String sourceClusterId() {
      return map.sourceClusterId();
    }

    @Override
    public String targetClusterId() {
      return map.targetClusterId();
    }

    @Override
    public String prefix() {
      return map.prefix();
    }

    @Override
    public List<FilterConfig> filters() {
      var factory =
          SwitchoverFilterFactory.forMap(
              map, () -> Objects.requireNonNull(producers.get(), "The move is not committed"));
      return chain(map.prefix(), true, filter("switchover", factory));
    }

    @Override
    public void commit(String text) {
      producers.compareAndSet(null, ProducerTable.parse(text));
    }
  }
}
