package dev.sluice.filters.switchover;

import dev.sluice.filter.Filter;
import dev.sluice.filter.FilterFactory;
import dev.sluice.filter.FilterFactoryContext;
import dev.sluice.filter.Setting;
import dev.sluice.filter.Settings;
import java.util.List;
import org.apache.kafka.common.protocol.ApiKeys;

/**
 * Creates the filter that applies a map. It is not a configurable filter type: the proxy adds it as
 * the last filter of a virtual cluster that has moved. Factories of equal maps are equal.
 */
public record SwitchoverFilterFactory(SwitchoverMap map) implements FilterFactory {

  /**
   * Returns whether clients may use a version of an API after the move. The others are withheld.
   */
  public static boolean translates(ApiKeys api, short version) {
    return TranslatedApis.contains(api, version);
  }

  @Override
  public String type() {
    return "Switchover";
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of();
  }

  /** To clients, other offsets are as different as other names. */
  @Override
  public boolean rewritesNames() {
    return true;
  }

  @Override
  public Filter create(Settings settings, FilterFactoryContext context) {
    return new SwitchoverFilter(map, System::nanoTime);
  }
}
