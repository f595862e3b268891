// SPDX-License-Identifier: Apache-2.0
package dev.sluice.proxy.runtime.config;

import java.util.Locale;

/** Compares host names as DNS does. */
final class HostNames {

  private HostNames() {}

  /** Returns the name in lower case (RFC 4343), and without the final dot of an absolute name. */
  static String normalize(String host) {
    var name = host.toLowerCase(Locale.ROOT);
    return name.length() > 1 && name.endsWith(".") ? name.substring(0, name.length() - 1) : name;
  }
}
