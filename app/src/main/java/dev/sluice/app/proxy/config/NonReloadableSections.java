// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.config;

import dev.sluice.app.config.ConfigBinder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** The settings that require a process restart. A reload that changes one is rejected. */
public final class NonReloadableSections {

  private NonReloadableSections() {}

  /** Returns the paths of the non-reloadable settings that differ. */
  public static List<String> changedPaths(ProxyServerConfig current, ProxyServerConfig requested) {
    var before = settings(current);
    var changed = settings(requested);
    changed.entrySet().removeAll(before.entrySet());
    return List.copyOf(changed.keySet());
  }

  private static Map<String, Object> settings(ProxyServerConfig config) {
    var settings = new LinkedHashMap<String, Object>();
    putAll(settings, "management", config.management());
    // Certificates can be rotated.
    settings.put("management.tls", config.management().tls().isPresent());
    putAll(settings, "shutdown", config.proxy().shutdown());
    putAll(settings, "network.proxy", config.proxy().network());
    putAll(settings, "proxy.onVirtualClusterFailure", config.proxy().onFailure());
    settings.put("proxy.onVirtualClusterFailure.escalate", config.escalation());
    return settings;
  }

  private static void putAll(Map<String, Object> settings, String path, Record section) {
    for (var component : section.getClass().getRecordComponents()) {
      settings.put(
          path + "." + ConfigBinder.keyOf(component), ConfigBinder.valueOf(component, section));
    }
  }
}
