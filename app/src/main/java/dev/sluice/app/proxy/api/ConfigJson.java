// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.proxy.runtime.config.VirtualClusterConfig;
import org.yaml.snakeyaml.DumperOptions;
import org.yaml.snakeyaml.Yaml;

/** The configuration of a virtual cluster in the syntax of the file, without secrets. */
record ConfigJson(String yaml) {

  static ConfigJson of(VirtualClusterConfig config) {
    var options = new DumperOptions();
    options.setDefaultFlowStyle(DumperOptions.FlowStyle.BLOCK);
    options.setIndicatorIndent(2);
    options.setIndentWithIndicator(true);
    options.setSplitLines(false);
    options.setDereferenceAliases(true);
    return new ConfigJson(new Yaml(options).dump(config.source().sections()));
  }
}
