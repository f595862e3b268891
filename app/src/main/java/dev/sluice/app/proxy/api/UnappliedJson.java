// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.api;

import dev.sluice.app.proxy.reload.ConfigReloader;
import java.nio.file.Path;
import java.util.List;

/** The files that differ from what the proxy runs, as documented in {@code openapi.json}. */
public record UnappliedJson(List<String> files, List<ReloadJson> failures) {

  static UnappliedJson of(ConfigReloader.Unapplied unapplied) {
    return new UnappliedJson(
        unapplied.files().stream().map(Path::toString).toList(),
        unapplied.failures().stream().map(ReloadJson::of).toList());
  }
}
