// SPDX-License-Identifier: Apache-2.0
package com.example.requiredheader;

import dev.sluice.proxy.filter.api.Filter;
import dev.sluice.proxy.filter.api.FilterFactory;
import dev.sluice.proxy.filter.api.FilterFactoryContext;
import dev.sluice.proxy.filter.api.Setting;
import dev.sluice.proxy.filter.api.Settings;
import java.util.List;

/** Declares the filter type {@code RequiredHeader} and its settings. */
public final class RequiredHeaderFilterFactory implements FilterFactory {

  static final Setting<String> TOPIC =
      Setting.string("topic", "The topic whose records are checked.");
  static final Setting<String> HEADER =
      Setting.string("header", "The header that each record must have.");

  /** Called by the service loader. */
  public RequiredHeaderFilterFactory() {}

  @Override
  public String type() {
    return "RequiredHeader";
  }

  @Override
  public List<Setting<?>> settings() {
    return List.of(TOPIC, HEADER);
  }

  @Override
  public Filter create(Settings settings, FilterFactoryContext context) {
    return new RequiredHeaderFilter(settings.get(TOPIC), settings.get(HEADER));
  }
}
