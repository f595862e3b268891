// SPDX-License-Identifier: Apache-2.0
package dev.sluice.app.proxy.reload;

import dev.sluice.app.proxy.config.ManagementConfig;
import java.util.Optional;

/**
 * Replaces the management API's TLS settings during a reload. Implementations must be thread-safe.
 */
public interface ManagementTlsReloader {

  /** Returns an error message if the new TLS settings are unusable. Blocks on file I/O. */
  Optional<String> findProblem(ManagementConfig next);

  /** Applies the new TLS settings. Blocks on file I/O. */
  void reconfigure(ManagementConfig next);

  /** Applies newer CRLs to the settings in use, and ignores unusable ones. Blocks on file I/O. */
  void reloadCrls();
}
