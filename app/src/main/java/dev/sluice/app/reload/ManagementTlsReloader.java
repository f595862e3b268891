package dev.sluice.app.reload;

import dev.sluice.app.configuration.ManagementConfig;
import java.util.Optional;

/**
 * Replaces the management API's TLS settings during a reload. Implementations must be thread-safe.
 */
public interface ManagementTlsReloader {

  /** Accepts every configuration and does nothing. */
  ManagementTlsReloader NONE =
      new ManagementTlsReloader() {
        @Override
        public Optional<String> objection(ManagementConfig next) {
          return Optional.empty();
        }

        @Override
        public void take(ManagementConfig next) {}
      };

  /** Returns an error message if the new TLS settings are unusable. Blocks on file I/O. */
  Optional<String> objection(ManagementConfig next);

  /** Applies the new TLS settings. Blocks on file I/O. */
  void take(ManagementConfig next);
}
