// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.tls;

import java.util.List;

/**
 * Selects TLS protocols or cipher suites.
 *
 * @param allow the allowed names in order of preference, or empty for the defaults
 * @param deny the names to exclude
 */
public record AllowDenyList(List<String> allow, List<String> deny) {

  /** Selects the defaults. */
  public static final AllowDenyList DEFAULT = new AllowDenyList(List.of(), List.of());

  public AllowDenyList {
    allow = List.copyOf(allow);
    deny = List.copyOf(deny);
  }

  List<String> resolve(List<String> defaults) {
    return (allow.isEmpty() ? defaults : allow)
        .stream().filter(name -> !deny.contains(name)).toList();
  }
}
